import { NEVER, type Table } from '../history/table.ts';
import { NULL } from '../history/values.ts';
import { NONE, Numbering } from './numbering.ts';

/** What operations put into sets and lists, and what reads returned, numbered for use in arrays. */
export interface Contents {
  /** How many different elements are put in. They are numbered by their first invocations. */
  readonly elements: number;
  /** For each operation: the element that it puts in; NONE for reads. */
  readonly elementOf: Int32Array;
  /** For each element: the first operation that puts it in, as a row. */
  readonly firstPut: Int32Array;
  /** True when no element is put in twice. */
  readonly isUnique: boolean;
  /** The different results of completed reads. */
  readonly results: readonly Result[];
  /** For each completed read: the index in `results` of what it returned; NONE for other rows. */
  readonly resultOf: Int32Array;
  /** Converts the id of a value to the number of the element; NONE when nobody puts it in. */
  readonly numberOf: (id: number) => number;
}

export interface Result {
  /** The elements that the read returned, as ids of values. */
  readonly ids: Int32Array;
  readonly firstToReturn: number;
}

/** @param put - name of the function that puts an element in; all other functions read */
export function contentsOf(table: Table, put: string): Contents {
  const { size, columns } = table;
  const { values, input, output } = columns;
  const putNumber = columns.functions.indexOf(put);
  const numbers = new Numbering([columns.input], NULL);
  const elementOf = new Int32Array(size).fill(NONE);
  const resultOf = new Int32Array(size).fill(NONE);
  const firstPut: number[] = [];
  const results = new Map<number, { number: number; firstToReturn: number }>();
  let puts = 0;
  for (let row = 0; row < size; row++) {
    if (columns.f[row] === putNumber) {
      const element = numbers.add(input[row] as number);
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
