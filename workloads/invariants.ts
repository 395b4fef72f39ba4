import { describeAssertion, isFailedAssertion } from '../checker/internal.ts';
import type { Invariant, InvariantContext } from '../src/contracts/custom-workload.ts';

export interface InvariantViolation {
  readonly message: string;
  /** The failed assertion; undefined if the invariant returned false. */
  readonly error?: unknown;
}

/**
 * Runs an invariant on a copy of its argument. Returns undefined if it holds.
 *
 * @throws any error of the invariant that is not a failed assertion
 */
export function evaluateInvariant(
  invariant: Invariant,
  context: InvariantContext,
): InvariantViolation | undefined {
  let result: unknown;
  // A failed `console.assert` only calls `console.warn`, also if a file has imported the function.
  const { warn } = console;
  let logged: InvariantViolation | undefined;
  // oxlint-disable-next-line no-console -- replaced only during the synchronous call
  console.warn = (...parts: unknown[]) => {
    if (typeof parts[0] !== 'string' || !parts[0].startsWith('Assertion failed'))
      return warn(...parts);
    const words = parts.map((one) => (typeof one === 'string' ? one : JSON.stringify(one)));
    logged ??= { message: words.join(' '), error: new Error('console.assert') };
  };
  try {
    result = invariant(structuredClone(context));
  } catch (error) {
    if (logged !== undefined) return logged;
    if (!isFailedAssertion(error)) throw error;
    return { message: describeAssertion(error), error };
  } finally {
    Object.assign(console, { warn });
  }
  if (logged !== undefined) return logged;
  if ([result].flat(Infinity).includes(false)) return { message: 'the invariant returned false' };
  if (isPassing(result)) return undefined;
  const { then, next } = Object(result) as Partial<Record<'then' | 'next', unknown>>;
  if (typeof (then ?? next) !== 'function')
    throw new TypeError('an invariant must return true, false or nothing');
  // SAFETY: the assertions of such a function would run after the verdict, or never.
  void Promise.resolve(result).catch(() => {});
  throw new TypeError('an invariant must be neither an async function nor a generator');
}

/** An arrow function may return the results of its assertions. Those of Chai and Vitest have `__flags`. */
function isPassing(result: unknown): boolean {
  if (Array.isArray(result)) return result.every(isPassing);
  return result === undefined || result === true || '__flags' in Object(result);
}
