import type { MeasuredRun } from './comparison-report.ts';
import { sumOperations, failsMoreOften, showErrorRate } from './error-rate.ts';

/** Exit codes of a run that count against the variant itself, with the words for them. */
const FAILURES: ReadonlyMap<number, string> = new Map([
  [6, 'a node crashed'],
  [5, 'a run proved nothing'],
  [2, 'the checker did not decide a run'],
  [3, 'it broke a threshold'],
]);

/**
 * Why a variant is never called better or best, whatever it measured; undefined if nothing speaks
 * against it. A fast wrong response is no result, and neither is a fast refusal.
 *
 * @param rivals - the runs of each variant that it competes with
 */
export function findDisqualification(
  runs: readonly MeasuredRun[],
  rivals: readonly (readonly MeasuredRun[])[],
): string | undefined {
  if (runs.some(({ kept }) => kept === false)) return 'it violated what the store promises';
  const rival = rivals.find((others) => failsMoreOften(runs, others));
  if (rival !== undefined) return `its operations ${describeHigherErrorRate(runs, rival)}`;
  return [...FAILURES].find(([code]) => runs.some(({ exit }) => exit === code))?.[1];
}

/** `fail more often (60.2 % against 0 %)`. */
export function describeHigherErrorRate(
  runs: readonly MeasuredRun[],
  rival: readonly MeasuredRun[],
): string {
  const [own, other] = [runs, rival].map((each) => showErrorRate(sumOperations(each)));
  return `fail more often (${own} against ${other})`;
}
