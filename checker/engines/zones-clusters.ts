import type { Table } from '../history/table.ts';
import { NONE, Numbering } from './numbering.ts';
import { NO_VALUE, type Overwrites } from './wgl/problem.ts';

/** The writer of this cluster does not expect any value, unlike a CAS. */
export const ROOT = -2;
/** Stands for the cluster of a value that nobody writes. */
export const NOBODY = -3;
/** Stands for the cluster of an operation that is left out. */
export const ANYWHERE = -4;
/** The number of the initial value and its reads. */
export const INITIAL = 0;

/**
 * The history as clusters. A cluster is one value with its writer and its reads. Clusters are
 * numbered in the order of their writers, from 1; 0 is the initial value.
 */
export interface Clusters {
  readonly count: number;
  /** For each cluster: the row of its writer; NONE for the initial value. */
  readonly writer: Int32Array;
  /** If a CAS wrote the value: the cluster of the value that it expected, or NOBODY. Else ROOT. */
  readonly from: Int32Array;
  /** For each operation: the cluster that it reads or writes; or NOBODY, or ANYWHERE. */
  readonly of: Int32Array;
  readonly isRead: Uint8Array;
  /** False when conditions were left out: then the clusters can refute, but not prove legality. */
  readonly isWhole: boolean;
}

/**
 * Groups a history into clusters, each of a value that is written once.
 *
 * Values that were written several times are a problem, and so is the initial value if it was
 * written again: nobody can say which write a read saw. So these are simplified. Each such write
 * counts as writing a value of its own. An operation that requires such a value counts as requiring
 * nothing: a read is left out, and a CAS becomes a write. A CAS that observed another value than it
 * expected is left out too.
 *
 * This only removes conditions, so every legal order of the history is also one of the clusters.
 * The same holds if some operations are weakened, that is, if their outcome counts as unknown. So
 * operations that refute the clusters by themselves refute the history too.
 *
 * @param initial - id of the initial value
 * @returns undefined if most values repeat, because the clusters would say little
 */
export function clustersOf(
  table: Table,
  overwrites: Overwrites,
  initial: number,
): Clusters | undefined {
  const writers = writersOf(overwrites, initial);
  if (writers === undefined) return undefined;
  const { requires, isReadOnly } = overwrites;
  const { of, writer, count, map, isRepeated } = writers;
  const from = new Int32Array(count).fill(ROOT);
  let isWhole = true;
  for (let row = 0; row < table.size; row++) {
    const required = requires[row] as number;
    const isRead = isReadOnly[row] === 1;
    // A crashed read returned nothing.
    if (isRead && !table.isCompleted(row)) continue;
    let found = ANYWHERE;
    if (required !== NO_VALUE) {
      found = map.get(required);
      if (found === NONE) found = NOBODY;
      else if (isRepeated[found] === 1) found = ANYWHERE;
    } else if (!isRead && overwrites.forbids[row] === NO_VALUE) {
      continue;
    }
    if (found === ANYWHERE) isWhole = false;
    if (isRead) of[row] = found;
    else if (found !== ANYWHERE) from[of[row] as number] = found;
  }
  return { count, writer, from, of, isRead: isReadOnly, isWhole };
}

interface Writers {
  readonly count: number;
  readonly writer: Int32Array;
  /** For each mutation: the cluster that it begins. ANYWHERE for reads, until they are handled. */
  readonly of: Int32Array;
  /** Gives the first cluster of each value. */
  readonly map: Numbering;
  /** For the first cluster of each value: 1 if the value is written again later. */
  readonly isRepeated: Uint8Array;
}

/** @returns undefined when more than half of all mutations write a value that was there before */
function writersOf(overwrites: Overwrites, initial: number): Writers | undefined {
  const { produces, isReadOnly } = overwrites;
  const size = produces.length;
  // Half of the rows are reads, in no order: subtracting is faster here than a condition.
  let mutations = size;
  for (let row = 0; row < size; row++) mutations -= isReadOnly[row] as number;
  const map = new Numbering([produces, Int32Array.of(initial)], NO_VALUE);
  const writer = new Int32Array(mutations + 1);
  const isRepeated = new Uint8Array(mutations + 1);
  const of = new Int32Array(size).fill(ANYWHERE);
  let count = 0;
  let repeated = 0;
  map.add(initial, count);
  writer[count++] = NONE;
  for (let row = 0; row < size; row++) {
    if (isReadOnly[row] === 1) continue;
    const first = map.add(produces[row] as number, count);
    if (first !== count) {
      isRepeated[first] = 1;
      if (++repeated * 2 > mutations) return undefined;
    }
    writer[count] = row;
    of[row] = count++;
  }
  return { count, writer, of, map, isRepeated };
}
