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
 * @param joinsPrevious - returns whether the operation with this index is due together with the one
 *   before it. The operation after them keeps its time, so the mean rate stays
 */
export function createOpenLoopPacer(
  clock: Clock,
  ratePerSecond: number,
  joinsPrevious: (index: number) => boolean = () => false,
): OperationPacer {
  const intervalNs = SECOND / ratePerSecond;
  let beganNs = clock.now();
  let due = 0;
  /** The index of the first operation that is due together with the latest one. */
  let first = 0;
  let sleeping: Promise<void> | undefined;
  // Multiply instead of adding up, so that rounding does not change the rate.
  const dueNs = (index: number): number => Math.round(beganNs + index * intervalNs);
  return {
    async waitForNextStart(signal) {
      if (!joinsPrevious(due)) [first, sleeping] = [due, undefined];
      due++;
      const intendedNs = dueNs(first);
      const waitNs = intendedNs - clock.now();
      // With a timer for each, a store in this process would finish one before the next starts.
      if (waitNs > 0) sleeping ??= clock.sleep(waitNs, signal);
      if (sleeping !== undefined) await sleeping;
      return intendedNs;
    },
    postponeUntil(ns) {
      const delayNs = ns - dueNs(due);
      if (delayNs <= 0) return;
      beganNs += delayNs;
      sleeping = undefined;
    },
    countDueBy(ns) {
      let count = Math.max(0, Math.ceil((ns - beganNs) / intervalNs));
      while (joinsPrevious(count)) count++;
      return count;
    },
  };
}
