import { assert } from '../../assert.ts';
import { NEVER } from '../../history/table.ts';
import type { Budget } from '../../verdict.ts';
import { assignCrashedTakes, resolveEmptyTakes } from './crashed-takes.ts';
import type { Decision, Engine } from '../decision.ts';
import type { EmptyTakePoints } from './empties.ts';
import { NONE } from '../numbering.ts';
import { createQueueEngine, BestRefutationTracker, type PutTakePairHistory } from './pairs.ts';
import type { Slice } from '../run.ts';
import { unknownDecision } from '../wgl/slots.ts';

/*
 * Decides unordered queues of unique values, with any crashed operations. The running time is O(n),
 * except for sorting the values that crashed dequeues took.
 *
 * Suppose first that no take (dequeue) found the queue empty. Then the history is linearizable iff
 * every taken value was put (enqueued) exactly once, by an operation invoked before the take
 * returned. `pairPutsWithTakes` checks that. A legal order linearizes each operation at its
 * tightened invocation, with the put of a value before its take if the two coincide.
 *
 * A take that found the queue empty only needs a point at which the queue can be empty: see
 * `empties.ts`. Crashed takes only have to remove the values that would be present at such points:
 * see `crashed-takes.ts`.
 */

export const bagEngine: Engine = createQueueEngine('bag', decideBagHistory);

function* decideBagHistory(pairs: PutTakePairHistory, budget: Budget): Generator<Slice, Decision> {
  const need = new Int32Array(pairs.size).fill(NEVER);
  const placed = resolveEmptyTakes(pairs, new BestRefutationTracker());
  if ('type' in placed) return placed;
  const isInTime = assignCrashedTakes(pairs, need, placed.rowAt);
  assert(
    isInTime,
    'too few crashed dequeues remain to remove all values, but no violation was found',
  );
  yield 'running';
  if (budget.now() >= budget.deadlineNs) return unknownDecision('time');
  return { type: 'linearizable', order: buildLinearization(pairs, need, placed) };
}

/**
 * Returns the rows in a legal order. Each operation is linearized at its tightened invocation, with
 * two exceptions:
 *
 * - A put is delayed if its value would be present at a point where the bag must be empty. It then
 *   follows the last such point before its value is taken. That point is within the put's interval:
 *   the value is not certainly present there, so the put returns later.
 * - A crashed take is linearized at the first such point after the put of its value returned. So
 *   the crashed takes at a point remove all values, and their assignment to values is irrelevant.
 */
function buildLinearization(
  pairs: PutTakePairHistory,
  need: Int32Array,
  { rowAt, nextRow }: EmptyTakePoints,
): Int32Array {
  const { putInvoke, putReturn, takeInvoke, putRow, takeRow, valueOf, table } = pairs;
  const { events } = table;
  const order = new Int32Array(table.size);
  let length = 0;
  const latest = previousEmptyPoints(rowAt);
  // Linked lists of the puts and crashed takes that are delayed to each point where the bag is
  // empty.
  const firstPut = new Int32Array(events.length).fill(NONE);
  const nextPut = new Int32Array(pairs.size);
  const firstTake = new Int32Array(events.length).fill(NONE);
  const nextTake = new Int32Array(pairs.size);
  const isCrashed = (value: number): boolean => need[value] !== NEVER;
  for (let value = 0; value < pairs.size; value++) {
    if (!isCrashed(value)) continue;
    const point = (need[value] as number) - 1;
    nextTake[value] = firstTake[point] as number;
    firstTake[point] = value;
  }
  for (let rank = 0; rank < events.length; rank++) {
    const value = valueOf[(events[rank] as number) >>> 1] as number;
    if (value !== NONE && putInvoke[value] === rank) {
      const end = isCrashed(value) ? putReturn[value] : takeInvoke[value];
      const point = latest[Math.min(end as number, events.length)] as number;
      if (point < rank) order[length++] = putRow[value] as number;
      else {
        nextPut[value] = firstPut[point] as number;
        firstPut[point] = value;
      }
    }
    if (value !== NONE && takeInvoke[value] === rank && !isCrashed(value)) {
      order[length++] = takeRow[value] as number;
    }
    if (rowAt[rank] === NONE) continue;
    for (let each = firstTake[rank] as number; each !== NONE; each = nextTake[each] as number) {
      order[length++] = takeRow[each] as number;
    }
    for (let row = rowAt[rank] as number; row !== NONE; row = nextRow[row] as number) {
      order[length++] = row;
    }
    for (let each = firstPut[rank] as number; each !== NONE; each = nextPut[each] as number) {
      order[length++] = putRow[each] as number;
    }
  }
  return order.slice(0, length);
}

/** Returns, for each point, the last earlier point at which the bag is empty, or NONE. */
function previousEmptyPoints(rowAt: Int32Array): Int32Array {
  const latest = new Int32Array(rowAt.length + 1);
  let point = NONE;
  for (let rank = 0; rank < latest.length; rank++) {
    latest[rank] = point;
    if (rowAt[rank] !== NONE && rank < rowAt.length) point = rank;
  }
  return latest;
}
