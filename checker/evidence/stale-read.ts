import { defined } from '../assert.ts';
import { NONE, Numbering } from '../engines/numbering.ts';
import { NO_VALUE, overwritesOf, type Overwrites } from '../engines/wgl/problem.ts';
import type { Json, Operation } from '../history/history.ts';
import type { Model } from '../models/model.ts';
import { NEVER, Table } from '../history/table.ts';

/** The initial value has number 0. */
const INITIAL = 0;

/** A read that returned a value which was certainly overwritten before the read began. */
export interface StaleRead {
  readonly read: Operation;
  /** The value that it returned; null if it found nothing, which is the initial value. */
  readonly value: Json;
  /** The first acknowledged mutation to complete that shows that the value was overwritten. */
  readonly overwrittenBy: Operation;
  /** The value that this mutation wrote; null if it deleted. The read missed it. */
  readonly newerValue: Json;
  /** Nanoseconds from the completion of `overwrittenBy` to the invocation of the read. */
  readonly staleByNs: number;
}

/**
 * Finds reads that are provably stale, in the history of one register. It only looks at values that
 * were written once, or at the initial value if nobody wrote it again. Every read that it reports
 * is stale, but it may miss some.
 *
 * The history is not linearizable, so not everything in it can be trusted. These are the only
 * assumptions about the store:
 *
 * - A mutation takes effect at most at one instant, after its invocation. An acknowledged one did
 *   take effect, before its completion. A CAS only takes effect if the state is the value that it
 *   expects.
 * - A read returns a state that the object had at some instant before the read completed. That
 *   state may be old, but it is neither made up nor from the future.
 *
 * So a value `v` that was written once was the state for one stretch of time, from the effect of
 * its write to the next effect. Let `t` be the earliest completion among the write and the reads of
 * `v`. The stretch had begun by `t`, because even a stale read shows that `v` had been written. The
 * stretch is over by the completion of any of these:
 *
 * - An acknowledged mutation that was invoked after `t`. It took effect after `v` was written, and
 *   left another value.
 * - An acknowledged CAS that expects `v`.
 * - An acknowledged CAS that expects another value `u`, if `u` was written once, by a CAS that
 *   expects `v` or a later value in such a chain. The state was `u`, so that CAS had taken effect,
 *   even if it crashed.
 *
 * A read of `v` that began after such a completion is stale. A read of another value does not show
 * that `v` is over, even if it began after `t`: it may itself be stale, with a value from before
 * `v`. A crashed mutation whose value was read would show it. It is not used, so that every claim
 * can say when the newer value had been acknowledged.
 *
 * A linearizable history meets both assumptions, with the instants of any legal order, and none of
 * its reads returns a value whose stretch is over. So each claim refutes the history by itself,
 * together with the operations that it relies on.
 *
 * @param history - of one object; well formed operations, ordered by invocation
 * @returns the stale reads by completion; empty when the effect of some operation depends on the
 *   state
 */
export function findStaleReads(
  history: Table | readonly Operation[],
  model: Model,
): readonly StaleRead[] {
  const table = history instanceof Table ? history : Table.of(history);
  const overwrites = overwritesOf(table, model);
  if (overwrites === undefined) return [];
  const { values } = table.columns;
  const operation = (row: number): Operation =>
    history instanceof Table
      ? table.operation(row)
      : defined(history[row], 'rows are those of the operations');
  const stretches = stretchesOf(table, overwrites, values.id(model.initial));
  return staleRows(table, overwrites, stretches).map(([row, by]) => {
    const read = operation(row);
    const overwrittenBy = operation(by);
    return {
      read,
      value: values.value(overwrites.requires[row] as number),
      overwrittenBy,
      newerValue: values.value(overwrites.produces[by] as number),
      staleByNs: read.invokeTime - overwrittenBy.returnTime,
    };
  });
}

/**
 * The different values, each of which was the state for one stretch of time if it was written once.
 * They are numbered by their first writes.
 */
interface Stretches {
  readonly count: number;
  /** For each row: the stretch of the value that it writes, or proves to be written; or NONE. */
  readonly shown: Int32Array;
  /** For each operation: the stretch of the value that a CAS expects; else NONE. */
  readonly expected: Int32Array;
  /** For each stretch: the row of the first write; NONE for the initial value. */
  readonly writer: Int32Array;
  /**
   * For each stretch: 1 if the value was written only once, or is the initial one and was never
   * written. Only then anything is known about it.
   */
  readonly isUnique: Uint8Array;
}

