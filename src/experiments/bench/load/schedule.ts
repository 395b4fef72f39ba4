import type { LoadMeasurement } from '../../../analysis/statistics/load-measurement.ts';
import type { SanityCheckFailure } from '../../../results/cluster-log.ts';

/** The time to find the leader and prepare the requests before a scheduled start. */
export const PREPARATION_MS = 2000;
/** A shorter part of a scheduled measurement does not represent it. */
const MEASURED_SHARE_MIN = 0.25;
/** Shards need more time than one process to open their connections, because none waits for another. */
const SCHEDULED_LEAD_IN_MS = 1000;
/** The pause after each load, in which its last operations complete. */
const PAUSE_MS = 500;

/** Assigns wall-clock times to consecutive loads, so that several machines agree without communication. */
export class LoadSchedule {
  readonly #staggerMs: number;
  #nextMs: number;

  /**
   * @param startAtMs - the Unix time at which the first load starts
   * @param staggerMs - delays each lead-in, so that the requests of open loops do not coincide
   */
  constructor(startAtMs: number, staggerMs = 0) {
    this.#nextMs = startAtMs;
    this.#staggerMs = Math.min(staggerMs, SCHEDULED_LEAD_IN_MS / 2);
  }

  /** Reserves the time of the next load. `startAtMs` is the start of its measured interval. */
  reserve(
    measuredMs: number,
    hasLeadIn: boolean,
  ): { readonly startAtMs: number; readonly leadInMs: number } {
    const leadInMs = hasLeadIn ? SCHEDULED_LEAD_IN_MS : 0;
    const startAtMs = this.#nextMs + leadInMs;
    this.#nextMs = Math.ceil(startAtMs + measuredMs + PAUSE_MS);
    return { startAtMs, leadInMs: hasLeadIn ? leadInMs - this.#staggerMs : 0 };
  }
}

/**
 * Evaluates the `bench-schedule` gate. Only a late start of the process may shorten a measurement.
 * Any other delay comes from a stall of the store, which the rest of the interval would hide.
 *
 * @param plan.readyMs - the Unix time at which the process was ready to start its first load
 */
export function checkSchedule(
  figures: readonly LoadMeasurement[],
  plan: { readonly count: number; readonly measuredMs: number; readonly readyMs: number },
): SanityCheckFailure | undefined {
  const { count, measuredMs, readyMs } = plan;
  const valid = figures.filter(({ seconds, series }) => {
    const isLateStart = (series?.startMs ?? 0) <= readyMs + PREPARATION_MS + SCHEDULED_LEAD_IN_MS;
    return seconds >= ((isLateStart ? MEASURED_SHARE_MIN : 1) * measuredMs) / 1000;
  });
  if (valid.length === count) return undefined;
  return {
    gate: 'bench-schedule',
    sentence:
      `This process was too late for ${count - valid.length} of its ${count} scheduled measurements. ` +
      'Either the store stalled during the preceding load, or --start-at left too little time for the load phase',
  };
}
