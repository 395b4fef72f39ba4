import { upperTail } from './normal-tail.ts';

/** Up to here all patterns of signs are counted; beyond, the normal distribution is as good. */
const EXACT_MAX = 60;

/** Where values lie: the estimate, and the interval that the test leaves. */
export interface Location {
  readonly estimate: number;
  readonly low: number;
  readonly high: number;
}

/**
 * The centre of values that scatter evenly to both sides of it: the median of all means of two values
 * (Hodges and Lehmann), with every centre that Wilcoxon's signed ranks do not reject. Where values are
 * equal, the interval is wider than it need be, never narrower (Noether 1967).
 *
 * @param level - chance that the centre lies outside
 * @returns undefined when so few values reject nothing at this level
 * @see Hollander & Wolfe 1973, Nonparametric Statistical Methods, §3.2 and §3.3
 */
export function locate(values: readonly number[], level: number): Location | undefined {
  const rejected = rejectedSum(values.length, level);
  if (rejected === undefined) return undefined;
  const means = meansOfTwo(values);
  const count = means.length;
  const at = (i: number): number => means[i] ?? NaN;
  return {
    estimate: (at((count - 1) >> 1) + at(count >> 1)) / 2,
    low: at(rejected),
    high: at(count - 1 - rejected),
  };
}

/**
 * The greatest rank sum of one sign that is rejected in a two-sided test at this level.
 *
 * @returns undefined when not even 0 is rejected
 */
export function rejectedSum(count: number, level: number): number | undefined {
  const found = count <= EXACT_MAX ? exactSum(count, level) : normalSum(count, level);
  return found < 0 ? undefined : found;
}

/** How probable rank sums as unequal as these are when the centre is 0, in a two-sided test. */
export function signedRankPValue(values: readonly number[]): number {
  const count = values.length;
  const means = meansOfTwo(values);
  // A mean above 0 counts 1 for the rank sum of the positive values, and 0 itself counts for both.
  const above = means.reduce((sum, mean) => sum + (mean >= 0 ? 1 : 0), 0);
  const below = means.reduce((sum, mean) => sum + (mean <= 0 ? 1 : 0), 0);
  const smaller = Math.min(above, below);
  if (count > EXACT_MAX) return Math.min(1, 2 * upperTail(-deviation(count, smaller)));
  let sum = 0;
  for (const share of sharesOfSums(count).subarray(0, smaller + 1)) sum += share;
  return Math.min(1, 2 * sum);
}

/** Walsh averages: each value with itself and with every other, ascending. */
function meansOfTwo(values: readonly number[]): Float64Array {
  const means = new Float64Array((values.length * (values.length + 1)) / 2);
  let next = 0;
  values.forEach((a, i) => {
    for (const b of values.slice(i)) means[next++] = (a + b) / 2;
  });
  return means.sort();
}

function exactSum(count: number, level: number): number {
  let sum = 0;
  const beyond = sharesOfSums(count).findIndex((share) => 2 * (sum += share) > level);
  return beyond - 1;
}

/** Of all patterns of signs, the share with each rank sum of the positive ones. */
function sharesOfSums(count: number): Float64Array {
  const shares = new Float64Array((count * (count + 1)) / 2 + 1);
  shares[0] = 1;
  for (let rank = 1, max = 1; rank <= count; rank++, max += rank) {
    // Downwards: what stands below has not yet met this rank.
    for (let sum = max; sum >= 0; sum--) {
      shares[sum] = ((shares[sum] ?? 0) + (shares[sum - rank] ?? 0)) / 2;
    }
  }
  return shares;
}

function normalSum(count: number, level: number): number {
  let accepted = (count * (count + 1)) / 4;
  let rejected = -1;
  while (accepted - rejected > 1) {
    const middle = Math.floor((accepted + rejected) / 2);
    if (2 * upperTail(-deviation(count, middle)) <= level) rejected = middle;
    else accepted = middle;
  }
  return rejected;
}

/** How far a rank sum lies from its mean, in standard deviations, corrected for continuity. */
function deviation(count: number, sum: number): number {
  const pairs = count * (count + 1);
  return (sum + 0.5 - pairs / 4) / Math.sqrt((pairs * (2 * count + 1)) / 24);
}
