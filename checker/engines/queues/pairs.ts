import { NULL_VALUE_ID } from '../../history/values.ts';
import { NEVER, type Table } from '../../history/table.ts';
import type { Budget } from '../../verdict.ts';
import type { Decision, Engine, NotLinearizable } from '../decision.ts';
import { NONE, DenseIdMap } from '../numbering.ts';
import type { Slice } from '../run.ts';
import { fitsMemoryBudget, unknownDecision } from '../wgl/slots.ts';

/**
 * The history of a container of unique values, with one put and at most one take per value. Values
 * are numbered from 0 in the invocation order of their puts. All times are ranks (event indexes).
 *
 * A crashed put is omitted if no completed take returned its value. Removing it, and any crashed
 * take of its value, keeps an order legal: in a queue, a bag or a stack, all other operations
 * return the same results, including those that found the container empty.
 *
 * Intervals are tightened without losing a legal order. A put must take effect before the take of
 * its value returns, and a take must take effect after the put of its value is invoked. So
 * putReturn ≤ takeReturn and putInvoke ≤ takeInvoke.
 */
export interface PutTakePairHistory {
  readonly table: Table;
  /** The number of values. */
  readonly size: number;
  readonly putRow: Int32Array;
  /** The row of the take of each value, or NONE if no completed take returned the value. */
  readonly takeRow: Int32Array;
  readonly putInvoke: Int32Array;
  /** Always finite, because a crashed put is kept only if a completed take returned its value. */
  readonly putReturn: Int32Array;
  /** The invocation rank of the take of each value, or NEVER if the value has no take. */
  readonly takeInvoke: Int32Array;
  readonly takeReturn: Int32Array;
  /** The value that each operation puts or takes, or NONE. */
  readonly valueOf: Int32Array;
  /** The ascending rows of the completed takes that found the container empty. */
  readonly empties: Int32Array;
  /** The ascending rows of the crashed takes. */
  readonly crashedTakes: Int32Array;
}

/** The memory in bytes per row that `PutTakePairHistory` and the queue and bag engines use. */
const MEMORY_BYTES_PER_ROW = 110;

/** Creates the engine for FIFO queues or for bags, which `decide` receives as pairs. */
export function createQueueEngine(
  name: 'queue' | 'bag',
  decide: (pairs: PutTakePairHistory, budget: Budget) => Generator<Slice, Decision>,
): Engine {
  return {
    name,
    prepare(table, { structure }) {
      const pairs = structure === name ? pairPutsWithTakes(table, 'enqueue', 'dequeue') : undefined;
      if (pairs === undefined) return undefined;
      return function* (budget) {
        if ('type' in pairs) return pairs;
        if (!fitsMemoryBudget(table, budget, MEMORY_BYTES_PER_ROW))
          return unknownDecision('memory');
        return yield* decide(pairs, budget);
      };
    },
  };
}

/**
 * Pairs the put and the take of each value. `put` and `take` are the names of the two functions.
 *
 * @returns a refutation if a value was taken twice or without being put; undefined if a value was
 *   put twice, which these engines do not support
 */
export function pairPutsWithTakes(
  table: Table,
  put: string,
  take: string,
): PutTakePairHistory | NotLinearizable | undefined {
  const { columns, size } = table;
  const { f, output } = columns;
  const putNumber = columns.functions.indexOf(put);
  const takeNumber = columns.functions.indexOf(take);
  const numbers = numberValuesByPut(table, putNumber);
  if (numbers === undefined) return undefined;
  const takeRow = new Int32Array(numbers.size).fill(NONE);
  const empties = new Int32Array(size);
  const crashedTakes = new Int32Array(size);
  let emptyCount = 0;
  let crashedCount = 0;
  const refutation = new BestRefutationTracker();
  for (let row = 0; row < size; row++) {
    if (f[row] !== takeNumber) continue;
    const returned = table.return[row] as number;
    const value = output[row] as number;
    if (returned === NEVER) crashedTakes[crashedCount++] = row;
    else if (value === NULL_VALUE_ID) empties[emptyCount++] = row;
    else {
      const number = numbers.get(value);
      const other = number === NONE ? NONE : (takeRow[number] as number);
      // Taking a value that was never put is illegal regardless of the other operations.
      if (number === NONE) refutation.keepBetterRefutation(returned, [row]);
      else if (other !== NONE) {
        refutation.keepBetterRefutation(Math.max(returned, table.return[other] as number), [
          other,
          row,
        ]);
      } else takeRow[number] = row;
    }
  }
  return buildPutTakePairs(table, putNumber, takeRow, refutation, {
    empties: empties.slice(0, emptyCount),
    crashedTakes: crashedTakes.slice(0, crashedCount),
  });
}

/** Numbers the values in the order of their puts. Returns undefined if a value is put twice. */
function numberValuesByPut(table: Table, putNumber: number): DenseIdMap | undefined {
  const { f, input } = table.columns;
  const numbers = new DenseIdMap([input], NULL_VALUE_ID);
  for (let row = 0; row < table.size; row++) {
    if (f[row] !== putNumber) continue;
    const count = numbers.size;
    if (numbers.getOrAssignNumber(input[row] as number) !== count) return undefined;
  }
  return numbers;
}

/** Drops the crashed puts of values that were never taken, and tightens all other intervals. */
function buildPutTakePairs(
  table: Table,
  putNumber: number,
  takes: Int32Array,
  refutation: BestRefutationTracker,
  others: Pick<PutTakePairHistory, 'empties' | 'crashedTakes'>,
): PutTakePairHistory | NotLinearizable {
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
    if (takeEnd < putBegin) refutation.keepBetterRefutation(takeEnd, [taker]);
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

/** A conflict with more operations than this is hard for a user to read. */
const READABLE_CONFLICT_OPS_MAX = 12;

/** Keeps the best refutation offered: short conflicts first, then the shortest refuted prefix. */
export class BestRefutationTracker {
  #found: NotLinearizable | undefined;
  #byRank = Infinity;
  #isShort = false;

  get found(): NotLinearizable | undefined {
    return this.#found;
  }

  /**
   * @param byRank - the rank of the completion that ends the refuted prefix
   * @param conflict - the rows of the operations that refute the history on their own
   */
  keepBetterRefutation(byRank: number, conflict: readonly number[]): void {
    const isShort = conflict.length <= READABLE_CONFLICT_OPS_MAX;
    const isBetter = isShort === this.#isShort ? byRank < this.#byRank : isShort;
    if (!isBetter) return;
    this.#byRank = byRank;
    this.#isShort = isShort;
    this.#found = { type: 'not-linearizable', byRank, conflict };
  }
}
