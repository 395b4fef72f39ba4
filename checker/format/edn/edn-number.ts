import type { Json } from '../../history/history.ts';
import { isExactAsDouble } from '../json/json-value.ts';

/** Matches the common case: integers that a double represents exactly. */
const SHORT_INTEGER_PATTERN = /^-?[1-9]\d{0,14}$/;
const DECIMAL_INTEGER_PATTERN = /^[+-]?(?:0|[1-9]\d*)N?$/;
const FLOAT_PATTERN = /^[+-]?\d+(?:\.\d*)?(?:[eE][+-]?\d+)?M?$/;
/** Matches Clojure's hexadecimal, octal and radix (up to 36) notations. */
const RADIX_INTEGER_PATTERN =
  /^([+-]?)(?:0[xX]([\da-fA-F]+)|(0[0-7]+)|([1-9]\d?)[rR]([\da-zA-Z]+))N?$/;
const RATIO_PATTERN = /^([+-]?\d+)\/(\d+)$/;

/**
 * Parses a Clojure number, or returns undefined. A number that a double cannot represent becomes a
 * string of decimal digits or a ratio in lowest terms.
 */
export function parseEdnNumber(word: string): Json | undefined {
  if (SHORT_INTEGER_PATTERN.test(word)) return Number(word);
  if (DECIMAL_INTEGER_PATTERN.test(word)) return parseDecimal(word);
  const [, sign, hex, octal, base, digits] = RADIX_INTEGER_PATTERN.exec(word) ?? [];
  if (hex !== undefined) return bigintToJson(BigInt(`0x${hex}`), sign);
  if (octal !== undefined) return bigintToJson(BigInt(`0o${octal}`), sign);
  if (base !== undefined && digits !== undefined) {
    const value = parseDigitsInBase(digits, Number(base));
    return value === undefined ? undefined : bigintToJson(value, sign);
  }
  // A leading zero means octal, so 08 is invalid, but 08.5 is valid.
  if (FLOAT_PATTERN.test(word) && !/^[+-]?0\d+$/.test(word)) return parseDecimal(word);
  const [, numerator, denominator] = RATIO_PATTERN.exec(word) ?? [];
  return numerator === undefined || denominator === undefined
    ? undefined
    : ratioToJson(BigInt(numerator.replace('+', '')), BigInt(denominator));
}

function parseDecimal(word: string): Json {
  const digits = word.replace(/[NM]$/, '').replace(/^\+/, '');
  const number = Number(digits);
  return isExactAsDouble(number, digits) ? number + 0 : digits;
}

function bigintToJson(value: bigint, sign: string = ''): Json {
  return parseDecimal(String(sign === '-' ? -value : value));
}

function parseDigitsInBase(digits: string, base: number): bigint | undefined {
  if (base < 2 || base > 36) return undefined;
  let value = 0n;
  for (const character of digits) {
    const digit = Number.parseInt(character, 36);
    if (digit >= base) return undefined;
    value = value * BigInt(base) + BigInt(digit);
  }
  return value;
}

function ratioToJson(numerator: bigint, denominator: bigint): Json | undefined {
  if (denominator === 0n) return undefined;
  let [a, b] = [numerator < 0n ? -numerator : numerator, denominator];
  while (b > 0n) [a, b] = [b, a % b];
  const [over, under] = [numerator / a, denominator / a];
  return under === 1n ? bigintToJson(over) : `${over}/${under}`;
}
