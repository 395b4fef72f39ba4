// Operations that a log records with one time and a duration, instead of a start and an end.
import type { EventType, Json } from '../history/history.ts';
import type { JsonObject } from '../history/json.ts';
import { formatValue } from './entries.ts';
import type { FieldNameResolver } from './field-names.ts';
import { isNonEmpty } from './fields/sample.ts';
import { formatFieldName, type DurationUsage } from './fields/usage.ts';
import type { OperationParseOptions } from './parse-options.ts';
import {
  compareTimestamps,
  isNoEndPlaceholder,
  NS_PER_TIME_UNIT,
  parseLength,
  resolutionOf,
  type Timestamp,
  type TimestampParser,
} from './timestamps.ts';

/** The field that holds the one time. `time` does not say which end of the operation it is. */
export type DurationAnchor = 'start' | 'end' | 'time';

/** The bounds of an operation. A log may omit the duration of a request that got no response. */
export interface OperationBounds {
  readonly start: Timestamp | undefined;
  readonly end: Timestamp | undefined;
}

/**
 * Returns undefined if the first entries are events, or have both a start and an end.
 *
 * @param entries - with Gong's field names
 */
export function findDurationAnchor(entries: readonly JsonObject[]): DurationAnchor | undefined {
  const ofClients = entries.filter(({ process }) => process !== 'nemesis');
  const has = (field: string): boolean => ofClients.some((entry) => isNonEmpty(entry[field]));
  if (!has('duration') || ofClients.some(({ type }) => type === 'invoke')) return undefined;
  if (has('start') && has('end')) return undefined;
  return (['start', 'end', 'time'] as const).find(has);
}

/** Gives an entry the form of a whole operation, in place. `DurationReader` computes its bounds. */
export function markAsInterval(fields: Record<string, Json>, anchor: DurationAnchor): void {
  const { [anchor]: time = null, duration } = fields;
  if (fields['process'] === 'nemesis') return;
  // An end that is a placeholder gives no start, even beside a duration such as that of a timeout.
  const isEndless = anchor === 'end' && (time === '' || isNoEndPlaceholder(time));
  fields['start'] = isEndless ? null : time;
  if (isEndless) fields['end'] = time === '' ? null : time;
  else if (isNonEmpty(duration) && Number(duration) !== -1) fields['end'] = time;
  else delete fields['end'];
}

export interface DurationFields {
  readonly anchor: DurationAnchor;
  /** The file's names of the two fields. */
  readonly timeName: string;
  readonly durationName: string;
  readonly units: FieldNameResolver['units'] | undefined;
}

/** A fraction of a unit is rounded to this grid, so that 0.1 + 0.2 equals the time 0.3. */
const FRACTION_STEPS = 1e12;

/** Computes the bounds of operations from one time and a duration. */
export class DurationReader {
  readonly #fields: DurationFields;
  readonly #options: OperationParseOptions;
  readonly #instants: TimestampParser;
  readonly #isEnd: boolean;
  /** The finest digit of any time and of any duration, because recorders drop trailing zeros. */
  #timeResolutionNs = Infinity;
  #durationResolutionNs = Infinity;
  #isUnitShared = false;

  constructor(fields: DurationFields, options: OperationParseOptions, instants: TimestampParser) {
    this.#fields = fields;
    this.#options = options;
    this.#instants = instants;
    this.#isEnd = (fields.anchor === 'time' ? options.timeIs : fields.anchor) === 'end';
  }

  get anchor(): DurationAnchor {
    return this.#fields.anchor;
  }

