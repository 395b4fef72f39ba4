import { existsSync } from 'node:fs';
import { once } from 'node:events';
import { serveRuns } from '../report/serve/server.ts';
import { EXIT, type ExitCode } from '../lib/exit-codes.ts';
import { usageError } from '../lib/failure-message.ts';
import { integerFlag } from '../experiments/run/flag-values.ts';
import { onSignals } from '../lib/processes/signals.ts';

/** The options of `gong serve` as the parser gives them. */
export interface ServeFlags {
  readonly resultsDir: string;
  readonly port: string;
  readonly verbose?: boolean;
}

/**
 * `gong serve`: the runs of a results directory in a browser, until a signal comes.
 *
 * @throws UserError (`usage` or `infrastructure`)
 */
export async function serveVerb({ resultsDir, port }: ServeFlags): Promise<ExitCode> {
  const actualPort = integerFlag('--port', port, { min: 0, max: 65_535 });
  if (!existsSync(resultsDir)) {
    throw usageError({
      code: 'GONG-E181',
      what: `there is no directory ${resultsDir}`,
      why: 'it is where runs would be',
      fix: 'pass --results-dir with the directory that gong run was given, or run gong run first',
    });
  }
  await using server = await serveRuns(resultsDir, actualPort);
  using signals = onSignals('the runs are served no more');
  process.stdout.write(`${server.url}  shows the runs in ${resultsDir}; Ctrl-C ends it\n`);
  if (!signals.signal.aborted) await once(signals.signal, 'abort');
  return EXIT.pass;
}
