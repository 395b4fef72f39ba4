import { NULL_VALUE_ID } from '../../history/values.ts';
import { literalEnd } from '../json/json-bytes.ts';
import { UNSCANNED_VALUE_ID, ValueScanner } from '../value-scanner.ts';

const SPACE = 0x20;
const QUOTE = 0x22;
const OPEN_PARENTHESIS = 0x28;
const CLOSE_PARENTHESIS = 0x29;
const COMMA = 0x2c;
const MINUS = 0x2d;
const ZERO = 0x30;
const COLON = 0x3a;
const OPEN_BRACKET = 0x5b;
const BACKSLASH = 0x5c;
const CLOSE_BRACKET = 0x5d;
const LOWERCASE_N = 0x6e;
const LOWERCASE_T = 0x74;
const OPEN_BRACE = 0x7b;
const CLOSE_BRACE = 0x7d;

/** Byte classes: 1 if allowed unescaped in a string, 2 if also allowed in a keyword. */
const BYTE_CLASS_TABLE = Uint8Array.from({ length: 256 }, (_, byte) => {
  if (byte < SPACE || byte > 0x7e || byte === QUOTE || byte === BACKSLASH) return 0;
  return /[\w.*+!?<>=/:-]/.test(String.fromCharCode(byte)) ? 2 : 1;
});

/** Integers up to this length are exact. Longer ones go to the general parser. */
const EXACT_DIGITS_MAX = 15;

/**
 * Scans short numbers, keywords, ASCII strings without escapes, literals, and vectors, lists and
 * maps of those. A map needs the general parser if two keys have one name, as `:a` and `"a"` do.
 */
export class EdnValueScanner extends ValueScanner {
  /** Returns the string id of a keyword, string or integer, or UNSCANNED_VALUE_ID. */
  scanName(bytes: Uint8Array, start: number): number {
    const byte = bytes[start] as number;
    if (byte === QUOTE) return this.#scanString(bytes, start);
    const begin = byte === COLON ? start + 1 : start;
    if (byte === COLON) this.end = keywordEnd(bytes, begin);
    else if (this.scanInteger(bytes, start) === UNSCANNED_VALUE_ID) return UNSCANNED_VALUE_ID;
    return this.end === begin ? UNSCANNED_VALUE_ID : this.values.ascii(bytes, begin, this.end);
  }

  /** Returns the integer itself instead of its id, or UNSCANNED_VALUE_ID. */
  scanInteger(bytes: Uint8Array, start: number): number {
    const first = bytes[start] === MINUS ? start + 1 : start;
    let at = first;
    let number = 0;
    for (let digit = (bytes[at] as number) - ZERO; digit >>> 0 <= 9;) {
      number = 10 * number + digit;
      digit = (bytes[++at] as number) - ZERO;
    }
    this.end = at;
    const hasZero = bytes[first] === ZERO && (at > first + 1 || first > start);
    if (at === first || at > first + EXACT_DIGITS_MAX || hasZero) return UNSCANNED_VALUE_ID;
    return first === start ? number : -number;
  }

  protected override scanNested(bytes: Uint8Array, start: number, depth: number): number {
    const byte = bytes[start] as number;
    if ((byte - ZERO) >>> 0 <= 9 || byte === MINUS) return this.scanNumber(bytes, start);
    if (byte === QUOTE || byte === COLON) return this.scanName(bytes, start);
    if (byte === LOWERCASE_N) {
      this.end = start + 3;
      const isNil = bytes[start + 1] === 0x69 && bytes[start + 2] === 0x6c;
      return isNil ? NULL_VALUE_ID : UNSCANNED_VALUE_ID;
    }
    if (byte === OPEN_BRACKET) return this.#scanCollection(bytes, start, CLOSE_BRACKET, depth);
    if (byte === OPEN_BRACE) return this.#scanCollection(bytes, start, CLOSE_BRACE, depth);
    if (byte === OPEN_PARENTHESIS)
      return this.#scanCollection(bytes, start, CLOSE_PARENTHESIS, depth);
    const end = literalEnd(bytes, start);
    if (end < 0) return UNSCANNED_VALUE_ID;
    this.end = end;
    return this.values.boolean(byte === LOWERCASE_T);
  }

  #scanString(bytes: Uint8Array, start: number): number {
    let at = start + 1;
    while (BYTE_CLASS_TABLE[bytes[at] as number] !== 0) at++;
    if (bytes[at] !== QUOTE) return UNSCANNED_VALUE_ID;
    this.end = at + 1;
    return this.values.ascii(bytes, start + 1, at);
  }

  #scanCollection(bytes: Uint8Array, start: number, close: number, depth: number): number {
    if (depth === 0) return UNSCANNED_VALUE_ID;
    const { values } = this;
    const isMap = close === CLOSE_BRACE;
    const marker = values.beginArray();
    let isKey = isMap;
    let at = skipWhitespace(bytes, start + 1);
    for (; bytes[at] !== close; isKey = isMap && !isKey) {
      const id = isKey ? this.scanName(bytes, at) : this.scanNested(bytes, at, depth - 1);
      if (id === UNSCANNED_VALUE_ID || continuesToken(bytes, this.end)) return UNSCANNED_VALUE_ID;
      values.element(id);
      at = skipWhitespace(bytes, this.end);
    }
    this.end = at + 1;
    if (!isMap) return values.endArray(marker);
    return isKey ? (values.endObject(marker) ?? UNSCANNED_VALUE_ID) : UNSCANNED_VALUE_ID;
  }
}

/** Whether the byte could belong to a keyword or a number that precedes it. */
export function continuesToken(bytes: Uint8Array, at: number): boolean {
  return BYTE_CLASS_TABLE[bytes[at] as number] === 2;
}

/** In EDN, commas are whitespace. */
export function skipWhitespace(bytes: Uint8Array, start: number): number {
  let at = start;
  while (bytes[at] === SPACE || bytes[at] === COMMA) at++;
  return at;
}

export function keywordEnd(bytes: Uint8Array, start: number): number {
  let at = start;
  while (BYTE_CLASS_TABLE[bytes[at] as number] === 2) at++;
  return at;
}
