import type { FurthestOrder, Undecided } from '../engines/decision.ts';
import { BudgetExceededError, MeteredModel } from '../engines/metered-model.ts';
import { withGrace, within, type Slice } from '../engines/run.ts';
import type { Json, Operation } from '../history/history.ts';
import { Cursor, type Table } from '../history/table.ts';
import { REJECTED, type Model } from '../models/model.ts';
import { createReplay } from '../models/replay.ts';
import type { Budget, Progress } from '../verdict.ts';
import { Phrases } from './phrases.ts';
import { countReplayedOpsPerYield } from './verify-witness.ts';

/** Describes where an undecided search stopped. The model's reason must fit in the grace period. */
export function* describeProgress(
  table: Table,
  model: Model,
  budget: Budget,
  { provenRank, furthest }: Undecided,
): Generator<Slice, Progress> {
  const { events, completed: completions } = table;
  let completionsProven = 0;
  let rank = 0;
  for (; rank < events.length; rank++) {
    if (((events[rank] as number) & 1) === 0) continue;
    if (rank >= provenRank) break;
    completionsProven++;
  }
  if (provenRank === 0 || rank === events.length) return { completions, completionsProven };
  const operation = table.operation((events[rank] as number) >>> 1);
  const grace = withGrace(budget);
  const explained =
    furthest && (yield* within(grace, explainRejection(table, model, grace, furthest, operation)));
  return { completions, completionsProven, stoppedAt: { operation, rejection: explained?.result } };
}

function* explainRejection(
  table: Table,
  model: Model,
  budget: Budget,
  order: FurthestOrder,
  operation: Operation,
): Generator<Slice, string | undefined> {
  const state = order.state === undefined ? yield* replay(table, model, order.rows()) : order.state;
  yield 'running';
  try {
    if (new MeteredModel(model, budget).step(state, operation) !== REJECTED) return undefined;
  } catch (error) {
    if (error instanceof BudgetExceededError) return undefined;
    throw error;
  }
  yield 'running';
  return new Phrases(table.columns).ofModel(model.explainRejection(state, operation), model);
}

function* replay(table: Table, model: Model, rows: Int32Array): Generator<Slice, Json> {
  const cursor = new Cursor(table.columns);
  const object = createReplay(model);
  const sliceSize = countReplayedOpsPerYield(model);
  for (let i = 0; i < rows.length; i++) {
    if (i % sliceSize === 0) yield 'running';
    object.apply(cursor.at(rows[i] as number));
  }
  return object.state();
}
