/** Integers that grow at the end. */
export class Column {
  #cells = new Int32Array(1 << 10);
  length = 0;

  push(value: number): void {
    if (this.length === this.#cells.length) {
      const grown = new Int32Array(4 * this.length);
      grown.set(this.#cells);
      this.#cells = grown;
    }
    this.#cells[this.length++] = value;
  }

  set(row: number, value: number): void {
    this.#cells[row] = value;
  }

  get(row: number): number {
    return this.#cells[row] as number;
  }

  /** All of them, without a copy. Pushing more may leave this view behind. */
  view(): Int32Array {
    return this.#cells.subarray(0, this.length);
  }
}
