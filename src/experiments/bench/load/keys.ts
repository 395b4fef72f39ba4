import type { SeededRandomGenerator } from '../../../lib/prng.ts';

export const KEY_DISTRIBUTIONS = ['uniform', 'zipfian', 'latest', 'hotspot'] as const;
export type KeyDistribution = (typeof KEY_DISTRIBUTIONS)[number];

/** YCSB's exponent: with 1000 keys, the first key gets one operation in eight. */
const ZIPFIAN_EXPONENT = 0.99;

/** With `hotspot`, this share of the keys gets this share of the operations. Both are YCSB's defaults. */
export const HOTSPOT_SHARES = { keys: 0.2, operations: 0.8 } as const;

/** Returns a sampler of key numbers from 0. Zipfian makes the low keys the most frequent. */
export function createKeySampler(
  keys: number,
  distribution: KeyDistribution,
): (random: SeededRandomGenerator) => number {
  if (distribution === 'zipfian') return (random) => drawZipfian(random, keys);
  if (distribution === 'latest') return (random) => keys - 1 - drawZipfian(random, keys);
  const hot = distribution === 'hotspot' ? Math.floor(HOTSPOT_SHARES.keys * keys) : 0;
  if (hot === 0) return (random) => random.integer(0, keys - 1);
  return (random) =>
    random.float() < HOTSPOT_SHARES.operations
      ? random.integer(0, hot - 1)
      : random.integer(hot, keys - 1);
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

/** YCSB draws ranks from this many items, whatever the number of keys. */
const SCRAMBLED_RANK_COUNT = 10_000_000_000;

/**
 * Draws a key number like YCSB's `ScrambledZipfianGenerator`, which hashes a rank with 64-bit FNV-1a.
 * The most frequent rank gets one operation in 26.
 */
export function drawScrambledZipfian(random: SeededRandomGenerator, keys: number): number {
  const rank = BigInt(drawZipfian(random, SCRAMBLED_RANK_COUNT));
  let bits = 0xcbf29ce484222325n;
  for (let shift = 0n; shift < 64n; shift += 8n)
    bits = BigInt.asIntN(64, (bits ^ ((rank >> shift) & 0xffn)) * 0x100000001b3n);
  return Number((bits < 0n ? -bits : bits) % BigInt(keys));
}

/** A permutation of the 32-bit integers that separates neighbors: the finalizer of MurmurHash3. */
export function hashKeyNumber(key: number): number {
  const first = Math.imul(key ^ (key >>> 16), 0x85ebca6b);
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2ae35);
  return (second ^ (second >>> 16)) >>> 0;
}
