import type { MeasuredRun, OperationCounts } from './comparison-report.ts';

/** A smaller difference between two error rates is never a clear one. */
const DIFFERENCE_MIN = 0.001;
const RATIO_MIN = 1.1;
/** The difference must also exceed this many standard errors. */
const STANDARD_ERRORS_MIN = 3;

/** The operations of several runs that did not succeed. */
export interface ErrorRate extends OperationCounts {
  /** The share of all operations that did not succeed, from 0 to 1. */
  readonly share: number;
}

/** Null if no run recorded any operation. */
export function errorRateOf(runs: readonly MeasuredRun[]): ErrorRate | null {
  const counts = runs.flatMap(({ operations }) => operations ?? []);
  const sum = (field: keyof OperationCounts): number =>
    counts.reduce((all, each) => all + each[field], 0);
  const total = {
    succeeded: sum('succeeded'),
    failed: sum('failed'),
    unanswered: sum('unanswered'),
    notStarted: sum('notStarted'),
  };
  return countAll(total) === 0 ? null : { ...total, share: shareOfErrors(total) };
}

/**
 * Whether the operations of `runs` fail clearly more often than those of `others`. The standard
 * error comes from the scatter between runs, so one disturbed run among many makes no clear difference.
 */
export function failsMoreOften(
  runs: readonly MeasuredRun[],
  others: readonly MeasuredRun[],
): boolean {
  const [own, other] = [estimate(runs), estimate(others)];
  if (own === undefined || other === undefined) return false;
  const standardError = Math.sqrt(own.variance + other.variance);
  return (
    own.mean > RATIO_MIN * other.mean &&
    own.mean - other.mean > Math.max(DIFFERENCE_MIN, STANDARD_ERRORS_MIN * standardError)
  );
}

/** `60.2 %`. A rate above 0 is never rounded to 0. */
export function showErrorRate(rate: ErrorRate | null): string {
  if (rate === null) return '-';
  if (rate.share === 0) return '0 %';
  return rate.share < 0.001 ? '< 0.1 %' : `${(100 * rate.share).toFixed(1)} %`;
}

/** `1440 of 2400 operations did not succeed: 1430 failed, 10 unanswered`; undefined without errors. */
export function describeErrors(rate: ErrorRate | null): string | undefined {
  if (rate === null || rate.share === 0) return undefined;
  const kinds = [
    [rate.failed, 'failed'],
    [rate.unanswered, 'unanswered'],
    [rate.notStarted, 'due but not started'],
  ] as const;
  const listed = kinds.flatMap(([count, kind]) => (count === 0 ? [] : [`${count} ${kind}`]));
  const all = countAll(rate);
  return `${all - rate.succeeded} of ${all} operations did not succeed: ${listed.join(', ')}`;
}

/** The mean error rate of the runs and its variance, which is at least that of a binomial share. */
function estimate(
  runs: readonly MeasuredRun[],
): { readonly mean: number; readonly variance: number } | undefined {
  const counts = runs.flatMap(({ operations }) => operations ?? []).filter(countAll);
  if (counts.length === 0) return undefined;
  const shares = counts.map(shareOfErrors);
  const mean = shares.reduce((sum, share) => sum + share, 0) / shares.length;
  const squares = shares.reduce((sum, share) => sum + (share - mean) ** 2, 0);
  const betweenRuns = shares.length < 2 ? 0 : squares / (shares.length - 1) / shares.length;
  const operations = counts.reduce((sum, each) => sum + countAll(each), 0);
  return { mean, variance: Math.max(betweenRuns, (mean * (1 - mean)) / operations) };
}

function countAll({ succeeded, failed, unanswered, notStarted }: OperationCounts): number {
  return succeeded + failed + unanswered + notStarted;
}

function shareOfErrors(counts: OperationCounts): number {
  return 1 - counts.succeeded / countAll(counts);
}
