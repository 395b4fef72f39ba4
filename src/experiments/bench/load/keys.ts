import type { SeededRandomGenerator } from '../../../lib/prng.ts';

export const KEY_DISTRIBUTIONS = ['uniform', 'zipfian'] as const;
export type KeyDistribution = (typeof KEY_DISTRIBUTIONS)[number];

/** YCSB's exponent: with 1000 keys, the first key gets one operation in eight. */
const ZIPFIAN_EXPONENT = 0.99;

/** Returns a sampler of key numbers from 0. Zipfian makes the low keys the most frequent. */
export function createKeySampler(
  keys: number,
  distribution: KeyDistribution,
): (random: SeededRandomGenerator) => number {
  if (distribution === 'zipfian') return (random) => drawZipfian(random, keys);
  return (random) => random.integer(0, keys - 1);
}

/**
 * Draws a rank from 0 to `count - 1`, in constant time and memory.
 *
 * @see Hörmann & Derflinger 1996, Rejection-inversion to generate variates from monotone discrete
 *   distributions
 */
export function drawZipfian(random: SeededRandomGenerator, count: number): number {
  const power = 1 - ZIPFIAN_EXPONENT;
  const integral = (x: number): number => x ** power / power;
  const [low, high] = [integral(1.5) - 1, integral(count + 0.5)];
  for (;;) {
    const area = low + random.float() * (high - low);
    const rank = Math.max(1, Math.min(count, Math.round((area * power) ** (1 / power))));
    if (area >= integral(rank + 0.5) - rank ** -ZIPFIAN_EXPONENT) return rank - 1;
  }
}
