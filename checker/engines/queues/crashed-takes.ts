import { assert } from '../../assert.ts';
import { NEVER } from '../../history/table.ts';
import type { Refuted } from '../decision.ts';
import { conflictOfEmpty, countInside, placeEmpties, type EmptyPoints } from './empties.ts';
import { NONE } from '../numbering.ts';
import type { Pairs, Refutation } from './pairs.ts';

/*
 * Which values were taken by crashed takes.
 *
 * If no completed take returned a value, then a crashed take may have taken it. One must have done
 * so if the value would otherwise be in the way. There are two reasons for that:
 *
 * - The value has a *need*: a rank before which the crashed take must have been invoked (NEVER: no
 *   need).
 * - Another take found the container empty at a point t, after the value's put had returned.
 *
 * Each value thus has a deadline: a crashed take of its own must have been invoked before that
 * rank. Only the invocations of crashed takes matter, because they never return and so may take
 * effect as late as needed. All deadlines can be met exactly when for every rank x
 *
 *   #{values with a deadline ≤ x} ≤ #{crashed takes invoked before x}
 *
 * This is Hall's condition for intervals that begin at 0: after sorting, the k-th deadline gets the
 * k-th crashed take.
 *
 * Let T be the points at which takes found the container empty. The deadline of a value is the
 * minimum of its need and of t+1 over all t in T with putReturn ≤ t. For a given x only the last t
 * < x of T counts. So the condition says two things: for every x, #{need ≤ x} ≤ #{crashed takes
 * invoked before x}; and for every t in T and every x > t,
 *
 *   #{need ≤ x or putReturn ≤ t} ≤ #{crashed takes invoked before x}
 *
 * (It is enough to ask this up to the next point of T. Asking it for all x > t adds nothing,
 * because from there on the condition of the next point is stronger.)
 *
 * It is even enough to ask it for the first x, which is t+1, provided that the needs alone can be
 * met and that they are those of a queue, or NEVER for all values as in a bag. There are two cases:
 *
 * - Some value with t < putReturn has a need ≤ x. In a queue, that need is the return of the take
 *   of some value b whose put was invoked after putReturn, hence after t. Then every value with
 *   putReturn ≤ t has a need ≤ x too, and the condition is that of the needs alone.
 * - Otherwise the values counted are those with putReturn ≤ t, whatever x is.
 *
 * So a point t can be in T iff
 *
 *   #{putReturn ≤ t} ≤ #{crashed takes invoked before t+1}
 *
 * This does not depend on the other points in T. Such a point is called open, and each take that
 * found nothing can choose an open point independently.
 */

/** For each rank x: crashed takes invoked before x, minus values that had to be taken by then. */
function slackOf(pairs: Pairs, need: Int32Array): Int32Array {
  const { crashedTakes, table, size, takeRow } = pairs;
  const slack = new Int32Array(table.events.length + 1);
  for (let i = 0; i < crashedTakes.length; i++) {
    const after = (table.invoke[crashedTakes[i] as number] as number) + 1;
    slack[after] = (slack[after] as number) + 1;
  }
  for (let value = 0; value < size; value++) {
    const rank = need[value] as number;
    if (takeRow[value] === NONE && rank !== NEVER) slack[rank] = (slack[rank] as number) - 1;
  }
  let sum = 0;
  for (let x = 0; x < slack.length; x++) {
    sum += slack[x] as number;
    slack[x] = sum;
  }
  return slack;
}

/**
 * Finds out whether crashed takes can have removed all values that had to be gone.
 *
 * @param need - for each value: the rank before which it has to be gone; only values without a
 *   completed take count
 * @returns the first rank at which there are too few crashed takes; NONE when there are always
 *   enough
 */
export function firstShortage(pairs: Pairs, need: Int32Array): number {
  return slackOf(pairs, need).findIndex((slack) => slack < 0);
}

/**
 * Finds a point for each take that found the container empty, whether or not takes crashed. For
 * queues and bags this decides whether a legal order exists. For a stack it is only a necessary
 * condition.
 *
 * @param refutation - what already refutes the history; if there is anything, it is returned
 */
