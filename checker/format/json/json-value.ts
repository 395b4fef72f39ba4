import type { Json } from '../../history/history.ts';
import { isArray } from '../../history/json.ts';
import { EntryError } from '../entries.ts';

/** Values are walked by recursion: one that is nested more deeply than this is an error. */
export const DEPTH_MAX = 256;

/** Only a text that has this may hold a number that a double does not: the others need no second look. */
export const MANY_DIGITS: RegExp = /[\d.]{16}|\d[eE][+-]?\d{3}/;

/** More decimals of a double than this nobody prints, and `toPrecision` does not either. */
const PRECISION_MAX = 100;

/**
 * One value of JSON. Numbers that a double cannot hold stay apart from their neighbours: they become texts, as
 * they are written.
 *
 * @throws EntryError
 */
export function parseJson(text: string): Json {
  try {
    const value: Json = JSON.parse(text);
    if (isDeeper(value, DEPTH_MAX)) {
      throw new EntryError(`values are nested more than ${DEPTH_MAX} levels deep`, 0);
    }
    return MANY_DIGITS.test(text) ? JSON.parse(text, inexactAsText) : value;
  } catch (cause) {
    if (!(cause instanceof SyntaxError)) throw cause;
    const [, at = '0'] = /at position (\d+)/.exec(cause.message) ?? [];
    throw new EntryError(`that is no JSON: ${cause.message}`, Number(at));
  }
}

function inexactAsText(_: string, value: unknown, context?: { readonly source?: string }): unknown {
  const source = context?.source ?? '';
  return typeof value === 'number' && !(isExact(value, source) && isPrinted(value, source))
    ? source
    : value;
}

/** Whether a program that has this double would write those digits: of others a time may not be told apart. */
function isPrinted(value: number, source: string): boolean {
  return digitsOf(String(value)) === digitsOf(source);
}

/**
 * Whether the text is what a printer makes of the double that it is read as: that double, rounded to as
 * many digits. Of two texts with as many digits only one is that. Integers must be safe ones as well:
 * who writes them as such has others, too.
 */
export function isExact(value: number, source: string): boolean {
  if (/^-?\d+$/.test(source)) return Number.isSafeInteger(value);
  const digits = digitsOf(source);
  if (digits === '' || digits.length > PRECISION_MAX) return digits === '';
  return digitsOf(value.toPrecision(digits.length)) === digits;
}

/** The digits of a number without zeros before and after them: empty for 0. */
function digitsOf(source: string): string {
  const [mantissa = ''] = source.split(/[eE]/);
  return mantissa.replace(/[-.]/g, '').replace(/^0+/, '').replace(/0+$/, '');
}

/** Whether arrays and objects are nested more deeply than that. */
export function isDeeper(value: Json, levels: number): boolean {
  if (value === null || typeof value !== 'object') return false;
  if (levels === 0) return true;
  if (isArray(value)) return value.some((each) => isDeeper(each, levels - 1));
  for (const name in value) if (isDeeper(value[name] ?? null, levels - 1)) return true;
  return false;
}
