import type { Operation } from '../history/history.ts';
import type { Phrases } from './phrases.ts';

/** The past participle of each mutating function. */
const DONE: Readonly<Record<string, string>> = {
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
export const WHY = ': either a dirty read, or a timeout that was recorded as a failure';

/**
 * Returns `only a failed write had written (by process 3 at 0.002 s): either a dirty read, …`.
 *
 * @param refused - the failed operations that could have written the value; not empty
 * @param what - the written value, if the explanation has not named it yet
 */
export function onlyRefused(
  refused: readonly Operation[],
  phrases: Phrases,
  what?: string,
): string {
  const done = DONE[refused[0]?.f ?? ''] ?? 'written';
  return `only ${thatFailed(refused)} had ${done}${what === undefined ? '' : ` ${what}`}${who(refused, phrases)}${WHY}`;
}

/** Returns `, not counting 1 that failed (by process 3 at 0.002 s): …`, or an empty string. */
export function besideRefused(refused: readonly Operation[], phrases: Phrases): string {
  const { length } = refused;
  if (length === 0) return '';
  return `, not counting ${length} that failed${who(refused, phrases)}${WHY}`;
}

/** Returns `a failed write`, `failed write operations` or `an unapplied cas`. */
export function thatFailed(refused: readonly Operation[]): string {
  const isUnapplied = refused.every(({ applied }) => !applied);
  const [f, ...others] = new Set(refused.map((each) => each.f));
  if (refused.length === 1) return `${isUnapplied ? 'an unapplied' : 'a failed'} ${f}`;
  return `${isUnapplied ? 'unapplied' : 'failed'} ${others.length === 0 ? `${f} ` : ''}operations`;
}

/** Returns ` (by process 3 at 0.002 s)` for the first of the operations. */
export function who([first, ...others]: readonly Operation[], phrases: Phrases): string {
  if (first === undefined) return '';
  return ` (${others.length > 0 ? 'the first ' : ''}${phrases.begunBy(first)})`;
}
