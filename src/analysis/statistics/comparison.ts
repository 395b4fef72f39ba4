import {
  sequentialPValue,
  significanceLevelAt,
  INTERIM_ANALYSES_MAX,
  firstAnalysisAlpha,
} from './sequential-testing.ts';
import { type CenterEstimate, estimateCenter, signedRankPValue } from './signed-ranks.ts';

/** The value of a metric in two consecutive runs, one of each variant. */
export interface MeasurementPair {
  readonly base: number;
  readonly other: number;
}

export interface ComparisonOptions {
  /** The target half-width of the confidence interval as a fraction, such as 0.05. */
  readonly precision: number;
  /** The overall type I error rate across all interim analyses. Default 0.05. */
  readonly alpha?: number;
  /** The measurement resolution. Smaller values are raised to it, so that 0 has a logarithm. */
  readonly floor?: number;
}

export interface PairedComparisonResult {
  readonly pairs: number;
  /** The estimate of other / base and its repeated confidence interval; null with too few pairs. */
  readonly ratio: number | null;
  readonly low: number | null;
  readonly high: number | null;
  /**
   * - `same`: the entire interval lies within `precision` of 1, even if it excludes 1.
   * - `greater`, `less`: `other` is significantly greater or less than `base`.
   * - `unknown`: there is not enough data yet.
   */
  readonly answer: 'greater' | 'less' | 'same' | 'unknown';
  /**
   * Whether measuring can stop: there is a result, and the difference is known to `precision` or to
   * half its own size, whichever is wider ("20 % more" may mean 10 % to 30 %). Thus no difference
   * takes longer to establish than equivalence does.
   */
  readonly isDone: boolean;
  /** The estimated number of additional pairs needed; null if it cannot be estimated yet. */
  readonly pairsLeft: number | null;
}

/**
 * Tests whether `other` differs from `base`, and by how much. The caller may test after every pair
 * and stop early; the overall error rate stays `alpha` (see `significanceLevelAt`).
 *
 * The sampling unit is the run, because requests within a run are correlated. The Wilcoxon
 * signed-rank test on log(other / base) needs no normal distribution and is robust to a disturbed
 * run. It requires a random order of the variants within each pair, so that drift favors neither.
 *
 * @param pairs - in measurement order
 * @throws RangeError if a value is not positive
 */
export function comparePairs(
  pairs: readonly MeasurementPair[],
  options: ComparisonOptions,
): PairedComparisonResult {
  const { precision, alpha = 0.05, floor = 0 } = options;
  const ratios = pairs.slice(0, INTERIM_ANALYSES_MAX).map((pair) => logRatio(pair, floor));
  const level = significanceLevelAt(ratios.length, firstAnalysisAlpha(alpha));
  const found = estimateCenter(ratios, level);
  if (found === undefined) {
    const nothing = { ratio: null, low: null, high: null, pairsLeft: null };
    return { pairs: pairs.length, ...nothing, answer: 'unknown', isDone: false };
  }
  const tolerance = Math.log1p(precision);
  const answer = classifyRatioInterval(found, tolerance);
  const width = (found.high - found.low) / 2;
  const wanted = targetHalfWidth(found, answer, tolerance);
  const isDone = (answer !== 'unknown' && width <= wanted) || pairs.length >= INTERIM_ANALYSES_MAX;
  return {
    pairs: pairs.length,
    ratio: Math.exp(found.estimate),
    low: Math.exp(found.low),
    high: Math.exp(found.high),
    answer,
    isDone,
    pairsLeft: isDone ? 0 : estimatePairsLeft(wanted, width, pairs.length),
  };
}

/**
 * Returns the sequential p-value (at least 0.001) of a secondary metric. `adjustHolm` then corrects
 * for multiple metrics. Throws RangeError if a value is not positive.
 */
export function computePairedPValue(
  pairs: readonly MeasurementPair[],
  { floor = 0 }: Pick<ComparisonOptions, 'floor'> = {},
): number {
  const ratios = pairs.slice(0, INTERIM_ANALYSES_MAX).map((pair) => logRatio(pair, floor));
  return ratios.length === 0 ? 1 : sequentialPValue(ratios.length, signedRankPValue(ratios));
}

/** Returns the smallest p-value attainable with this many pairs. */
export function smallestPValue(pairs: number): number {
  return computePairedPValue(Array.from({ length: pairs }, () => ({ base: 1, other: 2 })));
}

function logRatio({ base, other }: MeasurementPair, floor: number): number {
  const ratio = Math.log(Math.max(other, floor) / Math.max(base, floor));
  if (!Number.isFinite(ratio)) {
    throw new RangeError(
      `cannot compute the ratio of ${other} to ${base}: both must be positive numbers`,
    );
  }
  return ratio;
}

function classifyRatioInterval(
  { low, high }: CenterEstimate,
  tolerance: number,
): PairedComparisonResult['answer'] {
  if (low >= -tolerance && high <= tolerance) return 'same';
  if (low > 0) return 'greater';
  return high < 0 ? 'less' : 'unknown';
}

/** Returns the half-width at which the result is conclusive, if the estimate does not move. */
function targetHalfWidth(
  { estimate }: CenterEstimate,
  answer: PairedComparisonResult['answer'],
  tolerance: number,
): number {
  const difference = Math.abs(estimate);
  const ofDifference = Math.max(tolerance, difference / 2);
  if (answer !== 'unknown') return ofDifference;
  // At this width the interval lies within the tolerance or excludes 1.
  const undecided = difference < tolerance / 2 ? tolerance - difference : difference;
  return Math.min(undecided, ofDifference);
}

/** An interval narrows with the square root of the number of pairs. */
function estimatePairsLeft(wanted: number, width: number, pairs: number): number {
  const total = Math.ceil(pairs * (width / wanted) ** 2);
  return Math.max(1, Math.min(total, INTERIM_ANALYSES_MAX) - pairs);
}
