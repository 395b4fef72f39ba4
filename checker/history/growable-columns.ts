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

  get hasNonZeroValue(): boolean {
    return this.#all.length > 0;
  }

  get(row: number): number {
    return row < this.#all.length ? (this.#all[row] as number) : 0;
  }

  set(row: number, value: number): void {
    if (row >= this.#all.length) {
      if (value === 0) return;
      this.#grow(capacityFor(row));
    }
    this.#all[row] = value;
  }

  /** The view must not be written to. */
  viewLeadingRows(count: number): Float64Array {
    if (count > this.#all.length) this.#grow(count);
    return this.#all.subarray(0, count);
  }

  #grow(capacity: number): void {
    const grown = new Float64Array(capacity);
    grown.set(this.#all);
    this.#all = grown;
  }
}

/** Untouched pages use no memory, so a generous capacity is free. */
function capacityFor(row: number): number {
  return Math.max(1024, 2 * row);
}
