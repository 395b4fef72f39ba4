import type { SeededRandom } from './recordings.ts';

/** The timestamp format of one file. Different ticks give different strings. */
export interface TimestampFormat {
  readonly of: (tick: number) => string;
  /** Whether the timestamps are JSON numbers rather than strings. */
  readonly isNumber: boolean;
  /** The unit suffix to add to time field names, if any. */
  readonly unit: '' | 'ns' | 'us' | 'ms' | 's';
}

const UNITS_PER_SECOND = { ns: 1_000_000_000n, us: 1_000_000n, ms: 1000n, s: 1n } as const;
type TimeUnitName = keyof typeof UNITS_PER_SECOND;
const TIME_UNIT_NAMES: readonly TimeUnitName[] = ['ns', 'us', 'ms', 's'];
/** Start times: a morning on 21 December 2026, and three seconds before a new year. */
const RUN_START_EPOCH_SECONDS = [1_797_826_456n, 1_798_761_597n];
/** Two minutes before the end of 4 March, a date that could be read as 3 April. */
const AMBIGUOUS_DATE_SECONDS = 1_772_668_680n;

/** Numeric timestamps in a random unit and precision, relative to the run's start or to 1970. */
export function numericTimestamps(dice: SeededRandom, digitsMax: number = 9): TimestampFormat {
  const unit = dice.pick(TIME_UNIT_NAMES);
  const digits = unit === 'ns' ? 0 : dice.pick([0, 1, 3, 6].filter((each) => each <= digitsMax));
  const isSince1970 = dice.nextBoolean(0.4);
  const scale = 10n ** BigInt(digits);
  const first = isSince1970
    ? dice.pick(RUN_START_EPOCH_SECONDS) * UNITS_PER_SECOND[unit] * scale
    : 0n;
  return {
    of: (tick) => formatFixedDecimal(first + BigInt(tick), digits),
    isNumber: true,
    unit: dice.nextBoolean(0.4) ? unit : '',
  };
}

/** Spreadsheet timestamps: days since 1900, with 15 digits. */
export function spreadsheetTimestamps(): TimestampFormat {
  const first = 46_377n * 10n ** 10n + 1_765_740_741n;
  return { of: (tick) => formatFixedDecimal(first + BigInt(tick), 10), isNumber: true, unit: '' };
}

/** Formats a date as a particular program does. */
export type DateStyle = (at: DateParts) => string;

/** Date timestamps that are at least one unit apart. */
export function dateTimestamps(
  dice: SeededRandom,
  unit: TimeUnitName,
  style: DateStyle,
): TimestampFormat {
  const begin =
    (dice.nextBoolean(0.1) ? AMBIGUOUS_DATE_SECONDS : dice.pick(RUN_START_EPOCH_SECONDS)) *
    UNITS_PER_SECOND.ns;
  const step = UNITS_PER_SECOND.ns / UNITS_PER_SECOND[unit];
  return {
    of: (tick) => style(splitIntoDateParts(begin + BigInt(tick) * step, BigInt(tick) * step)),
    isNumber: false,
    unit: '',
  };
}

export interface DateParts {
  readonly year: string;
  readonly month: string;
  readonly day: string;
  readonly hour: string;
  readonly minute: string;
  readonly second: string;
  /** Nine digits. */
  readonly fraction: string;
  /** Nanoseconds since the run began. */
  readonly sinceBegin: bigint;
}

function splitIntoDateParts(ns: bigint, sinceBegin: bigint): DateParts {
  const [, year = '', month = '', day = '', hour = '', minute = '', second = ''] =
    /^(\d+)-(\d+)-(\d+)T(\d+):(\d+):(\d+)/.exec(new Date(Number(ns / 1_000_000n)).toISOString()) ??
    [];
  const fraction = String(ns % UNITS_PER_SECOND.ns).padStart(9, '0');
  return { year, month, day, hour, minute, second, fraction, sinceBegin };
}

