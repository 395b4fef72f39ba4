import { parseNameCell, normalizeNumber, type DecimalSeparator } from './cells.ts';
import { EntryError } from '../entries.ts';
import { parseDigits } from '../json/json-bytes.ts';
import type { TimestampParser } from '../timestamps.ts';

const ASCII_ZERO = 0x30;
/** Numbers up to this length are parsed exactly. Longer ones go to `TimestampParser`. */
const TIMESTAMP_DIGITS_MAX = 19;
const FRACTION_DIGITS_MAX = 15;
/** The number of low-order digits that are parsed separately from the billions. */
const LOW_ORDER_DIGITS = 9;
const POWERS_OF_TEN = Float64Array.from({ length: FRACTION_DIGITS_MAX + 1 }, (_, i) => 10 ** i);

/** Parses numeric timestamps directly from bytes, and all others by way of a string. */
export class FastPathTimestampParser {
  readonly #instants: TimestampParser;
  readonly #decimal: DecimalSeparator;
  /** The most recently parsed timestamp. */
  whole = 0;
  rest = 0;

  constructor(instants: TimestampParser, decimal: DecimalSeparator) {
    this.#instants = instants;
    this.#decimal = decimal;
  }

  /** Returns false if the cell is not a valid, unambiguous timestamp. */
  parseTimestamp(bytes: Uint8Array, begin: number, end: number): boolean {
    let point = begin;
    while (point < end && isDigit(bytes[point])) point++;
    const digits = point - begin;
    const fraction = Math.max(0, end - point - 1);
    const isPlain =
      digits > 0 &&
      digits <= TIMESTAMP_DIGITS_MAX &&
      fraction <= FRACTION_DIGITS_MAX &&
      point !== end - 1;
    if (!isPlain || !this.#isFractionOrEmpty(bytes, point, end))
      return this.#parseTimestampText(bytes, begin, end);
    const middle = Math.max(begin, point - LOW_ORDER_DIGITS);
    this.whole = this.#instants.unitsSinceOrigin(
      parseDigits(bytes, begin, middle),
      parseDigits(bytes, middle, point),
    );
    if (Number.isNaN(this.whole)) return this.#parseTimestampText(bytes, begin, end);
    // Both operands are exact, so the quotient equals the result of parsing the text.
    this.rest =
      fraction === 0 ? 0 : parseDigits(bytes, point + 1, end) / (POWERS_OF_TEN[fraction] as number);
    return true;
  }

  /** Whether the rest of the cell is empty, or a decimal separator followed by digits. */
  #isFractionOrEmpty(bytes: Uint8Array, point: number, end: number): boolean {
    if (point === end) return true;
    if (bytes[point] !== this.#decimal.charCodeAt(0)) return false;
    for (let at = point + 1; at < end; at++) if (!isDigit(bytes[at])) return false;
    return true;
  }

  #parseTimestampText(bytes: Uint8Array, begin: number, end: number): boolean {
    const text = decodeAsciiRange(bytes, begin, end);
    if (parseNameCell(text) === undefined) return false;
    try {
      const instant = this.#instants.parse(normalizeNumber(text, this.#decimal));
      if (instant === undefined) return false;
      this.whole = instant.whole;
      this.rest = instant.rest;
      return true;
    } catch (error) {
      if (error instanceof EntryError) return false;
      throw error;
    }
  }
}

/** @param end - exclusive; all bytes are ASCII */
export function decodeAsciiRange(bytes: Uint8Array, begin: number, end: number): string {
  return String.fromCharCode(...bytes.subarray(begin, end));
}

function isDigit(byte: number | undefined): boolean {
  return ((byte as number) - ASCII_ZERO) >>> 0 <= 9;
}
