import { defined } from '../assert.ts';
import type { LegalOrder, Decision, NotLinearizable } from '../engines/decision.ts';
import { compileSearchProblem, operationsToRows } from '../engines/wgl/problem.ts';
import { BudgetExceededError, MeteredModel } from '../engines/metered-model.ts';
import { GRACE_NS, withGrace, within, type Slice } from '../engines/run.ts';
import { unknownDecision } from '../engines/wgl/slots.ts';
import { WglSearch } from '../engines/wgl/wgl.ts';
import type { Json, Operation } from '../history/history.ts';
import { sameJson } from '../history/json.ts';
import { lowerBound } from '../lower-bound.ts';
import { REJECTED, type Model } from '../models/model.ts';
import { formatTruncatedValue } from '../models/register.ts';
import { Cursor, type Table } from '../history/table.ts';
import { SHOWN_LINEARIZED_OPS_MAX, type Budget, type Candidate, type Stuck } from '../verdict.ts';
import { WorkBudget } from './work-budget.ts';
import { Phrases } from './phrases.ts';
import { formatOnlyFailedWriters } from './failed-writes.ts';
import { replayOrder, replayOrderTail, type OrderTail } from './recent/order-tail.ts';
import { takeHistoryPrefix } from './prefix.ts';
import { asOpen } from './weakening.ts';
import { tightenContainerRefutation } from './container-refutation.ts';
import { FullKeyHistory } from './full-key-history.ts';

const LISTED_CONCURRENT_OPS_MAX = 50;
/** Past this many events, optional details are skipped: other final states and unwritten values. */
const DETAILED_PREFIX_EVENTS_MAX = 40_000;

export interface LocatedViolation extends Stuck {
  /** Undefined if the budget ran out before a legal order of the earlier operations was found. */
  readonly tail: OrderTail | undefined;
}

/**
 * Finds where a history stops being linearizable. Every prefix of a linearizable history is
 * linearizable, so there is a first completion after which no legal order exists, and bisection
 * finds it. The operation that completes there is the *stuck* operation. The result does not depend
 * on an engine's search order.
 *
 * @param table - the non-linearizable history of one object
 * @param refuted - the engine's bounds on the location. If they are exact, no prefix is decided
 *   again.
 */
export function* locateFirstViolation(
  table: Table,
  model: Model,
  budget: Budget,
  { byRank: provedBy, conflict, orderBefore, orderTable, provenRank = 0 }: ViolationRankBounds,
): Generator<Slice, LocatedViolation> {
  const effort = WorkBudget.forBisection(budget, table.size);
  const context = { table, model, effort };
  if (provedBy !== undefined && orderBefore !== undefined) {
    const states = yield* sampleFinalStates(table, provedBy + 1, model, budget);
    const order = { table: orderTable ?? table, rows: orderBefore() };
    return yield* describeStuckOperation(context, provedBy, order, states);
  }
  const completions = completionRanks(table);
  const rankOfCompletion = (count: number): number =>
    defined(completions[count - 1], 'a non-linearizable history has no completion');
  function* decidePrefix(count: number): Generator<Slice, { prefix: Table; decided: Decision }> {
    if (effort.isPastGracePeriod) return { prefix: table, decided: unknownDecision('time') };
    const prefix = takeHistoryPrefix(table, rankOfCompletion(count) + 1, model);
    return { prefix, decided: yield* effort.checkHistory(prefix, model) };
  }
  // Invariant: the first `low` completions are linearizable (see `order`), the first `high` are
  // not.
  const bound = provedBy && (yield* tightenContainerRefutation(context, provedBy, conflict));
  let high = bound === undefined ? completions.length : completions.indexOf(bound) + 1;
  const proven = lowerBound(completions, (rank) => rank < provenRank);
  let low = Math.min(proven, high - 1);
  let order: LegalOrder | undefined;
  // An engine's own refutation usually ends at the first violation, so try just before it.
  // Otherwise double the prefix each time, because longer prefixes cost more.
  let middle = provedBy === undefined ? low + 1 : high - 1;
  while (high - low > 1) {
    const { prefix, decided } = yield* decidePrefix(middle);
    if (decided.type === 'unknown') {
      const stuck = yield* describeStuckOperation(context, rankOfCompletion(high), order, []);
      return { ...stuck, isExact: false };
    }
    if (decided.type === 'linearizable') {
      low = middle;
      order = { table: prefix, rows: decided.order };
    } else {
      high = middle;
    }
    middle = Math.min(Math.max(low * 2, low + 1), (low + high) >>> 1);
    if (middle <= low) middle = (low + high) >>> 1;
  }
  if (order === undefined && low > 0) {
    // This prefix is known to be linearizable, but its order is still missing.
    const { prefix, decided } = yield* decidePrefix(low);
    if (decided.type === 'linearizable') order = { table: prefix, rows: decided.order };
  }
  const rank = rankOfCompletion(high);
  const states = yield* sampleFinalStates(table, rank + 1, model, budget);
  return yield* describeStuckOperation(context, rank, order, states);
}

