import type { ModelWatch } from '../../../checker/index.ts';
import { SECOND } from '../../lib/duration.ts';
import { callWithTimeLimit } from './time-limit.ts';

/** Models return within microseconds, so a call that takes this long is an infinite loop. */
export const MODEL_CALL_TIMEOUT_NS: number = 5 * SECOND;
/** Shorter than `MODEL_CALL_TIMEOUT_NS`, so that a hang in an explanation fails no check. */
const OPTIONAL_WORK_TIMEOUT_NS = 3 * SECOND;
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
  return withOptionalWorkLimit({
    enter(operation) {
      Atomics.store(watch, WATCHDOG_SLOT_INDEXES.operation, operation + 1);
      Atomics.add(watch, WATCHDOG_SLOT_INDEXES.calls, 1);
    },
    leave() {
      Atomics.store(watch, WATCHDOG_SLOT_INDEXES.operation, 0);
    },
  });
}

/** Stops optional work that hangs, and skips all such work afterwards. */
export function withOptionalWorkLimit(
  watch: ModelWatch = { enter: () => undefined, leave: () => undefined },
  limitNs: number = OPTIONAL_WORK_TIMEOUT_NS,
): ModelWatch {
  let hasHung = false;
  return {
    ...watch,
    runOptional(work) {
      if (hasHung) return undefined;
      const outcome = callWithTimeLimit(work, limitNs);
      if (typeof outcome === 'object') return outcome.result;
      hasHung = true;
      watch.leave();
      return undefined;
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
