import type { MeasuredRun } from './comparison-report.ts';
import { sumOperations, failsMoreOften, formatErrorRate } from './error-rate.ts';

/** The exit codes that disqualify a variant, each with its explanation. */
const DISQUALIFYING_EXITS: ReadonlyMap<number, string> = new Map([
  [6, 'a node crashed'],
  [5, 'a run was inconclusive'],
  [2, 'the checker reached no verdict for a run'],
  [3, 'a run failed a threshold'],
]);

/**
 * Returns why a variant cannot be called better or best, or undefined if it can. Low latency is
 * meaningless if the responses are wrong or are errors.
 *
 * @param rivals - the runs of each competing variant
 */
export function findDisqualification(
  runs: readonly MeasuredRun[],
  rivals: readonly (readonly MeasuredRun[])[],
): string | undefined {
  if (runs.some(({ kept }) => kept === false))
    return 'it violated the consistency that the store promises';
  const rival = rivals.find((others) => failsMoreOften(runs, others));
  if (rival !== undefined) return `its operations ${describeHigherErrorRate(runs, rival)}`;
  return [...DISQUALIFYING_EXITS].find(([code]) => runs.some(({ exit }) => exit === code))?.[1];
}

/** Returns `fail more often (60.2 % against 0 %)`. */
export function describeHigherErrorRate(
  runs: readonly MeasuredRun[],
  rival: readonly MeasuredRun[],
): string {
  const [own, other] = [runs, rival].map((each) => formatErrorRate(sumOperations(each)));
  return `fail more often (${own} against ${other})`;
}
