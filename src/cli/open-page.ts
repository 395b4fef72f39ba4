import { spawn } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';
import { errorMessage } from '../lib/text.ts';

/** A program that has not failed within this time is taken to be the browser itself. */
const OPENER_FAILURE_MS_MAX = 2_000;

let lastPage: string | undefined;

/** Records the page that `--open` shows when the command has finished. The last page wins. */
export function rememberPage(file: string): void {
  lastPage = path.resolve(file);
}

/**
 * Opens a URL, or by default the last page that the command wrote, with `$BROWSER` or the system's
 * default browser. A failure is only a warning, because it must not change the exit code.
 */
export async function openInBrowser(page: string | undefined = lastPage): Promise<void> {
  const warn = (why: string): void => void process.stderr.write(`warning: --open ${why}\n`);
  if (page === undefined) return warn('has no effect, because the command wrote no page');
  const program = process.env['BROWSER'] || (process.platform === 'darwin' ? 'open' : 'xdg-open');
  const child = spawn(program, [page], { detached: true, stdio: 'ignore' });
  const signal = AbortSignal.timeout(OPENER_FAILURE_MS_MAX);
  const failure = await once(child, 'exit', { signal }).then(
    ([code]) => (code === 0 ? undefined : `exit ${code}`),
    (error: unknown) => (signal.aborted ? undefined : errorMessage(error)),
  );
  child.unref();
  if (failure !== undefined)
    warn(`could not start ${program} (${failure}); open ${page} yourself, or set BROWSER`);
}
