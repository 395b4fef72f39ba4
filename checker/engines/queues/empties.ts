import { NEVER } from '../../history/table.ts';
import { NONE } from '../numbering.ts';
import { lastReturnRank, sortUniqueRows } from '../wgl/slots.ts';
import type { PutTakePairHistory } from './pairs.ts';

/*
 * Decides when a take (dequeue or pop) can have found the container empty.
 *
 * A *point* t lies between the events of rank t and t+1. A value is *certainly inside* from the
 * return of its put to the invocation of its take. A point is *open* if no value is certainly
 * inside.
 *
 * Claim: let a queue, bag or stack history with unique values have a legal order L, and let t be
 * open. Then there is also a legal order in which the container is empty at t. The same holds for
 * several open points at once.
 *
 * Proof: every value is *early* (takeInvoke ≤ t) or *late* (t < takeInvoke, hence t < putReturn,
 * because t is open). Let L' be the operations on early values in the order of L, followed by those
 * on late values in the order of L.
 *
 * L' is legal: in all three containers, a legal order stays legal when values are omitted. Every
 * early value is taken, so the container is empty between the two parts.
 *
 * L' respects real time within each part, as L does. Now let x be an operation on a late value and
 * y one on an early value, and suppose that x returned before y was invoked. Then return(x) <
 * invoke(y) ≤ takeInvoke ≤ t. But x returns after t, because it is a put (putReturn > t) or a take
 * (invoked after t), a contradiction. The argument also holds for intervals that were tightened to
 * begin at t or later, or to end before t, because L respects the tightened intervals too.
 *
 * Every operation of the early part was invoked before t, and every operation of the late part
 * returns after t. So an *empty take*, which finds the container empty, can be linearized at t. For
 * several points, repeat the argument within the parts.
 *
 * It follows that an empty take only needs an open point within its own interval, and that empty
 * takes do not constrain each other.
 */

/**
 * Counts the values that are certainly in the container at each point until the last empty take has
 * returned. A value that no completed take returned is not counted if a crashed take may have
 * removed it.
 */
export function countValuesCertainlyPresent(pairs: PutTakePairHistory): Int32Array {
  const { putReturn, takeInvoke, takeRow, crashedTakes } = pairs;
  const points = lastReturnRank(pairs.table, pairs.empties);
  const counts = new Int32Array(points);
  const canVanish = crashedTakes.length > 0;
  for (let value = 0; value < pairs.size; value++) {
    const begin = putReturn[value] as number;
    const end = takeInvoke[value] as number;
    if (begin >= end || begin >= points || (canVanish && takeRow[value] === NONE)) continue;
    counts[begin] = (counts[begin] as number) + 1;
    if (end < points) counts[end] = (counts[end] as number) - 1;
  }
  let inside = 0;
  for (let point = 0; point < points; point++) {
    inside += counts[point] as number;
    counts[point] = inside;
  }
  return counts;
}

/** The linearization points of the takes that found the container empty, as linked lists. */
export interface EmptyTakePoints {
  /** The row of the first empty take at each point, or NONE. */
  readonly rowAt: Int32Array;
  /** The row of the next empty take at the same point, or NONE for the last. */
  readonly nextRow: Int32Array;
}

/**
 * Linearizes each empty take at the first point of its interval where the container can be empty.
 *
 * @param counts - the number of values that are certainly inside at each point
 * @returns the points or, if some takes have none, the row of the first of those takes to return
 */
export function linearizeEmptyTakes(
  pairs: PutTakePairHistory,
  counts: Int32Array,
): EmptyTakePoints | number {
  const { empties, table } = pairs;
  const rowAt = new Int32Array(table.events.length).fill(NONE);
  const nextRow = new Int32Array(empties.length === 0 ? 0 : table.size).fill(NONE);
  if (empties.length === 0) return { rowAt, nextRow };
  const nextOpen = indexNextPossiblyEmptyPoints(counts);
  let misplaced = NONE;
  let first = NEVER;
  for (let i = 0; i < empties.length; i++) {
    const row = empties[i] as number;
    const point = nextOpen[table.invoke[row] as number] as number;
    const returned = table.return[row] as number;
    if (point < returned) {
      nextRow[row] = rowAt[point] as number;
      rowAt[point] = row;
    } else if (returned < first) {
      misplaced = row;
      first = returned;
    }
  }
  return misplaced === NONE ? { rowAt, nextRow } : misplaced;
}

