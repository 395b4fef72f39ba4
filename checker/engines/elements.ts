import { NEVER, type Table } from '../history/table.ts';
import { NULL_VALUE_ID } from '../history/values.ts';
import { NONE, DenseIdMap } from './numbering.ts';

/** The inserted elements and the read results of a set or list history, numbered densely. */
export interface CollectionIndex {
  /** The number of distinct inserted elements. They are numbered in order of first invocation. */
  readonly elements: number;
  /** The element that each operation inserts, or NONE for a read. */
  readonly elementOf: Int32Array;
  /** The row of the first operation that inserts each element. */
  readonly firstPut: Int32Array;
  /** True if no element is inserted twice. */
  readonly isUnique: boolean;
  /** The distinct results of completed reads. */
  readonly results: readonly CollectionReadResult[];
  /** The index in `results` for each completed read, or NONE for other rows. */
  readonly resultOf: Int32Array;
  /** Converts a value id to an element number. Returns NONE if the value is never inserted. */
  readonly numberOf: (id: number) => number;
}

export interface CollectionReadResult {
  /** The value ids of the elements that the read returned. */
  readonly ids: Int32Array;
  readonly firstToReturn: number;
}

/** @param put - the name of the inserting function. All other functions are reads. */
export function indexCollection(table: Table, put: string): CollectionIndex {
  const { size, columns } = table;
  const { values, input, output } = columns;
  const putNumber = columns.functions.indexOf(put);
  const numbers = new DenseIdMap([columns.input], NULL_VALUE_ID);
  const elementOf = new Int32Array(size).fill(NONE);
  const resultOf = new Int32Array(size).fill(NONE);
  const firstPut: number[] = [];
  const results = new Map<number, { number: number; firstToReturn: number }>();
  let puts = 0;
  for (let row = 0; row < size; row++) {
    if (columns.f[row] === putNumber) {
      const element = numbers.getOrAssignNumber(input[row] as number);
      if (element === firstPut.length) firstPut.push(row);
      elementOf[row] = element;
      puts++;
    } else if (table.return[row] !== NEVER) {
      const id = output[row] as number;
      const known = results.get(id);
      if (known === undefined) {
        resultOf[row] = results.size;
        results.set(id, { number: results.size, firstToReturn: row });
      } else {
        resultOf[row] = known.number;
        const first = table.return[known.firstToReturn] as number;
        if ((table.return[row] as number) < first) known.firstToReturn = row;
      }
    }
  }
  return {
    elements: firstPut.length,
    elementOf,
    firstPut: Int32Array.from(firstPut),
    isUnique: puts === firstPut.length,
    results: Array.from(results, ([id, { firstToReturn }]) => ({
      ids: values.elements(id) ?? new Int32Array(0),
      firstToReturn,
    })),
    resultOf,
    numberOf: (id) => numbers.get(id),
  };
}
