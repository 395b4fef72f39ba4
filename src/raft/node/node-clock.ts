import { uptime } from 'node:os';

/** The clocks of a machine, each with its own origin. */
export interface MachineClocks {
  /** `CLOCK_MONOTONIC`, which on Linux stops while the machine is suspended. */
  readonly monotonicMs: () => number;
  /** The wall clock, which can be set at any time and jumps forward after a suspend. */
  readonly wallMs: () => number;
  /** The uptime, which includes suspended time and is never set. Reading it costs a file read. */
  readonly sinceBootMs: () => number;
}

const SYSTEM_CLOCKS: MachineClocks = {
  monotonicMs: () => performance.now(),
  wallMs: () => Date.now(),
  // On macOS the monotonic clock includes suspended time, and the uptime has only whole seconds.
  sinceBootMs: () => (process.platform === 'linux' ? uptime() * 1000 : performance.now()),
};

/** The shortest detectable suspend. It exceeds the rounding noise of the 10 ms and 1 ms clocks. */
const DETECTABLE_SUSPEND_MS_MIN = 50;

/**
 * Returns a monotonic clock in nanoseconds that includes time in which the machine was suspended.
 *
 * SAFETY (thesis §6.4.1): the other nodes elect a new leader while the old one is suspended. If its
 * clock stopped too, its lease would still hold on wakeup and it would serve stale reads.
 *
 * A wall clock jump only triggers a check of the uptime, so setting it never adds time. A virtual
 * machine paused by its host has no clock that kept running, so leases are unsafe there.
 */
export function makeSuspendAwareClock(clocks: MachineClocks = SYSTEM_CLOCKS): () => number {
  const { monotonicMs, wallMs, sinceBootMs } = clocks;
  let wallAheadMs = wallMs() - monotonicMs();
  const bootAheadMs = sinceBootMs() - monotonicMs();
  let suspendedMs = 0;
  return () => {
    const nowMs = monotonicMs();
    const aheadMs = wallMs() - nowMs;
    if (Math.abs(aheadMs - wallAheadMs) >= DETECTABLE_SUSPEND_MS_MIN) {
      wallAheadMs = aheadMs;
      const sleptMs = sinceBootMs() - monotonicMs() - bootAheadMs;
      if (sleptMs - suspendedMs >= DETECTABLE_SUSPEND_MS_MIN) suspendedMs = sleptMs;
    }
    return Math.round((nowMs + suspendedMs) * 1e6);
  };
}
