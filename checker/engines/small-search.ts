import { Cursor, type Table } from '../history/table.ts';
import type { Json } from '../history/history.ts';
import { REJECTED, type Model } from '../models/model.ts';
import type { Budget } from '../verdict.ts';
import { BudgetExceededError, MeteredModel } from './metered-model.ts';

/** Above this size, the setup of an engine costs little compared with its work. */
export const SMALL_HISTORY_OPS_MAX = 128;
/** The search gives up after this many steps of the model, which cost less than that setup. */
const STEPS_PER_OPERATION_MAX = 8;

/**
 * Looks for a legal order of a small history, with a Wing-Gong search that has no memoization and
 * no setup. The search never refutes a history.
 *
 * @param table - at most `SMALL_HISTORY_OPS_MAX` operations
 * @returns the operation ids in a legal order, or undefined if a few steps did not find one
 */
export function findSmallWitness(
  table: Table,
  model: Model,
  budget: Budget,
): Int32Array | undefined {
  try {
    return new SmallSearch(table, new MeteredModel(model, budget)).extendOrder(model.initial, 0, 0);
  } catch (error) {
    if (error instanceof BudgetExceededError) return undefined;
    throw error;
  }
}

class SmallSearch {
  readonly #table: Table;
  readonly #metered: MeteredModel;
  readonly #cursor: Cursor;
  readonly #isPlaced: Uint8Array;
  #stepsLeft: number;

  constructor(table: Table, metered: MeteredModel) {
    this.#table = table;
    this.#metered = metered;
    this.#cursor = new Cursor(table.columns);
    this.#isPlaced = new Uint8Array(table.size);
    this.#stepsLeft = STEPS_PER_OPERATION_MAX * table.size;
  }

  /**
   * Extends an order of `length` operations that ends in `state` and contains all operations that
   * completed before the rank `from`. The caller fills in the first `length` ids of the result.
   */
  extendOrder(state: Json, length: number, from: number): Int32Array | undefined {
    const { events, invoke, size } = this.#table;
    let rank = from;
    for (; rank < events.length; rank++) {
      const event = events[rank] as number;
      if ((event & 1) === 1 && this.#isPlaced[event >>> 1] === 0) break;
    }
    if (rank === events.length) return new Int32Array(length);
    // The next operation is the one that completes here, or another one invoked before this rank.
    const due = (events[rank] as number) >>> 1;
    let order = this.#tryNext(due, state, length, rank);
    for (let row = 0; row < size && (invoke[row] as number) < rank; row++) {
      if (order !== undefined || this.#stepsLeft <= 0) break;
      if (row !== due && this.#isPlaced[row] === 0) order = this.#tryNext(row, state, length, rank);
    }
    return order;
  }

  #tryNext(row: number, state: Json, length: number, rank: number): Int32Array | undefined {
    const operation = this.#cursor.at(row);
    this.#stepsLeft--;
    // No order needs a crashed read.
    if (!this.#table.isCompleted(row) && this.#metered.model.isReadOnly(operation))
      return undefined;
    const next = this.#metered.step(state, operation);
    if (next === REJECTED) return undefined;
    this.#isPlaced[row] = 1;
    const order = this.extendOrder(next, length + 1, rank);
    this.#isPlaced[row] = 0;
    if (order !== undefined) order[length] = this.#table.id(row);
    return order;
  }
}