/** An engine's bounds on where the history stops being linearizable. */
type ViolationRankBounds = Pick<NotLinearizable, 'byRank' | 'orderBefore' | 'provenRank'> &
  Partial<Pick<NotLinearizable, 'conflict' | 'orderTable'>>;

function completionRanks(table: Table): Int32Array {
  const ranks = new Int32Array(table.completed);
  let next = 0;
  for (let rank = 0; rank < table.events.length; rank++) {
    if (((table.events[rank] as number) & 1) === 1) ranks[next++] = rank;
  }
  return ranks;
}

/** Samples the states in which legal orders of all but the last completion end. */
function* sampleFinalStates(
  table: Table,
  end: number,
  model: Model,
  budget: Budget,
): Generator<Slice, readonly Json[]> {
  if (end > DETAILED_PREFIX_EVENTS_MAX || budget.now() >= budget.deadlineNs + GRACE_NS) return [];
  const prefix = takeHistoryPrefix(table, end, model);
  const problem = compileSearchProblem(prefix, model, new MeteredModel(model, withGrace(budget)));
  let search: WglSearch;
  try {
    search = new WglSearch(problem, { isLookingAhead: false });
    // These states are only illustrative, so the search is short. Computed states make steps slowest.
    const steps = problem.values === undefined ? 50 : 2_000;
    for (let slice = 0; slice < 5; slice++) {
      if (search.runSteps(steps) !== undefined || budget.now() > budget.deadlineNs) break;
      if (search.bytes > budget.memoryBytesMax) break;
      yield 'running';
    }
  } catch (error) {
    if (error instanceof BudgetExceededError) return [];
    throw error;
  }
  const states: Json[] = [];
  for (const order of search.sampleOrdersByFinalState) {
    const linearization = { table: prefix, rows: operationsToRows(problem, order) };
    const replayed = yield* within(withGrace(budget), replayOrder(linearization, model));
    if (replayed !== undefined) states.push(replayed.result);
  }
  return states;
}

