import type { Clock } from '../../contracts/clock.ts';
import { SECOND } from '../../lib/duration.ts';

/** Decides when the next operation starts. */
export interface OperationPacer {
  /**
   * Waits until a free client may start its next operation, or until `signal` aborts.
   *
   * @returns the intended start, from which latency counts; undefined in a closed loop
   */
  waitForNextStart(signal: AbortSignal): Promise<number | undefined>;
  /** Reports that the generator delayed operations until this time, which shifts later ones too. */
  postponeUntil(ns: number): void;
  /** Returns how many operations were due before this time; undefined in a closed loop. */
  countDueBy(ns: number): number | undefined;
}

/** Returns a closed loop: each client starts an operation as soon as its previous one completes. */
export function createClosedLoopPacer(): OperationPacer {
  return {
    waitForNextStart: async () => undefined,
    postponeUntil: () => undefined,
    countDueBy: () => undefined,
  };
}

/**
 * Returns an open loop: operations are due at a constant rate, however fast the store is.
 *
 * If every client is busy, operations start late and the wait counts as latency. Otherwise a slow
 * store would hide its own queue (coordinated omission). No operation is skipped: each starts as
 * soon as a client is free, in order, and keeps its intended time.
 *
 * Starts are as precise as the clock's timers. Operations that fall due between two ticks start
 * together, so even a high rate is met. The lateness is part of the latency, and runs report it.
 *
 * @param ratePerSecond - the positive total rate of all clients
 * @param burstSize - returns the number of consecutive operations that are due together
 */
export function createOpenLoopPacer(
  clock: Clock,
  ratePerSecond: number,
  burstSize: () => number = () => 1,
): OperationPacer {
  const intervalNs = SECOND / ratePerSecond;
  let beganNs = clock.now();
  let due = 0;
  // Multiply instead of adding up, so that rounding does not change the rate.
  const dueNs = (index: number): number => Math.round(beganNs + index * intervalNs);
  return {
    async waitForNextStart(signal) {
      const intendedNs = dueNs(due - (due % burstSize()));
      due++;
      const waitNs = intendedNs - clock.now();
      if (waitNs > 0) await clock.sleep(waitNs, signal);
      return intendedNs;
    },
    postponeUntil(ns) {
      beganNs += Math.max(0, ns - dueNs(due));
    },
    countDueBy: (ns) => Math.max(0, Math.ceil((ns - beganNs) / intervalNs)),
  };
}
