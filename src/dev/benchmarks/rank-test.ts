import { normalUpperTail } from './normal-tail.ts';

export interface MannWhitneyResult {
  /** The share of all pairs (a, b) with a > b, where ties count half. */
  readonly shareGreater: number;
  /** The probability of a share this large if both samples have one distribution. */
  readonly pValue: number;
}

/**
 * Tests whether values of `a` tend to be greater than those of `b`: the one-sided Mann–Whitney U
 * test, by the normal approximation with tie and continuity corrections. It needs about eight
 * values in each sample.
 *
 * @see Mann & Whitney 1947, On a test of whether one of two random variables is stochastically
 *   larger
 */
export function mannWhitneyGreater(a: readonly number[], b: readonly number[]): MannWhitneyResult {
  const pairs = a.length * b.length;
  const sorted = [...a, ...b].toSorted((x, y) => x - y);
  const { rankOf, tieSum } = computeRanks(sorted);
  const rankSum = a.reduce((sum, value) => sum + (rankOf.get(value) ?? NaN), 0);
  const u = rankSum - (a.length * (a.length + 1)) / 2;
  const n = sorted.length;
  const variance = (pairs / 12) * (n + 1 - tieSum / (n * (n - 1)));
  const shareGreater = u / pairs;
  if (variance === 0) return { shareGreater, pValue: 1 };
  const z = (u - pairs / 2 - 0.5) / Math.sqrt(variance);
  return { shareGreater, pValue: normalUpperTail(z) };
}

/** Ranks the values. Equal values share the mean of their ranks. */
function computeRanks(sorted: readonly number[]): {
  readonly rankOf: ReadonlyMap<number, number>;
  readonly tieSum: number;
} {
  const rankOf = new Map<number, number>();
  let tieSum = 0;
  let below = 0;
  for (const [value, { length: count }] of Map.groupBy(sorted, (one) => one)) {
    rankOf.set(value, below + (count + 1) / 2);
    tieSum += count ** 3 - count;
    below += count;
  }
  return { rankOf, tieSum };
}
