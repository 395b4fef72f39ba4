import { countValuesBelow } from '../../lib/binary-search.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import type { NodeLogLine } from '../browser/data.ts';
import type { LogGrowth } from './cluster-pass.ts';

const DAY_NS = 86_400 * SECOND;
/** The offset of every time zone is a multiple of this. */
const ZONE_STEP_NS = 900 * SECOND;
/** Some logs have whole seconds, and older runs started their clock shortly after `startedAt`. */
const TIMESTAMP_TOLERANCE_NS = SECOND;
const TIME_OF_DAY_PATTERN =
  /(?<![\d:.])([01]?\d|2[0-3]):([0-5]\d):([0-5]\d(?:[.,]\d{1,9})?)(?![\d:])/;

const modulo = (value: number, divisor: number): number => ((value % divisor) + divisor) % divisor;

/**
 * Assigns a time on the clock of the run to the lines of one log, which must be passed in order.
 * Log formats agree only on the time of day, so the date and the time zone are inferred from the run.
 */
export class LogLineClock {
  readonly #startNs: number;
  readonly #endNs: number;
  readonly #growth: LogGrowth | undefined;
  #zoneNs: number | undefined;
  #lastNs: number | undefined;

  /** @param startedAt - the wall-clock time at which the clock of the run was zero */
  constructor(startedAt: string, endNs: number, growth: LogGrowth | undefined) {
    this.#startNs = (Date.parse(startedAt) % (DAY_NS / MILLISECOND)) * MILLISECOND;
    this.#endNs = endNs;
    this.#growth = growth;
  }

  /** @param offset - the position of the line's first byte */
  timeOf(line: string, offset: number): Pick<NodeLogLine, 'timeNs' | 'isEstimated'> | undefined {
    const { bytes = [], timesNs = [] } = this.#growth ?? {};
    const probe = countValuesBelow(bytes, offset + 1);
    const [earliestNs = 0, noticedNs] = [timesNs[probe - 1], timesNs[probe]];
    const timeNs = this.#parseTimestamp(line, earliestNs, noticedNs ?? this.#endNs);
    if (timeNs !== undefined) return { timeNs: (this.#lastNs = timeNs) };
    // A line without a timestamp usually continues the previous line, as in a stack trace.
    const isContinued = this.#lastNs !== undefined && this.#lastNs >= earliestNs;
    const estimateNs = isContinued
      ? this.#lastNs
      : (noticedNs ?? (probe > 0 ? this.#endNs : undefined));
    return estimateNs === undefined ? undefined : { timeNs: estimateNs, isEstimated: true };
  }

  /** Ignores a time outside the interval: the node's clock is skewed, or the text is no timestamp. */
  #parseTimestamp(line: string, earliestNs: number, latestNs: number): number | undefined {
    const [, hours, minutes, seconds] = TIME_OF_DAY_PATTERN.exec(line) ?? [];
    if (seconds === undefined) return undefined;
    const ofDayNs =
      ((Number(hours) * 60 + Number(minutes)) * 60 + Number(seconds.replace(',', '.'))) * SECOND;
    // Threads may write their lines slightly out of order.
    const fromNs = Math.max(earliestNs, (this.#lastNs ?? 0) - 60 * SECOND) - TIMESTAMP_TOLERANCE_NS;
    const toNs = latestNs + TIMESTAMP_TOLERANCE_NS;
    const sinceNs = modulo(ofDayNs - this.#startNs - fromNs, DAY_NS);
    const isUtc = fromNs + sinceNs <= toNs;
    const zoneNs = this.#zoneNs ?? (isUtc ? 0 : sinceNs - (sinceNs % ZONE_STEP_NS));
    const timeNs = fromNs + modulo(sinceNs - zoneNs, DAY_NS);
    if (!(timeNs <= toNs)) return undefined;
    this.#zoneNs = zoneNs;
    return Math.max(0, Math.round(timeNs));
  }
}
