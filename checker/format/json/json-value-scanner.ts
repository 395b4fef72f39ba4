import { NULL_VALUE_ID } from '../../history/values.ts';
import { UNSCANNED_VALUE_ID, ValueScanner } from '../value-scanner.ts';
import {
  literalEnd,
  NEEDS_GENERAL_PARSER,
  skipSpaces,
  UNESCAPED_BYTE_TABLE,
} from './json-bytes.ts';

const SPACE = 0x20;
const QUOTE = 0x22;
const COMMA = 0x2c;
const DECIMAL_POINT = 0x2e;
const ZERO = 0x30;
const COLON = 0x3a;
const OPEN_BRACKET = 0x5b;
const CLOSE_BRACKET = 0x5d;
const LOWERCASE_N = 0x6e;
const LOWERCASE_T = 0x74;
const OPEN_BRACE = 0x7b;
const CLOSE_BRACE = 0x7d;

/** An integer with at most this many digits is its own id. */
const INLINE_DIGITS_MAX = 9;

/** Scans short numbers, ASCII strings without escapes, literals, and arrays and objects of those. */
export class JsonValueScanner extends ValueScanner {
  protected override scanNested(bytes: Uint8Array, start: number, depth: number): number {
    const byte = bytes[start] as number;
    if (byte === QUOTE) return this.#scanString(bytes, start);
    if (byte === OPEN_BRACKET || byte === OPEN_BRACE)
      return depth === 0 ? UNSCANNED_VALUE_ID : this.#scanCollection(bytes, start, depth - 1);
    if (byte <= ZERO + 9) return this.scanNumber(bytes, start);
    this.end = literalEnd(bytes, start);
    if (this.end === NEEDS_GENERAL_PARSER) return UNSCANNED_VALUE_ID;
    return byte === LOWERCASE_N ? NULL_VALUE_ID : this.values.boolean(byte === LOWERCASE_T);
  }

  #scanString(bytes: Uint8Array, start: number): number {
    let at = start + 1;
    while (UNESCAPED_BYTE_TABLE[bytes[at] as number] === 1) at++;
    if (bytes[at] !== QUOTE) return UNSCANNED_VALUE_ID;
    this.end = at + 1;
    return this.values.ascii(bytes, start + 1, at);
  }

  #scanCollection(bytes: Uint8Array, start: number, depth: number): number {
    const { values } = this;
    const isObject = bytes[start] === OPEN_BRACE;
    const close = isObject ? CLOSE_BRACE : CLOSE_BRACKET;
    const marker = values.beginArray();
    let at = skipSpaces(bytes, start + 1);
    for (let hasMore = bytes[at] !== close; hasMore;) {
      if (isObject) at = this.#scanMemberName(bytes, at);
      if (at < 0) return UNSCANNED_VALUE_ID;
      // Most elements are small integers.
      const first = at;
      let id = 0;
      let byte = bytes[at] as number;
      for (; (byte - ZERO) >>> 0 <= 9; byte = bytes[++at] as number)
        id = (Math.imul(id, 10) + byte - ZERO) | 0;
      const digits = at - first;
      const isInline =
        digits === 1 || (digits > 1 && digits <= INLINE_DIGITS_MAX && bytes[first] !== ZERO);
      if (!isInline || byte === DECIMAL_POINT) {
        id = this.scanNested(bytes, first, depth);
        if (id === UNSCANNED_VALUE_ID) return id;
        at = this.end;
      }
      values.element(id);
      if (bytes[at] === SPACE) at = skipSpaces(bytes, at);
      hasMore = bytes[at] === COMMA;
      if (hasMore && bytes[++at] === SPACE) at = skipSpaces(bytes, at);
    }
    if (bytes[at] !== close) return UNSCANNED_VALUE_ID;
    this.end = at + 1;
    return isObject ? (values.endObject(marker) ?? UNSCANNED_VALUE_ID) : values.endArray(marker);
  }

  /** Adds a name to the open object. Returns the start of its value, or NEEDS_GENERAL_PARSER. */
  #scanMemberName(bytes: Uint8Array, start: number): number {
    const name = bytes[start] === QUOTE ? this.#scanString(bytes, start) : UNSCANNED_VALUE_ID;
    if (name === UNSCANNED_VALUE_ID) return NEEDS_GENERAL_PARSER;
    this.values.element(name);
    const colon = skipSpaces(bytes, this.end);
    return bytes[colon] === COLON ? skipSpaces(bytes, colon + 1) : NEEDS_GENERAL_PARSER;
  }
}
