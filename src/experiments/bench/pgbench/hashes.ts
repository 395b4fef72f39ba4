/** The functions that scatter integers: two hashes, and a permutation. */
import { EvaluationError, type Integer, wrapInteger } from './values.ts';

const MURMUR_MULTIPLIER = 0xc6a4a7935bd1e995n;
const FNV_OFFSET_BASIS = 0xcbf29ce484222325n;
const FNV_PRIME = 0x100000001b3n;
const FEISTEL_ROUNDS = 6;

const unsigned = (value: Integer): bigint => BigInt.asUintN(64, BigInt(value));
const multiply = (value: bigint): bigint => BigInt.asUintN(64, value * MURMUR_MULTIPLIER);
const fold = (value: bigint): bigint => value ^ (value >> 47n);

/** Austin Appleby's MurmurHash64A of the eight bytes of `value`. */
export function hashMurmur2(value: Integer, seed: Integer): Integer {
  const block = multiply(fold(multiply(unsigned(value))));
  const state = multiply(unsigned(seed) ^ multiply(8n) ^ block);
  return wrapInteger(fold(multiply(fold(state))));
}

/** The 64-bit FNV-1a hash of the eight bytes of `value`, from the lowest to the highest. */
export function hashFnv1a(value: Integer, seed: Integer): Integer {
  const bytes = unsigned(value);
  let hash = FNV_OFFSET_BASIS ^ unsigned(seed);
  for (let shift = 0n; shift < 64n; shift += 8n)
    hash = BigInt.asUintN(64, (hash ^ ((bytes >> shift) & 0xffn)) * FNV_PRIME);
  return wrapInteger(hash);
}

/**
 * Returns the position of `index` (modulo `size`) in a pseudorandom permutation of 0 to `size` - 1.
 * pgbench does not specify its permutation, so the same seed selects another one here.
 *
 * A Feistel network permutes the smallest range of an even number of bits that covers `size`. It is
 * applied until the result is below `size` (cycle walking: Black and Rogaway, 2002).
 */
export function permute(index: Integer, size: Integer, seed: Integer): Integer {
  if (size <= 0) throw new EvaluationError('the size of permute must be positive');
  const count = BigInt(size);
  const halfBits = Math.ceil((count - 1n).toString(2).length / 2);
  const shift = BigInt(halfBits);
  const split = (value: bigint, bits: number): [number, number] => [
    Number(value >> BigInt(bits)),
    Number(BigInt.asUintN(bits, value)),
  ];
  const [seedHigh, seedLow] = split(unsigned(seed), 32);
  const [lastHigh, lastLow] = split(count - 1n, halfBits);
  let [high, low] = split(((BigInt(index) % count) + count) % count, halfBits);
  do {
    for (let round = 0; round < FEISTEL_ROUNDS; round++) {
      const key = mix(seedLow ^ mix(seedHigh + round));
      [high, low] = [low, (high ^ (mix(low ^ key) >>> (32 - halfBits))) >>> 0];
    }
  } while (high > lastHigh || (high === lastHigh && low > lastLow));
  return wrapInteger((BigInt(high) << shift) | BigInt(low));
}

/** The finalizer of MurmurHash3: each input bit affects each of the 32 output bits. */
function mix(word: number): number {
  const first = Math.imul(word ^ (word >>> 16), 0x85ebca6b);
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2ae35);
  return second ^ (second >>> 16);
}
