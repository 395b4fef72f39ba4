import type { ModelWatch } from '../../../checker/index.ts';
import { SECOND } from '../../lib/duration.ts';

/** Models return within microseconds, so a call that takes this long is an infinite loop. */
export const MODEL_CALL_TIMEOUT_NS: number = 5 * SECOND;
const WATCHDOG_INTERVAL_MS = 250;
/** The heap limit of a thread that runs a custom model, whose states are on the heap. */
export const MODEL_HEAP_MEBIBYTES_MAX = 4096;

/**
 * Indexes into `watch`: the id + 1 of the operation in progress (0 between calls), and a call
 * count.
 */
export const WATCHDOG_SLOT_INDEXES = { operation: 0, calls: 1 } as const;

export function createWatchCounters(): Int32Array {
  return new Int32Array(new SharedArrayBuffer(8));
}

/** Writes the calls of a custom model to the counters that `startWatchdog` reads. */
export function reportModelCalls(watch: Int32Array): ModelWatch {
  return {
    enter(operation) {
      Atomics.store(watch, WATCHDOG_SLOT_INDEXES.operation, operation + 1);
      Atomics.add(watch, WATCHDOG_SLOT_INDEXES.calls, 1);
    },
    leave() {
      Atomics.store(watch, WATCHDOG_SLOT_INDEXES.operation, 0);
    },
  };
}

/** Calls `late` when a single call of the model takes longer than the limit. */
export function startWatchdog(
  watch: Int32Array,
  late: () => void,
  limitNs: number = MODEL_CALL_TIMEOUT_NS,
): NodeJS.Timeout {
  let calls = -1;
  let since = 0;
  return setInterval(() => {
    const now = performance.now();
    const isInCall = Atomics.load(watch, WATCHDOG_SLOT_INDEXES.operation) !== 0;
    const seen = Atomics.load(watch, WATCHDOG_SLOT_INDEXES.calls);
    if (!isInCall || seen !== calls) {
      calls = seen;
      since = now;
    } else if ((now - since) * 1e6 > limitNs) {
      late();
    }
  }, WATCHDOG_INTERVAL_MS);
}
