import { assert } from '../../assert.ts';
import { NEVER } from '../../history/table.ts';
import type { NotLinearizable } from '../decision.ts';
import {
  buildEmptyTakeConflict,
  countValuesCertainlyPresent,
  linearizeEmptyTakes,
  type EmptyTakePoints,
} from './empties.ts';
import { NONE } from '../numbering.ts';
import type { PutTakePairHistory, BestRefutationTracker } from './pairs.ts';

/*
 * Decides which values the crashed takes (dequeues or pops) removed.
 *
 * If no completed take returned a value, a crashed take may have removed it. One must have done so
 * in two cases:
 *
 * - The value has a *need*: a rank before which the crashed take must have been invoked (NEVER if
 *   there is none).
 * - Another take found the container empty at a point t after the value's put had returned.
 *
 * So each value has a deadline, before which a crashed take of its own must have been invoked. Only
 * the invocations of crashed takes matter, because they never return and can take effect
 * arbitrarily late. All deadlines can be met iff for every rank x
 *
 *   #{values with a deadline ≤ x} ≤ #{crashed takes invoked before x}
 *
 * This is Hall's condition for intervals that begin at 0: after sorting, the k-th deadline gets the
 * k-th crashed take.
 *
 * Let T be the points at which takes found the container empty. The deadline of a value is the
 * minimum of its need and of t+1 over all t in T with putReturn ≤ t. For a given x, only the last t
 * < x in T matters. So the condition has two parts: for every x, #{need ≤ x} ≤ #{crashed takes
 * invoked before x}; and for every t in T and every x > t,
 *
 *   #{need ≤ x or putReturn ≤ t} ≤ #{crashed takes invoked before x}
 *
 * (It suffices to require this up to the next point of T. Requiring it for all x > t adds nothing,
 * because the condition of the next point is stronger from there on.)
 *
 * It even suffices to require it for x = t+1, provided that the needs alone can be met and are
 * those of a queue, or are all NEVER as in a bag. There are two cases:
 *
 * - Some value with t < putReturn has a need ≤ x. In a queue, that need is the return of the take
 *   of a value b whose put was invoked after putReturn, hence after t. Then every value with
 *   putReturn ≤ t also has a need ≤ x, and the condition reduces to that of the needs alone.
 * - Otherwise the counted values are those with putReturn ≤ t, for every x.
 *
 * So a point t can be in T iff
 *
 *   #{putReturn ≤ t} ≤ #{crashed takes invoked before t+1}
 *
 * Such a point is called *open*. The condition does not depend on the other points in T, so each
 * take that found the container empty can choose an open point independently.
 */

/**
 * Returns the first rank at which there are too few crashed takes to remove the values that must be
 * gone, or NONE if there are always enough.
 *
 * @param need - the rank before which each value must be gone. Values with a completed take are
 *   ignored.
 */
export function findCrashedTakeShortage(pairs: PutTakePairHistory, need: Int32Array): number {
  const { crashedTakes, table, size, takeRow } = pairs;
  const deadlines: number[] = [];
  for (let value = 0; value < size; value++) {
    if (takeRow[value] === NONE && need[value] !== NEVER) deadlines.push(need[value] as number);
  }
  const isMissed = (deadline: number, i: number): boolean =>
    i >= crashedTakes.length || (table.invoke[crashedTakes[i] as number] as number) >= deadline;
  return Int32Array.from(deadlines).sort().find(isMissed) ?? NONE;
}

/**
 * Finds a linearization point for each take that found the container empty, allowing for crashed
 * takes. This decides linearizability for queues and bags, but is only a necessary condition for
 * stacks.
 *
 * @param refutation - the refutations found so far. If there is one, the best is returned.
 */
export function resolveEmptyTakes(
  pairs: PutTakePairHistory,
  refutation: BestRefutationTracker,
): EmptyTakePoints | NotLinearizable {
  const counts = countValuesCertainlyPresent(pairs);
  const certain = linearizeEmptyTakes(pairs, counts);
  if (typeof certain === 'number') {
    const { byRank, rows } = buildEmptyTakeConflict(pairs, certain);
    refutation.keepBetterRefutation(byRank, rows);
  }
  if (refutation.found !== undefined) return refutation.found;
  assert(
    typeof certain === 'object',
    'a dequeue or pop that returned empty has no linearization point, but no violation was found',
  );
  if (pairs.crashedTakes.length === 0 || pairs.empties.length === 0) return certain;
  markNonEmptyPoints(pairs, counts);
  const placed = linearizeEmptyTakes(pairs, counts);
  return typeof placed === 'object'
    ? placed
    : { type: 'not-linearizable', byRank: undefined, conflict: undefined };
}

/**
 * Sets `counts` to nonzero at the points where the container cannot be empty, because it holds more
 * untaken values than crashed takes can have removed.
 */
function markNonEmptyPoints(pairs: PutTakePairHistory, counts: Int32Array): void {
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
 * Assigns a crashed take to each value that must be gone. It then counts as the take of that value,
 * with no return.
 *
 * @param need - the need of each value. For a value without a completed take, it is updated to the
 *   deadline.
 * @param rowAt - the points at which takes found the container empty, see `EmptyTakePoints`
 * @returns false, without assigning any, if too few crashed takes were invoked in time
 */
export function assignCrashedTakes(
  pairs: PutTakePairHistory,
  need: Int32Array,
  rowAt: Int32Array,
): boolean {
  const { crashedTakes, putInvoke, putReturn, takeInvoke, takeRow, table, valueOf } = pairs;
  if (crashedTakes.length === 0) return true;
  const next = nextEmptyPoints(rowAt);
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
  for (const [i, value] of late.entries()) {
    const row = crashedTakes[i] as number;
    takeRow[value] = row;
    takeInvoke[value] = Math.max(table.invoke[row] as number, putInvoke[value] as number);
    valueOf[row] = value;
  }
  return true;
}

/** Reverts the assignments of `assignCrashedTakes`. */
export function unassignCrashedTakes(pairs: PutTakePairHistory): void {
  const { crashedTakes, takeInvoke, takeRow, valueOf } = pairs;
  for (const row of crashedTakes) {
    const value = valueOf[row] as number;
    if (value === NONE) continue;
    takeRow[value] = NONE;
    takeInvoke[value] = NEVER;
    valueOf[row] = NONE;
  }
}

/** Returns, for each point, the first point from there on with an empty take, or NEVER. */
function nextEmptyPoints(rowAt: Int32Array): Int32Array {
  const next = new Int32Array(rowAt.length);
  let point = NEVER;
  for (let i = rowAt.length - 1; i >= 0; i--) {
    if (rowAt[i] !== NONE) point = i;
    next[i] = point;
  }
  return next;
}
