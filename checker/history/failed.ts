import { lowerBound } from '../lower-bound.ts';
import { sliceColumns, firstRowOfEachKey } from './by-key.ts';
import { NO_KEY_OR_NODE, NameTable, NEVER, type Columns } from './table.ts';

/** Marks a failed operation in the `return` column. */
export const FAILED_OPERATION_MARK: number = -1;

/** The functions that are read-only in every model. */
const READ_ONLY_FUNCTIONS: ReadonlySet<string> = new Set(['read', 'get', 'watch']);

/** Failed operations are kept only if this holds: one that took effect may explain a violation. */
export function mayChangeState(f: string): boolean {
  return !READ_ONLY_FUNCTIONS.has(f);
}

/**
 * Moves the failed operations into `refused`. It works in place, since there may be millions: the
 * other operations move to the front in order, and the failed ones follow.
 *
 * @param columns - consumed; failed operations have FAILED_OPERATION_MARK as their completion
 * @returns columns whose `functions` omit those that only failed; `refused.functions` has all
 */
export function separateFailedOps(columns: Columns): Columns {
  const { size, functions, f, key, return: returns } = columns;
  const isKept = functions.map((name) => mayChangeState(name));
  const others = new Int32Array(size);
  const failed = new Int32Array(size);
  let count = 0;
  let refused = 0;
  for (let row = 0; row < size; row++) {
    if (returns[row] !== FAILED_OPERATION_MARK) {
      others[count++] = row;
    } else if (isKept[f[row] as number] === true) {
      failed[refused++] = row;
      returns[row] = NEVER;
    }
  }
  const split = { front: others.subarray(0, count), behind: failed.subarray(0, refused) };
  const { input, output, invoke, node, servedBy, process, invokeTime, returnTime } = columns;
  partitionUint16Column(f, split);
  partitionUint8Column(columns.applied, split);
  partitionUint8Column(columns.isRedirected, split);
  for (const column of [input, output, invoke, returns, key, node, servedBy])
    partitionInt32Column(column, split);
  for (const column of [process, invokeTime, returnTime]) partitionFloat64Column(column, split);
  const names = new NameTable();
  const numbers = new Int32Array(functions.length).fill(NO_KEY_OR_NODE);
  for (let row = 0; row < count; row++) {
    const old = f[row] as number;
    if (numbers[old] === NO_KEY_OR_NODE) numbers[old] = names.internName(functions[old] as string);
    f[row] = numbers[old] as number;
  }
  return {
    ...sliceColumns(columns, 0, count),
    functions: names.texts,
    refused: sliceColumns(columns, count, count + refused),
  };
}

/** Caches the rows sorted by key for each key column. */
const sortedRowsCache = new WeakMap<Int32Array, Int32Array>();

/** Returns the rows of the failed operations on the numbered key, ordered by invocation. */
export function failedRowsOfKey(columns: Columns, key: number): Int32Array {
  const rows = sortedRowsCache.get(columns.key) ?? sortRowsByKey(columns);
  sortedRowsCache.set(columns.key, rows);
  const startOf = (wanted: number): number =>
    lowerBound(rows, (row) => (columns.key[row] as number) < wanted);
  return rows.subarray(startOf(key), startOf(key + 1));
}

function sortRowsByKey(columns: Columns): Int32Array {
  const { key, size } = columns;
  const next = firstRowOfEachKey(columns);
  const rows = new Int32Array(size);
  for (let row = 0; row < size; row++) {
    const number = (key[row] as number) - NO_KEY_OR_NODE;
    const place = next[number] as number;
    next[number] = place + 1;
    rows[place] = row;
  }
  return rows;
}

interface KeptAndFailedRows {
  /** The rows that move to the front, ascending. */
  readonly front: Int32Array;
  /** The rows that follow them, ascending. */
  readonly behind: Int32Array;
}

// There is one function per array type, so that each loop stays monomorphic.

function partitionInt32Column(column: Int32Array, { front, behind }: KeptAndFailedRows): void {
  const moved = new Int32Array(behind.length);
  for (let i = 0; i < behind.length; i++) moved[i] = column[behind[i] as number] as number;
  for (let i = 0; i < front.length; i++) column[i] = column[front[i] as number] as number;
  column.set(moved, front.length);
}

function partitionFloat64Column(column: Float64Array, { front, behind }: KeptAndFailedRows): void {
  const moved = new Float64Array(behind.length);
  for (let i = 0; i < behind.length; i++) moved[i] = column[behind[i] as number] as number;
  for (let i = 0; i < front.length; i++) column[i] = column[front[i] as number] as number;
  column.set(moved, front.length);
}

function partitionUint16Column(column: Uint16Array, { front, behind }: KeptAndFailedRows): void {
  const moved = new Uint16Array(behind.length);
  for (let i = 0; i < behind.length; i++) moved[i] = column[behind[i] as number] as number;
  for (let i = 0; i < front.length; i++) column[i] = column[front[i] as number] as number;
  column.set(moved, front.length);
}

function partitionUint8Column(column: Uint8Array, { front, behind }: KeptAndFailedRows): void {
  const moved = new Uint8Array(behind.length);
  for (let i = 0; i < behind.length; i++) moved[i] = column[behind[i] as number] as number;
  for (let i = 0; i < front.length; i++) column[i] = column[front[i] as number] as number;
  column.set(moved, front.length);
}
