import { assert } from '../../assert.ts';
import { NEVER } from '../../history/table.ts';
import type { Budget } from '../../verdict.ts';
import { assignCrashedTakes, findCrashedTakeShortage, resolveEmptyTakes } from './crashed-takes.ts';
import type { Decision, Engine } from '../decision.ts';
import { completedTakesInvokedBefore, type EmptyTakePoints } from './empties.ts';
import { NONE } from '../numbering.ts';
import { createQueueEngine, BestRefutationTracker, type PutTakePairHistory } from './pairs.ts';
import type { Slice } from '../run.ts';
import { lastReturnRank, sortUniqueRows, unknownDecision } from '../wgl/slots.ts';

/*
 * Decides FIFO queues of unique values, with any crashed operations. The running time is O(n),
 * except for sorting the values that crashed dequeues took (Henzinger, Sezgin & Vafeiadis 2013; the
 * rest is proved here).
 *
 * Write a <₁ b if the put (enqueue) of a returned before the put of b was invoked, and a <₂ b if
 * the same holds for their takes (dequeues). A value without a take counts as taken at the end of
 * time, so a <₂ b for every taken a and every untaken b, and never the reverse. (Intervals are
 * tightened, see `PutTakePairHistory`.)
 *
 * Claim: if no take found the queue empty, the history is linearizable iff there are no a and b
 * with a <₁ b <₂ a.
 *
 * Necessity: a legal order puts a before b, so it takes a first.
 *
 * Sufficiency, step 1: <₁ ∪ <₂ is acyclic. Both relations are interval orders: w < x and y < z
 * imply w < z or y < x. Consider a shortest cycle. Each relation is transitive, so the cycle
 * alternates between them. Length 2 is excluded by assumption. Otherwise the cycle is a <₁ b <₂ c
 * <₁ d <₂ …, and then either a <₁ d, which shortens it, or c <₁ b, which is excluded together with
 * b <₂ c. So a total order of the values extends both relations.
 *
 * Step 2: chain all puts in that order, chain all takes in that order, and order each value's put
 * before its take. The union with real time is acyclic. A cycle would alternate between chain edges
 * and real-time edges. Two real-time edges w → x and y → z can be merged into w → z or replaced by
 * y → x (interval order again), so a shortest cycle has only one real-time edge, w → x, and returns
 * along the chains from x to w. If that path leads from put to put or from take to take, real time
 * contradicts the order of the values. If it leads from the put of c to the take of d, where c is
 * not after d, then take d → put c gives d <₁ c by tightening, a contradiction.
 *
 * So an order exists that extends the chains and real time. One such order linearizes each
 * operation at the latest invocation among itself and its predecessors along the chains. That point
 * is within the interval of each operation x: if it were the invocation of y after the return of x,
 * then x → y in real time, but y precedes x along the chains.
 *
 * Takes that found the queue empty only need open points, see `empties.ts`. For crashed takes, see
 * `crashed-takes.ts`: a crashed take of u, invoked at i, removes a violation u <₁ b <₂ u iff i
 * precedes the return of b's take. So the need of u is the earliest such return over all b with u
 * <₁ b. A crashed take creates no new violation, because it never returns.
 */

export const queueEngine: Engine = createQueueEngine('queue', decideQueueHistory);

function* decideQueueHistory(
  pairs: PutTakePairHistory,
  budget: Budget,
): Generator<Slice, Decision> {
  const need = computeTakeDeadlines(pairs);
  yield 'running';
  const refutation = new BestRefutationTracker();
  findFifoViolation(pairs, need, refutation);
  const shortage = findCrashedTakeShortage(pairs, need);
  if (shortage !== NONE) reportCrashedTakeShortage(pairs, need, shortage, refutation);
  const placed = resolveEmptyTakes(pairs, refutation);
  if ('type' in placed) return placed;
  const isInTime = assignCrashedTakes(pairs, need, placed.rowAt);
  assert(
    isInTime,
    'too few crashed dequeues remain to remove all values, but no violation was found',
  );
  yield 'running';
  if (budget.now() >= budget.deadlineNs) return unknownDecision('time');
  return { type: 'linearizable', order: buildLinearization(pairs, placed) };
}

