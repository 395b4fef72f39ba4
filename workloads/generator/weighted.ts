import type { SeededRandomGenerator } from '../../src/lib/prng.ts';

/**
 * Draws an index with a probability proportional to its weight.
 *
 * @param weights - non-negative and not all 0
 * @param total - the sum of the weights
 */
export function pickWeighted(
  weights: readonly number[],
  total: number,
  random: SeededRandomGenerator,
): number {
  let point = random.float() * total;
  let last = 0;
  for (const [i, weight] of weights.entries()) {
    if (weight <= 0) continue;
    point -= weight;
    if (point < 0) return i;
    last = i;
  }
  // Rounding may leave a tiny remainder, which goes to the last positive weight.
  return last;
}

export function sum(weights: readonly number[]): number {
  return weights.reduce((total, weight) => total + weight, 0);
}
