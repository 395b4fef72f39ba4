const [LINE_FEED, CARRIAGE_RETURN] = [0x0a, 0x0d];

/** Turns carriage returns into line feeds if the first line ends with a carriage return alone. */
export class LineEndingNormalizer {
  #usesCarriageReturns: boolean | undefined;
  /** The number of carriage returns that wait for the next byte to decide their meaning. */
  #held = 0;
  #previous = 0;

  /** The result may alias the chunk. */
  push(chunk: Uint8Array): Uint8Array {
    if (this.#usesCarriageReturns !== undefined)
      return this.#usesCarriageReturns ? this.#translate(chunk) : chunk;
    const text = this.#held === 0 ? chunk : Buffer.concat([Buffer.alloc(this.#held, '\r'), chunk]);
    const feed = text.indexOf(LINE_FEED);
    const first = (feed < 0 ? text : text.subarray(0, feed)).indexOf(CARRIAGE_RETURN);
    if (first < 0) {
      if (feed >= 0) this.#usesCarriageReturns = false;
      return text;
    }
    // Python's csv module on Windows can end a line with two carriage returns and a line feed.
    const next = text[first + 1] === CARRIAGE_RETURN ? first + 2 : first + 1;
    this.#held = next === text.length ? next - first : 0;
    if (this.#held > 0) return text.subarray(0, first);
    this.#usesCarriageReturns = next !== feed;
    return this.push(text);
  }

  #translate(chunk: Uint8Array): Uint8Array {
    const text = new Uint8Array(chunk.length);
    let length = 0;
    for (const byte of chunk) {
      if (byte !== LINE_FEED || this.#previous !== CARRIAGE_RETURN)
        text[length++] = byte === CARRIAGE_RETURN ? LINE_FEED : byte;
      this.#previous = byte;
    }
    return text.subarray(0, length);
  }
}
