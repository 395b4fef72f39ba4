import { defined } from '../assert.ts';
import { NONE, DenseIdMap } from '../engines/numbering.ts';
import {
  NO_VALUE_ID,
  collectRowEffects,
  type RegisterEffectsByRow,
} from '../engines/wgl/problem.ts';
import type { Operation } from '../history/history.ts';
import type { Model } from '../models/model.ts';
import { NEVER, Table } from '../history/table.ts';
import type { StaleRead } from '../verdict.ts';

const INITIAL_VALUE_NUMBER = 0;

/**
 * Finds provably stale reads in the history of one register. Only values that were written once are
 * considered, and the initial value if it was never written. Every reported read is stale, but some
 * stale reads may be missed.
 *
 * The history is not linearizable, so it cannot be fully trusted. The analysis makes only two
 * assumptions about the store:
 *
 * - A mutation takes effect at most once, atomically, after its invocation. An acknowledged
 *   mutation took effect before its completion. A CAS takes effect only if the state is its
 *   expected value.
 * - A read returns a state that the object had at some time before the read completed. That state
 *   may be old, but it is neither fabricated nor from the future.
 *
 * So a value `v` that was written once was the state for one interval, its *lifetime*, from the
 * effect of its write to the next effect. Let `t` be the earliest completion among the write and
 * the reads of `v`. The lifetime had begun by `t`, because even a stale read proves that `v` had
 * been written. It has ended by the completion of any of these operations:
 *
 * - An acknowledged mutation that was invoked after `t`. It took effect after `v` was written, and
 *   wrote another value.
 * - An acknowledged CAS that expects `v`.
 * - An acknowledged CAS that expects another value `u`, if `u` was written once, by a CAS that
 *   expects `v` or a later value in such a chain. The state was `u`, so that CAS had taken effect,
 *   even if it crashed.
 *
 * A read of `v` that was invoked after such a completion is stale. A read of another value does not
 * prove that the lifetime has ended, even if it was invoked after `t`: it may itself be stale, with
 * a value older than `v`. A crashed mutation whose value was read would prove it, but is not used,
 * so that every report can state when the newer value was acknowledged.
 *
 * A linearizable history satisfies both assumptions, with the linearization points of any legal
 * order, and none of its reads returns a value whose lifetime has ended. So each stale read,
 * together with the operations that prove it, refutes the history on its own.
 *
 * @param history - the well-formed operations of one object, in invocation order
 * @returns the stale reads in completion order; empty if an operation's effect depends on the state
 */