/** Returns, for each point, the first point from there on that is open, or NEVER. */
function indexNextPossiblyEmptyPoints(counts: Int32Array): Int32Array {
  const next = new Int32Array(counts.length);
  let found = NEVER;
  for (let point = counts.length - 1; point >= 0; point--) {
    if (counts[point] === 0) found = point;
    next[point] = found;
  }
  return next;
}

/**
 * Returns the conflict for a take that cannot have found the container empty: the puts and takes of
 * values that together keep the container non-empty throughout its interval.
 *
 * If one of those values was never taken, the conflict also includes all completed takes invoked by
 * then. Each returned another value, but with an unknown outcome it could have taken this one.
 */
export function buildEmptyTakeConflict(
  pairs: PutTakePairHistory,
  row: number,
): { readonly byRank: number; readonly rows: readonly number[] } {
  const { putReturn, takeInvoke, takeRow, putRow, takeReturn, table } = pairs;
  const end = table.return[row] as number;
  const rows = [row];
  let byRank = end;
  let needsAllTakes = false;
  const lasting = findLongestPresentValues(pairs, end);
  let point = table.invoke[row] as number;
  while (point < end) {
    let value = lasting.taken[point] as number;
    if (value === NONE || (takeInvoke[value] as number) <= point) {
      value = lasting.untaken;
      needsAllTakes = true;
    }
    rows.push(putRow[value] as number);
    byRank = Math.max(byRank, putReturn[value] as number);
    if (takeRow[value] !== NONE) {
      rows.push(takeRow[value] as number);
      byRank = Math.max(byRank, takeReturn[value] as number);
    }
    point = takeInvoke[value] as number;
  }
  if (needsAllTakes) {
    for (const taker of completedTakesInvokedBefore(pairs, end)) {
      rows.push(taker);
      byRank = Math.max(byRank, table.return[taker] as number);
    }
  }
  return { byRank, rows: sortUniqueRows(rows) };
}

/** Returns the ascending rows of the completed takes that were invoked before `rank`. */
export function completedTakesInvokedBefore(pairs: PutTakePairHistory, rank: number): number[] {
  const { takeRow, empties, valueOf, table } = pairs;
  const rows: number[] = [];
  let empty = 0;
  for (let row = 0; row < table.size && (table.invoke[row] as number) < rank; row++) {
    const value = valueOf[row] as number;
    if (value !== NONE) {
      if (takeRow[value] === row && table.isCompleted(row)) rows.push(row);
    } else if (empties[empty] === row) {
      rows.push(row);
      empty++;
    }
  }
  return rows;
}

/**
 * Finds the values that stay in the container longest. For each point before `end`, `taken` is the
 * value taken last among the taken values whose put has returned. `untaken` is the value whose put
 * returned first among those never taken.
 */
function findLongestPresentValues(
  pairs: PutTakePairHistory,
  end: number,
): { readonly taken: Int32Array; readonly untaken: number } {
  const { putReturn, takeInvoke, takeRow } = pairs;
  const taken = new Int32Array(end).fill(NONE);
  let untaken = NONE;
  for (let value = 0; value < pairs.size; value++) {
    const begin = putReturn[value] as number;
    if (begin >= end) continue;
    if (takeRow[value] !== NONE) taken[begin] = value;
    else if (untaken === NONE || begin < (putReturn[untaken] as number)) untaken = value;
  }
  let best = NONE;
  for (let point = 0; point < end; point++) {
    const value = taken[point] as number;
    const isLonger =
      value !== NONE &&
      (best === NONE || (takeInvoke[value] as number) > (takeInvoke[best] as number));
    if (isLonger) best = value;
    taken[point] = best;
  }
  return { taken, untaken };
}
