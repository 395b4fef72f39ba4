/** Shards need more time than one process to open their connections, because none waits for another. */
const SCHEDULED_LEAD_IN_MS = 1000;
/** The pause after each load, in which its last operations complete. */
const PAUSE_MS = 500;

/** Assigns wall-clock times to consecutive loads, so that several machines agree without communication. */
export class LoadSchedule {
  #nextMs: number;

  /** @param startAtMs - the Unix time at which the first load starts */
  constructor(startAtMs: number) {
    this.#nextMs = startAtMs;
  }

  /** Reserves the time of the next load. `startAtMs` is the start of its measured interval. */
  reserve(
    measuredMs: number,
    hasLeadIn: boolean,
  ): { readonly startAtMs: number; readonly leadInMs: number } {
    const leadInMs = hasLeadIn ? SCHEDULED_LEAD_IN_MS : 0;
    const startAtMs = this.#nextMs + leadInMs;
    this.#nextMs = Math.ceil(startAtMs + measuredMs + PAUSE_MS);
    return { startAtMs, leadInMs };
  }
}
