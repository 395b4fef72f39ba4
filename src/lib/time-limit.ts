import { type Context, createContext, Script } from 'node:vm';

const CALL = new Script('work()');
let context: Context | undefined;

/**
 * Calls a synchronous function, and stops it even inside an infinite loop. Its `finally` blocks do
 * not run then. Each call starts a timer thread, which takes about 0.1 ms.
 *
 * @returns undefined if the function was stopped
 */
export function callWithTimeLimit<T>(work: () => T, limitNs: number): T | undefined {
  context ??= createContext();
  context['work'] = work;
  try {
    return CALL.runInContext(context, { timeout: Math.ceil(limitNs / 1e6) }) as T;
  } catch (error) {
    if ((error as NodeJS.ErrnoException | null)?.code === 'ERR_SCRIPT_EXECUTION_TIMEOUT')
      return undefined;
    throw error;
  } finally {
    context['work'] = undefined;
  }
}
