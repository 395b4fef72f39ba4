import { runToCompletion, type Slice } from '../engines/run.ts';
import type { Operation } from '../history/history.ts';
import type { Model } from '../models/model.ts';
import { createReplay } from '../models/replay.ts';
import { Cursor, Table } from '../history/table.ts';
import { ModelFault } from '../models/own-model-contract.ts';

/** The steps of a custom model, or of one that copies a large state, may take milliseconds. */
export function countReplayedOpsPerYield(model: Model): number {
  return model.replay === undefined && model.overwrite === undefined ? 16 : 256;
}

/**
 * Verifies a witness (a claimed legal order) by replaying it. The order must contain every
 * completed operation exactly once and every crashed one at most once, it must respect real time,
 * and the model must accept every result. The verifier shares no code with the engines except the
 * model.
 *
 * @param history - all operations of one object
 * @param order - operation ids
 * @returns a description of the defect, or undefined if the witness proves linearizability
 */
export function verifyWitness(
  history: Table | readonly Operation[],
  model: Model,
  order: ArrayLike<number>,
): string | undefined {
  const table = history instanceof Table ? history : Table.of(history);
  return runToCompletion(verifyInSlices(table, model, order));
}

/** Like `verifyWitness`, but yields periodically so that the caller can enforce a deadline. */
export function* verifyInSlices(
  table: Table,
  model: Model,
  order: ArrayLike<number>,
): Generator<Slice, string | undefined> {
  const placed = new Uint8Array(table.size);
  const operation = new Cursor(table.columns);
  const object = createReplay(model);
  const sliceSize = countReplayedOpsPerYield(model);
  let latestInvoke = -Infinity;
  let near = 0;
  const replayOne = (id: number): string | undefined => {
    const row = table.rowOf(id, near);
    if (row === undefined || placed[row] === 1) {
      return `operation ${id} is unknown or appears twice in the witness`;
    }
    placed[row] = 1;
    near = row;
    operation.at(row);
    // No earlier operation of the order may have been invoked after this one returned.
    if (operation.return < latestInvoke) {
      return (
        `operation ${id} violates real-time order: it returned before an earlier operation of ` +
        'the witness was invoked'
      );
    }
    latestInvoke = Math.max(latestInvoke, operation.invoke);
    if (!object.apply(operation)) {
      return `operation ${id} is rejected by the model: ${model.explainRejection(object.state(), operation)}`;
    }
    return undefined;
  };
  // The loop is in a plain function, because V8 optimizes loops in generators later.
  const replaySlice = (from: number): string | undefined => {
    const to = Math.min(order.length, from + sliceSize);
    let wrong: string | undefined;
    for (let i = from; i < to && wrong === undefined; i++) wrong = replayOne(order[i] as number);
    return wrong;
  };
  for (let from = 0; from < order.length; from += sliceSize) {
    if (from > 0) yield 'running';
    const wrong = replaySlice(from);
    if (wrong !== undefined) return wrong;
  }
  const missing = placed.findIndex((isPlaced, row) => isPlaced === 0 && table.isCompleted(row));
  return missing < 0
    ? undefined
    : `operation ${table.id(missing)} completed but is missing from the witness`;
}

/** @throws ModelFault if the replay of a search's own witness found a defect, and the model is custom */
export function requireRepeatableSteps(model: Model, defect: string | undefined): void {
  if (defect === undefined || model.isMutated === undefined) return;
  throw new ModelFault(
    `step mutates its state or depends on more than its arguments, so the witness does not replay: ${defect}`,
    undefined,
  );
}
