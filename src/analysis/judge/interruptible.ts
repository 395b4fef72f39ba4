import { setImmediate } from 'node:timers/promises';
import { isMainThread } from 'node:worker_threads';
import { type AnalysisBudget, ReadAbortedError } from './analysis-budget.ts';
import { callWithTimeLimit } from './time-limit.ts';

/**
 * Runs synchronous work that cannot poll for cancellation, such as sorting millions of events. V8
 * aborts it when the time budget expires or SIGINT arrives, and `ReadAbortedError` is thrown.
 *
 * @param work - must leave no shared state inconsistent if it is aborted
 */
export async function runInterruptibly<T>(work: () => T, allowance: AnalysisBudget): Promise<T> {
  // `breakOnSigint` discards a signal that has arrived but is not delivered yet. The event loop
  // delivers signals in its poll phase, which always runs between two consecutive immediates.
  await setImmediate();
  await setImmediate();
  allowance.throwIfExhausted();
  const breakOnSigint = isMainThread && process.listenerCount('SIGINT') > 0;
  const outcome = callWithTimeLimit(work, allowance.leftNs, breakOnSigint);
  if (typeof outcome === 'object') return outcome.result;
  // `breakOnSigint` suspended the process's listeners, so the signal is emitted again for them.
  if (outcome === 'interrupted') process.emit('SIGINT', 'SIGINT');
  throw new ReadAbortedError(outcome);
}
