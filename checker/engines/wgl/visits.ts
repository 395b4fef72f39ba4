import { NEVER, type Table } from '../../history/table.ts';
import { NONE, DenseIdMap } from '../numbering.ts';
import { NO_VALUE_ID, type RegisterEffectsByRow } from './problem.ts';
import { sortUniqueRows } from './slots.ts';

/** The maximum size of a reported conflict. A larger one does not help to explain the violation. */
const CONFLICT_OPERATIONS_MAX = 100;

/** A prefix of the history that has no legal order. */
export interface RefutedPrefix {
  /** The rank of the completion that ends the non-linearizable prefix. */
  readonly rank: number;
  /** Completed operations that refute the history on their own, or undefined if too many. */
  readonly conflict: readonly number[] | undefined;
}

/**
 * Checks a necessary condition for the linearizability of a register, in linear time, by counting
 * visits. Values may be written any number of times.
 *
 * A *visit* to `v` is an interval in which the state is `v`. It begins with a mutation that
 * produces `v`, or with the initial state. An operation that requires `v` takes effect during a
 * visit to `v`. Let `later(p, v)` be the first completion of an operation that is invoked after `p`
 * and that mutates or requires a value other than `v`. A visit that had begun by `p` has ended by
 * then, because the state was different in between, or another mutation produced it again.
 *
 * - A completed mutation explains an operation `r` only if it was invoked before `r` completed and
 *   its visit had not ended when `r` was invoked, that is, not later(its completion, v) <
 *   invocation of `r`. Since `later` is monotone in `p`, only the mutation that completed last
 *   needs to be checked.
 * - If no completed mutation explains `r`, then `r` is in a visit begun by a crashed mutation that
 *   was invoked before `r` completed. Two such operations `r` and `s` are in different visits if
 *   later(completion of `r`, v) < invocation of `s`. In a sequence of operations that are each in a
 *   different visit than their predecessor, the k-th needs k crashed mutations that produce `v` and
 *   were invoked before its completion. Since `later` is monotone, choosing greedily by completion
 *   gives the longest sequence.
 *
 * All of this is known when `r` completes. Mutations that are pending then count as explanations,
 * as if they had crashed. So the prefix that ends with that completion is refuted.
 */
