/** A growable integer column, XORed with a default so that defaults alone use no memory. */
export class IntegerColumn {
  readonly #defaultValue: number;
  #differences = new Int32Array(0);

  constructor(defaultValue: number = 0) {
    this.#defaultValue = defaultValue;
  }

  get(row: number): number {
    return row < this.#differences.length
      ? (this.#differences[row] as number) ^ this.#defaultValue
      : this.#defaultValue;
  }

  set(row: number, value: number): void {
    if (row >= this.#differences.length) {
      if (value === this.#defaultValue) return;
      const grown = new Int32Array(capacityFor(row));
      grown.set(this.#differences);
      this.#differences = grown;
    }
    this.#differences[row] = value ^ this.#defaultValue;
  }
}

/** A growable column of doubles that defaults to 0. */
export class DoubleColumn {
  #all = new Float64Array(0);

  /** Whether any non-zero value was stored. */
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

  /** Returns a read-only view of the first `count` values. */
  first(count: number): Float64Array {
    if (count > this.#all.length) {
      const grown = new Float64Array(count);
      grown.set(this.#all);
      this.#all = grown;
    }
    return this.#all.subarray(0, count);
  }
}

/** Untouched pages use no memory, so a generous capacity is free. */
function capacityFor(row: number): number {
  return Math.max(1024, 2 * row);
}
