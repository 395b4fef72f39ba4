import type { Slice } from '../../engines/run.ts';
import type { Json } from '../../history/history.ts';
import type { Table } from '../../history/table.ts';
import { kubernetes } from '../../models/kubernetes/index.ts';
import type { Model } from '../../models/model.ts';
import type { Budget, Counterexample, Stuck } from '../../verdict.ts';
import type { CounterexampleResult } from '../minimization.ts';
import { takeHistoryPrefix } from '../prefix.ts';
import { describeStuckOperation, type LocatedViolation } from '../stuck.ts';
import { replayCounterexample } from '../verify-counterexample.ts';
import { WorkBudget } from '../work-budget.ts';
import { attempt, findDeadEnd, findFirstViolation, type FirstViolation } from './dead-end.ts';
import { FrontierSweep, listTrailRows } from './frontier.ts';
import { shrinkFromFrontier } from './shrink.ts';

/**
 * The work budgets, which grow with the slices that the verdict took. The sweep usually costs less than
 * the verdict, and its budget only stops it where an engine knew a shortcut.
 */
const SWEEP_WORK = { base: 300_000, perSlice: 100_000, perOperation: 40 } as const;
const DETAIL_WORK = { base: 180_000, perSlice: 1_000 } as const;
/** The shares of the remaining `DETAIL_WORK`. An exact location matters more than minimality. */
const LOCATION_SHARE = 0.85;
const SHRINKING_SHARE = 0.6;
const SAMPLED_STATES_MAX = 5;
/** Reports draw no more operations of a counterexample than this. */
const READABLE_OPS_MAX = 24;

export interface Refutation {
  readonly table: Table;
  readonly model: Model;
  readonly budget: Budget;
  /** The number of slices that the verdict took. */
  readonly slices: number;
}

export interface SweepEvidence {
  readonly stuck: LocatedViolation;
  readonly found: CounterexampleResult | undefined;
}

/**
 * Locates a violation and finds its counterexample in one sweep over the history, which needs only
 * `Model.step`. Returns undefined if the sweep costs much more than the verdict did.
 */
export function* collectEvidenceBySweep(
  refutation: Refutation,
): Generator<Slice, SweepEvidence | undefined> {
  const { table, model, budget, slices } = refutation;
  const { base, perSlice, perOperation } = SWEEP_WORK;
  const effort = WorkBudget.of(budget, base + perSlice * slices + perOperation * table.size);
  const deadEnd = yield* findDeadEnd(new FrontierSweep(table, model, budget), effort);
  if (deadEnd === undefined) return undefined;
  const detail = WorkBudget.of(budget, DETAIL_WORK.base + DETAIL_WORK.perSlice * slices);
  const first = yield* findFirstViolation(deadEnd, detail.subBudget(LOCATION_SHARE));
  const located = first ?? { rank: deadEnd.last.rank, frontier: deadEnd.last };
  const accused = (table.events[located.rank] as number) >>> 1;
  const found = yield* shrinkFromFrontier(deadEnd, accused, detail.subBudget(SHRINKING_SHARE));
  const replay = found && replayCounterexample(table, model, found);
  const replayed = replay && (yield* attempt(effort.runWithinGracePeriod(replay)));
  const counterexample = replayed?.isProof === true ? found : undefined;
  if (first === undefined && counterexample === undefined) return undefined;
  const stuck = yield* describeViolation({ table, model, effort }, located);
  return {
    stuck: { ...stuck, isExact: first !== undefined },
    found: counterexample && { counterexample, extended: counterexample },
  };
}

/** Replaces a missing or long counterexample if no write of the model can establish a start state. */
export function* replaceUnreadable(
  found: Counterexample | undefined,
  stuck: Stuck,
  refutation: Refutation,
): Generator<Slice, Counterexample | undefined> {
  const { model } = refutation;
  const countStrong = (counterexample: Counterexample | undefined): number =>
    counterexample?.operations.filter(({ isWeak }) => !isWeak).length ?? Infinity;
  // The explanation of a data structure names the operations of its minimal counterexample.
  if (found?.isMinimal === true && model.structure !== undefined) return found;
  // A kubernetes state contains all earlier operations, so it would summarize nothing.
  if (countStrong(found) <= READABLE_OPS_MAX || model.assign !== undefined || model === kubernetes)
    return found;
  const swept = yield* collectEvidenceBySweep(refutation);
  const other = swept?.found?.counterexample;
  const isSameViolation = swept?.stuck.operation.id === stuck.operation.id;
  return isSameViolation && countStrong(other) < countStrong(found) ? other : found;
}

function* describeViolation(
  context: { readonly table: Table; readonly model: Model; readonly effort: WorkBudget },
  { rank, frontier }: FirstViolation,
): Generator<Slice, LocatedViolation> {
  const { table, model } = context;
  const { pending, configurations } = frontier;
  const [first] = configurations;
  // A pending operation that only fits the order is left out.
  const unused = pending.filter(({ bit }) => ((first?.used ?? 0n) & bit) === 0n);
  const omitted = new Set(unused.map(({ row }) => row));
  const rows = listTrailRows(first?.trail).filter((row) => !omitted.has(row));
  const prefix = takeHistoryPrefix(table, rank, model);
  let near = 0;
  const order = Int32Array.from(rows, (row) => (near = prefix.rowOf(table.id(row), near) ?? near));
  const states = new Map<number, Json>(configurations.map((each) => [each.stateId, each.state]));
  const sample = [...states.values()].slice(0, SAMPLED_STATES_MAX);
  return yield* describeStuckOperation(context, rank, { table: prefix, rows: order }, sample);
}