/** Returns, for each value, the earliest return of a take of a value that was put after it. */
function computeTakeDeadlines(pairs: PutTakePairHistory): Int32Array {
  const { putInvoke, putReturn, takeReturn, valueOf, table } = pairs;
  const need = new Int32Array(pairs.size).fill(NEVER);
  let least = NEVER;
  for (let rank = table.events.length - 1; rank >= 0 && pairs.size > 0; rank--) {
    const value = valueOf[(table.events[rank] as number) >>> 1] as number;
    if (value === NONE) continue;
    if (putReturn[value] === rank) need[value] = least;
    if (putInvoke[value] === rank) least = Math.min(least, takeReturn[value] as number);
  }
  return need;
}

/** Reports a FIFO violation: a value that was taken only after a newer value had been taken. */
function findFifoViolation(
  pairs: PutTakePairHistory,
  need: Int32Array,
  refutation: BestRefutationTracker,
): void {
  const { putRow, takeRow, takeInvoke, takeReturn } = pairs;
  let first = NONE;
  for (let value = 0; value < pairs.size; value++) {
    if (takeRow[value] === NONE) continue;
    if ((takeInvoke[value] as number) <= (need[value] as number)) continue;
    if (first === NONE || (takeReturn[value] as number) < (takeReturn[first] as number)) {
      first = value;
    }
  }
  if (first === NONE) return;
  // The put of this value had returned and its take was not yet invoked, so neither interval was
  // tightened. The newer value was put later in any case, so its put is not in the conflict.
  const overtaker = (pairs.table.events[need[first] as number] as number) >>> 1;
  const rows = [putRow[first] as number, overtaker, takeRow[first] as number];
  refutation.keepBetterRefutation(takeReturn[first] as number, rows);
}

/**
 * Reports that more values were overtaken and never returned than crashed takes can have removed.
 * The conflict includes all completed takes invoked earlier, because each returned another value.
 */
function reportCrashedTakeShortage(
  pairs: PutTakePairHistory,
  need: Int32Array,
  shortage: number,
  refutation: BestRefutationTracker,
): void {
  const { putRow, takeRow, table } = pairs;
  const rows = completedTakesInvokedBefore(pairs, shortage);
  for (let value = 0; value < pairs.size; value++) {
    if (takeRow[value] !== NONE || (need[value] as number) > shortage) continue;
    rows.push(putRow[value] as number);
  }
  const conflict = sortUniqueRows(rows);
  refutation.keepBetterRefutation(lastReturnRank(table, conflict), conflict);
}

/** An order in which values can pass through the queue, and the points at which it is empty. */
interface QueueValueOrder {
  readonly values: Int32Array;
  /** The number of values taken by each of those points. */
  readonly takenBy: readonly number[];
  readonly points: readonly number[];
}

/**
 * Finds the total order of the values.
 *
 * Two cursors scan the events. The first passes invocations of puts, and waits at the return of a
 * put whose value is not yet ordered. The second does the same for takes. It also waits at each
 * point where the queue is empty, until every value taken so far is ordered. When both cursors have
 * passed a value, every smaller value is ordered, so that value comes next.
 *
 * The cursors never deadlock. Suppose that the first waits for a. There are two cases:
 *
 * - The second waits for the take of b. It has passed b and the first has not, so a <₁ b. The first
 *   has passed a and the second has not, so b <₂ a. This is excluded.
 * - The second waits at an empty point, or at the end, where the values without a take follow. It
 *   waits for some u that it has passed, and a <₁ u. So the put of a returned before the put of u
 *   was invoked, hence before the point. But a is not taken by then, or it would be ordered. So the
 *   point is not open, a contradiction. At the end, u may instead have been assigned a crashed
 *   take; then a has the same need, and so has a take too.
 */
