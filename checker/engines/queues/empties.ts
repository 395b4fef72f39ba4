import { NEVER } from '../../history/table.ts';
import { NONE } from '../numbering.ts';
import type { Pairs } from './pairs.ts';

/*
 * When can a take have found the container empty?
 *
 * A *point* t lies between the events of rank t and t+1. A value is *certainly inside* from the
 * return of its put to the invocation of its take. A point is *open* when no value is certainly
 * inside.
 *
 * Claim: let a history of puts and takes of unique values have a legal order L, in a queue, a bag
 * or a stack, and let t be open. Then there is also a legal order in which the container is empty
 * at t. The same holds for several open points at once.
 *
 * Proof: every value is *early* (takeInvoke ≤ t) or *late* (t < takeInvoke, hence t < putReturn,
 * because t is open). Let L' be the operations on early values in the order of L, followed by those
 * on late values in the order of L.
 *
 * L' is legal: a legal order of any of the three containers stays legal when values are left out,
 * and every early value is taken, so the container is empty between the two parts.
 *
 * L' respects real time: within each part, as L does. Now let x be an operation on a late value and
 * y one on an early value, and suppose that x returned before y was invoked. Then return(x) <
 * invoke(y) ≤ takeInvoke ≤ t. But x returns after t, because it is a put (putReturn > t) or a take
 * (invoked after t): a contradiction. This also holds for intervals that were tightened to begin at
 * t or later, or to end before t, since L respects the tightened intervals as well.
 *
 * Every operation of the early part was invoked before t, and every one of the late part returns
 * after t. So a take that finds the container empty fits in at t. For several points, repeat this
 * inside the parts.
 *
 * It follows that a take that found the container empty only needs an open point within its own
 * interval. Such takes do not restrict each other.
 */

/**
 * For each point: how many values are certainly inside. A value that no completed take returned
 * does not count if a crashed take may have removed it.
 */
export function countInside(pairs: Pairs): Int32Array {
  const { putReturn, takeInvoke, takeRow, crashedTakes } = pairs;
  const points = pairs.table.events.length;
  const counts = new Int32Array(points);
  const canVanish = crashedTakes.length > 0;
  for (let value = 0; value < pairs.size; value++) {
    const begin = putReturn[value] as number;
    const end = takeInvoke[value] as number;
    if (begin >= end || (canVanish && takeRow[value] === NONE)) continue;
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

/** The moments at which takes found the container empty, with linked lists of these takes. */
export interface EmptyPoints {
  /** For each moment: the row of a take that found the container empty then; NONE without any. */
  readonly rowAt: Int32Array;
  /** For each of these takes: the next one at the same moment; NONE for the last. */
  readonly nextRow: Int32Array;
}

/**
 * Places each take that found the container empty at the first point of its interval where the
 * container can be empty.
 *
 * @param counts - for each point: how many values are certainly inside; it can be empty where this
 *   is 0
 * @returns the points; or, if this is impossible for some takes, the row of the one of them that
 *   returns first
 */
export function placeEmpties(pairs: Pairs, counts: Int32Array): EmptyPoints | number {
  const { empties, table } = pairs;
  const points = counts.length;
  const rowAt = new Int32Array(points).fill(NONE);
  const nextRow = new Int32Array(empties.length === 0 ? 0 : table.size).fill(NONE);
  if (empties.length === 0) return { rowAt, nextRow };
  const nextOpen = nextPoint(counts, 0);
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

/** For each index: the next one, or itself, where `numbers` is `wanted`; NEVER without any. */
function nextPoint(numbers: Int32Array, wanted: number): Int32Array {
  const next = new Int32Array(numbers.length);
  let found = NEVER;
  for (let point = numbers.length - 1; point >= 0; point--) {
    if (numbers[point] === wanted) found = point;
    next[point] = found;
  }
  return next;
}

/**
 * Explains why a take cannot have found the container empty: returns the puts and takes of values
 * that together leave no point of its interval open.
 *
 * If one of these values was never taken, then all completed takes invoked by that time are part of
 * the explanation. Each of them returned another value; if its outcome were unknown, it could have
 * taken this one.
 */
export function conflictOfEmpty(
  pairs: Pairs,
  row: number,
): { readonly byRank: number; readonly rows: readonly number[] } {
  const { putReturn, takeInvoke, takeRow, putRow, takeReturn, table } = pairs;
  const end = table.return[row] as number;
  const rows = new Set([row]);
  let byRank = end;
  let needsAllTakes = false;
  const lasting = longestInside(pairs, end);
  let point = table.invoke[row] as number;
  while (point < end) {
    let value = lasting.taken[point] as number;
    if (value === NONE || (takeInvoke[value] as number) <= point) {
      value = lasting.kept;
      needsAllTakes = true;
    }
    rows.add(putRow[value] as number);
    if (takeRow[value] !== NONE) rows.add(takeRow[value] as number);
    byRank = Math.max(byRank, putReturn[value] as number);
    if (takeRow[value] !== NONE) byRank = Math.max(byRank, takeReturn[value] as number);
    point = takeInvoke[value] as number;
  }
  if (needsAllTakes) {
    for (const taker of takersBefore(pairs, end)) {
      rows.add(taker);
      byRank = Math.max(byRank, table.return[taker] as number);
    }
  }
  return { byRank, rows: [...rows].toSorted((a, b) => a - b) };
}

/** The completed takes that were invoked before a rank. */
export function takersBefore(pairs: Pairs, rank: number): readonly number[] {
  const { takeRow, empties, table } = pairs;
  const begins = (row: number): boolean =>
    row !== NONE && (table.invoke[row] as number) < rank && table.isCompleted(row);
  return [...takeRow.filter(begins), ...empties.filter(begins)];
}

/**
 * Finds the values that stay inside longest.
 *
 * @returns `taken`: for each point before `end`, of the taken values whose puts had returned by
 *   then, the one that was taken last. `kept`: of the values that nobody took, the one whose put
 *   returned first
 */
function longestInside(
  pairs: Pairs,
  end: number,
): { readonly taken: Int32Array; readonly kept: number } {
  const { putReturn, takeInvoke, takeRow } = pairs;
  const taken = new Int32Array(end).fill(NONE);
  let kept = NONE;
  for (let value = 0; value < pairs.size; value++) {
    const begin = putReturn[value] as number;
    if (begin >= end) continue;
    if (takeRow[value] !== NONE) taken[begin] = value;
    else if (kept === NONE || begin < (putReturn[kept] as number)) kept = value;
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
  return { taken, kept };
}
