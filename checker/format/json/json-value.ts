import type { Json } from '../../history/history.ts';
import { isArray } from '../../history/json.ts';
import { EntryError } from '../entries.ts';

/** The nesting limit for values, which are traversed recursively. */
export const NESTING_DEPTH_MAX = 256;

/** Matches text that may contain a number that a double cannot represent. */
export const LONG_NUMBER_PATTERN: RegExp = /[\d.]{16}|\d[eE][+-]?\d{3}/;

/** The largest precision that `toPrecision` accepts. */
const PRECISION_DIGITS_MAX = 100;

/**
 * Parses one JSON value. A number that a double cannot represent becomes a string of its source
 * text, so that it stays distinct.
 *
 * @throws EntryError
 */
export function parseJson(text: string): Json {
  try {
    const value: Json = JSON.parse(text);
    if (exceedsDepth(value, NESTING_DEPTH_MAX)) {
      throw new EntryError(`values are nested more than ${NESTING_DEPTH_MAX} levels deep`, 0);
    }
    if (!LONG_NUMBER_PATTERN.test(text)) return value;
    return parseKeepingNumberText(
      text,
      (number, source) => isExactAsDouble(number, source) && isShortestForm(number, source),
    );
  } catch (cause) {
    if (!(cause instanceof SyntaxError)) throw cause;
    const [, at = '0'] = /at position (\d+)/.exec(cause.message) ?? [];
    throw new EntryError(`invalid JSON: ${cause.message}`, Number(at));
  }
}

/**
 * Parses valid JSON. Each number that `isExact` rejects becomes a string of its source text. A
 * reviver cannot do this, because Node 20 does not give it the source text.
 */
export function parseKeepingNumberText(
  text: string,
  isExact: (value: number, source: string) => boolean,
): Json {
  let isInString = false;
  const quoted = text.replace(/\\.|"|-?\d[\d.eE+-]*/g, (token) => {
    if (token === '"') isInString = !isInString;
    else if (!isInString && !isExact(Number(token), token)) return `"${token}"`;
    return token;
  });
  return JSON.parse(quoted);
}

/** Whether the source has the digits of the double's shortest form. Other times could collide. */
function isShortestForm(value: number, source: string): boolean {
  return significantDigits(String(value)) === significantDigits(source);
}

/**
 * Whether the source equals its double, rounded to the same number of digits. At most one source of
 * each length does. Integers must also be safe, because their writer may use larger types.
 */
export function isExactAsDouble(value: number, source: string): boolean {
  if (/^-?\d+$/.test(source)) return Number.isSafeInteger(value);
  const digits = significantDigits(source);
  if (digits === '' || digits.length > PRECISION_DIGITS_MAX) return digits === '';
  return significantDigits(value.toPrecision(digits.length)) === digits;
}

/** Returns the significant digits of a number; empty for 0. */
function significantDigits(source: string): string {
  const [mantissa = ''] = source.split(/[eE]/);
  return mantissa.replace(/[-.]/g, '').replace(/^0+/, '').replace(/0+$/, '');
}

/** Whether a value is nested more than `levels` deep. */
export function exceedsDepth(value: Json, levels: number): boolean {
  if (value === null || typeof value !== 'object') return false;
  if (levels === 0) return true;
  if (isArray(value)) return value.some((each) => exceedsDepth(each, levels - 1));
  for (const name in value) if (exceedsDepth(value[name] ?? null, levels - 1)) return true;
  return false;
}
