import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { onOneLine } from '../../lib/one-line.ts';
import type { RunJson } from '../../report/json.ts';
import type { RunError } from '../../results/cluster-log.ts';
import { SEND_ERRORS } from '../../report/text/print-failure.ts';
import { DEFECT_ALONE } from '../run/defect-words.ts';

export interface ChildRun<Result = RunJson> {
  /** Null: it was killed. */
  readonly exit: number | null;
  /** What it printed for `--json`; undefined when it did not get that far. */
  readonly result: Result | undefined;
  /** The errors that it printed, in order. */
  readonly errors: readonly RunError[];
  readonly seconds: number;
}

/**
 * `gong run`, or another verb, in a process of its own: a night goes on, whatever happens to one run.
 *
 * @param words - of its command line after `gong`, but for `--json`
 * @param signal - interrupts it as Ctrl-C does: it heals, stops and saves
 */
export async function runChild<Result = RunJson>(
  words: readonly string[],
  signal: AbortSignal,
): Promise<ChildRun<Result>> {
  const beganMs = performance.now();
  const [, door = ''] = process.argv;
  const child = spawn(process.execPath, [door, ...words, '--json'], {
    // The IPC channel carries the child's errors. It closes when this process is killed, and the child then ends.
    stdio: ['ignore', 'pipe', 'ignore', 'ipc'],
    // What one run says to CI would be said once for every run.
    env: {
      ...process.env,
      GITHUB_ACTIONS: '',
      GITHUB_STEP_SUMMARY: '',
      [SEND_ERRORS]: '1',
      // A self-test run has the options of the suite, and no others.
      [DEFECT_ALONE]: '1',
    },
  });
  const interrupt = (): void => void child.kill('SIGINT');
  signal.addEventListener('abort', interrupt);
  if (signal.aborted) interrupt();
  const errors: RunError[] = [];
  child.on('message', (message) => {
    if (isRunError(message)) errors.push(message);
  });
  const stdout = child.stdout === null ? '' : text(child.stdout);
  const [exit] = (await once(child, 'close')) as [number | null];
  signal.removeEventListener('abort', interrupt);
  return {
    exit,
    result: parsed(await stdout) as Result | undefined,
    errors,
    seconds: (performance.now() - beganMs) / 1e3,
  };
}

/** The code and the headline of a child's first error; undefined when it reported none. */
export function describeFirstError({
  errors: [first],
}: Pick<ChildRun, 'errors'>): string | undefined {
  if (first === undefined) return undefined;
  const [headline = ''] = first.what.split('\n');
  return `${first.code}  ${onOneLine(headline)}`;
}

/** A target file runs in the child and may send messages of its own. */
function isRunError(message: unknown): message is RunError {
  const { code, what } = (message ?? {}) as Partial<RunError>;
  return typeof code === 'string' && typeof what === 'string';
}

/** The document is the last line: a target file may print to standard output before it. */
function parsed(stdout: string): unknown {
  try {
    return JSON.parse(
      stdout.split('\n').findLast((line) => line.startsWith('{"schema":')) ?? stdout,
    );
  } catch {
    return undefined;
  }
}
