import {
  errorRateOf,
  formatPercent,
  type OperationCounts,
  sumCounts,
} from '../statistics/operation-counts.ts';
import type { MeasuredRun } from './comparison-report.ts';

/** A smaller difference between two error rates is never a clear one. */
const DIFFERENCE_MIN = 0.001;
const RATIO_MIN = 1.1;
/** The difference must also exceed this many standard errors. */
const STANDARD_ERRORS_MIN = 3;

/** The operations of several runs together; null if no run recorded any. */
export function sumOperations(runs: readonly MeasuredRun[]): OperationCounts | null {
  const counts = countsOf(runs);
  return counts.length === 0 ? null : sumCounts(counts);
}

/**
 * Whether the operations of `runs` fail clearly more often than those of `others`. The standard
 * error comes from the scatter between runs, so one disturbed run among many makes no clear difference.
 */
export function failsMoreOften(
  runs: readonly MeasuredRun[],
  others: readonly MeasuredRun[],
): boolean {
  const [own, other] = [estimate(countsOf(runs)), estimate(countsOf(others))];
  if (own === undefined || other === undefined) return false;
  const standardError = Math.sqrt(own.variance + other.variance);
  return (
    own.mean > RATIO_MIN * other.mean &&
    own.mean - other.mean > Math.max(DIFFERENCE_MIN, STANDARD_ERRORS_MIN * standardError)
  );
}

/** `60.2 %`, or `-` if the rate is unknown. */
export function showErrorRate(counts: OperationCounts | null): string {
  return counts === null ? '-' : formatPercent(errorRateOf(counts));
}

function countsOf(runs: readonly MeasuredRun[]): readonly OperationCounts[] {
  return runs.flatMap(({ operations }) => operations ?? []).filter(({ started }) => started > 0);
}

/** The mean error rate of the runs and its variance, which is at least that of a binomial share. */
function estimate(
  counts: readonly OperationCounts[],
): { readonly mean: number; readonly variance: number } | undefined {
  if (counts.length === 0) return undefined;
  const shares = counts.map(errorRateOf);
  const mean = shares.reduce((sum, share) => sum + share, 0) / shares.length;
  const squares = shares.reduce((sum, share) => sum + (share - mean) ** 2, 0);
  const betweenRuns = shares.length < 2 ? 0 : squares / (shares.length - 1) / shares.length;
  const operations = counts.reduce((sum, { started }) => sum + started, 0);
  return { mean, variance: Math.max(betweenRuns, (mean * (1 - mean)) / operations) };
}
