export class GrowableInt32Array {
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

  /** Returns the values without copying. A later `push` may detach the view. */
  view(): Int32Array {
    return this.#cells.subarray(0, this.length);
  }
}
