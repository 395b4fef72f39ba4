import { NEEDS_GENERAL_PARSER } from '../json/json-bytes.ts';

const NEWLINE = 0x0a;
const CARRIAGE_RETURN = 0x0d;
const SPACE = 0x20;
const ASCII_DOUBLE_QUOTE = 0x22;
const ASCII_HASH_SIGN = 0x23;
const ASCII_TILDE = 0x7e;

/** Locates the cells of a simple row in its bytes. Other rows need `RowSplitter`. */
export class RowCellLocator {
  readonly #separator: number;
  readonly #count: number;
  /** 1 for each byte that is allowed in an unquoted cell. */
  readonly #isPlain: Uint8Array;
  /** The start and end offset of each cell, without surrounding spaces and quotes. */
  readonly begins: Int32Array;
  readonly ends: Int32Array;

  /** @param count - the number of columns */
  constructor(separator: string, count: number) {
    const byte = separator.charCodeAt(0);
    this.#separator = byte;
    this.#count = count;
    this.#isPlain = QUOTABLE_BYTE_TABLE.slice();
    this.#isPlain[byte] = 0;
    this.begins = new Int32Array(count);
    this.ends = new Int32Array(count);
  }

  /** Scans a newline-terminated row. Returns the start of the next, or UNKNOWN if not simple. */
  locateCells(bytes: Uint8Array, start: number): number {
    const separator = this.#separator;
    const last = this.#count - 1;
    let at = start;
    for (let i = 0; i <= last; i++) {
      while (bytes[at] === SPACE) at++;
      // The row is a comment.
      if (i === 0 && bytes[at] === ASCII_HASH_SIGN) return NEEDS_GENERAL_PARSER;
      if (bytes[at] === ASCII_DOUBLE_QUOTE) {
        const begin = ++at;
        while (QUOTABLE_BYTE_TABLE[bytes[at] as number] === 1) at++;
        // Spaces inside quotes may be significant.
        if (bytes[at] !== ASCII_DOUBLE_QUOTE || bytes[begin] === SPACE || bytes[at - 1] === SPACE)
          return NEEDS_GENERAL_PARSER;
        this.begins[i] = begin;
        this.ends[i] = at++;
        while (bytes[at] === SPACE) at++;
      } else {
        this.begins[i] = at;
        while (this.#isPlain[bytes[at] as number] === 1) at++;
        let end = at;
        while (end > (this.begins[i] as number) && bytes[end - 1] === SPACE) end--;
        this.ends[i] = end;
      }
      if (i < last && bytes[at++] !== separator) return NEEDS_GENERAL_PARSER;
    }
    if (bytes[at] === CARRIAGE_RETURN) at++;
    return bytes[at] === NEWLINE ? at + 1 : NEEDS_GENERAL_PARSER;
  }
}

const QUOTABLE_BYTE_TABLE = Uint8Array.from({ length: 256 }, (_, byte) =>
  byte >= SPACE && byte <= ASCII_TILDE && byte !== ASCII_DOUBLE_QUOTE ? 1 : 0,
);
