import type { Operation } from '../history/history.ts';
import type { Phrases } from './phrases.ts';

const PAST_PARTICIPLE_BY_FUNCTION: Readonly<Record<string, string>> = {
  add: 'added',
  append: 'appended',
  delete: 'deleted',
  enqueue: 'enqueued',
  push: 'pushed',
};
/**
 * The two causes of an observed failed write: the store exposed a value that it later rolled back,
 * or the client recorded a failure although the outcome was unknown.
 */
const VISIBLE_FAILED_WRITE_HINT =
  ': either a dirty read, or a timeout that was recorded as a failure';

/**
 * Returns `only a failed write had written (by process 3 at 0.002 s): either a dirty read, …`.
 *
 * @param failed - the failed operations that could have written the value; not empty
 * @param what - the written value, if the explanation has not named it yet
 */
export function formatOnlyFailedWriters(
  failed: readonly Operation[],
  phrases: Phrases,
  what?: string,
): string {
  const done = PAST_PARTICIPLE_BY_FUNCTION[failed[0]?.f ?? ''] ?? 'written';
  return `only ${describeFailedWrites(failed)} had ${done}${what === undefined ? '' : ` ${what}`}${formatFirstInvocation(failed, phrases)}${VISIBLE_FAILED_WRITE_HINT}`;
}

/** Returns `, not counting 1 that failed (by process 3 at 0.002 s): …`, or an empty string. */
export function formatFailedWritesSuffix(failed: readonly Operation[], phrases: Phrases): string {
  const { length } = failed;
  if (length === 0) return '';
  return `, not counting ${length} that failed${formatFirstInvocation(failed, phrases)}${VISIBLE_FAILED_WRITE_HINT}`;
}

/** Returns `a failed write`, `failed write operations` or `an unapplied cas`. */
export function describeFailedWrites(failed: readonly Operation[]): string {
  const isUnapplied = failed.every(({ applied }) => !applied);
  const [f, ...others] = new Set(failed.map((each) => each.f));
  if (failed.length === 1) return `${isUnapplied ? 'an unapplied' : 'a failed'} ${f}`;
  return `${isUnapplied ? 'unapplied' : 'failed'} ${others.length === 0 ? `${f} ` : ''}operations`;
}

/** Returns ` (by process 3 at 0.002 s)` for the first of the operations. */
export function formatFirstInvocation(
  [first, ...others]: readonly Operation[],
  phrases: Phrases,
): string {
  if (first === undefined) return '';
  return ` (${others.length > 0 ? 'the first ' : ''}${phrases.begunBy(first)})`;
}
