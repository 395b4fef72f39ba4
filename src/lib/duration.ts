/** Times are integer nanoseconds stored in numbers, which are exact up to 104 days. */
export const MICROSECOND = 1_000;
export const MILLISECOND = 1_000_000;
export const SECOND = 1_000_000_000;

const NS_PER_UNIT: Readonly<Record<string, number>> = {
  ns: 1,
  us: MICROSECOND,
  ms: MILLISECOND,
  s: SECOND,
  m: 60 * SECOND,
  h: 3600 * SECOND,
};

/** Parses a duration with a unit (`150ms`, `1.5s`, `2m`) into nanoseconds; undefined if invalid. */
export function parseDuration(text: string): number | undefined {
  const match = /^(\d+(?:\.\d+)?)(ns|us|ms|s|m|h)$/.exec(text.trim());
  if (match === null) return undefined;
  const unit = NS_PER_UNIT[match[2] ?? ''];
  return unit === undefined ? undefined : Math.round(Number(match[1]) * unit);
}

export interface DurationRange {
  readonly minNs: number;
  readonly maxNs: number;
}

/**
 * Parses a range such as `150..300ms` or `150ms..1s`, or a single duration. The lower bound may
 * omit its unit. Returns undefined if the text is invalid or the bounds are reversed.
 */
export function parseDurationRange(text: string): DurationRange | undefined {
  const dots = text.indexOf('..');
  if (dots < 0) {
    const both = parseDuration(text);
    return both === undefined ? undefined : { minNs: both, maxNs: both };
  }
  const high = text.slice(dots + 2).trim();
  let low = text.slice(0, dots).trim();
  if (/^\d+(\.\d+)?$/.test(low)) low += /[a-z]+$/.exec(high)?.[0] ?? '';
  const minNs = parseDuration(low);
  const maxNs = parseDuration(high);
  if (minNs === undefined || maxNs === undefined || minNs > maxNs) return undefined;
  return { minNs, maxNs };
}

/** Formats a duration with three significant digits: `1.42 s`, `350 ms`, `12.3 µs`. */
export function formatDuration(ns: number): string {
  if (ns >= SECOND) return `${toThreeSignificantDigits(ns / SECOND)} s`;
  if (ns >= MILLISECOND) return `${toThreeSignificantDigits(ns / MILLISECOND)} ms`;
  if (ns >= MICROSECOND) return `${toThreeSignificantDigits(ns / MICROSECOND)} µs`;
  return `${Math.round(ns)} ns`;
}

/**
 * Formats a time since the start of the run, such as `31.207 s`.
 *
 * @param form - the number of decimals of a second, or a unit in which the time is an integer
 */
export function formatTimeSinceStart(ns: number, form: number | 'µs' | 'ns' = 3): string {
  if (typeof form === 'number') return `${(ns / SECOND).toFixed(form)} s`;
  return `${Math.round(form === 'ns' ? ns : ns / MICROSECOND)} ${form}`;
}

function toThreeSignificantDigits(value: number): string {
  return value >= 100 ? value.toFixed(0) : value >= 10 ? value.toFixed(1) : value.toFixed(2);
}
