import { assert } from '../../assert.ts';
import type { Model } from '../../models/model.ts';
import { NEVER, type Table } from '../../history/table.ts';
import type { Budget } from '../../verdict.ts';
import { assignCrashedTakes, settleEmpties } from './crashed-takes.ts';
import type { Decision, Engine } from '../decision.ts';
import type { EmptyPoints } from './empties.ts';
import { NONE } from '../numbering.ts';
import { BYTES_PER_ROW, pairValues, Refutation, type Pairs } from './pairs.ts';
import type { Slice } from '../run.ts';

/*
 * Decides unordered queues of unique values in O(n), except for sorting the values that crashed
 * dequeues took.
 *
 * Suppose first that no take found the queue empty. Then the history is linearizable iff every
 * value that was taken had been put exactly once, by an operation invoked before the take returned.
 * `pairValues` checks that. A legal order places each operation at its tightened invocation, and
 * the put of a value before its take where both are the same.
 *
 * A take that found the queue empty only needs a moment at which the queue can be empty: see
 * `empties.ts`. Crashed takes only have to remove values that would be inside at such moments: see
 * `crashed-takes.ts`.
 */

/** Decides unordered queues of unique values, with crashed operations of any kind. */
export const bag: Engine = {
  name: 'bag',
  prepare(table: Table, model: Model) {
    if (model.structure !== 'bag') return undefined;
    const pairs = pairValues(table, 'enqueue', 'dequeue');
    if (pairs === undefined) return undefined;
    return function* (budget) {
      return 'type' in pairs ? pairs : yield* decide(pairs, budget);
    };
  },
};

function* decide(pairs: Pairs, budget: Budget): Generator<Slice, Decision> {
  if (pairs.table.size * BYTES_PER_ROW > budget.memoryBytesMax) {
    return { type: 'unknown', reason: 'memory', provenRank: 0 };
  }
  const need = new Int32Array(pairs.size).fill(NEVER);
  const placed = settleEmpties(pairs, new Refutation());
  if ('type' in placed) return placed;
  const isInTime = assignCrashedTakes(pairs, need, placed.rowAt);
  assert(isInTime, 'enough crashed dequeues, or it is refuted');
  yield 'running';
  if (budget.now() >= budget.deadlineNs) return { type: 'unknown', reason: 'time', provenRank: 0 };
  return { type: 'linearizable', order: orderOf(pairs, need, placed) };
}

/**
 * The rows in a legal order. Each operation stands at its tightened invocation, with two
 * exceptions:
 *
 * - A put waits when its value would be inside at a point where the bag has to be empty. It then
 *   stands after the last such point before its value is taken. That is within its interval: the
 *   value is not certainly inside at that point, so the put returns later.
 * - A crashed take stands at the first such point after the put of its value returned. So the
 *   crashed takes at a point remove everything that is inside, and it does not matter which of them
 *   takes which value.
 */
function orderOf(pairs: Pairs, need: Int32Array, { rowAt, nextRow }: EmptyPoints): Int32Array {
  const { putInvoke, putReturn, takeInvoke, putRow, takeRow, valueOf, table } = pairs;
  const { events } = table;
  const order = new Int32Array(table.size);
  let length = 0;
  const latest = latestPoints(rowAt);
  // For each point where the bag is empty: the puts and crashed takes that wait for it, as lists.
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

/** For each moment: the last one before it where the bag is empty; NONE when there is none. */
function latestPoints(rowAt: Int32Array): Int32Array {
  const latest = new Int32Array(rowAt.length + 1);
  let point = NONE;
  for (let rank = 0; rank < latest.length; rank++) {
    latest[rank] = point;
    if (rowAt[rank] !== NONE && rank < rowAt.length) point = rank;
  }
  return latest;
}
