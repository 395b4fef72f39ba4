import { type DurationRange, parseDuration, parseDurationRange } from './duration.ts';
import { parseSize } from './size.ts';

/** Describes and parses the valid values of a setting. */
export interface SettingValueParser<T> {
  /** A description with the bounds, for error messages: `a duration from 1s to 60s`. */
  readonly form: string;
  /** Returns undefined for a malformed or out-of-range value. */
  readonly parse: (text: string) => T | undefined;
}

/** Parses a duration to nanoseconds. */
export function durationParser(min: string, max: string): SettingValueParser<number> {
  return boundedNumberParser('a duration', parseDuration, min, max);
}

/** Parses a size to bytes. */
export function byteSizeParser(min: string, max: string): SettingValueParser<number> {
  return boundedNumberParser('a size', parseSize, min, max);
}

export function integerParser(min: number, max: number): SettingValueParser<number> {
  const parse = (text: string): number | undefined =>
    /^\d+$/.test(text) ? Number(text) : undefined;
  return boundedNumberParser('a whole number', parse, String(min), String(max));
}

export function durationRangeParser(min: string, max: string): SettingValueParser<DurationRange> {
  const low = parseDuration(min) ?? 0;
  const high = parseDuration(max) ?? Infinity;
  return {
    form: `a range of durations from ${min} to ${max}, such as 150..300ms`,
    parse(text) {
      const range = parseDurationRange(text);
      return range === undefined || range.minNs < low || range.maxNs > high ? undefined : range;
    },
  };
}

export function choiceParser<T extends string>(choices: readonly T[]): SettingValueParser<T> {
  return {
    form: `one of ${choices.join(', ')}`,
    parse: (text) => choices.find((choice) => choice === text),
  };
}

/** Parses a ratio such as `500ppm` or `1%` to parts per million, from 0 to `max`. */
export function partsPerMillionParser(max: number): SettingValueParser<number> {
  return {
    form: `a share such as 500ppm or 1%, up to ${max / 10_000}%`,
    parse(text) {
      const match = /^(\d+(?:\.\d+)?)(ppm|%)$/.exec(text);
      if (match === null) return undefined;
      const ppm = Number(match[1]) * (match[2] === '%' ? 10_000 : 1);
      return ppm <= max ? ppm : undefined;
    },
  };
}

/** Accepts exactly `true` and `false`. */
export const BOOLEAN_PARSER: SettingValueParser<boolean> = {
  form: 'true or false',
  parse: (text) => (text === 'true' ? true : text === 'false' ? false : undefined),
};

function boundedNumberParser(
  what: string,
  parse: (text: string) => number | undefined,
  min: string,
  max: string,
): SettingValueParser<number> {
  const low = parse(min) ?? 0;
  const high = parse(max) ?? Infinity;
  return {
    form: `${what} from ${min} to ${max}`,
    parse(text) {
      const value = parse(text);
      return value === undefined || value < low || value > high ? undefined : value;
    },
  };
}

export const STRING_PARSER: SettingValueParser<string> = {
  form: 'a string',
  parse: (text) => text,
};