  get usage(): DurationUsage {
    const { anchor, timeName } = this.#fields;
    const resolutions = [this.#timeResolutionNs, this.#durationResolutionNs];
    return {
      assumedStart: anchor === 'time' && this.#options.timeIs === undefined ? timeName : undefined,
      roundingNs: Math.max(0, ...resolutions.filter(Number.isFinite)),
    };
  }

  get remarks(): readonly string[] {
    const [time, duration] = this.#names;
    return [
      this.usage.assumedStart !== undefined &&
        `${time} is assumed to be the start of each operation, and ${duration} its duration; ` +
          'to state the meaning of the time, pass --time-is start or --time-is end',
      this.#isUnitShared &&
        `${duration} is assumed to have the unit of ${time}; otherwise pass --time-unit, and --mapping FILE with {"durationUnit":"UNIT"}`,
    ].filter((note) => note !== false);
  }

  get #names(): readonly [time: string, duration: string] {
    return [formatFieldName(this.#fields.timeName), formatFieldName(this.#fields.durationName)];
  }

  /** Returns the bounds of an entry that `markAsInterval` has prepared, or an error message. */
  read({ start, end, duration }: JsonObject, outcome: EventType): OperationBounds | string {
    const isIndeterminate = outcome === 'info';
    const isEndless = this.anchor === 'end' && start === null;
    if (isEndless && isIndeterminate) return { start: undefined, end: undefined };
    // An operation with a stated outcome may really end at 0, but not in 1970.
    const isImpossible = isEndless && outcome === 'ok' && this.#instants.isSince1970;
    const given = isEndless ? end : start;
    const time = isImpossible ? undefined : this.#instants.parse(given);
    if (time === undefined) {
      const expected = isEndless
        ? 'the time of the response (none where type is info)'
        : 'a number or a date';
      return `${this.#names[0]} is ${formatValue(given)}, expected ${expected}`;
    }
    const { nsPerUnit } = this.#instants;
    this.#timeResolutionNs = Math.min(this.#timeResolutionNs, resolutionOf(given, nsPerUnit));
    const length = parseLength(duration);
    if (isIndeterminate && (length === undefined || end === undefined))
      return { start: this.#isEnd ? undefined : time, end: undefined };
    if (length === undefined)
      return `${this.#names[1]} is ${formatValue(duration)}, expected a duration such as 3 or 3ms (none where type is info)`;
    const unitNs = length.isNumber ? this.#findUnitNs() : 1;
    if (typeof unitNs === 'string') return unitNs;
    if (!this.#isUnitShared && !this.#instants.clock.isTold)
      return `${this.#names[1]} has a unit, but ${this.#names[0]} has none: pass --time-unit with ns, us, ms or s`;
    const resolutionNs = resolutionOf(duration, unitNs);
    this.#durationResolutionNs = Math.min(this.#durationResolutionNs, resolutionNs);
    const units = (length.amount * unitNs) / nsPerUnit;
    if (!Number.isFinite(Math.abs(time.whole) + units))
      return `${this.#names[1]} is ${formatValue(duration)}, which is too long for a duration`;
    if (this.#isEnd) return { start: shift(time, -units), end: isIndeterminate ? undefined : time };
    return { start: time, end: isIndeterminate ? undefined : shift(time, units) };
  }

  /** Returns the unit of a duration that is a bare number, or an error message. */
  #findUnitNs(): number | string {
    const { mapping, timeUnit = mapping?.timeUnit } = this.#options;
    const unit = mapping?.durationUnit ?? this.#fields.units?.get('duration') ?? timeUnit;
    if (unit !== undefined) return NS_PER_TIME_UNIT[unit];
    // Logs often pair seconds since 1970 with a latency in milliseconds.
    if (this.#instants.clock.isTold)
      return `${this.#names[1]} has no unit: pass --mapping FILE with {"durationUnit":"ms"}, or with ns, us or s`;
    this.#isUnitShared = true;
    return this.#instants.nsPerUnit;
  }
}

function shift(time: Timestamp, units: number): Timestamp {
  const [wholeUnits, roundingError] = [Math.trunc(units), Math.floor(time.rest)];
  const fraction = Math.round((time.rest - roundingError + (units - wholeUnits)) * FRACTION_STEPS);
  const carry = Math.floor(fraction / FRACTION_STEPS);
  const rest = (fraction - carry * FRACTION_STEPS) / FRACTION_STEPS;
  const shifted = addExactly(time.whole, wholeUnits, roundingError + carry, rest);
  // The grid must not move the start of a very short operation past its end.
  return compareTimestamps(shifted, time) * Math.sign(units) > 0 ? shifted : time;
}

/** Adds three integers and a fraction. Above 2^53, the result keeps its rounding error in `rest`. */
function addExactly(a: number, b: number, c: number, fraction: number): Timestamp {
  if (Number.isSafeInteger(Math.abs(a) + Math.abs(b) + Math.abs(c)))
    return { whole: a + b + c, rest: fraction };
  const exact = BigInt(a) + BigInt(b) + BigInt(c);
  const whole = Number(exact);
  return { whole, rest: Number(exact - BigInt(whole)) + fraction };
}
