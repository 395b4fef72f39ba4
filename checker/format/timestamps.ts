import type { Json } from '../history/history.ts';
import { asObjectOrEmpty, asStringOrEmpty } from '../history/json.ts';
import { parseDate, type DateOrder } from './dates.ts';
import { EntryError, formatValue } from './entries.ts';

export const NS_PER_TIME_UNIT = { ns: 1, us: 1e3, ms: 1e6, s: 1e9 } as const;
export type TimeUnit = keyof typeof NS_PER_TIME_UNIT;
export const TIME_UNITS: readonly TimeUnit[] = ['ns', 'us', 'ms', 's'];
const DAY_LENGTH_NS = 86_400e9;

/**
 * An exact timestamp in the file's unit: whole units since the origin, plus a fraction. Above 2^53,
 * `rest` also contains the rounding error of `whole`.
 */
export interface Timestamp {
  readonly whole: number;
  readonly rest: number;
}

/** The origin and unit of a file's timestamps. */
export interface TimeOriginAndUnit {
  /** Time 0 in nanoseconds since the Unix epoch; 0 if the file's origin is unknown. */
  readonly zeroNs: bigint;
  readonly nsPerUnit: number;
  /** Whether the unit is known from the file or an option, rather than guessed. */
  readonly isTold: boolean;
}

export interface TimestampOptions {
  readonly unit?: TimeUnit | undefined;
  readonly dates?: DateOrder | undefined;
}

const DECIMAL_NUMBER_PATTERN = /^([+-]?)(\d*)(?:[.,](\d*))?(?:[eE]([+-]?\d{1,3}))?$/;
/** Matches Go durations and numbers with a unit suffix. */
const DURATION_PATTERN = /^(?:\d+(?:[.,]\d+)?\s*(?:ns|us|µs|μs|ms|s|min|m|h)\s*)+$/;
const DURATION_PART_PATTERN = /(\d+)(?:[.,](\d+))?\s*(ns|us|µs|μs|ms|s|min|m|h)/g;
const NS_PER_DURATION_UNIT: Readonly<Record<string, bigint>> = {
  ns: 1n,
  us: 1000n,
  µs: 1000n,
  μs: 1000n,
  ms: 1_000_000n,
  s: 1_000_000_000n,
  min: 60_000_000_000n,
  m: 60_000_000_000n,
  h: 3_600_000_000_000n,
};
/** Matches a time of day or an elapsed time, as in 12:34:56.789. */
const TIME_OF_DAY_PATTERN = /^(\d{1,3}):(\d\d)(?::(\d\d)(?:[.,](\d+))?)?$/;

/** Unix timestamps from 2001 to 2033, whose magnitude reveals their unit. */
const UNIX_TIME_RANGE_PER_UNIT = [
  { unit: 1e9, least: 1e9, spread: 1e6 },
  { unit: 1e6, least: 1e12, spread: 1e9 },
  { unit: 1e3, least: 1e15, spread: 1e12 },
  { unit: 1, least: 1e18, spread: 1e15 },
];

/** A parsed time before the origin is subtracted. */
interface RawParsedTime {
  readonly whole: bigint;
  readonly rest: number;
  readonly isNumber: boolean;
}

/**
 * Parses the timestamps of one file. Numbers are compared as written, so their order is exact in
 * any unit. The unit is only needed for durations.
 */
export class TimestampParser {
  readonly #unit: TimeUnit | undefined;
  readonly #dates: DateOrder | undefined;
  #order: DateOrder;
  /** The first date whose day and month could be swapped. */
  #ambiguousDay: string | undefined;
  #origin: bigint | undefined;
  /** The origin, split into two parts that doubles represent exactly. */
  #originBillions = 0;
  #originRest = 0;
  #isNumber: boolean | undefined;
  #nsPerNumber: number;
  #isSince1970 = false;
  #hasMinutes = false;
  /** The previous time of day, plus the days elapsed since the first one. */
  #lastClock: bigint | undefined;
  #passesMidnight = false;
  #isGuess = false;
  /** Whether an option or a field name gave the unit. */
  #isUnitKnown: boolean;

  constructor({ unit, dates }: TimestampOptions = {}) {
    this.#unit = unit;
    this.#dates = dates;
    this.#order = dates ?? 'month-first';
    this.#nsPerNumber = NS_PER_TIME_UNIT[unit ?? 'ns'];
    this.#isUnitKnown = unit !== undefined;
  }

  /** The length of one unit of the parsed timestamps, in nanoseconds. */
  get nsPerUnit(): number {
    return this.#isNumber === false ? 1 : this.#nsPerNumber;
  }

  /** Whether the sampled times are Unix times. */
  get isSince1970(): boolean {
    return this.#isSince1970;
  }

