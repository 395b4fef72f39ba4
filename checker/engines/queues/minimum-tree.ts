/** Marks removed numbers. Greater than every sum that occurs, and small enough not to overflow. */
const GREAT = 0x3fff_ffff;

/** An array of numbers that adds to a range, and finds the minimum of a range, in O(log n). */
export class MinimumTree {
  readonly length: number;
  /** The leaf of an index is at `#leaves` + index. */
  readonly #leaves: number;
  /** For each node: the minimum below it, without what was added to the nodes above it. */
  readonly #least: Int32Array;
  readonly #added: Int32Array;

  constructor(numbers: Int32Array) {
    this.length = numbers.length;
    let leaves = 1;
    while (leaves < numbers.length) leaves *= 2;
    this.#leaves = leaves;
    this.#least = new Int32Array(2 * leaves).fill(GREAT);
    this.#added = new Int32Array(2 * leaves);
    this.#least.set(numbers, leaves);
    for (let node = leaves - 1; node > 0; node--) {
      this.#least[node] = Math.min(
        this.#least[2 * node] as number,
        this.#least[2 * node + 1] as number,
      );
    }
  }

  /** The minimum of all numbers; very great when all were taken out. */
  get least(): number {
    return this.#least[1] as number;
  }

  /** The first index that has the minimum of all numbers. */
  indexOfLeast(): number {
    const least = this.#least;
    let node = 1;
    while (node < this.#leaves) {
      node *= 2;
      if ((least[node + 1] as number) < (least[node] as number)) node++;
    }
    return node - this.#leaves;
  }

  /** Adds an amount to the numbers from `begin` to before `end`. */
  add(begin: number, end: number, amount: number): void {
    if (begin >= end) return;
    let low = begin + this.#leaves;
    let high = end + this.#leaves;
    const first = low;
    const last = high - 1;
    for (; low < high; low >>>= 1, high >>>= 1) {
      if ((low & 1) === 1) this.#apply(low++, amount);
      if ((high & 1) === 1) this.#apply(--high, amount);
    }
    this.#renew(first);
    this.#renew(last);
  }

  /** Removes a number: it no longer counts for the minimum. */
  takeOut(index: number): void {
    const node = index + this.#leaves;
    this.#least[node] = GREAT;
    this.#renew(node);
  }

  /** The minimum of the numbers from `begin` to before `end`. The range must not be empty. */
  leastIn(begin: number, end: number): number {
    const least = this.#least;
    const added = this.#added;
    let low = begin + this.#leaves;
    let high = end - 1 + this.#leaves;
    let left = least[low] as number;
    let right = least[high] as number;
    while (low >>> 1 !== high >>> 1) {
      if ((low & 1) === 0) left = Math.min(left, least[low + 1] as number);
      if ((high & 1) === 1) right = Math.min(right, least[high - 1] as number);
      low >>>= 1;
      high >>>= 1;
      left += added[low] as number;
      right += added[high] as number;
    }
    let both = Math.min(left, right);
    for (low >>>= 1; low > 0; low >>>= 1) both += added[low] as number;
    return both;
  }

  #apply(node: number, amount: number): void {
    this.#least[node] = (this.#least[node] as number) + amount;
    this.#added[node] = (this.#added[node] as number) + amount;
  }

  #renew(leaf: number): void {
    const least = this.#least;
    for (let node = leaf >>> 1; node > 0; node >>>= 1) {
      least[node] =
        Math.min(least[2 * node] as number, least[2 * node + 1] as number) +
        (this.#added[node] as number);
    }
  }
}
