import { createContext, Script } from 'node:vm';
import { MILLISECOND } from '../../lib/duration.ts';

/** The longest timeout that `node:vm` accepts. */
const TIMEOUT_MS_MAX = 2 ** 32 - 1;

let runner: { readonly script: Script; readonly context: { work?: () => unknown } } | undefined;

/**
 * Calls a synchronous function, which V8 aborts even inside an infinite loop. Its `finally` blocks do
 * not run then. Returns the result, or the reason for the abort.
 */
export function callWithTimeLimit<T>(
  work: () => T,
  limitNs: number,
  breakOnSigint = false,
): { readonly result: T } | 'time' | 'interrupted' {
  runner ??= { script: new Script('work()'), context: createContext({}) };
  const { script, context } = runner;
  context.work = work;
  try {
    const timeout = Math.min(TIMEOUT_MS_MAX, Math.max(1, Math.ceil(limitNs / MILLISECOND)));
    const options = { timeout, breakOnSigint, displayErrors: false };
    return { result: script.runInContext(context, options) as T };
  } catch (error) {
    const code = typeof error === 'object' && error !== null && 'code' in error ? error.code : '';
    if (code === 'ERR_SCRIPT_EXECUTION_TIMEOUT') return 'time';
    if (code === 'ERR_SCRIPT_EXECUTION_INTERRUPTED') return 'interrupted';
    throw error;
  } finally {
    delete context.work;
  }
}
