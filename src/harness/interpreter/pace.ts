import type { Clock } from '../../contracts/clock.ts';
import { SECOND } from '../../lib/duration.ts';

/** Decides when the next operation starts. */
export interface Pace {
  /**
   * Waits until a free client may start its next operation, or until `signal` aborts.
   *
   * @returns when the operation was meant to start: latency counts from there. Undefined when it
   *   starts as soon as it can
   */
  turn(signal: AbortSignal): Promise<number | undefined>;
  /**
   * Reports that the generator let no operation start before this time. Later operations are then
   * due later, too.
   */
  heldUntil(ns: number): void;
  /**
   * How many operations should have started before this time; undefined when they have no set
   * times.
   */
  dueBy(ns: number): number | undefined;
}

/**
 * A closed loop: each client starts its next operation when its last one is done. The rate follows
 * the store.
 */
export function closedLoop(): Pace {
  return {
    turn: async () => undefined,
    heldUntil: () => undefined,
    dueBy: () => undefined,
  };
}

/**
 * An open loop: operations are due at a constant rate, whatever the store does.
 *
 * When every client is busy, operations start late and the wait counts as latency. Otherwise a slow
 * store would hide its own queue (coordinated omission). No operation is left out: each starts as
 * soon as a client is free, in the order in which they were due, and keeps its intended time.
 *
 * Starts are as precise as the clock's timers. Operations that fall due between two ticks start
 * together, so even a high rate is kept. The lateness is part of the latency, and runs report it.
 *
 * @param ratePerSecond - of all clients together, above 0
 * @param isPaired - while this is true, every second operation is due together with the one before it
 */
export function openLoop(
  clock: Clock,
  ratePerSecond: number,
  isPaired: () => boolean = () => false,
): Pace {
  const intervalNs = SECOND / ratePerSecond;
  let beganNs = clock.now();
  let due = 0;
  // Multiply instead of adding up, so that rounding does not change the rate.
  const dueNs = (index: number): number => Math.round(beganNs + index * intervalNs);
  return {
    async turn(signal) {
      const intendedNs = dueNs(due % 2 === 1 && isPaired() ? due - 1 : due);
      due++;
      const waitNs = intendedNs - clock.now();
      if (waitNs > 0) await clock.sleep(waitNs, signal);
      return intendedNs;
    },
    heldUntil(ns) {
      beganNs += Math.max(0, ns - dueNs(due));
    },
    dueBy: (ns) => Math.max(0, Math.ceil((ns - beganNs) / intervalNs)),
  };
}
