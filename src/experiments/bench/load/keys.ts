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
  if (distribution === 'zipfian') return createZipfianSampler(keys);
  return (random) => random.integer(0, keys - 1);
}

function createZipfianSampler(keys: number): (random: SeededRandomGenerator) => number {
  const upTo = new Float64Array(keys);
  let total = 0;
  for (let i = 0; i < keys; i++) upTo[i] = total += 1 / (i + 1) ** ZIPFIAN_EXPONENT;
  return (random) => {
    const point = random.float() * total;
    let low = 0;
    let high = keys - 1;
    while (low < high) {
      const middle = (low + high) >> 1;
      if ((upTo[middle] ?? total) <= point) low = middle + 1;
      else high = middle;
    }
    return low;
  };
}
