import { normalUpperTail } from './normal-tail.ts';

/** The largest sample for the exact distribution. Larger samples use the normal approximation. */
const EXACT_TEST_SAMPLES_MAX = 60;

/** A point estimate of a distribution's center, with its confidence interval. */
export interface CenterEstimate {
  readonly estimate: number;
  readonly low: number;
  readonly high: number;
}

/**
 * Returns the Hodges-Lehmann estimate of the center of a symmetric distribution, with the Wilcoxon
 * signed-rank confidence interval. Ties only widen the interval (Noether 1967).
 *
 * @param level - the probability that the center lies outside the interval
 * @returns undefined if the sample is too small for this level
 * @see Hollander & Wolfe 1973, Nonparametric Statistical Methods, §3.2 and §3.3
 */
export function estimateCenter(
  values: readonly number[],
  level: number,
): CenterEstimate | undefined {
  const rejected = criticalRankSum(values.length, level);
  if (rejected === undefined) return undefined;
  const means = walshAverages(values);
  const count = means.length;
  const at = (i: number): number => means[i] ?? NaN;
  return {
    estimate: (at((count - 1) >> 1) + at(count >> 1)) / 2,
    low: at(rejected),
    high: at(count - 1 - rejected),
  };
}

/** Returns the largest rank sum that a two-sided test rejects at this level; undefined if none. */
export function criticalRankSum(count: number, level: number): number | undefined {
  const found =
    count <= EXACT_TEST_SAMPLES_MAX
      ? exactCriticalSum(count, level)
      : approximateCriticalSum(count, level);
  return found < 0 ? undefined : found;
}

/** Returns the two-sided p-value of the Wilcoxon signed-rank test for a center of 0. */
export function signedRankPValue(values: readonly number[]): number {
  const count = values.length;
  const means = walshAverages(values);
  // Each positive Walsh average adds 1 to the positive rank sum; a zero counts for both sums.
  const above = means.reduce((sum, mean) => sum + (mean >= 0 ? 1 : 0), 0);
  const below = means.reduce((sum, mean) => sum + (mean <= 0 ? 1 : 0), 0);
  const smaller = Math.min(above, below);
  if (count > EXACT_TEST_SAMPLES_MAX)
    return Math.min(1, 2 * normalUpperTail(-zScore(count, smaller)));
  let sum = 0;
  for (const share of rankSumDistribution(count).subarray(0, smaller + 1)) sum += share;
  return Math.min(1, 2 * sum);
}

/** Returns the Walsh averages in ascending order: the mean of every pair, including self-pairs. */
function walshAverages(values: readonly number[]): Float64Array {
  const means = new Float64Array((values.length * (values.length + 1)) / 2);
  let next = 0;
  values.forEach((a, i) => {
    for (const b of values.slice(i)) means[next++] = (a + b) / 2;
  });
  return means.sort();
}

function exactCriticalSum(count: number, level: number): number {
  let sum = 0;
  const beyond = rankSumDistribution(count).findIndex((share) => 2 * (sum += share) > level);
  return beyond - 1;
}

/** Returns the null distribution of the positive rank sum, over all sign patterns. */
function rankSumDistribution(count: number): Float64Array {
  const shares = new Float64Array((count * (count + 1)) / 2 + 1);
  shares[0] = 1;
  for (let rank = 1, max = 1; rank <= count; rank++, max += rank) {
    // Iterate downwards, so that the lower entries do not yet include this rank.
    for (let sum = max; sum >= 0; sum--) {
      shares[sum] = ((shares[sum] ?? 0) + (shares[sum - rank] ?? 0)) / 2;
    }
  }
  return shares;
}

function approximateCriticalSum(count: number, level: number): number {
  let accepted = (count * (count + 1)) / 4;
  let rejected = -1;
  while (accepted - rejected > 1) {
    const middle = Math.floor((accepted + rejected) / 2);
    if (2 * normalUpperTail(-zScore(count, middle)) <= level) rejected = middle;
    else accepted = middle;
  }
  return rejected;
}

/** Returns the z-score of a rank sum, with continuity correction. */
function zScore(count: number, sum: number): number {
  const pairs = count * (count + 1);
  return (sum + 0.5 - pairs / 4) / Math.sqrt((pairs * (2 * count + 1)) / 24);
}
