/** A byte buffer with amortized appends. */
export class GrowingBytes {
  #buffer = new Uint8Array(0);
  #size = 0;

  get size(): number {
    return this.#size;
  }

  /** Overwrites or appends bytes. A gap before `at` is filled with zeros. */
  writeAt(at: number, bytes: Uint8Array): void {
    const end = at + bytes.length;
    // Zero only the gap, since the rest is overwritten immediately.
    this.extend(at);
    this.#reserve(end);
    this.#buffer.set(bytes, at);
    this.#size = Math.max(this.#size, end);
  }

  /** Grows the buffer to `size` with zeros. It never shrinks. */
  extend(size: number): void {
    if (size <= this.#size) return;
    this.#reserve(size);
    this.#buffer.fill(0, this.#size, size);
    this.#size = size;
  }

  #reserve(size: number): void {
    if (size <= this.#buffer.length) return;
    // The old buffer is not modified, so existing views keep their content.
    const grown = new Uint8Array(Math.max(size, this.#buffer.length * 2, 1024));
    grown.set(this.#buffer.subarray(0, this.#size));
    this.#buffer = grown;
  }

  truncate(size: number): void {
    this.#size = Math.min(this.#size, size);
  }

  /** Returns a view, which reflects later overwrites. */
  view(from: number = 0, to: number = this.#size): Uint8Array {
    return this.#buffer.subarray(from, Math.min(to, this.#size));
  }

  copy(): Uint8Array {
    return this.#buffer.slice(0, this.#size);
  }

  /** Flips the bits in `mask` of the byte at `at`. Has no effect beyond the end. */
  flip(at: number, mask: number): void {
    if (at < this.#size) this.#buffer[at] = (this.#buffer[at] ?? 0) ^ mask;
  }
}
