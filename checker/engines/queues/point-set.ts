/** An insert-only set of non-negative integers with fast predecessor queries. */
export class PredecessorBitSet {
  /** A tree of bitmaps: bit i of a level is set if word i of the level below is nonzero. */
  readonly #levels: Int32Array[] = [];

  /** @param bound - an exclusive upper bound on the members */
  constructor(bound: number) {
    let wordCount = bound;
    do {
      wordCount = (wordCount + 31) >>> 5;
      this.#levels.push(new Int32Array(wordCount));
    } while (wordCount > 1);
  }

  add(point: number): void {
    let at = point;
    for (const level of this.#levels) {
      level[at >>> 5] = (level[at >>> 5] as number) | (1 << (at & 31));
      at >>>= 5;
    }
  }

  /** Returns the greatest member below `bound`, or -1. `bound` must not exceed the set's bound. */
  predecessor(bound: number): number {
    let at = bound;
    for (let level = 0; level < this.#levels.length; level++) {
      const word = this.#bitmapWordAt(level, at >>> 5) & ((1 << (at & 31)) - 1);
      if (word === 0) {
        at >>>= 5;
        continue;
      }
      at = (at & ~31) | (31 - Math.clz32(word));
      for (let lower = level - 1; lower >= 0; lower--) {
        at = (at << 5) | (31 - Math.clz32(this.#bitmapWordAt(lower, at)));
      }
      return at;
    }
    return -1;
  }

  /** Returns a bitmap word, or 0 past the end, which a query for the maximum bound can reach. */
  #bitmapWordAt(level: number, index: number): number {
    return this.#levels[level]?.[index] ?? 0;
  }
}
