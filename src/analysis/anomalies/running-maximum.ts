import { countValuesBelow } from '../../lib/binary-search.ts';

/** Finds the highest-ranked item among all items before a given history position. */
export class PrefixMaximumIndex<T> {
  readonly #positions: number[] = [];
  readonly #items: T[] = [];

  constructor(items: readonly T[], positionOf: (item: T) => number, rankOf: (item: T) => number) {
    const known = items.filter((item) => positionOf(item) < Infinity);
    let highest = -Infinity;
    for (const item of known.toSorted((a, b) => positionOf(a) - positionOf(b))) {
      if (rankOf(item) <= highest) continue;
      highest = rankOf(item);
      this.#positions.push(positionOf(item));
      this.#items.push(item);
    }
  }

  highestBefore(position: number): T | undefined {
    return this.#items[countValuesBelow(this.#positions, position) - 1];
  }
}