function orderValues(pairs: PutTakePairHistory, { rowAt }: EmptyTakePoints): QueueValueOrder {
  const { putInvoke, putReturn, takeInvoke, takeReturn, valueOf, table, size } = pairs;
  const { events } = table;
  const end = events.length;
  const passed = new Uint8Array(size);
  const values = new Int32Array(size);
  const takenBy: number[] = [];
  const points: number[] = [];
  let placed = 0;
  let putReader = 0;
  let takeReader = 0;
  let takesPassed = 0;
  for (let before = -1; before !== putReader + takeReader;) {
    before = putReader + takeReader;
    for (; putReader < end; putReader++) {
      const value = valueOf[(events[putReader] as number) >>> 1] as number;
      if (value === NONE) continue;
      if (putInvoke[value] === putReader) {
        passed[value] = (passed[value] as number) | 1;
        if (passed[value] === 3) values[placed++] = value;
      } else if (putReturn[value] === putReader && passed[value] !== 3) break;
    }
    for (; takeReader < end; takeReader++) {
      const value = valueOf[(events[takeReader] as number) >>> 1] as number;
      if (value !== NONE) {
        if (takeInvoke[value] === takeReader) {
          // The cursor sees this event again after waiting here, so count each take only once.
          if (((passed[value] as number) & 2) === 0) takesPassed++;
          if (passed[value] === 1) values[placed++] = value;
          passed[value] = (passed[value] as number) | 2;
        } else if (takeReturn[value] === takeReader && passed[value] !== 3) break;
      }
      if (rowAt[takeReader] !== NONE) {
        if (placed < takesPassed) break;
        takenBy.push(placed);
        points.push(takeReader);
      }
    }
    if (takeReader === end && placed === takesPassed && takesPassed < size) {
      takesPassed = size;
      // Values without a take come last, in the order of their puts.
      for (let value = 0; value < size; value++) {
        if (takeInvoke[value] !== NEVER) continue;
        if (passed[value] === 1) values[placed++] = value;
        passed[value] = (passed[value] as number) | 2;
      }
    }
  }
  assert(
    placed === size,
    'the queue history has no FIFO violation, but its values could not be ordered',
  );
  return { values, takenBy, points };
}

function buildLinearization(pairs: PutTakePairHistory, empty: EmptyTakePoints): Int32Array {
  const { putInvoke, takeInvoke, putRow, takeRow, table } = pairs;
  const { values, takenBy, points } = orderValues(pairs, empty);
  const order = new Int32Array(table.size);
  let length = 0;
  let putting = 0;
  let taking = 0;
  let putAt = 0;
  let takeAt = 0;
  for (let part = 0; part <= points.length; part++) {
    const point = points[part] ?? NEVER;
    const until = takenBy[part] ?? values.length;
    // Merge the puts and takes before this point by position. Puts win ties, so that no put follows
    // the take of its value.
    while (taking < until) {
      const value = values[taking] as number;
      let position = Math.max(takeAt, takeInvoke[value] as number);
      while (putting < until) {
        const next = values[putting] as number;
        const nextAt = Math.max(putAt, putInvoke[next] as number);
        if (putting > taking && nextAt > position) break;
        putAt = nextAt;
        order[length++] = putRow[next] as number;
        if (putting++ === taking) position = Math.max(position, putAt);
      }
      takeAt = position;
      if (takeRow[value] !== NONE) order[length++] = takeRow[value] as number;
      taking++;
    }
    if (point === NEVER) break;
    for (let row = empty.rowAt[point] as number; row !== NONE;) {
      order[length++] = row;
      row = empty.nextRow[row] as number;
    }
    putAt = point;
    takeAt = point;
  }
  return order.slice(0, length);
}
