import type { Clock } from '../contracts/clock.ts';
import { MILLISECOND } from '../lib/duration.ts';
import { getOrCreate } from '../lib/get-or-create.ts';

/** The longest delay that `setTimeout` supports: 31 bits of milliseconds. */
const TIMER_DELAY_NS_MAX = 0x7fff_ffff * MILLISECOND;
const SLEEPERS = new WeakMap<AbortSignal, Set<() => void>>();

/**
 * The machine's monotonic clock, counted from now. Its timers tick in milliseconds: on an idle
 * machine a sleep lasts 0 to 1.4 ms longer than requested, 0.8 ms in the median. Busy waiting for
 * the last millisecond would be exact, but cost up to a whole core, which the store may need.
 */
export function systemClock(): Clock {
  const [seconds, nanos] = process.hrtime();
  const now = (): number => {
    const [s, n] = process.hrtime();
    return (s - seconds) * 1e9 + (n - nanos);
  };
  return {
    now,
    async sleep(ns, signal) {
      const until = now() + ns;
      for (let leftNs = ns; leftNs > 0; leftNs = until - now()) {
        if (signal?.aborted === true) return;
        await sleepWithTimer(Math.min(leftNs, TIMER_DELAY_NS_MAX), signal);
      }
    },
  };
}

async function sleepWithTimer(ns: number, signal: AbortSignal | undefined): Promise<void> {
  await new Promise<void>((resolve) => {
    const end = (): void => {
      clearTimeout(timeout);
      stopListening?.();
      resolve();
    };
    // Round up, because a timer that fires slightly early would have to be set again.
    const timeout = setTimeout(end, Math.ceil(ns / MILLISECOND));
    const stopListening = signal && listenForAbort(signal, end);
  });
}

/** All clients sleep on one signal, and `addEventListener` takes linear time, so they share a listener. */
function listenForAbort(signal: AbortSignal, end: () => void): () => void {
  const sleepers = getOrCreate(SLEEPERS, signal, () => new Set<() => void>());
  if (sleepers.size === 0) signal.addEventListener('abort', wakeSleepers);
  sleepers.add(end);
  return () => {
    sleepers.delete(end);
    if (sleepers.size === 0) signal.removeEventListener('abort', wakeSleepers);
  };
}

function wakeSleepers(this: AbortSignal): void {
  for (const end of SLEEPERS.get(this) ?? []) end();
}
