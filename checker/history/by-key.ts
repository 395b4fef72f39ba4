import type { Operation } from './history.ts';
import { NO_KEY_OR_NODE, allocateBuffer, Cursor, NameTable, type Columns } from './table.ts';

/** A history whose rows are grouped by key. */
export interface GroupedColumns {
  /** Ordered by partition, then by invocation. Engines take one slice from `sliceColumns`. */
  readonly columns: Columns;
  /** The first row of each partition, in order of first invocation, followed by the total size. */
  readonly starts: Int32Array;
}

/** Returns the ascending row numbers of each key, with keys in order of first invocation. */
export function rowsByKey(columns: Columns): readonly Int32Array[] {
  const all = new Int32Array(columns.size);
  if (columns.size > 0 && columns.keys.length === 0) {
    for (let row = 0; row < all.length; row++) all[row] = row;
    return [all];
  }
  const { starts, targets } = computeKeyOrder(columns);
  for (let row = 0; row < columns.size; row++) all[targets[row] as number] = row;
  return Array.from({ length: starts.length - 1 }, (_, part) =>
    all.subarray(starts[part], starts[part + 1]),
  );
}

/**
 * Reorders the columns by key, in one pass per column; picking each key's rows separately would
 * scan all memory once per key. A history with one key is not copied. The copy is in shared memory
 * if the original is.
 */
export function groupByKey(columns: Columns): GroupedColumns {
  const { size, keys } = columns;
  if (size > 0 && keys.length === 0) return { columns, starts: Int32Array.of(0, size) };
  const { starts, targets } = computeKeyOrder(columns);
  return { columns: starts.length <= 2 ? columns : permuteRows(columns, targets), starts };
}

/** Copies each row to its position in the permutation `targets`. Shared memory stays shared. */
export function permuteRows(columns: Columns, targets: Int32Array): Columns {
  return {
    ...columns,
    f: permuteUint16Column(columns.f, targets),
    input: permuteInt32Column(columns.input, targets),
    output: permuteInt32Column(columns.output, targets),
    applied: permuteUint8Column(columns.applied, targets),
    invoke: permuteInt32Column(columns.invoke, targets),
    return: permuteInt32Column(columns.return, targets),
    process: permuteFloat64Column(columns.process, targets),
    invokeTime: permuteFloat64Column(columns.invokeTime, targets),
    returnTime: permuteFloat64Column(columns.returnTime, targets),
    key: permuteInt32Column(columns.key, targets),
    node: permuteInt32Column(columns.node, targets),
    servedBy: permuteInt32Column(columns.servedBy, targets),
    isRedirected: permuteUint8Column(columns.isRedirected, targets),
  };
}

/** Replaces the keys of a history, for models that define their own partitioning. */
export function withKeys(columns: Columns, keyOf: (operation: Operation) => string): Columns {
  const keys = new NameTable();
  const cursor = new Cursor(columns);
  const key = Int32Array.from({ length: columns.size }, (_, row) =>
    keys.internName(keyOf(cursor.at(row))),
  );
  const { refused } = columns;
  const keyed = { ...columns, key, keys: keys.texts };
  if (refused === undefined) return keyed;
  const its = new Cursor(refused);
  const numberOf = (row: number): number => {
    try {
      return keys.internName(keyOf(its.at(row)));
    } catch {
      // Failed operations were not validated against the model, so `keyOf` may throw.
      return NO_KEY_OR_NODE;
    }
  };
  const refusedKey = Int32Array.from({ length: refused.size }, (_, row) => numberOf(row));
  return { ...keyed, refused: { ...refused, key: refusedKey, keys: keys.texts } };
}

/** Returns a view of the rows from `begin` up to, but excluding, `end`. */
export function sliceColumns(columns: Columns, begin: number, end: number): Columns {
  return {
    ...columns,
    size: end - begin,
    f: columns.f.subarray(begin, end),
    input: columns.input.subarray(begin, end),
    output: columns.output.subarray(begin, end),
    applied: columns.applied.subarray(begin, end),
    invoke: columns.invoke.subarray(begin, end),
    return: columns.return.subarray(begin, end),
    process: columns.process.subarray(begin, end),
    invokeTime: columns.invokeTime.subarray(begin, end),
    returnTime: columns.returnTime.subarray(begin, end),
    key: columns.key.subarray(begin, end),
    node: columns.node.subarray(begin, end),
    servedBy: columns.servedBy.subarray(begin, end),
    isRedirected: columns.isRedirected.subarray(begin, end),
  };
}