type DateStyleName =
  | 'iso'
  | 'python'
  | 'pythonIso'
  | 'rfc3339Nano'
  | 'go'
  | 'excelEnglish'
  | 'excelGerman'
  | 'excelGermanMillis';

const clock = ({ hour, minute, second }: DateParts): string => `${hour}:${minute}:${second}`;
const day = ({ year, month, day: its }: DateParts): string => `${year}-${month}-${its}`;
/** Go omits trailing zeros, and the decimal point if no digits remain. */
const short = (fraction: string): string => `.${fraction}`.replace(/\.?0*$/, '');

export const DATE_STYLES: Readonly<Record<DateStyleName, DateStyle>> = {
  /** JavaScript's `toISOString`. */
  iso: (at) => `${day(at)}T${clock(at)}.${at.fraction.slice(0, 3)}Z`,
  /** Python's `str(datetime)`, which omits a zero fraction. */
  python: (at) => {
    const micros = at.fraction.slice(0, 6);
    return `${day(at)} ${clock(at)}${micros === '000000' ? '' : `.${micros}`}`;
  },
  /** Python's `datetime.isoformat()` with a zone. */
  pythonIso: (at) => {
    const micros = at.fraction.slice(0, 6);
    return `${day(at)}T${clock(at)}${micros === '000000' ? '' : `.${micros}`}+00:00`;
  },
  /** Go's `time.RFC3339Nano`. */
  rfc3339Nano: (at) => `${day(at)}T${clock(at)}${short(at.fraction)}+01:00`,
  /** Go's `time.String()`, followed by the monotonic clock reading. */
  go: (at) => {
    const seconds = at.sinceBegin / UNITS_PER_SECOND.ns;
    const fraction = String(at.sinceBegin % UNITS_PER_SECOND.ns).padStart(9, '0');
    return `${day(at)} ${clock(at)}${short(at.fraction)} +0100 CET m=+${seconds}.${fraction}`;
  },
  excelEnglish: ({ month, day: its, year, hour, minute, second }) => {
    const half = Number(hour) < 12 ? 'AM' : 'PM';
    return `${Number(month)}/${Number(its)}/${year} ${Number(hour) % 12 || 12}:${minute}:${second} ${half}`;
  },
  excelGerman: (at) => `${at.day}.${at.month}.${at.year} ${clock(at)}`,
  excelGermanMillis: (at) =>
    `${at.day}.${at.month}.${at.year} ${clock(at)},${at.fraction.slice(0, 3)}`,
};

/** Go's `time.Duration` since the run began: 1m2.5s, 12.5ms, 7µs. */
export function durationTimestamps(dice: SeededRandom): TimestampFormat {
  const step = dice.pick([7, 40_000, 1_500_000, 2_000_000_000]);
  return { of: (tick) => formatGoDuration(BigInt(tick * step)), isNumber: false, unit: '' };
}

function formatGoDuration(ns: bigint): string {
  if (ns < 1000n) return `${ns}ns`;
  if (ns < 1_000_000n) return `${formatTrimmedDecimal(ns, 3)}µs`;
  if (ns < 1_000_000_000n) return `${formatTrimmedDecimal(ns, 6)}ms`;
  const minutes = ns / 60_000_000_000n;
  const seconds = `${formatTrimmedDecimal(ns % 60_000_000_000n, 9)}s`;
  return minutes === 0n ? seconds : `${minutes}m${seconds}`;
}

function formatTrimmedDecimal(value: bigint, digits: number): string {
  return formatFixedDecimal(value, digits).replace(/0+$/, '').replace(/\.$/, '');
}

/** Formats a scaled integer with `digits` decimal places. */
function formatFixedDecimal(value: bigint, digits: number): string {
  if (digits === 0) return String(value);
  const text = String(value).padStart(digits + 1, '0');
  return `${text.slice(0, -digits)}.${text.slice(-digits)}`;
}