  /** The origin and unit, which allow comparison with another file's timestamps. */
  get clock(): TimeOriginAndUnit {
    const nsPerUnit = this.nsPerUnit;
    const isTold = this.#isNumber === false || this.#isSince1970 || this.#isUnitKnown;
    return { zeroNs: (this.#origin ?? 0n) * BigInt(nsPerUnit), nsPerUnit, isTold };
  }

  get remarks(): readonly string[] {
    const unit = this.#nsPerNumber === DAY_LENGTH_NS ? 'days' : 'seconds';
    return [
      this.#isGuess &&
        this.#isNumber === true &&
        `times have fractions but no unit: assuming ${unit} (override with --time-unit; the verdict does not depend on it)`,
      this.#passesMidnight &&
        'times have no date and cross midnight: later times are assigned to the next day',
      this.#hasMinutes &&
        'dates have no seconds: operations within the same minute count as concurrent',
    ].filter((note) => note !== false);
  }

  /** Infers the unit and date order from sample times. `unit` is the unit in the field name. */
  inferFormat(samples: readonly Json[], unit?: TimeUnit): void {
    this.#inferDateOrder(samples);
    if (this.#unit !== undefined) return;
    if (unit !== undefined) {
      this.#isUnitKnown = true;
      this.#nsPerNumber = NS_PER_TIME_UNIT[unit];
      return;
    }
    const numbers = samples.flatMap((sample) => {
      const text = typeof sample === 'number' ? String(sample) : sample;
      // Placeholder end times of unfinished operations would distort the sample.
      if (typeof text !== 'string' || isNoEndPlaceholder(text)) return [];
      return parseDecimal(text.trim()) === undefined ? [] : [Number(text.trim().replace(',', '.'))];
    });
    if (numbers.length === 0) return;
    const least = numbers.reduce((a, b) => Math.min(a, b));
    const spread = numbers.reduce((a, b) => Math.max(a, b)) - least;
    const epoch = UNIX_TIME_RANGE_PER_UNIT.find(
      (each) => least >= each.least && least < 2.1 * each.least && spread < each.spread,
    );
    if (epoch !== undefined) {
      this.#nsPerNumber = epoch.unit;
      this.#isSince1970 = true;
      return;
    }
    if (numbers.every(Number.isInteger)) return;
    // Spreadsheets count days since 1900.
    const areDays = least > 36_000 && least < 75_000 && spread < 0.05;
    this.#nsPerNumber = areDays ? DAY_LENGTH_NS : NS_PER_TIME_UNIT.s;
    this.#isGuess = true;
  }

  /**
   * Parses a number, date, duration or time of day. Returns undefined for any other value, and for
   * a number that is too large.
   *
   * @throws EntryError if the value is ambiguous; the message names the option to set
   */
  parse(value: Json | undefined): Timestamp | undefined {
    const absolute = this.#parseAbsoluteTime(value);
    if (absolute === undefined) return undefined;
    const { whole, rest, isNumber } = absolute;
    this.#isNumber ??= isNumber;
    if (this.#isNumber !== isNumber) {
      throw new EntryError(
        `${formatValue(value)} does not match the other times, which are ${isNumber ? 'dates' : 'numbers'}`,
        0,
      );
    }
    if (this.#origin === undefined) {
      if (Math.abs(Number(whole)) > ORIGIN_MAX) return undefined;
      this.#origin = isNumber && !this.#isSince1970 && whole < EXACT_TIMESTAMP_MAX ? 0n : whole;
      this.#originBillions = Number(this.#origin / NS_PER_SECOND);
      this.#originRest = Number(this.#origin % NS_PER_SECOND);
    }
    const exact = whole - this.#origin;
    const rounded = Number(exact);
    if (Number.isSafeInteger(rounded)) return { whole: rounded, rest };
    if (!Number.isFinite(rounded)) return undefined;
    return { whole: rounded, rest: Number(exact - BigInt(rounded)) + rest };
  }

  /** Converts billions·10⁹ + rest to units since the origin; NaN if it needs the full parser. */
  unitsSinceOrigin(billions: number, rest: number): number {
    if (this.#isNumber !== true) return Number.NaN;
    const whole = (billions - this.#originBillions) * 1e9 + (rest - this.#originRest);
    return Number.isSafeInteger(whole) ? whole : Number.NaN;
  }

  /** Converts a timestamp to nanoseconds since the origin. */
  toNs({ whole, rest }: Timestamp): number {
    return (whole + rest) * this.nsPerUnit;
  }

  #parseAbsoluteTime(value: Json | undefined): RawParsedTime | undefined {
    if (typeof value !== 'string' && typeof value !== 'number') return parseSecondsAndNanos(value);
    if (Number.isSafeInteger(value)) return { whole: BigInt(value), rest: 0, isNumber: true };
    const text = String(value).trim();
    const number = parseDecimal(text);
    if (number !== undefined) return { ...number, isNumber: true };
    if (DURATION_PATTERN.test(text)) return { ...parseDuration(text), isNumber: false };
    const clock = TIME_OF_DAY_PATTERN.exec(text);
    if (clock !== null) return { whole: this.#parseTimeOfDay(clock), rest: 0, isNumber: false };
    const date = parseDate(text, this.#order);
    if (date === undefined) return undefined;
    if (date.ambiguous !== undefined) this.#requireDateOrder(date.ambiguous, text);
    this.#hasMinutes ||= date.hasMinutePrecision;
    return { whole: date.ns, rest: 0, isNumber: false };
  }

  #parseTimeOfDay([, hours, minutes, seconds, fraction = '']: RegExpExecArray): bigint {
    this.#hasMinutes ||= seconds === undefined;
    const whole = BigInt(3600 * Number(hours) + 60 * Number(minutes) + Number(seconds ?? 0));
    const ns = whole * NS_PER_SECOND + BigInt(fraction.slice(0, 9).padEnd(9, '0'));
    return this.#addDayRollover(ns);
  }

  /** Adds the date to a time of day. A jump of more than 18 hours is taken to cross midnight. */
  #addDayRollover(clock: bigint): bigint {
    const last = this.#lastClock ?? clock;
    const day = last - (last % NS_PER_DAY);
    const near = [day + clock, day + NS_PER_DAY + clock, day - NS_PER_DAY + clock];
    const its = near.find(
      (each) => each - last < MIDNIGHT_ROLLOVER_NS_MIN && last - each < MIDNIGHT_ROLLOVER_NS_MIN,
    );
    this.#lastClock = its ?? clock;
    this.#passesMidnight ||= this.#lastClock !== clock;
    return this.#lastClock;
  }

  /** Throws at a second ambiguous date. The order does not matter if everything is on one day. */
  #requireDateOrder(day: string, text: string): void {
    if (this.#dates !== undefined || this.#ambiguousDay === DATE_ORDER_KNOWN) return;
    this.#ambiguousDay ??= day;
    if (this.#ambiguousDay === day) return;
    throw new EntryError(
      `day and month are ambiguous in ${formatValue(text)}: pass --dates day-first or --dates month-first`,
      0,
    );
  }

  #inferDateOrder(samples: readonly Json[]): void {
    if (this.#dates !== undefined) return;
    for (const sample of samples) {
      const [, a = '0', b = '0'] =
        /^\s*(\d{1,2})[/-](\d{1,2})[/-]\d/.exec(asStringOrEmpty(sample)) ?? [];
      if (Number(a) <= 12 && Number(b) <= 12) continue;
      this.#order = Number(a) > 12 ? 'day-first' : 'month-first';
      this.#ambiguousDay = DATE_ORDER_KNOWN;
      return;
    }
  }
}

/** Marks that other dates in the file have revealed the order of day and month. */
const DATE_ORDER_KNOWN = 'learnt';
const NS_PER_SECOND = 1_000_000_000n;

const NS_PER_DAY = 86_400n * NS_PER_SECOND;
const MIDNIGHT_ROLLOVER_NS_MIN = 18n * 3600n * NS_PER_SECOND;
/** Larger numbers are stored relative to the first one, because a double would lose precision. */
const EXACT_TIMESTAMP_MAX = 10n ** 15n;
/** The limit of a first time. Beyond it, two doubles cannot distinguish adjacent small times. */
const ORIGIN_MAX = 1e30;

/** Whether an end time is a placeholder for "never": a dash, 0, -1, a maximal integer or year 1. */
export function isNoEndPlaceholder(value: Json | undefined): boolean {
  if (value === undefined || value === null) return true;
  const text = (typeof value === 'number' ? String(value) : asStringOrEmpty(value)).trim();
  return /^(?:-|nan|null|0(?:\.0+)?|-1(?:\.0+)?|inf(?:inity)?|2147483647|4294967295|9223372036854775807|18446744073709551615|0001-01-01.*)$/i.test(
    text,
  );
}

/** Whether an operation has no end. An end of 0 or -1 is a real time unless the start is later. */
export function lacksEndTime(start: Json | undefined, end: Json | undefined): boolean {
  if (!isNoEndPlaceholder(end)) return false;
  const [from, to] = [start, end].map((time) =>
    typeof time === 'number' ? time : Number(asStringOrEmpty(time).trim() || Number.NaN),
  );
  return !(from !== undefined && to !== undefined && from <= to && to <= 0);
}

/** Turns a numeric time into a duration, which is comparable with times in other units. */
export function withTimeUnit(time: Json | undefined, unit: TimeUnit | undefined): Json | undefined {
  const isScalar = typeof time === 'number' || typeof time === 'string';
  return unit !== undefined && isScalar ? `${time}${unit}` : time;
}

/** Whether a number lies in the range of current Unix times, in the given unit or in any. */
export function isUnixTime(number: number, unit: TimeUnit | undefined): boolean {
  return UNIX_TIME_RANGE_PER_UNIT.some(
    (each) =>
      (unit === undefined || NS_PER_TIME_UNIT[unit] === each.unit) &&
      number >= each.least &&
      number < 2.1 * each.least,
  );
}

/** Parses the length of an operation. `amount` is in nanoseconds, unless the value is a bare number. */
export function parseLength(
  value: Json | undefined,
): { readonly amount: number; readonly isNumber: boolean } | undefined {
  const text = typeof value === 'number' ? String(value) : asStringOrEmpty(value).trim();
  const number = parseDecimal(text);
  const spelled = text.replace(/^(\d+):(\d\d):(\d\d(?:[.,]\d+)?)$/, '$1h$2m$3s');
  const length =
    number ??
    (DURATION_PATTERN.test(spelled) ? parseDuration(spelled) : parseSecondsAndNanos(value));
  const amount = length === undefined ? Number.NaN : Number(length.whole) + length.rest;
  return amount >= 0 && amount < Infinity ? { amount, isNumber: number !== undefined } : undefined;
}

/**
 * Returns the nanoseconds that the last digit of a valid time or duration stands for.
 *
 * @param unitNs - the unit of a bare number
 */
export function resolutionOf(value: Json | undefined, unitNs: number): number {
  if (typeof value !== 'string' && typeof value !== 'number') return 1;
  const text = String(value).trim();
  const number = DECIMAL_NUMBER_PATTERN.exec(text);
  if (number !== null)
    return unitNs / 10 ** Math.max(0, (number[3] ?? '').length - Number(number[4] ?? 0));
  if (DURATION_PATTERN.test(text)) {
    const [, , digits = '', unit = 's'] = [...text.matchAll(DURATION_PART_PATTERN)].at(-1) ?? [];
    return Number(NS_PER_DURATION_UNIT[unit]) / 10 ** digits.length;
  }
  const seconds = /(?:\d:\d\d:\d\d|T\d{6})(?:[.,:](\d+))?/.exec(text);
  return seconds === null ? 60e9 : 1e9 / 10 ** (seconds[1] ?? '').length;
}

/** Parses a `Duration` or a `SystemTime` of Rust. */
function parseSecondsAndNanos(value: Json = null): RawParsedTime | undefined {
  const members = asObjectOrEmpty(value);
  const secs = members['secs'] ?? members['secs_since_epoch'];
  const nanos = members['nanos'] ?? members['nanos_since_epoch'];
  if (!Number.isSafeInteger(secs) || !Number.isSafeInteger(nanos)) return undefined;
  const whole = BigInt(secs as number) * NS_PER_SECOND + BigInt(nanos as number);
  return { whole, rest: 0, isNumber: false };
}

/** Parses a decimal number with optional fraction and exponent, keeping the integer part exact. */
function parseDecimal(text: string): Omit<RawParsedTime, 'isNumber'> | undefined {
  const match = DECIMAL_NUMBER_PATTERN.exec(text);
  if (match === null) return undefined;
  const [, sign, before = '', after = '', exponent = '0'] = match;
  if (before + after === '') return undefined;
  const shift = Number(exponent);
  const digits = before + after;
  const point = before.length + shift;
  const whole = point <= 0 ? '0' : digits.slice(0, point).padEnd(point, '0');
  const part = point < 0 ? '0'.repeat(-point) + digits : digits.slice(Math.max(0, point));
  const rest = part === '' ? 0 : Number(`0.${part}`);
  if (sign !== '-') return { whole: BigInt(whole), rest };
  return rest === 0
    ? { whole: -BigInt(whole), rest }
    : { whole: -BigInt(whole) - 1n, rest: 1 - rest };
}

function parseDuration(text: string): Omit<RawParsedTime, 'isNumber'> {
  let whole = 0n;
  let rest = 0;
  for (const [, digits = '0', part = '', unit = 's'] of text.matchAll(DURATION_PART_PATTERN)) {
    const size = NS_PER_DURATION_UNIT[unit] ?? 1n;
    const scale = 10n ** BigInt(part.length);
    const scaled = BigInt(digits + part) * size;
    whole += scaled / scale;
    rest += Number(scaled % scale) / Number(scale);
  }
  const carried = Math.floor(rest);
  return { whole: whole + BigInt(carried), rest: rest - carried };
}

/** Returns a negative number if `a` is earlier than `b`. */
export function compareTimestamps(a: Timestamp, b: Timestamp): number {
  return a.whole - b.whole || a.rest - b.rest;
}