/** Overwrites all rows of `to` with the rows of `from` that start at `begin`. */
export function copyRows(from: Columns, begin: number, to: Columns): void {
  for (let row = 0, at = begin; row < to.size; row++, at++) {
    to.f[row] = from.f[at] as number;
    to.input[row] = from.input[at] as number;
    to.output[row] = from.output[at] as number;
    to.applied[row] = from.applied[at] as number;
    to.invoke[row] = from.invoke[at] as number;
    to.return[row] = from.return[at] as number;
    to.process[row] = from.process[at] as number;
    to.invokeTime[row] = from.invokeTime[at] as number;
    to.returnTime[row] = from.returnTime[at] as number;
    to.key[row] = from.key[at] as number;
    to.node[row] = from.node[at] as number;
    to.servedBy[row] = from.servedBy[at] as number;
    to.isRedirected[row] = from.isRedirected[at] as number;
  }
}

/** Computes the start of each partition and the position of each row after grouping. */
function computeKeyOrder(columns: Columns): { starts: Int32Array; targets: Int32Array } {
  const { key, keys, size } = columns;
  const partOf = new Int32Array(keys.length + 1).fill(-1);
  const counts = new Int32Array(keys.length + 1);
  let parts = 0;
  for (let row = 0; row < size; row++) {
    const number = (key[row] as number) - NO_KEY_OR_NODE;
    if (partOf[number] === -1) partOf[number] = parts++;
    const part = partOf[number] as number;
    counts[part] = (counts[part] as number) + 1;
  }
  const starts = new Int32Array(parts + 1);
  for (let part = 0; part < parts; part++) {
    starts[part + 1] = (starts[part] as number) + (counts[part] as number);
  }
  const next = starts.slice();
  const targets = new Int32Array(size);
  for (let row = 0; row < size; row++) {
    const part = partOf[(key[row] as number) - NO_KEY_OR_NODE] as number;
    const target = next[part] as number;
    next[part] = target + 1;
    targets[row] = target;
  }
  return { starts, targets };
}

// There is one function per array type, so that each loop stays monomorphic.

function permuteInt32Column(from: Int32Array, targets: Int32Array): Int32Array {
  const placed = new Int32Array(allocateSameSizeBuffer(from));
  for (let row = 0; row < from.length; row++) placed[targets[row] as number] = from[row] as number;
  return placed;
}

function permuteFloat64Column(from: Float64Array, targets: Int32Array): Float64Array {
  const placed = new Float64Array(allocateSameSizeBuffer(from));
  for (let row = 0; row < from.length; row++) placed[targets[row] as number] = from[row] as number;
  return placed;
}

function permuteUint16Column(from: Uint16Array, targets: Int32Array): Uint16Array {
  const placed = new Uint16Array(allocateSameSizeBuffer(from));
  for (let row = 0; row < from.length; row++) placed[targets[row] as number] = from[row] as number;
  return placed;
}

function permuteUint8Column(from: Uint8Array, targets: Int32Array): Uint8Array {
  const placed = new Uint8Array(allocateSameSizeBuffer(from));
  for (let row = 0; row < from.length; row++) placed[targets[row] as number] = from[row] as number;
  return placed;
}

/** Allocates a zeroed buffer of the same size and kind (shared or not). */
export function allocateSameSizeBuffer({ buffer, byteLength }: ArrayBufferView): ArrayBufferLike {
  return allocateBuffer(byteLength, !(buffer instanceof ArrayBuffer));
}

/** Returns the first row of each key, starting with the operations that have no key. */
export function firstRowOfEachKey({ size, key, keys }: Columns): Int32Array {
  const starts = new Int32Array(keys.length + 2);
  for (let row = 0; row < size; row++) {
    const after = (key[row] as number) - NO_KEY_OR_NODE + 1;
    starts[after] = (starts[after] as number) + 1;
  }
  for (let i = 1; i < starts.length; i++) {
    starts[i] = (starts[i] as number) + (starts[i - 1] as number);
  }
  return starts;
}
