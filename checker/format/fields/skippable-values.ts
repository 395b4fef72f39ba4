/** Bounds the memory for a field whose values are all different. */
const CACHED_VALUES_MAX = 4096;
const DECODER = new TextDecoder();

/** Remembers, by their bytes, the values of an ignored field that a fast reader may skip. */
export class SkippableValues {
  readonly #canSkip: (text: string) => boolean;
  readonly #byHash = new Map<number, Uint8Array>();

  /** @param canSkip - once true for a text, it must stay true */
  constructor(canSkip: (text: string) => boolean) {
    this.#canSkip = canSkip;
  }

  has(bytes: Uint8Array, begin: number, end: number): boolean {
    let hash = 0;
    for (let at = begin; at < end; at++)
      hash = (Math.imul(hash, 31) + (bytes[at] as number)) & 0x3fff_ffff;
    const known = this.#byHash.get(hash);
    if (known?.length === end - begin) {
      let at = begin;
      while (at < end && known[at - begin] === bytes[at]) at++;
      if (at === end) return true;
    }
    const value = bytes.subarray(begin, end);
    if (!this.#canSkip(DECODER.decode(value))) return false;
    if (this.#byHash.size < CACHED_VALUES_MAX) this.#byHash.set(hash, new Uint8Array(value));
    return true;
  }
}
