import { studentCriticalValue } from './student-t.ts';

/** Smaller samples get no confidence interval. */
export const INTERVAL_SAMPLES_MIN = 3;
/** From this sample size on, the estimate is robust to outliers. */
export const ROBUST_SAMPLES_MIN = 8;
/** The share of a robust sample that is trimmed at each end. */
const TRIMMED_SHARE = 0.2;

/** An estimate of the center of a distribution. */
export interface CenterEstimate {
  readonly value: number;
  readonly standardError: number;
  /** 0 if the sample supports no confidence interval. */
  readonly degreesOfFreedom: number;
}

/**
 * Estimates the center of a sample that is not empty. A small sample must be assumed to be normal,
 * and gets the mean. A larger one gets the 20 % trimmed mean and its Winsorized standard error, on
 * which a single outlier has no influence.
 *
 * @param isRounded - whether the caller widens the interval by the rounding that makes values equal
 * @see Tukey & McLaughlin 1963, Less vulnerable confidence and significance procedures for location
 *   based on a single sample: trimming/Winsorization 1
 */
export function estimateCenter(values: readonly number[], isRounded = false): CenterEstimate {
  const sorted = values.toSorted((a, b) => a - b);
  const isRobust = sorted.length >= ROBUST_SAMPLES_MIN;
  const trimmed = isRobust ? Math.floor(TRIMMED_SHARE * sorted.length) : 0;
  const kept = sorted.slice(trimmed, sorted.length - trimmed);
  const [min = NaN, max = NaN] = [kept[0], kept.at(-1)];
  const value = mean(kept);
  // Equal values come from a discrete metric, such as a count, which is not normal.
  if (sorted.length < INTERVAL_SAMPLES_MIN || (!isRobust && !isRounded && min === max))
    return { value, standardError: 0, degreesOfFreedom: 0 };
  const winsorized = sorted.map((one) => Math.min(max, Math.max(min, one)));
  const middle = mean(winsorized);
  const squares = winsorized.reduce((sum, one) => sum + (one - middle) ** 2, 0);
  const degreesOfFreedom = kept.length - 1;
  return {
    value,
    standardError: Math.sqrt(squares / (kept.length * degreesOfFreedom)),
    degreesOfFreedom,
  };
}

/**
 * Estimates `a - b` for two independent samples.
 *
 * @see Yuen 1974, The two-sample trimmed t for unequal population variances
 */
export function subtractCenters(a: CenterEstimate, b: CenterEstimate): CenterEstimate {
  const standardError = Math.hypot(a.standardError, b.standardError);
  const fewest = Math.min(a.degreesOfFreedom, b.degreesOfFreedom);
  const weight = (one: CenterEstimate): number => one.standardError ** 4 / one.degreesOfFreedom;
  const degreesOfFreedom =
    fewest === 0 || standardError === 0
      ? fewest
      : Math.max(fewest, Math.floor(standardError ** 4 / (weight(a) + weight(b))));
  return { value: a.value - b.value, standardError, degreesOfFreedom };
}

/**
 * Returns the half-width of the confidence interval; undefined if the sample supports none.
 *
 * @param level - the probability that the center lies outside the interval
 */
export function intervalHalfWidth(center: CenterEstimate, level: number): number | undefined {
  const { degreesOfFreedom, standardError } = center;
  return degreesOfFreedom === 0
    ? undefined
    : standardError * studentCriticalValue(degreesOfFreedom, level);
}

export function median(values: readonly number[]): number | null {
  const sorted = values.toSorted((a, b) => a - b);
  const [low, high] = [sorted[(sorted.length - 1) >> 1], sorted[sorted.length >> 1]];
  return low === undefined || high === undefined ? null : (low + high) / 2;
}

export function mean(values: readonly number[]): number {
  return values.reduce((sum, one) => sum + one, 0) / values.length;
}
