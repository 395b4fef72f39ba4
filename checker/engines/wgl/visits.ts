import { NEVER, type Table } from '../../history/table.ts';
import { NONE, Numbering } from '../numbering.ts';
import { NO_VALUE, type Overwrites } from './problem.ts';

/** A conflict with more operations than this helps nobody to understand the violation. */
const CONFLICT_MAX = 100;

/** A completion by which there were too few writes to explain what was observed. */
export interface Unexplained {
  /** The rank of the completion. The history up to and including it is not linearizable. */
  readonly rank: number;
  /**
   * Completed operations that refute the history by themselves; undefined if there are too many.
   */
  readonly conflict: readonly number[] | undefined;
}

/**
 * Counts visits: a condition that every legal history of a register meets, checked in linear time.
 * Values may be written any number of times.
 *
 * An operation that requires `v` happens while the state is `v`. Such a time is called a *visit* to
 * `v`. It begins with a mutation that produces `v`, or with the initial state. Let `later(p, v)` be
 * the first completion, among the operations invoked after `p`, of one that mutates or that
 * requires another value than `v`. A visit that had begun by `p` is over by then, since the state
 * was another one in between, or another mutation had produced it again.
 *
 * - A completed mutation explains an operation `r` only if it was invoked before `r` completed, and
 *   if its visit was not over when `r` was invoked, that is, not later(its completion, v) <
 *   invocation of `r`. As `later` grows with `p`, only the mutation that completed last needs to be
 *   checked.
 * - If none explains `r`, then `r` is in a visit that a crashed mutation began, one invoked before
 *   `r` completed. Two such operations `r` and `s` are in different visits if later(completion of
 *   `r`, v) < invocation of `s`. In a sequence of operations each of which is in another visit than
 *   the one before, the k-th needs k crashed mutations that produce `v`, invoked before its
 *   completion. Choosing them greedily by completion gives the longest sequence, as `later` grows.
 *
 * All this is known when `r` completes. Mutations that are still open then count as explanations,
 * just as if they had crashed. So the history up to that completion is refuted.
 */
export function findUnexplained(
  table: Table,
  overwrites: Overwrites,
  initial: number,
): Unexplained | undefined {
  const { events, invoke, return: returns } = table;
  const { count, made, required } = numberValues(table, overwrites, initial);
  const later = new Later(table, overwrites, required);
  // For each value: how many mutations are under way, and how many crashed, that produce it.
  const open = new Int32Array(count);
  const crashed = new Int32Array(count);
  // Some operations prove that a value was written once more than those before them showed. For
  // each value: the first row invoked after the last completion that produced it; the first row
  // invoked after the last such operation; and how many such operations there were.
  const sinceMade = new Int32Array(count).fill(NONE);
  const sinceApart = new Int32Array(count).fill(NONE);
  const visits = new Int32Array(count);
  // These operations, by completion. There are never more of them than crashed mutations.
  const apartFrom: Apart[] = [];
  sinceMade[0] = 0;
  let invoked = 0;
  for (let rank = 0; rank < events.length; rank++) {
    const event = events[rank] as number;
    const row = event >>> 1;
    const makes = made[row] as number;
    if ((event & 1) === 0) {
      invoked++;
      if (makes === NONE) continue;
      const begun = returns[row] === NEVER ? crashed : open;
      begun[makes] = (begun[makes] as number) + 1;
      continue;
    }
    const value = required[row] as number;
    if (value !== NONE) {
      if (value === count) return { rank, conflict: [row] };
      const from = invoke[row] as number;
      const since = sinceMade[value] as number;
      const overBy = since === NONE ? NONE : later.than(since, value);
      const apart = sinceApart[value] as number;
      const apartBy = apart === NONE ? NONE : later.than(apart, value);
      if (open[value] === 0 && overBy < from && apartBy < from) {
        apartFrom.push({ row, value, overBy, apartBy });
        sinceApart[value] = invoked;
        const needed = (visits[value] as number) + 1;
        if (needed > (crashed[value] as number)) {
          const those = apartFrom.filter((each) => each.value === value);
          return { rank, conflict: conflictOf(table, made, those) };
        }
        visits[value] = needed;
      }
    }
    if (makes !== NONE) {
      open[makes] = (open[makes] as number) - 1;
      sinceMade[makes] = invoked;
    }
  }
  return undefined;
}

