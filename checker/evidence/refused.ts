import type { Operation } from '../history/history.ts';
import type { Phrases } from './phrases.ts';

/** For each function that writes: how to say that it has been done. */
const DONE: Readonly<Record<string, string>> = {
  add: 'added',
  append: 'appended',
  delete: 'deleted',
  enqueue: 'enqueued',
  push: 'pushed',
};
/**
 * What may explain that a failed write was seen. Either the store showed a value that it then took
 * back, or the recorder noted a failure where the outcome was unknown.
 */
export const WHY = ': a dirty read, or a time-out that was recorded as a failure';

/**
 * Gives `only a write that failed had written (by process 3 at 0.002 s): a dirty read, or …`.
 *
 * @param refused - all failed operations that could have written it; at least one
 * @param what - what was written, if the sentence has not said it yet
 */
export function onlyRefused(refused: readonly Operation[], say: Phrases, what?: string): string {
  const done = DONE[refused[0]?.f ?? ''] ?? 'written';
  return `only ${thatFailed(refused)} had ${done}${what === undefined ? '' : ` ${what}`}${who(refused, say)}${WHY}`;
}

/** Gives `, beside one that failed (by process 3 at 0.002 s): a dirty read, or …`, or nothing. */
export function besideRefused(refused: readonly Operation[], say: Phrases): string {
  const { length } = refused;
  if (length === 0) return '';
  return `, beside ${length === 1 ? 'one' : length} that failed${who(refused, say)}${WHY}`;
}

/** Gives `a write that failed`, `writes that failed` or `a cas that was not applied`. */
export function thatFailed(refused: readonly Operation[]): string {
  const isOne = refused.length === 1;
  const how = refused.every(({ applied }) => !applied)
    ? `${isOne ? 'was' : 'were'} not applied`
    : 'failed';
  const [f = 'operation', ...others] = new Set(refused.map((each) => each.f));
  if (others.length > 0) return `operations that ${how}`;
  if (isOne) return `${/^[aeiou]/.test(f) ? 'an' : 'a'} ${f} that ${how}`;
  return `${f}${f.endsWith('sh') ? 'es' : f.endsWith('s') ? '' : 's'} that ${how}`;
}

/** Gives ` (by process 3 at 0.002 s)`, for the first one if there are several. */
export function who([first, ...others]: readonly Operation[], say: Phrases): string {
  if (first === undefined) return '';
  return ` (${others.length > 0 ? 'the first ' : ''}${say.begunBy(first)})`;
}
