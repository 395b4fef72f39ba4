import { NULL } from '../../history/values.ts';
import { NEVER, type Table } from '../../history/table.ts';
import type { Refuted } from '../decision.ts';
import { NONE, Numbering } from '../numbering.ts';

/**
 * The history of a container of unique values: one put and at most one take for each value. Values
 * are numbered from 0 in the order in which their puts were invoked. All times are ranks, which are
 * positions in the sequence of events.
 *
 * A crashed put is left out if no completed take returned its value. Removing it, and the crashed
 * take that may have taken its value, keeps an order legal: in a queue, a bag and a stack all other
 * operations still find what they found before, and so do those that found it empty.
 *
 * Intervals are tightened without losing a legal order. A put that returned after the take of its
 * value must take effect before that take returned. A take that was invoked before the put of its
 * value must take effect after the put was invoked. So putReturn ≤ takeReturn and putInvoke ≤
 * takeInvoke.
 */
export interface Pairs {
  readonly table: Table;
  /** How many values there are. */
  readonly size: number;
  readonly putRow: Int32Array;
  /** For each value: the row of its take; NONE when no completed take returned it. */
  readonly takeRow: Int32Array;
  readonly putInvoke: Int32Array;
  /** Never NEVER, because a crashed put is only kept if a completed take returned its value. */
  readonly putReturn: Int32Array;
  /** NEVER for values without a take. */
  readonly takeInvoke: Int32Array;
  readonly takeReturn: Int32Array;
  /** For each operation: the value that it puts or takes; NONE for all others. */
  readonly valueOf: Int32Array;
  /** Rows of completed takes that found the container empty, ascending. */
  readonly empties: Int32Array;
  /** Rows of crashed takes, ascending. */
  readonly crashedTakes: Int32Array;
}

/** Memory per row, in bytes, of `Pairs` and of the engines for queues and bags. */
export const BYTES_PER_ROW = 110;

/**
 * Finds the put and the take of each value.
 *
 * @param put - name of the function that puts a value in
 * @param take - name of the function that takes one out
 * @returns a refutation if a value was taken that nobody had put, or taken twice; undefined if a
 *   value was put twice, because these engines cannot decide such histories
 */
export function pairValues(table: Table, put: string, take: string): Pairs | Refuted | undefined {
  const { columns, size } = table;
  const { f, output } = columns;
  const putNumber = columns.functions.indexOf(put);
  const takeNumber = columns.functions.indexOf(take);
  const numbers = numberPuts(table, putNumber);
  if (numbers === undefined) return undefined;
  const takeRow = new Int32Array(numbers.size).fill(NONE);
  const empties = new Int32Array(size);
  const crashedTakes = new Int32Array(size);
  let emptyCount = 0;
  let crashedCount = 0;
  const refutation = new Refutation();
  for (let row = 0; row < size; row++) {
    if (f[row] !== takeNumber) continue;
    const returned = table.return[row] as number;
    const value = output[row] as number;
    if (returned === NEVER) crashedTakes[crashedCount++] = row;
    else if (value === NULL) empties[emptyCount++] = row;
    else {
      const number = numbers.get(value);
      const other = number === NONE ? NONE : (takeRow[number] as number);
      // Taking a value that nobody put is impossible, whatever the other operations did.
      if (number === NONE) refutation.offer(returned, [row]);
      else if (other !== NONE) {
        refutation.offer(Math.max(returned, table.return[other] as number), [other, row]);
      } else takeRow[number] = row;
    }
  }
  return pack(table, putNumber, takeRow, refutation, {
    empties: empties.slice(0, emptyCount),
    crashedTakes: crashedTakes.slice(0, crashedCount),
  });
}

/** Numbers the values in the order of their puts. Undefined when a value is put twice. */
function numberPuts(table: Table, putNumber: number): Numbering | undefined {
  const { f, input } = table.columns;
  const numbers = new Numbering([input], NULL);
  for (let row = 0; row < table.size; row++) {
    if (f[row] !== putNumber) continue;
    const count = numbers.size;
    if (numbers.add(input[row] as number) !== count) return undefined;
  }
  return numbers;
}

/** Leaves out crashed puts of values that were not taken, and tightens all other intervals. */
function pack(
  table: Table,
  putNumber: number,
  takes: Int32Array,
  refutation: Refutation,
  others: Pick<Pairs, 'empties' | 'crashedTakes'>,
): Pairs | Refuted {
  const { invoke, return: returns, size: rows } = table;
  const { f } = table.columns;
  const column = (): Int32Array => new Int32Array(takes.length);
  const putRow = column();
  const takeRow = column();
  const putInvoke = column();
  const putReturn = column();
  const takeInvoke = column();
  const takeReturn = column();
  const valueOf = new Int32Array(rows).fill(NONE);
  let size = 0;
  let number = 0;
  for (let row = 0; row < rows; row++) {
    if (f[row] !== putNumber) continue;
    const taker = takes[number++] as number;
    const putBegin = invoke[row] as number;
    const putEnd = returns[row] as number;
    if (taker === NONE && putEnd === NEVER) continue;
    const takeBegin = taker === NONE ? NEVER : (invoke[taker] as number);
    const takeEnd = taker === NONE ? NEVER : (returns[taker] as number);
    // This take returned before the only put of its value was invoked.
    if (takeEnd < putBegin) refutation.offer(takeEnd, [taker]);
    putRow[size] = row;
    takeRow[size] = taker;
    putInvoke[size] = putBegin;
    putReturn[size] = Math.min(putEnd, takeEnd);
    takeInvoke[size] = Math.max(takeBegin, putBegin);
    takeReturn[size] = takeEnd;
    valueOf[row] = size;
    if (taker !== NONE) valueOf[taker] = size;
    size++;
  }
  if (refutation.found !== undefined) return refutation.found;
  return {
    table,
    size,
    putRow: putRow.subarray(0, size),
    takeRow: takeRow.subarray(0, size),
    putInvoke: putInvoke.subarray(0, size),
    putReturn: putReturn.subarray(0, size),
    takeInvoke: takeInvoke.subarray(0, size),
    takeReturn: takeReturn.subarray(0, size),
    valueOf,
    ...others,
  };
}

/** A refutation with more rows than this is hard to understand. */
const FEW = 12;

/** Keeps the best refutation: one with few rows, and of these the one that is certain first. */
export class Refutation {
  #found: Refuted | undefined;
  #byRank = Infinity;
  #isShort = false;

  get found(): Refuted | undefined {
    return this.#found;
  }

  /**
   * @param byRank - the completion by which this refutation is certain
   * @param conflict - rows of operations that refute the history by themselves
   */
  offer(byRank: number, conflict: readonly number[]): void {
    const isShort = conflict.length <= FEW;
    const isBetter = isShort === this.#isShort ? byRank < this.#byRank : isShort;
    if (!isBetter) return;
    this.#byRank = byRank;
    this.#isShort = isShort;
    this.#found = { type: 'not-linearizable', byRank, conflict };
  }
}
