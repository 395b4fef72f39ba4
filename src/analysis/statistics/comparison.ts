import {
  type CenterEstimate,
  estimateCenter,
  intervalHalfWidth,
  median,
  subtractCenters,
} from './center.ts';
import { significanceLevelAt, INTERIM_ANALYSES_MAX } from './sequential-testing.ts';

/** The overall type I error rate of a comparison. */
export const SIGNIFICANCE_LEVEL = 0.05;

/** The value of a metric in a pair of runs, one of each variant. */
export interface MeasurementPair {
  readonly base: number;
  readonly other: number;
}

export interface ComparisonOptions {
  /** The target half-width of the confidence interval as a fraction, such as 0.05. */
  readonly precision: number;
  /** The overall type I error rate. The default is `SIGNIFICANCE_LEVEL`. */
  readonly alpha?: number;
  /** True if the number of pairs was chosen in advance, so that there is only one analysis. */
  readonly isFixedSample?: boolean;
  /** The measurement resolution. Smaller values are raised to it, so that 0 has a logarithm. */
  readonly floor?: number;
  /** A true value may exceed the measured one by this share. The interval includes that error. */
  readonly resolution?: number | undefined;
  /**
   * The share by which rounding may have changed a ratio, as with a count of few operations. Equal
   * values then get an interval of that width instead of none.
   */
  readonly rounding?: number | undefined;
}

export interface PairedComparisonResult {
  readonly pairs: number;
  /** The estimate of other / base; null without pairs. */
  readonly ratio: number | null;
  /** The confidence bounds of the ratio; null with too few pairs. */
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
 * The sampling unit is the run, because requests within a run are correlated. The estimate is the
 * center of log(other / base). Drift of the machine must favor neither variant, so the runs of a
 * pair must be simultaneous or in random order.
 *
 * @param pairs - in measurement order
 * @throws RangeError if a value is not positive
 */
export function comparePairs(
  pairs: readonly MeasurementPair[],
  options: ComparisonOptions,
): PairedComparisonResult {
  const { alpha = SIGNIFICANCE_LEVEL, floor = 0, isFixedSample = false, resolution = 0 } = options;
  const ratios = pairs.slice(0, INTERIM_ANALYSES_MAX).map((pair) => logRatio(pair, floor));
  const level = isFixedSample ? alpha : significanceLevelAt(ratios.length, alpha);
  const error = Math.max(resolution, findRoundingError([ratios], options));
  const center = estimateCenter(ratios, error > 0);
  return classifyLogRatio(center, pairs.length, level, options.precision, error);
}

/** Compares two independent samples of fixed size. `pairs` is the size of the smaller sample. */
export function compareSamples(
  base: readonly number[],
  other: readonly number[],
  options: Omit<ComparisonOptions, 'isFixedSample' | 'resolution'>,
): PairedComparisonResult {
  const { precision, alpha = SIGNIFICANCE_LEVEL, floor = 0 } = options;
  const error = findRoundingError([base, other], options);
  const center = (values: readonly number[]): CenterEstimate =>
    estimateCenter(
      values.map((value) => logRatio({ base: 1, other: Math.max(value, floor) }, 0)),
      error > 0,
    );
  const count = Math.min(base.length, other.length);
  const difference = subtractCenters(center(other), center(base));
  return classifyLogRatio(difference, count, alpha, precision, error);
}

/** Values that vary include their rounding in their variance. */
function findRoundingError(
  samples: readonly (readonly number[])[],
  { rounding = 0 }: Pick<ComparisonOptions, 'rounding'>,
): number {
  return samples.some((values) => new Set(values).size === 1) ? rounding : 0;
}

function classifyLogRatio(
  center: CenterEstimate,
  pairs: number,
  level: number,
  precision: number,
  resolution = 0,
): PairedComparisonResult {
  const { value } = center;
  const ratio = pairs === 0 ? null : Math.exp(value);
  const sampled = intervalHalfWidth(center, level);
  if (sampled === undefined)
    return {
      pairs,
      ratio,
      low: null,
      high: null,
      answer: 'unknown',
      isDone: false,
      pairsLeft: null,
    };
  const width = sampled + Math.log1p(resolution);
  const tolerance = Math.log1p(precision);
  const answer = classifyRatioInterval(value - width, value + width, tolerance);
  const wanted = targetHalfWidth(value, answer, tolerance);
  const isDone = (answer !== 'unknown' && width <= wanted) || pairs >= INTERIM_ANALYSES_MAX;
  return {
    pairs,
    ratio,
    low: Math.exp(value - width),
    high: Math.exp(value + width),
    answer,
    isDone,
    pairsLeft: isDone ? 0 : estimatePairsLeft(wanted, center, pairs),
  };
}

/** An outlier is this many robust standard deviations, and this factor, away from the median. */
const OUTLIER_DEVIATIONS_MIN = 5;
const OUTLIER_FACTOR_MIN = 1.25;
const OUTLIER_SAMPLES_MIN = 5;
/** Converts the median absolute deviation of a normal sample to its standard deviation. */
const NORMAL_MAD_SCALE = 1.4826;

/** Returns the pairs whose ratio lies far from the ratios of the other pairs. */
export function findOutlierPairs<Pair extends MeasurementPair>(
  pairs: readonly Pair[],
  floor: number,
): readonly Pair[] {
  if (pairs.length < OUTLIER_SAMPLES_MIN) return [];
  const middle = median(pairs.map((pair) => logRatio(pair, floor))) ?? 0;
  const distance = (pair: Pair): number => Math.abs(logRatio(pair, floor) - middle);
  const deviation = NORMAL_MAD_SCALE * (median(pairs.map(distance)) ?? 0);
  const limit = Math.max(OUTLIER_DEVIATIONS_MIN * deviation, Math.log(OUTLIER_FACTOR_MIN));
  return pairs.filter((pair) => distance(pair) > limit);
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
  low: number,
  high: number,
  tolerance: number,
): PairedComparisonResult['answer'] {
  if (low >= -tolerance && high <= tolerance) return 'same';
  if (low > 0) return 'greater';
  return high < 0 ? 'less' : 'unknown';
}

/** Returns the half-width at which the result is conclusive, if the estimate does not move. */
function targetHalfWidth(
  estimate: number,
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

/** The approximate critical value of a sequential analysis with 10 to 50 pairs. */
const TYPICAL_CRITICAL_VALUE = 3.6;

/** An interval narrows with the square root of the number of pairs. */
function estimatePairsLeft(wanted: number, center: CenterEstimate, pairs: number): number {
  const total = Math.ceil(pairs * ((TYPICAL_CRITICAL_VALUE * center.standardError) / wanted) ** 2);
  return Math.max(1, Math.min(total, INTERIM_ANALYSES_MAX) - pairs);
}
