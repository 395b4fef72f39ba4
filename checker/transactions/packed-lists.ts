/** Numbered lists of integers, stored one after the other. */
export class PackedLists {
  /** The index in `items` at which each list begins, with a final sentinel entry. */
  readonly begin: Int32Array;
  readonly items: Int32Array;

  constructor(begin: Int32Array, items: Int32Array) {
    this.begin = begin;
    this.items = items;
  }

  /** Distributes items to `count` lists, in their order. `lists` has the list of each item. */
  static group(count: number, lists: Int32Array, items: Int32Array): PackedLists {
    const begin = new Int32Array(count + 1);
    for (let i = 0; i < lists.length; i++) (begin[lists[i] as number] as number)++;
    accumulate(begin);
    const sorted = new Int32Array(items.length);
    for (let i = lists.length - 1; i >= 0; i--)
      sorted[--(begin[lists[i] as number] as number)] = items[i] as number;
    return new PackedLists(begin, sorted);
  }

  get count(): number {
    return this.begin.length - 1;
  }

  lengthOf(list: number): number {
    return (this.begin[list + 1] as number) - (this.begin[list] as number);
  }

  /** Returns a copy of a list. */
  list(list: number): number[] {
    const copy: number[] = [];
    for (let at = this.begin[list] as number; at < (this.begin[list + 1] as number); at++)
      copy.push(this.items[at] as number);
    return copy;
  }
}

/** Replaces counts with their running totals. */
export function accumulate(counts: Int32Array): void {
  for (let i = 0, total = 0; i < counts.length; i++) counts[i] = total += counts[i] as number;
}