/** An operation that saw a value which only one more crashed mutation can have produced. */
interface Apart {
  readonly row: number;
  readonly value: number;
  /** Ranks of two completions: they prove that earlier writes of the value had been replaced. */
  readonly overBy: number;
  readonly apartBy: number;
}

/**
 * Collects the operations that refute the history.
 *
 * @param those - operations on one value that each need another crashed mutation; one more than
 *   there were
 */
function conflictOf(
  table: Table,
  made: Int32Array,
  those: readonly Apart[],
): readonly number[] | undefined {
  const { events, invoke, return: returns, size } = table;
  const rows = new Set<number>();
  for (const { row, overBy, apartBy } of those) {
    rows.add(row);
    for (const rank of [overBy, apartBy]) {
      if (rank !== NONE) rows.add((events[rank] as number) >>> 1);
    }
  }
  const last = those.at(-1);
  const end = last === undefined ? 0 : (returns[last.row] as number);
  for (let row = 0; row < size && (invoke[row] as number) < end; row++) {
    if (made[row] !== last?.value || returns[row] === NEVER) continue;
    rows.add(row);
    if (rows.size > CONFLICT_MAX) return undefined;
  }
  return [...rows].toSorted((a, b) => a - b);
}

interface Numbered {
  readonly count: number;
  /** For each mutation: the number of the value it produces, 0 for the initial one. Or NONE. */
  readonly made: Int32Array;
  /** For each row: the number of the value it requires, `count` if nobody produces it. Or NONE. */
  readonly required: Int32Array;
}

function numberValues(table: Table, overwrites: Overwrites, initial: number): Numbered {
  const { size } = table;
  const { requires, produces, isReadOnly } = overwrites;
  const numbers = new Numbering([produces, Int32Array.of(initial)], NO_VALUE);
  const made = new Int32Array(size).fill(NONE);
  const required = new Int32Array(size).fill(NONE);
  numbers.add(initial);
  for (let row = 0; row < size; row++) {
    if (isReadOnly[row] === 0) made[row] = numbers.add(produces[row] as number);
  }
  const count = numbers.size;
  for (let row = 0; row < size; row++) {
    const id = requires[row] as number;
    if (id === NO_VALUE) continue;
    const number = numbers.get(id);
    required[row] = number === NONE ? count : number;
  }
  return { count, made, required };
}

/** Finds the first completion, among operations from a row on, that shows a value to be gone. */
class Later {
  /** For each operation, and for the end: the first completion of a mutation from that row on. */
  readonly #mutation: Int32Array;
  /**
   * For each operation: the first completion of a read from that row on; the value of that read;
   * and the first completion of a read of any other value.
   */
  readonly #read: Int32Array;
  readonly #value: Int32Array;
  readonly #other: Int32Array;

  constructor({ size, return: returns }: Table, { isReadOnly }: Overwrites, required: Int32Array) {
    this.#mutation = new Int32Array(size + 1);
    this.#read = new Int32Array(size + 1);
    this.#value = new Int32Array(size + 1);
    this.#other = new Int32Array(size + 1);
    let mutation = NEVER;
    let read = NEVER;
    let value = NONE;
    let other = NEVER;
    for (let row = size; row >= 0; row--) {
      const end = row === size ? NEVER : (returns[row] as number);
      if (end !== NEVER && isReadOnly[row] === 0) {
        if (end < mutation) mutation = end;
      } else if (end !== NEVER && required[row] !== NONE) {
        const its = required[row] as number;
        if (its === value) {
          if (end < read) read = end;
        } else if (end < read) {
          other = read;
          read = end;
          value = its;
        } else if (end < other) {
          other = end;
        }
      }
      this.#mutation[row] = mutation;
      this.#read[row] = read;
      this.#value[row] = value;
      this.#other[row] = other;
    }
  }

  /** When a value is certainly gone that was the state when the row was invoked; or NEVER. */
  than(row: number, value: number): number {
    const mutation = this.#mutation[row] as number;
    const read = (this.#value[row] === value ? this.#other[row] : this.#read[row]) as number;
    return mutation < read ? mutation : read;
  }
}
