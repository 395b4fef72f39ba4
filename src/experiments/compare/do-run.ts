import type { MeasuredRun } from './comparison-report.ts';
import type { ComparedMetric } from './metrics.ts';
import { EXIT, type ExitCode } from '../../lib/exit-codes.ts';
import { exitCodeOf, failureMessage } from '../../lib/failure-message.ts';
import { runError } from '../../report/text/print-failure.ts';
import type { PerformRun } from '../run/run.ts';
import type { RunView } from '../run/view.ts';
import type { Signals } from '../../lib/processes/signals.ts';
import { readMeasuredRun } from './measured-run.ts';
import type { ReadRunWords } from './run-words.ts';

/** One run of several. */
export interface RunToDo {
  readonly place: Pick<MeasuredRun, 'variant' | 'pair'>;
  /** The command line of `gong run`, but for the seed and the results directory. */
  readonly words: readonly string[];
  readonly seed: string;
  readonly resultsDir: string;
  readonly metrics: readonly ComparedMetric[];
  readonly readRunWords: ReadRunWords;
  /** `runVerb`, or a substitute in tests. */
  readonly perform: PerformRun;
  readonly signals: Signals;
  readonly view: RunView;
}

/** Does one run on a fresh cluster, and reads what it measured. A run that cannot begin is told, and has no values. */
export async function doRun(run: RunToDo): Promise<MeasuredRun> {
  const { place, words, seed, resultsDir, metrics, signals, view } = run;
  let directory: string | undefined;
  let exit: ExitCode;
  let why: string | null = null;
  try {
    exit = await run.perform(
      { ...run.readRunWords(words), seed, resultsDir },
      ['run', ...words, '--seed', seed],
      { onReported: (root) => (directory = root), view, signals, seeksOverlap: true },
    );
    if (directory !== undefined) return await readMeasuredRun(directory, place, metrics, exit);
  } catch (error) {
    view.say(failureMessage(error));
    exit = exitCodeOf(error);
    const { code, what } = runError(error);
    why = `${code} ${what}`;
  }
  return { ...place, seed, directory: null, startedAt: null, exit, kept: null, values: {}, why };
}

/** Whether a run counts although a signal ended it: a violation or a crash is a result. */
export function outranksInterruption({ exit }: MeasuredRun): boolean {
  return exit === EXIT.violation || exit === EXIT.nodeCrashed;
}
