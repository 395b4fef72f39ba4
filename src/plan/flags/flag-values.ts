import { type DurationRange, parseDuration, parseDurationRange } from '../../lib/duration.ts';
import { usageError } from '../../lib/failure-message.ts';

export function invalidValueError(
  flag: string,
  text: string,
  form: string,
  example: string,
): Error {
  return usageError({
    code: 'GONG-E062',
    what: `${flag} ${text} is not ${form}`,
    why: `${flag} takes ${form}`,
    fix: `for example ${flag} ${example}`,
  });
}

/** Parses a positive duration into nanoseconds. Like all parsers here, it throws a usage error. */
export function parseDurationFlag(flag: string, text: string): number {
  const ns = parseDuration(text);
  if (ns !== undefined && ns > 0) return ns;
  throw invalidValueError(flag, text, 'a positive duration with a unit', '30s');
}

export function parseDurationRangeFlag(flag: string, text: string): DurationRange {
  const range = parseDurationRange(text);
  if (range !== undefined && range.minNs > 0) return range;
  throw invalidValueError(flag, text, 'a positive duration or a range of durations', '2..8s');
}

export function parseIntegerFlag(
  flag: string,
  text: string,
  bounds: { readonly min: number; readonly max: number },
): number {
  const value = /^\d+$/.test(text) ? Number(text) : NaN;
  if (value >= bounds.min && value <= bounds.max) return value;
  const form = `an integer from ${bounds.min} to ${bounds.max}`;
  throw invalidValueError(flag, text, form, String(bounds.min));
}

/** Parses a rate such as `500/s` into operations per second. */
export function parseRateFlag(flag: string, text: string): number {
  const rate = Number(/^(\d+(?:\.\d+)?)\/s$/.exec(text)?.[1]);
  if (rate > 0) return rate;
  throw invalidValueError(flag, text, 'a rate per second', '500/s');
}

/** Parses a percentage such as `5%` into a share such as 0.05; NaN if the text is invalid. */
export function parsePercentage(text: string): number {
  return Number(/^(\d+(?:\.\d+)?)\s*%$/.exec(text)?.[1]) / 100;
}

export interface Budget {
  readonly timeNs: number;
  readonly memoryBytes: number;
}

const SIZE_UNITS: Readonly<Record<string, number>> = {
  KiB: 1024,
  MiB: 1024 ** 2,
  GiB: 1024 ** 3,
};

function parseSize(text: string): number {
  const match = /^(\d+(?:\.\d+)?)(KiB|MiB|GiB)$/.exec(text);
  return Number(match?.[1]) * (SIZE_UNITS[match?.[2] ?? ''] ?? NaN);
}

/** Parses a positive size such as `2GiB` into bytes. */
export function parseSizeFlag(flag: string, text: string): number {
  const bytes = parseSize(text);
  if (!(bytes > 0)) throw invalidValueError(flag, text, 'a size in KiB, MiB or GiB', '2GiB');
  return bytes;
}

/** Parses a time limit and an optional memory limit, such as `60s,2GiB`. */
export function parseBudgetFlag(flag: string, text: string): Budget {
  const [time = '', size = '2GiB', ...rest] = text.split(',');
  const timeNs = parseDuration(time);
  const memoryBytes = parseSize(size.trim());
  if (timeNs === undefined || timeNs <= 0 || !(memoryBytes > 0) || rest.length > 0) {
    throw invalidValueError(flag, text, 'a time limit and an optional memory limit', '60s,2GiB');
  }
  return { timeNs, memoryBytes };
}

/** Returns `value` if it is known, and otherwise throws a usage error that lists the valid values. */
export function requireOneOf<T extends string>(flag: string, value: string, known: Iterable<T>): T {
  const values = [...known];
  const found = values.find((each) => each === value);
  if (found !== undefined) return found;
  throw usageError({
    code: 'GONG-E063',
    what: `unknown value: ${flag} ${value}`,
    why: `valid values: ${values.join(', ')}`,
    fix: `pass ${flag} ${values[0] ?? ''}`,
  });
}

/** Splits the `name=value` of `--set` at its first equals sign. */
export function splitSetting(pair: string): [name: string, value: string] {
  const at = pair.indexOf('=');
  return [pair.slice(0, at), pair.slice(at + 1)];
}

/** Appends the unit to a bare number. */
export function withUnit(value: string, unit: string): string {
  return /^\d+(?:\.\d+)?$/.test(value) ? `${value}${unit}` : value;
}
