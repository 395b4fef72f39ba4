import {
  columnsFrom,
  snapshotOf,
  type Columns,
  type ColumnsSnapshot,
  type GroupedColumns,
} from '../../../checker/index.ts';

/** A history in shared memory. Posting it to a thread does not copy its columns. */
export interface SharedHistory {
  readonly columns: ColumnsSnapshot;
  readonly starts: Int32Array;
}

/** Moves a history to shared memory. Columns that are already there are not copied. */
export function shareHistory({ columns, starts }: GroupedColumns): SharedHistory {
  return {
    columns: snapshotOf(moveColumnsToSharedMemory(columns)),
    starts: toSharedColumn(starts, Int32Array),
  };
}

function moveColumnsToSharedMemory(columns: Columns): Columns {
  const { refused, linesForTimes, furtherProcesses: further } = columns;
  return {
    ...columns,
    f: toSharedColumn(columns.f, Uint16Array),
    input: toSharedColumn(columns.input, Int32Array),
    output: toSharedColumn(columns.output, Int32Array),
    applied: toSharedColumn(columns.applied, Uint8Array),
    invoke: toSharedColumn(columns.invoke, Int32Array),
    return: toSharedColumn(columns.return, Int32Array),
    process: toSharedColumn(columns.process, Float64Array),
    invokeTime: toSharedColumn(columns.invokeTime, Float64Array),
    returnTime: toSharedColumn(columns.returnTime, Float64Array),
    key: toSharedColumn(columns.key, Int32Array),
    node: toSharedColumn(columns.node, Int32Array),
    servedBy: toSharedColumn(columns.servedBy, Int32Array),
    isRedirected: toSharedColumn(columns.isRedirected, Uint8Array),
    ...(refused && { refused: moveColumnsToSharedMemory(refused) }),
    ...(further && {
      furtherProcesses: { from: further.from, of: toSharedColumn(further.of, Float64Array) },
    }),
    ...(linesForTimes && { linesForTimes: toSharedColumn(linesForTimes, Int32Array) }),
  };
}

export function restoreSharedHistory({ columns, starts }: SharedHistory): GroupedColumns {
  return { columns: columnsFrom(columns), starts };
}

type Column = Int32Array | Float64Array | Uint16Array | Uint8Array;

function toSharedColumn<T extends Column>(
  column: T,
  as: { readonly BYTES_PER_ELEMENT: number; new (buffer: SharedArrayBuffer): T },
): T {
  if (column.buffer instanceof SharedArrayBuffer) return column;
  const copy = new as(new SharedArrayBuffer(column.byteLength));
  copy.set(column);
  return copy;
}