function stretchesOf(table: Table, overwrites: Overwrites, initial: number): Stretches {
  const { requires, produces, isReadOnly } = overwrites;
  const { size, invoke, return: returns } = table;
  const stretches = new Numbering([produces, Int32Array.of(initial)], NO_VALUE);
  const shown = new Int32Array(size).fill(NONE);
  const expected = new Int32Array(size).fill(NONE);
  const writer = new Int32Array(size + 1);
  const isUnique = new Uint8Array(size + 1).fill(1);
  writer[stretches.add(initial)] = NONE;
  for (let row = 0; row < size; row++) {
    if (isReadOnly[row] === 1) continue;
    const known = stretches.size;
    const stretch = stretches.add(produces[row] as number);
    if (stretch === known) writer[stretch] = row;
    else isUnique[stretch] = 0;
    shown[row] = stretch;
  }
  for (let row = 0; row < size; row++) {
    const id = requires[row] as number;
    if (id === NO_VALUE) continue;
    const stretch = stretches.get(id);
    if (isReadOnly[row] === 0) expected[row] = stretch;
    if (isReadOnly[row] === 0 || stretch === NONE || isUnique[stretch] === 0) continue;
    // If nobody had begun to write the value when the read completed, then the read proves nothing:
    // its result is made up or from the future.
    const begun = stretch === INITIAL ? NONE : (invoke[writer[stretch] as number] as number);
    if (begun < (returns[row] as number)) shown[row] = stretch;
  }
  return { count: stretches.size, shown, expected, writer, isUnique };
}

/** The stale reads by completion, each with the mutation that overwrote its value. */
function staleRows(
  table: Table,
  { isReadOnly }: Overwrites,
  stretches: Stretches,
): readonly (readonly [read: number, by: number])[] {
  const { events, invoke, return: returns } = table;
  const { shown } = stretches;
  const { invokedSince, endedBy } = endsOf(table, stretches);
  const firstFrom = firstCompletions(table, isReadOnly);
  const found: [number, number][] = [];
  for (let rank = 0; rank < events.length; rank++) {
    const event = events[rank] as number;
    const row = event >>> 1;
    if ((event & 1) === 0 || isReadOnly[row] === 0) continue;
    const stretch = shown[row] as number;
    if (stretch === NONE) continue;
    const later = firstFrom[invokedSince[stretch] as number] as number;
    const by = earlier(returns, endedBy[stretch] as number, later);
    if (by !== NONE && (returns[by] as number) < (invoke[row] as number)) found.push([row, by]);
  }
  return found;
}

/** For each row and the end: the acknowledged mutation from there on that returned first. */
function firstCompletions({ size, return: returns }: Table, isReadOnly: Uint8Array): Int32Array {
  const firstFrom = new Int32Array(size + 1);
  let first = NONE;
  firstFrom[size] = first;
  for (let row = size - 1; row >= 0; row--) {
    const isAcknowledged = isReadOnly[row] === 0 && returns[row] !== NEVER;
    if (isAcknowledged) first = earlier(returns, first, row);
    firstFrom[row] = first;
  }
  return firstFrom;
}

interface Ends {
  /** For each stretch: the first row invoked after it had certainly begun; NONE without any. */
  readonly invokedSince: Int32Array;
  /** For each stretch: the first completed CAS that shows that it is over; NONE without any. */
  readonly endedBy: Int32Array;
}

/** Finds when stretches had begun and when they were over, in one pass over the completions. */
function endsOf(table: Table, stretches: Stretches): Ends {
  const { events } = table;
  const { count, shown, expected, writer, isUnique } = stretches;
  const invokedSince = new Int32Array(count).fill(NONE);
  const endedBy = new Int32Array(count).fill(NONE);
  invokedSince[INITIAL] = 0;
  let invoked = 0;
  for (let rank = 0; rank < events.length; rank++) {
    const event = events[rank] as number;
    if ((event & 1) === 0) {
      invoked++;
      continue;
    }
    const row = event >>> 1;
    const begun = shown[row] as number;
    if (begun !== NONE && invokedSince[begun] === NONE) invokedSince[begun] = invoked;
    // An acknowledged CAS ends the stretch of the value that it expects. It also shows that all
    // earlier stretches in the chain of CAS that led there are over. If a stretch already has an
    // end, an earlier completion has handled the rest of the chain. A chain that returns to this
    // operation is impossible in any store, so it stops there.
    let over = expected[row] as number;
    while (over !== NONE && isUnique[over] === 1 && endedBy[over] === NONE) {
      const before = writer[over] as number;
      if (before === row) break;
      endedBy[over] = row;
      over = before === NONE ? NONE : (expected[before] as number);
    }
  }
  return { invokedSince, endedBy };
}

/** Of two rows, the one that completed first. NONE when both are NONE. */
function earlier(returns: Int32Array, a: number, b: number): number {
  if (a === NONE || b === NONE) return a === NONE ? b : a;
  return (returns[a] as number) <= (returns[b] as number) ? a : b;
}
