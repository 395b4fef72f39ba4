import type { Budget } from '../verdict.ts';

const DEFAULT_LIMITS = { timeNs: 60e9, memoryBytes: 2 * 1024 ** 3 };

/** Bound at load time, so that the fake timers of a test runner cannot stop the clock. */
const readClockMs = performance.now.bind(performance);

/** Returns the budget of `gong check`. This is the only clock that the checker reads by itself. */
export function startDefaultBudget(timeNs: number = DEFAULT_LIMITS.timeNs): Budget {
  const now = (): number => readClockMs() * 1e6;
  return { now, deadlineNs: now() + timeNs, memoryBytesMax: DEFAULT_LIMITS.memoryBytes };
}
