import {
  NEVER,
  sliceColumns,
  Table,
  type GroupedColumns,
} from '../../../checker/linearizability.ts';

/** The operations on one key. The table is built lazily, because most keys need it only once. */
export interface KeyPartition {
  readonly key: string | undefined;
  readonly operations: number;
  readonly firstId: number;
  /** The time of the first invocation, in nanoseconds since the run began. */
  readonly firstTime: number;
  readonly table: () => Table;
  readonly completions: () => number;
}

/** Splits a history by key. Keys are in the order of their first invocations. */
export function partitionByKey(grouped: GroupedColumns): readonly KeyPartition[] {
  const { columns, starts } = grouped;
  return Array.from({ length: starts.length - 1 }, (_, key): KeyPartition => {
    const begin = starts[key] as number;
    const end = starts[key + 1] as number;
    return {
      key: columns.keys[columns.key[begin] as number],
      operations: end - begin,
      firstId: columns.invoke[begin] as number,
      firstTime: columns.invokeTime[begin] as number,
      table: () => getKeyTable(grouped, key),
      completions: () => countCompletions(columns.return.subarray(begin, end)),
    };
  });
}

/** Returns the operations of the key with the given index in the grouped history. */
export function getKeyTable({ columns, starts }: GroupedColumns, key: number): Table {
  return new Table(sliceColumns(columns, starts[key] as number, starts[key + 1] as number));
}

/** Counts the completed operations, given the `return` column of a history. */
export function countCompletions(returns: Int32Array): number {
  let count = 0;
  for (let row = 0; row < returns.length; row++) if (returns[row] !== NEVER) count++;
  return count;
}
