/** A supported text encoding. Anything that is not UTF-16 is decoded as UTF-8. */
export type TextEncoding = 'utf-8' | 'utf-16le' | 'utf-16be';

/** The number of leading bytes that determine the encoding. */
const ENCODING_SNIFF_BYTES = 4;
/** A UTF-8 lead byte without continuation, emitted to mark a truncated character. */
const TRUNCATED_UTF8_LEAD_BYTE = 0xef;
const NO_PENDING_CODE_UNIT = -1;

/**
 * Detects the encoding from the byte-order mark or else from zero bytes: every history format
 * starts with ASCII, and UTF-16 pairs each ASCII character with a zero byte.
 *
 * @param head - at least the first four bytes, or the whole text if it is shorter
 */
export function encodingOf(head: Uint8Array): TextEncoding {
  const [a, b, c, d] = head;
  if (a === 0xff && b === 0xfe) return 'utf-16le';
  if (a === 0xfe && b === 0xff) return 'utf-16be';
  if (isAscii(a) && b === 0 && isAscii(c) && d === 0) return 'utf-16le';
  if (a === 0 && isAscii(b) && c === 0 && isAscii(d)) return 'utf-16be';
  return 'utf-8';
}

function isAscii(byte: number | undefined): boolean {
  return byte !== undefined && byte > 0 && byte < 0x80;
}

/**
 * Transcodes chunks of text to UTF-8 without a byte-order mark. UTF-8 input is not copied. Invalid
 * input stays invalid, so that the reader reports it with its line number.
 */
export class PlainText {
  #encoding: TextEncoding | undefined;
  /** The bytes buffered until the encoding is known. */
  #head: Uint8Array = new Uint8Array(0);
  /** The pending first byte of a code unit, and the pending high surrogate. */
  #byte = NO_PENDING_CODE_UNIT;
  #high = NO_PENDING_CODE_UNIT;

  /** Returns the characters that this chunk completes. The result may alias the chunk. */
  push(chunk: Uint8Array): Uint8Array {
    if (this.#encoding !== undefined) return this.#transcode(chunk);
    const head = this.#head.length === 0 ? chunk : concatBytes(this.#head, chunk);
    if (head.length < ENCODING_SNIFF_BYTES) {
      this.#head = new Uint8Array(head);
      return new Uint8Array(0);
    }
    return this.#detectAndTranscode(head);
  }

  /** Ends the input and returns the remaining bytes. */
  end(): Uint8Array {
    if (this.#encoding === undefined) return this.#detectAndTranscode(this.#head);
    const isCut = this.#byte !== NO_PENDING_CODE_UNIT || this.#high !== NO_PENDING_CODE_UNIT;
    this.#byte = NO_PENDING_CODE_UNIT;
    this.#high = NO_PENDING_CODE_UNIT;
    return isCut ? Uint8Array.of(TRUNCATED_UTF8_LEAD_BYTE) : new Uint8Array(0);
  }

  #detectAndTranscode(head: Uint8Array): Uint8Array {
    this.#encoding = encodingOf(head);
    if (this.#encoding === 'utf-8') return head.subarray(hasUtf8Bom(head) ? 3 : 0);
    const isMarked = head[0] === 0xff || head[0] === 0xfe;
    return this.#transcode(head.subarray(isMarked ? 2 : 0));
  }

  #transcode(chunk: Uint8Array): Uint8Array {
    if (this.#encoding === 'utf-8') return chunk;
    const isLittle = this.#encoding === 'utf-16le';
    // Each code unit, including one left over from the last chunk, needs at most three bytes.
    const plain = new Uint8Array(3 * ((chunk.length >>> 1) + 2));
    let end = 0;
    let first = this.#byte;
    for (const byte of chunk) {
      if (first === NO_PENDING_CODE_UNIT) {
        first = byte;
        continue;
      }
      end = this.#writeCodeUnit(isLittle ? first | (byte << 8) : (first << 8) | byte, plain, end);
      first = NO_PENDING_CODE_UNIT;
    }
    this.#byte = first;
    return plain.subarray(0, end);
  }

  /** Encodes one UTF-16 code unit and returns the next output offset. */
  #writeCodeUnit(codeUnit: number, plain: Uint8Array, start: number): number {
    let at = start;
    if (this.#high !== NO_PENDING_CODE_UNIT) {
      const high = this.#high;
      this.#high = NO_PENDING_CODE_UNIT;
      if (codeUnit >= 0xdc00 && codeUnit < 0xe000) {
        const character = 0x10000 + ((high - 0xd800) << 10) + (codeUnit - 0xdc00);
        plain[at++] = 0xf0 | (character >>> 18);
        plain[at++] = 0x80 | ((character >>> 12) & 0x3f);
        plain[at++] = 0x80 | ((character >>> 6) & 0x3f);
        plain[at++] = 0x80 | (character & 0x3f);
        return at;
      }
      at = writeThreeByteUtf8(high, plain, at);
    }
    if (codeUnit >= 0xd800 && codeUnit < 0xdc00) {
      this.#high = codeUnit;
    } else if (codeUnit < 0x80) {
      plain[at++] = codeUnit;
    } else if (codeUnit < 0x800) {
      plain[at++] = 0xc0 | (codeUnit >>> 6);
      plain[at++] = 0x80 | (codeUnit & 0x3f);
    } else {
      at = writeThreeByteUtf8(codeUnit, plain, at);
    }
    return at;
  }
}

/** A lone surrogate becomes three bytes that are invalid UTF-8 (RFC 3629, section 3). */
function writeThreeByteUtf8(codeUnit: number, plain: Uint8Array, at: number): number {
  plain[at] = 0xe0 | (codeUnit >>> 12);
  plain[at + 1] = 0x80 | ((codeUnit >>> 6) & 0x3f);
  plain[at + 2] = 0x80 | (codeUnit & 0x3f);
  return at + 3;
}

function hasUtf8Bom([a, b, c]: Uint8Array): boolean {
  return a === 0xef && b === 0xbb && c === 0xbf;
}

export function concatBytes(a: Uint8Array, b: Uint8Array): Uint8Array {
  const both = new Uint8Array(a.length + b.length);
  both.set(a);
  both.set(b, a.length);
  return both;
}