export function settleEmpties(pairs: Pairs, refutation: Refutation): EmptyPoints | Refuted {
  const counts = countInside(pairs);
  const certain = placeEmpties(pairs, counts);
  if (typeof certain === 'number') {
    const { byRank, rows } = conflictOfEmpty(pairs, certain);
    refutation.offer(byRank, rows);
  }
  if (refutation.found !== undefined) return refutation.found;
  assert(typeof certain === 'object', 'or else it is refuted');
  if (pairs.crashedTakes.length === 0 || pairs.empties.length === 0) return certain;
  closePoints(pairs, counts);
  const placed = placeEmpties(pairs, counts);
  return typeof placed === 'object'
    ? placed
    : { type: 'not-linearizable', byRank: undefined, conflict: undefined };
}

/**
 * Closes the points at which the container cannot be empty, because it holds more untaken values
 * than crashed takes can have removed. @param counts - 0 marks an open point
 */
function closePoints(pairs: Pairs, counts: Int32Array): void {
  const { crashedTakes, putReturn, takeRow, table, valueOf } = pairs;
  let inside = 0;
  let next = 0;
  for (let point = 0; point < counts.length; point++) {
    const row = (table.events[point] as number) >>> 1;
    const value = valueOf[row] as number;
    if (value !== NONE && takeRow[value] === NONE && putReturn[value] === point) inside++;
    if (crashedTakes[next] === row) next++;
    if (inside > next) counts[point] = 1;
  }
}

/**
 * Assigns a crashed take to each value that has to be gone. It then counts as the take of that
 * value, one that never returned.
 *
 * @param need - the need of each value; becomes its deadline if no completed take returned it
 * @param rowAt - the points where takes found the container empty, see `EmptyPoints`
 * @returns false when too few crashed takes were invoked in time; then none is assigned
 */
export function assignCrashedTakes(pairs: Pairs, need: Int32Array, rowAt: Int32Array): boolean {
  const { crashedTakes, putReturn, takeRow, table } = pairs;
  if (crashedTakes.length === 0) return true;
  const next = nextUsed(rowAt);
  const late: number[] = [];
  for (let value = 0; value < pairs.size; value++) {
    if (takeRow[value] !== NONE) continue;
    const point = next[putReturn[value] as number] as number;
    if (point !== NEVER) need[value] = Math.min(need[value] as number, point + 1);
    if (need[value] !== NEVER) late.push(value);
  }
  late.sort((a, b) => (need[a] as number) - (need[b] as number));
  const isInTime = late.every((value, i) => {
    const row = crashedTakes[i];
    return row !== undefined && (table.invoke[row] as number) < (need[value] as number);
  });
  if (!isInTime) return false;
  for (const [i, value] of late.entries()) takeWith(pairs, value, crashedTakes[i] as number);
  return true;
}

/** Takes back what `assignCrashedTakes` assigned. */
export function withdrawCrashedTakes(pairs: Pairs): void {
  const { crashedTakes, takeInvoke, takeRow, valueOf } = pairs;
  for (const row of crashedTakes) {
    const value = valueOf[row] as number;
    if (value === NONE) continue;
    takeRow[value] = NONE;
    takeInvoke[value] = NEVER;
    valueOf[row] = NONE;
  }
}

/** Counts a crashed take as the take of a value. */
function takeWith(pairs: Pairs, value: number, row: number): void {
  const { putInvoke, takeInvoke, takeRow, valueOf, table } = pairs;
  takeRow[value] = row;
  takeInvoke[value] = Math.max(table.invoke[row] as number, putInvoke[value] as number);
  valueOf[row] = value;
}

/** For each moment: the next one, or itself, where a take found nothing; NEVER without any. */
function nextUsed(rowAt: Int32Array): Int32Array {
  const next = new Int32Array(rowAt.length);
  let point = NEVER;
  for (let i = rowAt.length - 1; i >= 0; i--) {
    if (rowAt[i] !== NONE) point = i;
    next[i] = point;
  }
  return next;
}
