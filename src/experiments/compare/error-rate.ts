import {
  errorRateOf,
  type OperationCounts,
  sumCounts,
} from '../../analysis/statistics/operation-counts.ts';
import { formatPercent } from '../../lib/text.ts';
import type { MeasuredRun } from './comparison-report.ts';

const ERROR_RATE_DIFFERENCE_MIN = 0.001;
const ERROR_RATE_RATIO_MIN = 1.1;
/** A difference must exceed this many standard errors. */
const SIGNIFICANT_Z_SCORE = 3;
/** If the ratio and the difference exceed these limits, the variance between runs is ignored. */
const LARGE_ERROR_RATE_RATIO = 2;
const LARGE_ERROR_RATE_DIFFERENCE = 0.05;

/** Sums the operation counts of several runs. Returns null if no run recorded any. */
export function sumOperations(runs: readonly MeasuredRun[]): OperationCounts | null {
  const counts = collectOperationCounts(runs);
  return counts.length === 0 ? null : sumCounts(counts);
}

/**
 * Returns whether operations fail significantly more often in `runs` than in `others`. One mildly
 * disturbed run among many is not significant, but high variance cannot hide very bad runs.
 */
export function failsMoreOften(
  runs: readonly MeasuredRun[],
  others: readonly MeasuredRun[],
): boolean {
  const [own, other] = [runs, others].map(estimateErrorRate);
  if (own === undefined || other === undefined) return false;
  const difference = own.mean - other.mean;
  const exceeds = (variance: number): boolean =>
    difference > SIGNIFICANT_Z_SCORE * Math.sqrt(variance);
  if (difference <= ERROR_RATE_DIFFERENCE_MIN || own.mean <= ERROR_RATE_RATIO_MIN * other.mean)
    return false;
  if (!exceeds(own.binomialVariance + other.binomialVariance)) return false;
  const isLarge =
    own.mean > LARGE_ERROR_RATE_RATIO * other.mean &&
    (difference > LARGE_ERROR_RATE_DIFFERENCE || own.min > other.max);
  return isLarge || exceeds(own.runVariance + other.runVariance);
}

/** Returns `60.2 %`, or `-` if the error rate is unknown. */
export function formatErrorRate(counts: OperationCounts | null): string {
  return counts === null ? '-' : formatPercent(errorRateOf(counts));
}

function collectOperationCounts(runs: readonly MeasuredRun[]): readonly OperationCounts[] {
  return runs.flatMap(({ operations }) => operations ?? []).filter(({ started }) => started > 0);
}

/** Statistics of the error rates of several runs. Both variances are variances of the mean. */
interface ErrorRateEstimate {
  readonly mean: number;
  readonly min: number;
  readonly max: number;
  /** The variance if operations failed independently of each other. */
  readonly binomialVariance: number;
  /** The variance observed between runs; 0 for a single run. */
  readonly runVariance: number;
}

function estimateErrorRate(runs: readonly MeasuredRun[]): ErrorRateEstimate | undefined {
  const counts = collectOperationCounts(runs);
  if (counts.length === 0) return undefined;
  const shares = counts.map(errorRateOf);
  const mean = shares.reduce((sum, share) => sum + share, 0) / shares.length;
  const squares = shares.reduce((sum, share) => sum + (share - mean) ** 2, 0);
  const operations = counts.reduce((sum, { started }) => sum + started, 0);
  return {
    mean,
    min: Math.min(...shares),
    max: Math.max(...shares),
    binomialVariance: (mean * (1 - mean)) / operations,
    runVariance: shares.length < 2 ? 0 : squares / (shares.length - 1) / shares.length,
  };
}