/** @param rank - the stuck operation's completion. Operations that complete later are pending. */
export function* describeStuckOperation(
  { table, model, effort }: { table: Table; model: Model; effort: WorkBudget },
  rank: number,
  found: LegalOrder | undefined,
  finalStates: readonly Json[],
): Generator<Slice, LocatedViolation> {
  const row = (table.events[rank] as number) >>> 1;
  const operation = table.operation(row);
  const phrases = new Phrases(table.columns);
  const reached = found && (yield* effort.runWithinGracePeriod(replayOrderTail(found, model)));
  const order = reached === undefined ? undefined : found;
  const state = reached === undefined ? model.initial : reached.state;
  // Without an order, the state is known only if no operation had completed earlier.
  const isKnown =
    order !== undefined ||
    table.events.findIndex((event) => (event & 1) === 1) === table.return[row];
  const reject = (each: Operation): string | undefined =>
    isKnown && !effort.isPastGracePeriod && model.step(state, each) === REJECTED
      ? phrases.ofModel(model.explainRejection(state, each), model)
      : undefined;
  const states = [state, ...finalStates].filter(
    (each, i, all) => all.findIndex((other) => sameJson(each, other)) === i,
  );
  yield 'running';
  return {
    operation,
    isExact: true,
    placed: order?.rows.length ?? 0,
    order: order ? [...rowsToIds(order.table, order.rows.subarray(-SHOWN_LINEARIZED_OPS_MAX))] : [],
    state,
    rejection: reject(operation),
    states,
    candidates: yield* describeConcurrentOps(findConcurrentOps(table, row, model), order, reject),
    note: explainUnwrittenValue(table, row, model, phrases),
    tail: reached ?? (isKnown ? { steps: [], state, isPlacedEarlier: () => false } : undefined),
  };
}

/** Returns the operations concurrent with the stuck one. Later completions count as pending. */
function findConcurrentOps(table: Table, row: number, model: Model): readonly Operation[] {
  const { invoke, return: returns } = table;
  const end = returns[row] as number;
  const concurrent: Operation[] = [];
  const begin = invoke[row] as number;
  for (let each = lowerBound(invoke, (rank) => rank <= end) - 1; each >= 0; each--) {
    if ((returns[each] as number) < begin || each === row) continue;
    if (concurrent.length === LISTED_CONCURRENT_OPS_MAX) break;
    const operation = table.operation(each);
    const isOpen = (returns[each] as number) > end;
    if (!isOpen) concurrent.push(operation);
    else if (!model.isReadOnly(operation)) concurrent.push(asOpen(operation));
  }
  return concurrent.reverse();
}

function* describeConcurrentOps(
  concurrent: readonly Operation[],
  order: LegalOrder | undefined,
  reject: (operation: Operation) => string | undefined,
): Generator<Slice, readonly Candidate[]> {
  const found: Candidate[] = [];
  for (const operation of concurrent) {
    const at = order?.table.rowOf(operation.id);
    const isIn = at !== undefined && order?.rows.lastIndexOf(at) !== -1;
    found.push({ operation, isPlaced: isIn, rejection: isIn ? undefined : reject(operation) });
    yield 'running';
  }
  return found;
}

/** Returns a note if the observed value was never written, or only after it was observed. */
function explainUnwrittenValue(
  table: Table,
  row: number,
  model: Model,
  phrases: Phrases,
): string | undefined {
  const cursor = new Cursor(table.columns);
  const required = model.overwrite?.(cursor.at(row))?.requires;
  if (required === undefined || sameJson(required, model.initial)) return undefined;
  const end = table.return[row] as number;
  if (end > DETAILED_PREFIX_EVENTS_MAX) return undefined;
  for (let each = 0; each < table.size && (table.invoke[each] as number) < end; each++) {
    if (model.isReadOnly(cursor.at(each))) continue;
    const effect = model.overwrite?.(cursor);
    // A mutation whose effect depends on the state may have produced the value.
    if (effect === undefined) return undefined;
    if (effect.produces !== undefined && sameJson(effect.produces, required)) return undefined;
  }
  const failed = new FullKeyHistory(table, model).failedOperations(
    (each) => sameJson(model.overwrite?.(each)?.produces ?? null, required),
    { until: table.columns.return[row] as number },
  );
  return failed.length > 0
    ? formatOnlyFailedWriters(failed, phrases, formatTruncatedValue(required))
    : `no write of ${formatTruncatedValue(required)} had been invoked by then`;
}

export function rowsToIds(table: Table, rows: Int32Array): Int32Array {
  return rows.map((row) => table.id(row));
}
