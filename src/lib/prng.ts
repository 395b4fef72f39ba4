import { defined } from './assert.ts';

/**
 * Seeded pseudo-random numbers (sfc32), the only randomness that cores may use.
 * Deterministic: the same seed gives the same sequence on every machine.
 */
export interface SeededRandomGenerator {
  /** Returns a uniform number in [0, 1) with 32 bits of resolution. */
  float(): number;
  /** Returns a uniform integer in [minInclusive, maxInclusive]. */
  integer(minInclusive: number, maxInclusive: number): number;
  /** Returns a random element of a non-empty array. */
  pick<T>(items: readonly T[]): T;
  /** Returns a shuffled copy (Fisher–Yates). */
  shuffle<T>(items: readonly T[]): T[];
  /**
   * Derives an independent generator from the seed and a label, so that adding a consumer does not
   * change the numbers that other consumers draw.
   */
  fork(label: string): SeededRandomGenerator;
}

/** @param seed - any string, or a number, which is converted to its decimal string */
export function makeRandom(seed: string | number): SeededRandomGenerator {
  const text = String(seed);
  // The state starts as FNV-1a hashes with different offsets, and is mixed by discarding outputs.
  const word = (start: number): number => {
    let hash = (0x811c9dc5 ^ start) >>> 0;
    for (let i = 0; i < text.length; i++) {
      hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193) >>> 0;
    }
    return hash;
  };
  let a = word(0);
  let b = word(0x9e3779b9);
  let c = word(0x85ebca6b);
  let counter = 1;
  const next = (): number => {
    const sum = (a + b + counter) | 0;
    counter = (counter + 1) | 0;
    a = b ^ (b >>> 9);
    b = (c + (c << 3)) | 0;
    c = (c << 21) | (c >>> 11);
    c = (c + sum) | 0;
    return sum >>> 0;
  };
  for (let i = 0; i < 16; i++) next();

  const float = (): number => next() / 0x1_0000_0000;
  const integer = (minInclusive: number, maxInclusive: number): number =>
    minInclusive + Math.floor(float() * (maxInclusive - minInclusive + 1));
  return {
    float,
    integer,
    pick<T>(items: readonly T[]): T {
      const item = items[integer(0, items.length - 1)];
      if (item === undefined) throw new RangeError('cannot pick from an empty list');
      return item;
    },
    shuffle<T>(items: readonly T[]): T[] {
      const copy = [...items];
      for (let i = copy.length - 1; i > 0; i--) {
        const j = integer(0, i);
        const item = copy[i];
        copy[i] = defined(copy[j], 'the shuffled list has an undefined item');
        copy[j] = defined(item, 'the shuffled list has an undefined item');
      }
      return copy;
    },
    fork: (label) => makeRandom(`${text}/${label}`),
  };
}

/** A generator whose sequence can be replaced after consumers have received the generator. */
export interface ReseedableRandomGenerator extends SeededRandomGenerator {
  /** Continues with the sequence of `fork(label)`. */
  reseed(label: string): void;
}

export function makeReseedableRandom(origin: SeededRandomGenerator): ReseedableRandomGenerator {
  let current = origin;
  return {
    float: () => current.float(),
    integer: (min, max) => current.integer(min, max),
    pick: (items) => current.pick(items),
    shuffle: (items) => current.shuffle(items),
    fork: (label) => origin.fork(label),
    reseed: (label) => void (current = origin.fork(label)),
  };
}
