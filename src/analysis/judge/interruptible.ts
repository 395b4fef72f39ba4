import { setImmediate } from 'node:timers/promises';
import { createContext, Script } from 'node:vm';
import { isMainThread } from 'node:worker_threads';
import { MILLISECOND } from '../../lib/duration.ts';
import { type AnalysisBudget, ReadAbortedError } from './analysis-budget.ts';

/** The longest timeout that `node:vm` accepts. */
const TIMEOUT_MS_MAX = 2 ** 32 - 1;

let runner: { readonly script: Script; readonly context: { work?: () => unknown } } | undefined;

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
  runner ??= { script: new Script('work()'), context: createContext({}) };
  const { script, context } = runner;
  context.work = work;
  try {
    return script.runInContext(context, {
      timeout: Math.min(TIMEOUT_MS_MAX, Math.max(1, Math.ceil(allowance.leftNs / MILLISECOND))),
      breakOnSigint: isMainThread && process.listenerCount('SIGINT') > 0,
      displayErrors: false,
    }) as T;
  } catch (error) {
    const code = typeof error === 'object' && error !== null && 'code' in error ? error.code : '';
    if (code === 'ERR_SCRIPT_EXECUTION_TIMEOUT') throw new ReadAbortedError('time');
    if (code !== 'ERR_SCRIPT_EXECUTION_INTERRUPTED') throw error;
    // `breakOnSigint` suspended the process's listeners, so the signal is emitted again for them.
    process.emit('SIGINT', 'SIGINT');
    throw new ReadAbortedError('interrupted');
  } finally {
    delete context.work;
  }
}
