import type { Json } from '../history/history.ts';
import { textOf } from '../history/json.ts';
import { DATE_ORDERS, parseDate, type DateOrder } from './dates.ts';
import { EntryError, shown } from './entries.ts';

/** What numbers of a file may count, in nanoseconds. */
const NANOSECONDS = { ns: 1, us: 1e3, ms: 1e6, s: 1e9 } as const;
export type TimeUnit = keyof typeof NANOSECONDS;
export const TIME_UNITS: readonly TimeUnit[] = ['ns', 'us', 'ms', 's'];
const DAY = 86_400e9;

/**
 * An instant of one file, exact in the unit that it was written in: whole units since the origin, and the fraction of
 * one, from 0 to less than 1.
 */
export interface Instant {
  readonly whole: number;
  readonly rest: number;
}

/** What the times of a file count from, and in what. */
export interface Clock {
  /** Of its time 0, in nanoseconds since 1970; 0 where it counts from a beginning that it does not tell. */
  readonly zeroNs: bigint;
  /** What its numbers count, in nanoseconds. */
  readonly nsPerUnit: number;
  /** Whether the file or somebody has said that: else it is what numbers like these mostly count. */
  readonly isTold: boolean;
}

export interface InstantOptions {
  readonly unit?: TimeUnit | undefined;
  readonly dates?: DateOrder | undefined;
}

