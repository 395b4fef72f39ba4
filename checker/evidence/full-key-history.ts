import type { Operation } from '../history/history.ts';
import type { Model } from '../models/model.ts';
import { failedRowsOfKey } from '../history/failed.ts';
import { asOpen } from './weakening.ts';
import { NO_KEY_OR_NODE, Cursor, type Columns, type Table } from '../history/table.ts';

/**
 * The complete history of an object. A counterexample omits irrelevant operations, so universal
 * claims ("no write of 4 had been invoked") are checked against this history.
 */
export class FullKeyHistory {
  readonly #columns: Columns;
  readonly #model: Model;

  constructor(table: Table, model: Model) {
    this.#columns = table.columns;
    this.#model = model;
  }

  /**
   * Yields the operations invoked before the position `until` that may have taken effect, in
   * invocation order. The same cursor object is reused for all of them.
   */
  *iterateOpsInvokedBefore(until: number): Generator<Cursor> {
    const { size, invoke } = this.#columns;
    const cursor = new Cursor(this.#columns);
    for (let row = 0; row < size && (invoke[row] as number) < until; row++) yield cursor.at(row);
  }

  /**
   * Returns the failed or unapplied operations that were invoked in the position range [from,
   * until).
   *
   * @param matches - a filter, which sees each operation with an unknown outcome
   */
  failedOperations(
    matches: (operation: Operation) => boolean,
    { from = 0, until }: { readonly from?: number | undefined; readonly until: number },
  ): readonly Operation[] {
    const found: Operation[] = [];
    for (const each of this.iterateOpsInvokedBefore(until)) {
      if (each.applied || each.invoke < from) continue;
      if (matches(asOpen(each.copy()))) found.push(each.copy());
    }
    const { refused } = this.#columns;
    if (refused === undefined) return found;
    const cursor = new Cursor(refused);
    for (const row of failedRowsOfKey(refused, this.#columns.key[0] ?? NO_KEY_OR_NODE)) {
      const at = refused.invoke[row] as number;
      if (at < from) continue;
      if (at >= until) break;
      // Failed operations have not been validated against the model yet.
      const isKnown = this.#model.malformed(cursor.at(row)) === undefined;
      if (isKnown && matches(cursor)) found.push(cursor.copy());
    }
    return found.sort((a, b) => a.id - b.id);
  }
}
