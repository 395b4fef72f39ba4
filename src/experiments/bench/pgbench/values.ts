/** The values of pgbench's expressions, and their conversions. */

/** Doubles are boxed, so that a plain number, the common case, is always an integer. */
export class Double {
  readonly value: number;

  constructor(value: number) {
    this.value = value;
  }
}

/** A signed 64-bit integer. It is a `bigint` only if it is not a safe integer, and never -0. */
export type Integer = number | bigint;
export type Value = Integer | Double | boolean | null;
/** A variable from the command line or from `\gset` is text until an expression uses it. */
export type Variable = Value | string;

/** Fails one transaction. The message omits values, because failures are counted by message. */
export class EvaluationError extends Error {}

const SAFE_MAX = BigInt(Number.MAX_SAFE_INTEGER);
/** pgbench prints a double with this many significant digits. */
const DOUBLE_DIGITS = 15;

/** Keeps the low 64 bits. */
export function wrapInteger(value: bigint): Integer {
  const wrapped = BigInt.asIntN(64, value);
  return wrapped >= -SAFE_MAX && wrapped <= SAFE_MAX ? Number(wrapped) : wrapped;
}

/** @throws EvaluationError if the value needs more than 64 bits */
export function checkInteger(value: bigint): Integer {
  if (BigInt.asIntN(64, value) !== value) throw new EvaluationError('integer out of range');
  return wrapInteger(value);
}

/** Rounds a double to the nearest integer, and a tie to the even one. */
export function toInteger(value: NonNullable<Value>): Integer {
  if (typeof value === 'number' || typeof value === 'bigint') return value;
  const double = toDouble(value);
  if (!Number.isFinite(double)) throw new EvaluationError('integer out of range');
  const rounded = Math.round(double);
  const even = rounded - double === 0.5 && rounded % 2 !== 0 ? rounded - 1 : rounded;
  return Number.isSafeInteger(even) ? even + 0 : checkInteger(BigInt(even));
}

export function toDouble(value: NonNullable<Value>): number {
  if (typeof value === 'boolean') throw new EvaluationError('a boolean is not a number');
  return value instanceof Double ? value.value : Number(value);
}

/** NULL and zero are false. */
export function isTrue(value: Value): boolean {
  return value instanceof Double ? value.value !== 0 : Boolean(value);
}

/** Returns undefined for text that is not NULL, a boolean or a number. */
export function parseValue(text: string): Value | undefined {
  if (/^\s*[+-]?\d+$/.test(text))
    return text.length < 16 ? Number(text) + 0 : checkInteger(BigInt(text));
  const word = text.toLowerCase();
  if (/^\s*[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/.test(word)) return new Double(Number(word));
  if (/^[+-]?inf(?:inity)?$/.test(word))
    return new Double(word.startsWith('-') ? -Infinity : Infinity);
  if (word === 'nan') return new Double(NaN);
  if (word === 'null') return null;
  if (/^(?:t|tr|tru|true|y|ye|yes|on)$/.test(word)) return true;
  return /^(?:f|fa|fal|fals|false|n|no|of|off)$/.test(word) ? false : undefined;
}

/** Returns the text that replaces a variable in a statement. */
export function formatVariable(variable: Variable): string {
  if (variable === null) return 'NULL';
  return variable instanceof Double ? formatDouble(variable.value) : String(variable);
}

/** Formats like `%.15g` in C. */
function formatDouble(value: number): string {
  if (!Number.isFinite(value)) return String(value);
  if (value === 0) return Object.is(value, -0) ? '-0' : '0';
  const [digits = '', power = ''] = value.toExponential(DOUBLE_DIGITS - 1).split('e');
  const exponent = Number(power);
  if (exponent >= -4 && exponent < DOUBLE_DIGITS) return String(Number(`${digits}e${power}`));
  return `${Number(digits)}e${power.charAt(0)}${power.slice(1).padStart(2, '0')}`;
}
