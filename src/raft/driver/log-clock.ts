const NS_PER_MS = 1_000_000;

/**
 * The clock with which a leader timestamps its entries. It continues from the latest applied
 * timestamp at the rate of the local clock.
 *
 * Local clocks have arbitrary origins, so only elapsed time counts. Log time stands still while all
 * nodes are down.
 */
export class EntryTimestampClock {
  #timeMs = 0;
  /** The local time that corresponds to `#timeMs`. */
  #atNs: number;

  constructor(nowNs: number) {
    this.#atNs = nowNs;
  }

  /** Returns milliseconds, because nanoseconds would exceed the safe integers in 104 days. */
  readMs(nowNs: number): number {
    const passedMs = Math.max(0, Math.floor((nowNs - this.#atNs) / NS_PER_MS));
    return Math.min(this.#timeMs + passedMs, Number.MAX_SAFE_INTEGER);
  }

  /** Advances the clock to the timestamp of an applied entry, if that is later. */
  advanceToEntryTime(timeMs: number, nowNs: number): void {
    if (timeMs <= this.readMs(nowNs)) return;
    this.#timeMs = timeMs;
    this.#atNs = nowNs;
  }
}