const NUMBER = /^([+-]?)(\d*)(?:[.,](\d*))?(?:[eE]([+-]?\d{1,3}))?$/;
/** Go's durations, and numbers with a unit behind them. */
const DURATION = /^(?:\d+(?:[.,]\d+)?\s*(?:ns|us|µs|μs|ms|s|min|m|h)\s*)+$/;
const PART = /(\d+)(?:[.,](\d+))?\s*(ns|us|µs|μs|ms|s|min|m|h)/g;
const PARTS: Readonly<Record<string, bigint>> = {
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
/** The time of a day, or since a beginning. */
const CLOCK = /^(\d{1,3}):(\d\d)(?::(\d\d)(?:[.,](\d+))?)?$/;

/** Numbers that count from 1970: their unit shows in their size, from 2001 to 2033. */
const SINCE_1970 = [
  { unit: 1e9, least: 1e9, spread: 1e6 },
  { unit: 1e6, least: 1e12, spread: 1e9 },
  { unit: 1e3, least: 1e15, spread: 1e12 },
  { unit: 1, least: 1e18, spread: 1e15 },
];

/** What a text or number says before anybody knows the origin. */
interface Absolute {
  readonly whole: bigint;
  readonly rest: number;
  readonly isNumber: boolean;
}

/**
 * Instants of one file. Numbers are compared as they are written, so that their order is exact whatever they count;
 * what that is, is only needed to tell durations.
 */
export class Instants {
  readonly #unit: TimeUnit | undefined;
  readonly #dates: DateOrder | undefined;
  #order: DateOrder;
  /** A day that may be two, and was met first. */
  #ambiguousDay: string | undefined;
  #origin: bigint | undefined;
  /** The origin as `of` has it, in two parts that doubles hold exactly. */
  #originBillions = 0;
  #originRest = 0;
  #isNumber: boolean | undefined;
  #nsPerNumber: number;
  #isSince1970 = false;
  #hasMinutes = false;
  /** The last time of a day, with the days that it is after the first. */
  #lastClock: bigint | undefined;
  #passesMidnight = false;
  #isGuess = false;
  /** Somebody has said what numbers count. */
  #isTold: boolean;

  constructor({ unit, dates }: InstantOptions = {}) {
    this.#unit = unit;
    this.#dates = dates;
    this.#order = dates ?? 'month-first';
    this.#nsPerNumber = NANOSECONDS[unit ?? 'ns'];
    this.#isTold = unit !== undefined;
  }

  /** Nanoseconds in a unit of the instants that were given. */
  get nsPerUnit(): number {
    return this.#isNumber === false ? 1 : this.#nsPerNumber;
  }

  /** What the instants count from, and in what, so that those of another file can be compared. */
  get clock(): Clock {
    const nsPerUnit = this.nsPerUnit;
    const isTold = this.#isNumber === false || this.#isSince1970 || this.#isTold;
    return { zeroNs: (this.#origin ?? 0n) * BigInt(nsPerUnit), nsPerUnit, isTold };
  }

  get remarks(): readonly string[] {
    return [
      ...(this.#isGuess && this.#isNumber === true
        ? [
            `times have fractions and no unit: they are taken for ${this.#nsPerNumber === DAY ? 'days' : 'seconds'} ` +
              '(--time-unit says otherwise; the verdict does not depend on it)',
          ]
        : []),
      ...(this.#passesMidnight
        ? ['times have no date, and pass midnight: those behind it count as of the next day']
        : []),
      ...(this.#hasMinutes
        ? ['dates have no seconds: what happened within one minute counts as concurrent']
        : []),
    ];
  }

  /** Finds out from some of a file's times what the others mean. @param unit - as the file names it */
  learn(samples: readonly Json[], unit?: TimeUnit): void {
    this.#learnOrder(samples);
    if (this.#unit !== undefined) return;
    if (unit !== undefined) {
      this.#isTold = true;
      this.#nsPerNumber = NANOSECONDS[unit];
      return;
    }
    const numbers = samples.flatMap((sample) => {
      const text = typeof sample === 'number' ? String(sample) : sample;
      // The end of an operation that never had one says nothing of the others.
      if (typeof text !== 'string' || isNever(text) || !isNumberText(text)) return [];
      return [Number(text.trim().replace(',', '.'))];
    });
    if (numbers.length === 0) return;
    const least = numbers.reduce((a, b) => Math.min(a, b));
    const spread = numbers.reduce((a, b) => Math.max(a, b)) - least;
    const epoch = SINCE_1970.find(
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
    this.#nsPerNumber = areDays ? DAY : NANOSECONDS.s;
    this.#isGuess = true;
  }

  /**
   * @param value - a number, a date, a duration or a time of day, as text or not
   * @returns undefined: it is none
   * @throws EntryError where it may be one of several, with the option that settles it
   */
  of(value: Json | undefined): Instant | undefined {
    const absolute = this.#absolute(value);
    if (absolute === undefined) return undefined;
    const { whole, rest, isNumber } = absolute;
    this.#isNumber ??= isNumber;
    if (this.#isNumber !== isNumber) {
      throw new EntryError(
        `${shown(value)} stands beside times that are ${isNumber ? 'dates' : 'numbers'}, expected one kind`,
        0,
      );
    }
    if (this.#origin === undefined) {
      this.#origin = isNumber && !this.#isSince1970 && whole < EXACT_MAX ? 0n : whole;
      this.#originBillions = Number(this.#origin / PARTS_S);
      this.#originRest = Number(this.#origin % PARTS_S);
    }
    return { whole: Number(whole - this.#origin), rest };
  }

  /**
   * Whole units since the origin of a number whose digits somebody else has read: billions·10⁹ + rest.
   *
   * @returns NaN where `of` must decide
   */
  wholeOf(billions: number, rest: number): number {
    if (this.#isNumber !== true) return Number.NaN;
    const whole = (billions - this.#originBillions) * 1e9 + (rest - this.#originRest);
    return Number.isSafeInteger(whole) ? whole : Number.NaN;
  }

  /** In nanoseconds since the origin. */
  ns({ whole, rest }: Instant): number {
    return (whole + rest) * this.nsPerUnit;
  }

  #absolute(value: Json | undefined): Absolute | undefined {
    if (typeof value !== 'string' && typeof value !== 'number') return undefined;
    const text = String(value).trim();
    const number = numberOf(text);
    if (number !== undefined) return { ...number, isNumber: true };
    if (DURATION.test(text)) return { ...durationOf(text), isNumber: false };
    const clock = CLOCK.exec(text);
    if (clock !== null) return { ...this.#clock(clock), isNumber: false };
    const date = parseDate(text, this.#order);
    if (date === undefined) return undefined;
    if (date.ambiguous !== undefined) this.#mustBeKnown(date.ambiguous, text);
    this.#hasMinutes ||= date.isOfMinutes;
    return { whole: date.ns, rest: 0, isNumber: false };
  }

  #clock([, hours, minutes, seconds, fraction = '']: RegExpExecArray): Omit<Absolute, 'isNumber'> {
    this.#hasMinutes ||= seconds === undefined;
    const whole = BigInt(3600 * Number(hours) + 60 * Number(minutes) + Number(seconds ?? 0));
    const ns = whole * PARTS_S + BigInt(fraction.slice(0, 9).padEnd(9, '0'));
    return { whole: this.#dayOf(ns), rest: 0 };
  }

  /** Nobody is at work for most of a day without a line: such a step back is one over midnight. */
  #dayOf(clock: bigint): bigint {
    const last = this.#lastClock ?? clock;
    const day = ((last - (last % PARTS_DAY)) / PARTS_DAY) * PARTS_DAY;
    const near = [day + clock, day + PARTS_DAY + clock, day - PARTS_DAY + clock];
    const its = near.find((each) => each - last < MOST_OF_DAY && last - each < MOST_OF_DAY);
    this.#lastClock = its ?? clock;
    this.#passesMidnight ||= this.#lastClock !== clock;
    return this.#lastClock;
  }

  /** Where all happens on one day, nobody needs to know which that is. */
  #mustBeKnown(day: string, text: string): void {
    if (this.#dates !== undefined || this.#ambiguousDay === LEARNT) return;
    this.#ambiguousDay ??= day;
    if (this.#ambiguousDay === day) return;
    throw new EntryError(
      `the first or the second number of ${shown(text)} may be the day: ` +
        `--dates ${DATE_ORDERS.join(' or --dates ')} says which`,
      0,
    );
  }

  #learnOrder(samples: readonly Json[]): void {
    if (this.#dates !== undefined) return;
    for (const sample of samples) {
      const [, a = '0', b = '0'] = /^\s*(\d{1,2})[/-](\d{1,2})[/-]\d/.exec(textOf(sample)) ?? [];
      if (Number(a) <= 12 && Number(b) <= 12) continue;
      this.#order = Number(a) > 12 ? 'day-first' : 'month-first';
      this.#ambiguousDay = LEARNT;
      return;
    }
  }
}

/** Other dates of the file have told which number is the day. */
const LEARNT = 'learnt';
const PARTS_S = 1_000_000_000n;

const PARTS_DAY = 86_400n * PARTS_S;
const MOST_OF_DAY = 18n * 3600n * PARTS_S;
/** Larger numbers are counted from the first: a double would not hold them. */
const EXACT_MAX = 10n ** 15n;

/**
 * Whether an end is one that never came: programs write zero, minus one, the largest integer, the beginning of
 * their calendar.
 */
function isNever(value: Json | undefined): boolean {
  if (value === undefined || value === null) return true;
  const text = (typeof value === 'number' ? String(value) : textOf(value)).trim();
  return /^(?:0(?:\.0+)?|-1(?:\.0+)?|inf(?:inity)?|2147483647|4294967295|9223372036854775807|18446744073709551615|0001-01-01.*)$/i.test(
    text,
  );
}

/** Whether an operation has no end. An end of 0 or -1 is a real time unless the start is later. */
export function isUnended(start: Json | undefined, end: Json | undefined): boolean {
  if (!isNever(end)) return false;
  const [from, to] = [start, end].map((time) =>
    typeof time === 'number' ? time : Number(textOf(time).trim() || Number.NaN),
  );
  return !(from !== undefined && to !== undefined && from <= to && to <= 0);
}

function isNumberText(text: string): boolean {
  return numberOf(text.trim()) !== undefined;
}

/** Digits with a fraction and an exponent, exactly. */
function numberOf(text: string): Omit<Absolute, 'isNumber'> | undefined {
  const match = NUMBER.exec(text);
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

function durationOf(text: string): Omit<Absolute, 'isNumber'> {
  let whole = 0n;
  let rest = 0;
  for (const [, digits = '0', part = '', unit = 's'] of text.matchAll(PART)) {
    const size = PARTS[unit] ?? 1n;
    const scale = 10n ** BigInt(part.length);
    const scaled = BigInt(digits + part) * size;
    whole += scaled / scale;
    rest += Number(scaled % scale) / Number(scale);
  }
  const carried = Math.floor(rest);
  return { whole: whole + BigInt(carried), rest: rest - carried };
}