export function findStaleReads(
  history: Table | readonly Operation[],
  model: Model,
): readonly StaleRead[] {
  const table = history instanceof Table ? history : Table.of(history);
  const overwrites = collectRowEffects(table, model);
  if (overwrites === undefined) return [];
  const { values } = table.columns;
  const operation = (row: number): Operation =>
    history instanceof Table
      ? table.operation(row)
      : defined(history[row], 'a row has no operation');
  const lifetimes = indexValueLifetimes(table, overwrites, values.id(model.initial));
  return findStaleRows(table, overwrites, lifetimes).map(([row, by]) => {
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

/** The distinct values, numbered by first write. A value that was written once has one lifetime. */
interface ValueLifetimes {
  readonly count: number;
  /** The value that each row writes or proves to be written, or NONE. */
  readonly shown: Int32Array;
  /** The value that each CAS expects, or NONE for other rows. */
  readonly expected: Int32Array;
  /** The row of the first write of each value, or NONE for the initial value. */
  readonly writer: Int32Array;
  /**
   * 1 for each value that was written once, and for the initial value if it was never written. Only
   * those values are analysed.
   */
  readonly isUnique: Uint8Array;
}

function indexValueLifetimes(
  table: Table,
  overwrites: RegisterEffectsByRow,
  initial: number,
): ValueLifetimes {
  const { requires, produces, isReadOnly } = overwrites;
  const { size, invoke, return: returns } = table;
  const lifetimes = new DenseIdMap([produces, Int32Array.of(initial)], NO_VALUE_ID);
  const shown = new Int32Array(size).fill(NONE);
  const expected = new Int32Array(size).fill(NONE);
  const writer = new Int32Array(size + 1);
  const isUnique = new Uint8Array(size + 1).fill(1);
  writer[lifetimes.getOrAssignNumber(initial)] = NONE;
  for (let row = 0; row < size; row++) {
    if (isReadOnly[row] === 1) continue;
    const known = lifetimes.size;
    const lifetime = lifetimes.getOrAssignNumber(produces[row] as number);
    if (lifetime === known) writer[lifetime] = row;
    else isUnique[lifetime] = 0;
    shown[row] = lifetime;
  }
  for (let row = 0; row < size; row++) {
    const id = requires[row] as number;
    if (id === NO_VALUE_ID) continue;
    const lifetime = lifetimes.get(id);
    if (isReadOnly[row] === 0) expected[row] = lifetime;
    if (isReadOnly[row] === 0 || lifetime === NONE || isUnique[lifetime] === 0) continue;
    // A read that completed before the write of its value was invoked proves nothing: its result is
    // fabricated or from the future.
    const start =
      lifetime === INITIAL_VALUE_NUMBER ? NONE : (invoke[writer[lifetime] as number] as number);
    if (start < (returns[row] as number)) shown[row] = lifetime;
  }
  return { count: lifetimes.size, shown, expected, writer, isUnique };
}

/** Returns the stale reads in completion order, each with the mutation that overwrote its value. */
function findStaleRows(
  table: Table,
  { isReadOnly }: RegisterEffectsByRow,
  lifetimes: ValueLifetimes,
): readonly (readonly [read: number, by: number])[] {
  const { events, invoke, return: returns } = table;
  const { shown } = lifetimes;
  const { invokedSince, endedBy } = computeLifetimeBounds(table, lifetimes);
  const firstFrom = indexNextCompletedWrites(table, isReadOnly);
  const found: [number, number][] = [];
  for (let rank = 0; rank < events.length; rank++) {
    const event = events[rank] as number;
    const row = event >>> 1;
    if ((event & 1) === 0 || isReadOnly[row] === 0) continue;
    const lifetime = shown[row] as number;
    if (lifetime === NONE) continue;
    const later = firstFrom[invokedSince[lifetime] as number] as number;
    const by = earlierCompletedRow(returns, endedBy[lifetime] as number, later);
    if (by !== NONE && (returns[by] as number) < (invoke[row] as number)) found.push([row, by]);
  }
  return found;
}

/** Returns, for each row and the end, the first acknowledged mutation to return from there on. */
function indexNextCompletedWrites(
  { size, return: returns }: Table,
  isReadOnly: Uint8Array,
): Int32Array {
  const firstFrom = new Int32Array(size + 1);
  let first = NONE;
  firstFrom[size] = first;
  for (let row = size - 1; row >= 0; row--) {
    const isAcknowledged = isReadOnly[row] === 0 && returns[row] !== NEVER;
    if (isAcknowledged) first = earlierCompletedRow(returns, first, row);
    firstFrom[row] = first;
  }
  return firstFrom;
}

interface LifetimeBounds {
  /** For each value: the first row invoked after its lifetime had certainly begun, or NONE. */
  readonly invokedSince: Int32Array;
  /** For each value: the first completed CAS that proves that it was overwritten, or NONE. */
  readonly endedBy: Int32Array;
}

/** Bounds the start and the end of each value's lifetime, in one pass over the completions. */
function computeLifetimeBounds(table: Table, lifetimes: ValueLifetimes): LifetimeBounds {
  const { events } = table;
  const { count, shown, expected, writer, isUnique } = lifetimes;
  const invokedSince = new Int32Array(count).fill(NONE);
  const endedBy = new Int32Array(count).fill(NONE);
  invokedSince[INITIAL_VALUE_NUMBER] = 0;
  let invoked = 0;
  for (let rank = 0; rank < events.length; rank++) {
    const event = events[rank] as number;
    if ((event & 1) === 0) {
      invoked++;
      continue;
    }
    const row = event >>> 1;
    const start = shown[row] as number;
    if (start !== NONE && invokedSince[start] === NONE) invokedSince[start] = invoked;
    // An acknowledged CAS ends the lifetime of its expected value, and of all earlier values in the
    // CAS chain that led there. If a lifetime already has an end, an earlier completion has handled
    // the rest of the chain. No store can produce a chain that returns to this operation, so the
    // loop stops there.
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

/** Returns the row that completed first, or NONE if both are NONE. */
function earlierCompletedRow(returns: Int32Array, a: number, b: number): number {
  if (a === NONE || b === NONE) return a === NONE ? b : a;
  return (returns[a] as number) <= (returns[b] as number) ? a : b;
}
