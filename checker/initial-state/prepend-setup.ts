import type { GroupedColumns } from '../history/by-key.ts';
import type { Operation } from '../history/history.ts';
import {
  NO_KEY_OR_NODE,
  allocateColumns,
  type ArrayColumnName,
  type Columns,
} from '../history/table.ts';
import type { Beginning } from './setup.ts';

/**
 * Converts an initial state's setup to synthetic operations at negative positions. The operations
 * of one step overlap, and by default get processes from -1 downwards.
 *
 * @param first - the object's first real operation
 */
export function operationsOf(
  setup: Beginning,
  first: Pick<Operation, 'key' | 'invokeTime'>,
): readonly Operation[] {
  const { key, invokeTime: time } = first;
  let position = -2 * setup.reduce((sum, step) => sum + step.length, 0);
  return setup.flatMap((step) => {
    const begin = position;
    position += 2 * step.length;
    return step.map(({ f, input, output, process }, i): Operation => ({
      id: begin + i,
      process: process ?? -1 - i,
      f,
      key,
      input,
      output,
      outcome: 'ok',
      applied: true,
      invoke: begin + i,
      return: begin + step.length + i,
      invokeTime: time,
      returnTime: time,
      node: undefined,
      servedBy: undefined,
    }));
  });
}

/** A partition of a history and the setup operations to put before it. */
export interface BegunPart {
  /** The index of the partition in the grouped history. */
  readonly part: number;
  readonly first: readonly Operation[];
}

/**
 * Prepends setup operations to partitions. A partition may be listed several times with different
 * setups. The result is in shared memory if the history is.
 */
export function beginParts(
  { columns, starts }: GroupedColumns,
  parts: readonly BegunPart[],
): GroupedColumns {
  const functions = [...columns.functions];
  const numberOf = (f: string): number => {
    const known = functions.indexOf(f);
    return known < 0 ? functions.push(f) - 1 : known;
  };
  const newStarts = new Int32Array(parts.length + 1);
  for (const [i, { part, first }] of parts.entries()) {
    const size = (starts[part + 1] as number) - (starts[part] as number);
    newStarts[i + 1] = (newStarts[i] as number) + first.length + size;
  }
  const size = newStarts[parts.length] as number;
  const { values } = columns;
  const isShared = !(columns.f.buffer instanceof ArrayBuffer);
  const combined: Columns = { ...columns, ...allocateColumns(size, isShared), functions };
  /** Copies one column and fills in the values of the setup operations. */
  const fillColumn = (
    name: ArrayColumnName,
    valueOf: (operation: Operation, part: number) => number,
  ) => {
    const [from, to] = [columns[name], combined[name]];
    for (const [i, { part, first }] of parts.entries()) {
      const begin = newStarts[i] as number;
      for (const [at, operation] of first.entries()) to[begin + at] = valueOf(operation, part);
      to.set(from.subarray(starts[part], starts[part + 1]), begin + first.length);
    }
  };
  fillColumn('f', ({ f }) => numberOf(f));
  fillColumn('applied', () => 1);
  fillColumn('input', ({ input }) => values.id(input));
  fillColumn('output', ({ output }) => values.id(output));
  for (const name of ['invoke', 'return', 'process', 'invokeTime', 'returnTime'] as const) {
    fillColumn(name, (operation) => operation[name]);
  }
  fillColumn('key', (_, part) => columns.key[starts[part] as number] ?? NO_KEY_OR_NODE);
  fillColumn('node', () => NO_KEY_OR_NODE);
  fillColumn('servedBy', () => NO_KEY_OR_NODE);
  fillColumn('isRedirected', () => 0);
  return { columns: combined, starts: newStarts };
}