export function findWriteShortage(
  table: Table,
  overwrites: RegisterEffectsByRow,
  initial: number,
): RefutedPrefix | undefined {
  const { events, invoke, return: returns } = table;
  const { count, produced, required } = numberValues(table, overwrites, initial);
  const later = new OverwriteEvidenceIndex(table, overwrites, required);
  // The number of pending mutations and of crashed mutations that produce each value.
  const open = new Int32Array(count);
  const crashed = new Int32Array(count);
  // An operation is a *new visit* if it proves one more write of its value than earlier operations
  // did. For each value: the first row invoked after the last completed write; the first row
  // invoked after the last new visit; and the number of new visits.
  const sinceMade = new Int32Array(count).fill(NONE);
  const sinceApart = new Int32Array(count).fill(NONE);
  const visits = new Int32Array(count);
  // The new visits in completion order. They never outnumber the crashed mutations.
  const newVisits: ReadOfCrashedWrite[] = [];
  sinceMade[0] = 0;
  let invoked = 0;
  for (let rank = 0; rank < events.length; rank++) {
    const event = events[rank] as number;
    const row = event >>> 1;
    const makes = produced[row] as number;
    if ((event & 1) === 0) {
      invoked++;
      if (makes === NONE) continue;
      const counts = returns[row] === NEVER ? crashed : open;
      counts[makes] = (counts[makes] as number) + 1;
      continue;
    }
    const value = required[row] as number;
    if (value !== NONE) {
      if (value === count) return { rank, conflict: [row] };
      const from = invoke[row] as number;
      const since = sinceMade[value] as number;
      const overBy = since === NONE ? NONE : later.findOverwriteRank(since, value);
      const apart = sinceApart[value] as number;
      const apartBy = apart === NONE ? NONE : later.findOverwriteRank(apart, value);
      if (open[value] === 0 && overBy < from && apartBy < from) {
        newVisits.push({ row, value, overBy, apartBy });
        sinceApart[value] = invoked;
        const needed = (visits[value] as number) + 1;
        if (needed > (crashed[value] as number)) {
          const those = newVisits.filter((each) => each.value === value);
          return { rank, conflict: collectConflictingOps(table, produced, those) };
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

/** An operation whose observed value can only be explained by one more crashed mutation. */
interface ReadOfCrashedWrite {
  readonly row: number;
  readonly value: number;
  /** The ranks of two completions that prove that earlier writes of the value were overwritten. */
  readonly overBy: number;
  readonly apartBy: number;
}

/**
 * Collects the operations that refute the history.
 *
 * @param visits - the new visits to one value, which outnumber its crashed mutations by one
 */
function collectConflictingOps(
  table: Table,
  produced: Int32Array,
  visits: ReadOfCrashedWrite[],
): number[] | undefined {
  const { events, invoke, return: returns, size } = table;
  const rows = new Set<number>();
  for (const { row, overBy, apartBy } of visits) {
    rows.add(row);
    for (const rank of [overBy, apartBy]) {
      if (rank !== NONE) rows.add((events[rank] as number) >>> 1);
    }
  }
  const last = visits.at(-1);
  const end = last === undefined ? 0 : (returns[last.row] as number);
  for (let row = 0; row < size && (invoke[row] as number) < end; row++) {
    if (produced[row] !== last?.value || returns[row] === NEVER) continue;
    rows.add(row);
    if (rows.size > CONFLICT_OPERATIONS_MAX) return undefined;
  }
  return sortUniqueRows(rows);
}

interface NumberedValues {
  readonly count: number;
  /** The number of the value that each row produces (0 is the initial value), or NONE. */
  readonly produced: Int32Array;
  /** The number of the value that each row requires (`count` if it is never produced), or NONE. */
  readonly required: Int32Array;
}

function numberValues(
  table: Table,
  overwrites: RegisterEffectsByRow,
  initial: number,
): NumberedValues {
  const { size } = table;
  const { requires, produces, isReadOnly } = overwrites;
  const numbers = new DenseIdMap([produces, Int32Array.of(initial)], NO_VALUE_ID);
  const produced = new Int32Array(size).fill(NONE);
  const required = new Int32Array(size).fill(NONE);
  numbers.getOrAssignNumber(initial);
  for (let row = 0; row < size; row++) {
    if (isReadOnly[row] === 0) produced[row] = numbers.getOrAssignNumber(produces[row] as number);
  }
  const count = numbers.size;
  for (let row = 0; row < size; row++) {
    const id = requires[row] as number;
    if (id === NO_VALUE_ID) continue;
    const number = numbers.get(id);
    required[row] = number === NONE ? count : number;
  }
  return { count, produced, required };
}

/** Finds the first completion, from a given row on, that proves that a value was overwritten. */
class OverwriteEvidenceIndex {
  /** The first completion of a mutation from each row on. The last entry is a sentinel. */
  readonly #mutation: Int32Array;
  /**
   * From each row on: the first completion of a read, the value of that read, and the first
   * completion of a read of any other value.
   */
  readonly #read: Int32Array;
  readonly #value: Int32Array;
  readonly #other: Int32Array;

  constructor(
    { size, return: returns }: Table,
    { isReadOnly }: RegisterEffectsByRow,
    required: Int32Array,
  ) {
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
        const readValue = required[row] as number;
        if (readValue === value) {
          if (end < read) read = end;
        } else if (end < read) {
          other = read;
          read = end;
          value = readValue;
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

  /** Returns the rank by which a value held at the invocation of `row` is gone, or NEVER. */
  findOverwriteRank(row: number, value: number): number {
    const mutation = this.#mutation[row] as number;
    const read = (this.#value[row] === value ? this.#other[row] : this.#read[row]) as number;
    return mutation < read ? mutation : read;
  }
}
