import { isExactAsDouble } from './json-value.ts';

const SPACE = 0x20;
const ASCII_DOUBLE_QUOTE = 0x22;
const COMMA = 0x2c;
const MINUS = 0x2d;
const ASCII_DECIMAL_POINT = 0x2e;
const ASCII_ZERO = 0x30;
const COLON = 0x3a;
const OPEN_BRACKET = 0x5b;
const BACKSLASH = 0x5c;
const CLOSE_BRACKET = 0x5d;
const ASCII_LOWERCASE_E = 0x65;
const ASCII_LOWERCASE_U = 0x75;
const OPEN_BRACE = 0x7b;
const CLOSE_BRACE = 0x7d;
const ASCII_TILDE = 0x7e;

/** The result with which the fast path defers to the general parser. */
export const NEEDS_GENERAL_PARSER = -1;

/** 1 for each ASCII byte that needs no escape in a string. */
export const UNESCAPED_BYTE_TABLE: Uint8Array = Uint8Array.from({ length: 256 }, (_, byte) =>
  byte >= SPACE && byte <= ASCII_TILDE && byte !== ASCII_DOUBLE_QUOTE && byte !== BACKSLASH ? 1 : 0,
);

/** 1 for each character that may follow a backslash, except `u`. */
const ESCAPE_LETTER_TABLE = Uint8Array.from({ length: 256 }, (_, byte) =>
  '"\\/bfnrt'.includes(String.fromCharCode(byte)) ? 1 : 0,
);

const HEX_DIGIT_TABLE = Uint8Array.from({ length: 256 }, (_, byte) =>
  /[\da-f]/i.test(String.fromCharCode(byte)) ? 1 : 0,
);

/** Numbers of up to this many digits are always exact. */
const EXACT_DIGITS_MAX = 15;

/** Skips spaces. Other whitespace is left to the general parser. */
export function skipSpaces(bytes: Uint8Array, start: number): number {
  let at = start;
  while (bytes[at] === SPACE) at++;
  return at;
}

/** Returns the end of the `null`, `true` or `false` at this offset, or UNKNOWN. */
export function literalEnd(bytes: Uint8Array, at: number): number {
  const first = readInt32(bytes, at);
  if (first === 0x6c6c756e || first === 0x65757274) return at + 4; // null, true
  return first === 0x736c6166 && bytes[at + 4] === ASCII_LOWERCASE_E
    ? at + 5
    : NEEDS_GENERAL_PARSER; // fals|e
}

/** Reads four bytes as a little-endian integer. */
export function readInt32(bytes: Uint8Array, at: number): number {
  return readUint16(bytes, at) | (readUint16(bytes, at + 2) << 16);
}

/** Reads two bytes as a little-endian integer. */
export function readUint16(bytes: Uint8Array, at: number): number {
  return (bytes[at] as number) | ((bytes[at + 1] as number) << 8);
}

/**
 * Skips an ignored value and returns its end. The value is fully validated, because the general
 * parser rejects a line with any syntax error.
 *
 * @param depth - the maximum nesting; deeper values give UNKNOWN
 * @param mustBeExact - whether a number that a double cannot represent gives UNKNOWN
 */
export function validateAndSkipValue(
  bytes: Uint8Array,
  start: number,
  depth: number,
  mustBeExact: boolean,
): number {
  const byte = bytes[start] as number;
  if (byte === ASCII_DOUBLE_QUOTE) return stringEnd(bytes, start);
  if ((byte - ASCII_ZERO) >>> 0 <= 9 || byte === MINUS) return numberEnd(bytes, start, mustBeExact);
  if (byte !== OPEN_BRACKET && byte !== OPEN_BRACE) return literalEnd(bytes, start);
  if (depth === 0) return NEEDS_GENERAL_PARSER;
  const close = byte === OPEN_BRACKET ? CLOSE_BRACKET : CLOSE_BRACE;
  let at = skipSpaces(bytes, start + 1);
  if (bytes[at] === close) return at + 1;
  for (;;) {
    if (close === CLOSE_BRACE) {
      if (bytes[at] !== ASCII_DOUBLE_QUOTE) return NEEDS_GENERAL_PARSER;
      at = stringEnd(bytes, at);
      if (at === NEEDS_GENERAL_PARSER) return NEEDS_GENERAL_PARSER;
      at = skipSpaces(bytes, at);
      if (bytes[at] !== COLON) return NEEDS_GENERAL_PARSER;
      at = skipSpaces(bytes, at + 1);
    }
    at = validateAndSkipValue(bytes, at, depth - 1, mustBeExact);
    if (at === NEEDS_GENERAL_PARSER) return NEEDS_GENERAL_PARSER;
    at = skipSpaces(bytes, at);
    const after = bytes[at++];
    if (after === close) return at;
    if (after !== COMMA) return NEEDS_GENERAL_PARSER;
    at = skipSpaces(bytes, at);
  }
}

/** Returns the end of the string at `start`, or UNKNOWN if it is invalid or not ASCII. */
function stringEnd(bytes: Uint8Array, start: number): number {
  let at = start + 1;
  for (;;) {
    while (UNESCAPED_BYTE_TABLE[bytes[at] as number] === 1) at++;
    if (bytes[at] === ASCII_DOUBLE_QUOTE) return at + 1;
    if (bytes[at] !== BACKSLASH) return NEEDS_GENERAL_PARSER;
    const escaped = bytes[at + 1] as number;
    at += 2;
    if (ESCAPE_LETTER_TABLE[escaped] === 1) continue;
    if (escaped !== ASCII_LOWERCASE_U) return NEEDS_GENERAL_PARSER;
    for (const end = at + 4; at < end; at++) {
      if (HEX_DIGIT_TABLE[bytes[at] as number] !== 1) return NEEDS_GENERAL_PARSER;
    }
  }
}

function numberEnd(bytes: Uint8Array, start: number, mustBeExact: boolean): number {
  const first = bytes[start] === MINUS ? start + 1 : start;
  let at = digitsEnd(bytes, first);
  if (at === first || (bytes[first] === ASCII_ZERO && at > first + 1)) return NEEDS_GENERAL_PARSER;
  if (bytes[at] === ASCII_DECIMAL_POINT) {
    const fraction = at + 1;
    at = digitsEnd(bytes, fraction);
    if (at === fraction) return NEEDS_GENERAL_PARSER;
  }
  // Exponents are too rare to need a fast path.
  if (((bytes[at] as number) | 0x20) === ASCII_LOWERCASE_E) return NEEDS_GENERAL_PARSER;
  if (!mustBeExact || at - first <= EXACT_DIGITS_MAX) return at;
  const source = String.fromCharCode(...bytes.subarray(start, Math.min(at, start + 100)));
  return at < start + 100 && isExactAsDouble(Number(source), source) ? at : NEEDS_GENERAL_PARSER;
}

export function digitsEnd(bytes: Uint8Array, start: number): number {
  let at = start;
  while (((bytes[at] as number) - ASCII_ZERO) >>> 0 <= 9) at++;
  return at;
}

/** Parses at most 15 digits, without a sign. */
export function parseDigits(bytes: Uint8Array, start: number, end: number): number {
  let number = 0;
  for (let at = start; at < end; at++) number = 10 * number + (bytes[at] as number) - ASCII_ZERO;
  return number;
}
