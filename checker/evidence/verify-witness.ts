import { finish, type Slice } from '../engines/run.ts';
import type { Operation } from '../history/history.ts';
import type { Model } from '../models/model.ts';
import { replayOf } from '../models/replay.ts';
import { Cursor, Table } from '../history/table.ts';

/** Few, because one operation takes long if the state is large. */
export const REPLAYED_PER_SLICE = 256;

/**
 * Checks a witness, which is a supposed legal order, by replaying it. The order must contain every
 * completed operation exactly once and every crashed one at most once. Real time must allow it, and
 * the model must accept every result. This shares no code with the engines except the model.
 *
 * @param history - all operations of one object
 * @param order - ids of operations
 * @returns what is wrong with the witness; undefined when it proves that the history is
 *   linearizable
 */
export function verifyWitness(
  history: Table | readonly Operation[],
  model: Model,
  order: ArrayLike<number>,
): string | undefined {
  const table = history instanceof Table ? history : Table.of(history);
  return finish(verifyInSlices(table, model, order));
}

/** Like `verifyWitness`, for a caller that has a deadline or other things to do. */
export function* verifyInSlices(
  table: Table,
  model: Model,
  order: ArrayLike<number>,
): Generator<Slice, string | undefined> {
  const placed = new Uint8Array(table.size);
  const operation = new Cursor(table.columns);
  const object = replayOf(model);
  let latestInvoke = -Infinity;
  let near = 0;
  const place = (id: number): string | undefined => {
    const row = table.rowOf(id, near);
    if (row === undefined || placed[row] === 1) {
      return `operation ${id} is unknown, or stands there twice`;
    }
    placed[row] = 1;
    near = row;
    operation.at(row);
    // No operation before this one may have begun after it returned.
    if (operation.return < latestInvoke) {
      return `operation ${id} returned before an operation began that stands before it`;
    }
    latestInvoke = Math.max(latestInvoke, operation.invoke);
    if (!object.apply(operation)) {
      return `operation ${id} is rejected: ${model.explainRejection(object.state(), operation)}`;
    }
    return undefined;
  };
  // The runtime optimizes a loop later if it is in a generator.
  const placeSlice = (from: number): string | undefined => {
    const to = Math.min(order.length, from + REPLAYED_PER_SLICE);
    let wrong: string | undefined;
    for (let i = from; i < to && wrong === undefined; i++) wrong = place(order[i] as number);
    return wrong;
  };
  for (let from = 0; from < order.length; from += REPLAYED_PER_SLICE) {
    if (from > 0) yield 'running';
    const wrong = placeSlice(from);
    if (wrong !== undefined) return wrong;
  }
  const missing = placed.findIndex((isPlaced, row) => isPlaced === 0 && table.isCompleted(row));
  return missing < 0 ? undefined : `operation ${table.id(missing)} completed and is missing`;
}
