/**
 * Integers, one for each row, as many as come. Where all are the same it takes no memory: what it holds are the bits
 * in which they differ from the usual one.
 */
export class Integers {
  readonly #usual: number;
  #differences = new Int32Array(0);

  constructor(usual: number = 0) {
    this.#usual = usual;
  }

  get(row: number): number {
    return row < this.#differences.length
      ? (this.#differences[row] as number) ^ this.#usual
      : this.#usual;
  }

  set(row: number, value: number): void {
    if (row >= this.#differences.length) {
      if (value === this.#usual) return;
      const grown = new Int32Array(capacityFor(row));
      grown.set(this.#differences);
      this.#differences = grown;
    }
    this.#differences[row] = value ^ this.#usual;
  }
}

/** The same for any numbers, of which 0 is the usual one. */
export class Doubles {
  #all = new Float64Array(0);

  /** Whether any was something else than 0. */
  get isUsed(): boolean {
    return this.#all.length > 0;
  }

  get(row: number): number {
    return row < this.#all.length ? (this.#all[row] as number) : 0;
  }

  set(row: number, value: number): void {
    if (row >= this.#all.length) {
      if (value === 0) return;
      const grown = new Float64Array(capacityFor(row));
      grown.set(this.#all);
      this.#all = grown;
    }
    this.#all[row] = value;
  }

  /** The first ones; not to be written to. */
  first(count: number): Float64Array {
    if (count > this.#all.length) {
      const grown = new Float64Array(count);
      grown.set(this.#all);
      this.#all = grown;
    }
    return this.#all.subarray(0, count);
  }
}

/** Pages that are not written to take no memory: the capacity may be generous. */
function capacityFor(row: number): number {
  return Math.max(1024, 2 * row);
}
