import type { Table } from '../history/table.ts';
import { NONE, DenseIdMap } from './numbering.ts';
import { NO_VALUE_ID, type RegisterEffectsByRow } from './wgl/problem.ts';

/** The predecessor of a cluster whose writer is an unconditional write rather than a CAS. */
export const NO_PREDECESSOR_CLUSTER = -2;
export const UNWRITTEN_VALUE_CLUSTER = -3;
const IGNORED_OP_CLUSTER = -4;
export const INITIAL_VALUE_CLUSTER = 0;

/**
 * A history grouped into clusters. A cluster is one value with its writer and its reads. Cluster 0
 * is the initial value, and the others are numbered in the order of their writers.
 */
export interface ValueClusters {
  readonly count: number;
  /** The row of the writer of each cluster, or NONE for the initial value. */
  readonly writer: Int32Array;
  /** The cluster that the writer of each cluster expects, or one of the negative markers above. */
  readonly from: Int32Array;
  /** The cluster that each operation reads or writes, or one of the negative markers above. */
  readonly of: Int32Array;
  readonly isRead: Uint8Array;
  /** False if constraints were dropped, so that the clusters can only refute the history. */
  readonly isExact: boolean;
}

/**
 * Groups a history into clusters, one for each written value.
 *
 * If a value is written several times, or the initial value is written again, a read does not
 * identify the write that it saw. Such histories are relaxed. Each such write is treated as writing
 * a unique value. An operation that requires such a value is treated as requiring nothing: a read
 * is dropped, and a CAS becomes a write. A CAS that observed a mismatch is dropped too.
 *
 * The relaxation only removes constraints, so every legal order of the history is also legal for
 * the clusters. The same holds if some operations are weakened, that is, given an unknown outcome.
 * So operations that refute the clusters on their own also refute the history.
 *
 * @param initial - the id of the initial value
 * @returns undefined if most values repeat, because few constraints would remain
 */
export function buildValueClusters(
  table: Table,
  overwrites: RegisterEffectsByRow,
  initial: number,
): ValueClusters | undefined {
  const writers = indexValueWriters(overwrites, initial);
  if (writers === undefined) return undefined;
  const { requires, isReadOnly } = overwrites;
  const { of, writer, count, map, isRepeated } = writers;
  const from = new Int32Array(count).fill(NO_PREDECESSOR_CLUSTER);
  let isExact = true;
  for (let row = 0; row < table.size; row++) {
    const required = requires[row] as number;
    const isRead = isReadOnly[row] === 1;
    // A crashed read returned nothing.
    if (isRead && !table.isCompleted(row)) continue;
    let found = IGNORED_OP_CLUSTER;
    if (required !== NO_VALUE_ID) {
      found = map.get(required);
      if (found === NONE) found = UNWRITTEN_VALUE_CLUSTER;
      else if (isRepeated[found] === 1) found = IGNORED_OP_CLUSTER;
    } else if (!isRead && overwrites.forbids[row] === NO_VALUE_ID) {
      continue;
    }
    if (found === IGNORED_OP_CLUSTER || overwrites.forbids[row] !== NO_VALUE_ID) isExact = false;
    if (isRead) of[row] = found;
    else if (found !== IGNORED_OP_CLUSTER) from[of[row] as number] = found;
  }
  return { count, writer, from, of, isRead: isReadOnly, isExact };
}

interface ValueWriterIndex {
  readonly count: number;
  readonly writer: Int32Array;
  /** The cluster that each mutation writes. `buildValueClusters` assigns the reads later. */
  readonly of: Int32Array;
  /** Maps each value to its first cluster. */
  readonly map: DenseIdMap;
  /** For the first cluster of each value: 1 if the value is written again later. */
  readonly isRepeated: Uint8Array;
}

/** Assigns a cluster to each mutation. Returns undefined if more than half repeat a value. */
function indexValueWriters(
  overwrites: RegisterEffectsByRow,
  initial: number,
): ValueWriterIndex | undefined {
  const { produces, isReadOnly } = overwrites;
  const size = produces.length;
  // Reads and mutations are mixed at random, so subtracting is faster than branching.
  let mutations = size;
  for (let row = 0; row < size; row++) mutations -= isReadOnly[row] as number;
  const map = new DenseIdMap([produces, Int32Array.of(initial)], NO_VALUE_ID);
  const writer = new Int32Array(mutations + 1);
  const isRepeated = new Uint8Array(mutations + 1);
  const of = new Int32Array(size).fill(IGNORED_OP_CLUSTER);
  let count = 0;
  let repeated = 0;
  map.getOrAssignNumber(initial, count);
  writer[count++] = NONE;
  for (let row = 0; row < size; row++) {
    if (isReadOnly[row] === 1) continue;
    const first = map.getOrAssignNumber(produces[row] as number, count);
    if (first !== count) {
      isRepeated[first] = 1;
      if (++repeated * 2 > mutations) return undefined;
    }
    writer[count] = row;
    of[row] = count++;
  }
  return { count, writer, of, map, isRepeated };
}
