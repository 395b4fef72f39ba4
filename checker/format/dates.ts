/** How to read an ambiguous date such as 1/2/2026. */
export type DateOrder = 'day-first' | 'month-first';

export interface ParsedDate {
  /** Nanoseconds since the Unix epoch. A date without an offset is taken as UTC. */
  readonly ns: bigint;
  /** The date as written, if day and month could be swapped. */
  readonly ambiguous?: string;
  /** Whether the time was written without seconds. */
  readonly hasMinutePrecision: boolean;
}

const MONTHS = 'jan feb mar apr may jun jul aug sep oct nov dec'.split(' ');
const NS_PER_MS = 1_000_000n;
const MS_PER_MINUTE = 60_000;

/** Matches hours and minutes, with optional seconds, fraction and AM/PM. */
const TIME_OF_DAY_PATTERN =
  /(?:^|[T\s])(\d{1,2}):(\d\d)(?::(\d\d)(?:[.,](\d+))?)?(?:\s*([AaPp])\.?[Mm]\.?)?/;
const COMPACT_ISO_PATTERN = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)(.*)$/;
/** Matches a UTC offset after the time. Zone names are ignored, since a file uses only one. */
const UTC_OFFSET_PATTERN = /^\s*([+-])(\d\d):?(\d\d)?(?![\d.])/;
const YEAR_FIRST_PATTERN = /^(\d{4})[-/.](\d{1,2})[-/.](\d{1,2})$/;
const YEAR_LAST_PATTERN = /^(\d{1,2})([-/.])(\d{1,2})\2(\d{4}|\d{2})$/;

/** Parses ISO 8601, spreadsheet, Python, Go and log dates. `order` resolves ambiguous ones. */
export function parseDate(text: string, order: DateOrder): ParsedDate | undefined {
  const plain = text.trim().replace(COMPACT_ISO_PATTERN, '$1-$2-$3T$4:$5:$6$7');
  const time = TIME_OF_DAY_PATTERN.exec(plain);
  if (time === null) return undefined;
  const [whole, hours, minutes, seconds, fraction = '', half = ''] = time;
  const before = plain.slice(0, time.index).trim();
  const after = plain.slice(time.index + whole.length);
  const day = parseCalendarDate(before, after, order);
  if (day === undefined) return undefined;
  const [, sign, offsetHours = '0', offsetMinutes = '0'] = UTC_OFFSET_PATTERN.exec(after) ?? [];
  const offset = (sign === '-' ? -1 : 1) * (60 * Number(offsetHours) + Number(offsetMinutes));
  const isLate = half.toLowerCase() === 'p';
  const hour = half === '' ? Number(hours) : (Number(hours) % 12) + (isLate ? 12 : 0);
  if (hour > 24 || Number(minutes) > 59 || Number(seconds ?? 0) > 60) return undefined;
  const ms =
    Date.UTC(day.year, day.month - 1, day.day, hour, Number(minutes), Number(seconds ?? 0)) -
    offset * MS_PER_MINUTE;
  const ns = BigInt(ms) * NS_PER_MS + BigInt(fraction.slice(0, 9).padEnd(9, '0'));
  return {
    ns,
    hasMinutePrecision: seconds === undefined,
    ...(day.isAmbiguous ? { ambiguous: before } : {}),
  };
}

interface CalendarDate {
  readonly year: number;
  readonly month: number;
  readonly day: number;
  readonly isAmbiguous: boolean;
}

function parseCalendarDate(
  before: string,
  after: string,
  order: DateOrder,
): CalendarDate | undefined {
  const first = YEAR_FIRST_PATTERN.exec(before);
  if (first !== null)
    return toValidCalendarDate(Number(first[1]), Number(first[2]), Number(first[3]));
  const last = YEAR_LAST_PATTERN.exec(before);
  if (last !== null) {
    const [, a, sign, b, year] = last;
    // Dates with dots always put the day first.
    const isUnambiguous = sign === '.' || Number(a) > 12 || Number(b) > 12;
    const isDayFirst = sign === '.' || Number(a) > 12 || (Number(b) <= 12 && order === 'day-first');
    const [day, month] = isDayFirst ? [a, b] : [b, a];
    return toValidCalendarDate(
      fullYear(year ?? ''),
      Number(month),
      Number(day),
      !isUnambiguous && a !== b,
    );
  }
  return parseDayWithMonthName(before, after);
}

/** Parses `1 Mar 2026`, `Mar 1, 2026`, or `Sun Mar  1` with the year after the time. */
function parseDayWithMonthName(before: string, after: string): CalendarDate | undefined {
  const name = /[A-Za-z]{3,9}/g;
  const names = before.match(name) ?? [];
  const month = names
    .map((each) => MONTHS.indexOf(each.slice(0, 3).toLowerCase()) + 1)
    .find((each) => each > 0);
  const numbers = before.match(/\d+/g) ?? [];
  const [year] = numbers.length > 1 ? [] : (/\b\d{4}\b/.exec(after) ?? []);
  const [a = '', b = year ?? ''] = numbers;
  if (month === undefined || a === '' || b === '') return undefined;
  return a.length === 4
    ? toValidCalendarDate(Number(a), month, Number(b))
    : toValidCalendarDate(fullYear(b), month, Number(a));
}

function fullYear(text: string): number {
  return text.length === 2 ? 2000 + Number(text) : Number(text);
}

function toValidCalendarDate(
  year: number,
  month: number,
  day: number,
  isAmbiguous = false,
): CalendarDate | undefined {
  const isDay = month >= 1 && month <= 12 && day >= 1 && day <= 31;
  return isDay ? { year, month, day, isAmbiguous } : undefined;
}
