import type { LegalOrder } from '../../engines/decision.ts';
import type { Slice } from '../../engines/run.ts';
import type { Json, Operation } from '../../history/history.ts';
import { sameJson } from '../../history/json.ts';
import { Cursor } from '../../history/table.ts';
import { REJECTED, type Model } from '../../models/model.ts';
import { createReplay } from '../../models/replay.ts';
import { countReplayedOpsPerYield } from '../verify-witness.ts';

const TAIL_OPS = { min: 4, max: 64 };
/** The states of a tail take about this many characters of JSON in total. */
const TAIL_STATES_LENGTH_MAX = 400_000;

/** An operation of a legal order. If it was pending at the end of the prefix, it has no result. */
export interface TailStep {
  readonly operation: Operation;
  readonly before: Json;
  /** Identical to `before` if the state is equal. */
  readonly after: Json;
}

/** The last operations of a legal order. The larger the state, the fewer they are. */
export interface OrderTail {
  readonly steps: readonly TailStep[];
  /** The state after the whole order. */
  readonly state: Json;
  /** Whether the order contains the operation with this id before `steps`. */
  isPlacedEarlier(id: number): boolean;
}

/** Replays a legal order, and keeps the states of its last operations. */
export function* replayOrderTail(
  { table, rows }: LegalOrder,
  model: Model,
  opsMax: number = TAIL_OPS.max,
): Generator<Slice, OrderTail> {
  const countAffordableOps = (stateLength: number): number =>
    Math.max(TAIL_OPS.min, Math.min(opsMax, Math.floor(TAIL_STATES_LENGTH_MAX / stateLength)));
  // Each step copies a collection, which may have grown with every operation.
  const start = Math.max(0, rows.length - countAffordableOps(model.replay ? rows.length : 0));
  let state = yield* replayOrder({ table, rows: rows.subarray(0, start) }, model);
  const steps: TailStep[] = [];
  for (const row of rows.subarray(start)) {
    const operation = table.operation(row);
    const next = model.step(state, operation);
    const after = next === REJECTED || sameJson(next, state) ? state : next;
    steps.push({ operation, before: state, after });
    state = after;
    if (steps.length % countReplayedOpsPerYield(model) === 0) yield 'running';
  }
  const kept = steps.slice(-countAffordableOps(JSON.stringify(state).length));
  const earlier = rows.subarray(0, rows.length - kept.length);
  return { steps: kept, state, isPlacedEarlier: (id) => earlier.includes(table.rowOf(id) ?? -1) };
}

/** Returns the state after a legal order. */
export function* replayOrder({ table, rows }: LegalOrder, model: Model): Generator<Slice, Json> {
  const cursor = new Cursor(table.columns);
  if (model.overwrite !== undefined) {
    // If no effect depends on the state, the last write determines the state.
    for (let i = rows.length - 1; i >= 0; i--) {
      const effect = model.overwrite(cursor.at(rows[i] as number));
      if (effect === undefined) break;
      if (effect.produces !== undefined) return effect.produces;
      if (i === 0) return model.initial;
    }
  }
  const object = createReplay(model);
  for (let i = 0; i < rows.length; i++) {
    if ((i + 1) % countReplayedOpsPerYield(model) === 0) yield 'running';
    object.apply(cursor.at(rows[i] as number));
  }
  return object.state();
}
