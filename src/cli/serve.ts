import { openInBrowser } from './open-page.ts';
import { existsSync } from 'node:fs';
import { once } from 'node:events';
import { serveRuns } from '../experiments/browse/server.ts';
import { EXIT, type ExitCode } from '../lib/exit-codes.ts';
import { usageError } from '../lib/failure-message.ts';
import { parseIntegerFlag } from '../plan/flags/flag-values.ts';
import { installShutdownHandlers } from './signals.ts';

export interface ServeFlags {
  readonly resultsDir: string;
  readonly port: string;
  readonly open?: boolean;
  readonly verbose?: boolean;
}

export async function runServeCommand({ resultsDir, port, open }: ServeFlags): Promise<ExitCode> {
  const actualPort = parseIntegerFlag('--port', port, { min: 0, max: 65_535 });
  if (!existsSync(resultsDir)) {
    throw usageError({
      code: 'GONG-E181',
      what: `directory ${resultsDir} does not exist`,
      why: 'gong serve lists the results in this directory',
      fix: 'pass the same --results-dir as to gong run, or run gong run first',
    });
  }
  await using server = await serveRuns(resultsDir, actualPort);
  using signals = installShutdownHandlers('stopping the server');
  process.stdout.write(
    `${server.url}  serving the results in ${resultsDir}; press Ctrl-C to stop\n`,
  );
  if (open === true) await openInBrowser(server.url);
  if (!signals.signal.aborted) await once(signals.signal, 'abort');
  return EXIT.pass;
}
