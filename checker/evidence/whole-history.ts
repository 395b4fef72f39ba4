import type { Operation } from '../history/history.ts';
import type { Model } from '../models/model.ts';
import { refusedOn } from '../history/failed.ts';
import { asOpen } from './weakening.ts';
import { ABSENT, Cursor, type Columns, type Table } from '../history/table.ts';

/**
 * Everything that happened to an object. A counterexample leaves out irrelevant operations, so
 * statements about all operations ("nobody had …") are checked here.
 */
export class WholeHistory {
  readonly #columns: Columns;
  readonly #model: Model;

  /** @param table - the history of one object */
  constructor(table: Table, model: Model) {
    this.#columns = table.columns;
    this.#model = model;
  }

  /**
   * All operations that may have happened, in the order of their invocations. It is always the same
   * object, which changes.
   *
   * @param until - a position; only operations that began before it
   */
  *begun(until: number): Generator<Cursor> {
    const { size, invoke } = this.#columns;
    const cursor = new Cursor(this.#columns);
    for (let row = 0; row < size && (invoke[row] as number) < until; row++) yield cursor.at(row);
  }

  /**
   * Finds operations that certainly did not happen, according to the recorder: they failed or were
   * not applied.
   *
   * @param isMeant - decides which ones to return; it sees them with an unknown outcome
   * @param from - a position; only operations that began there or later, but before `until`
   */
  refused(
    isMeant: (operation: Operation) => boolean,
    { from = 0, until }: { readonly from?: number | undefined; readonly until: number },
  ): readonly Operation[] {
    const found: Operation[] = [];
    for (const each of this.begun(until)) {
      if (each.applied || each.invoke < from) continue;
      if (isMeant(asOpen(each.copy()))) found.push(each.copy());
    }
    const { refused } = this.#columns;
    if (refused === undefined) return found;
    const cursor = new Cursor(refused);
    for (const row of refusedOn(refused, this.#columns.key[0] ?? ABSENT)) {
      const at = refused.invoke[row] as number;
      if (at < from) continue;
      if (at >= until) break;
      // The model has not yet checked that this operation is well formed.
      const isKnown = this.#model.malformed(cursor.at(row)) === undefined;
      if (isKnown && isMeant(cursor)) found.push(cursor.copy());
    }
    return found.sort((a, b) => a.id - b.id);
  }
}
