import { LooseSearch } from './loosely.ts';
import { compileInSlices, rowsOf, type Problem } from './problem.ts';
import { within, type Slice } from '../run.ts';
import { Search, type SearchResult } from './wgl.ts';
import type { Model } from '../../models/model.ts';
import type { Table } from '../../history/table.ts';
import type { Budget, UnknownReason } from '../../verdict.ts';
import type { Decision, Engine } from '../decision.ts';

/** The general search. It decides every history if it has enough time. */
export const wgl: Engine = {
  name: 'wgl',
  prepare: (table, model) => (budget) => decideBySearch(table, model, budget),
};

/**
 * The number of steps in which the search decides most legal histories, however long they are,
 * because it seldom has to backtrack. This counts steps and not time, so that the way to a verdict
 * does not depend on the machine.
 */
function luckySteps(operations: number): number {
  return LUCKY_STEPS + LUCKY_STEPS_PER_OPERATION * operations;
}

const LUCKY_STEPS = 10_000;
const LUCKY_STEPS_PER_OPERATION = 2;

/** Steps between two checks of the budget. They take a few milliseconds. */
const STEPS_PER_SLICE = 2_000;
/** Steps are slower if each state has to be computed, so there are fewer in a slice. */
const STEPS_PER_SLICE_OF_STATES = 1_000;

/**
 * Runs the search. If it is not done after its first slices and there are crashed operations, a
 * second search takes turns with it. The first one counts crashed operations exactly and is good at
 * finding legal orders. The second one counts them loosely and is good at showing that none exists.
 */
function* decideBySearch(table: Table, model: Model, budget: Budget): Generator<Slice, Decision> {
  const problem = (yield* within(budget, compileInSlices(table, model)))?.result;
  if (problem === undefined) return { type: 'unknown', reason: 'time', provenRank: 0 };
  const isCounting = problem.values !== undefined && problem.crashedRuns.length > 0;
  const share = isCounting ? budget.memoryBytesMax / 2 : budget.memoryBytesMax;
  const search = new Search(problem, { memoryBytesMax: share });
  const steps = problem.space === undefined ? STEPS_PER_SLICE : STEPS_PER_SLICE_OF_STATES;
  const lucky = luckySteps(problem.size);
  let loose: LooseSearch | undefined;
  for (;;) {
    const result = search.advance(steps) ?? loose?.advance(steps);
    if (result !== undefined) return decisionOf(problem, search, result);
    if (isCounting && search.steps >= lucky) loose ??= new LooseSearch(problem, share);
    const bytes = search.bytes + (loose?.bytes ?? 0);
    if (bytes > budget.memoryBytesMax) return gaveUp(problem, search, 'memory');
    if (budget.now() >= budget.deadlineNs) return gaveUp(problem, search, 'time');
    yield 'running';
  }
}

function decisionOf(problem: Problem, search: Search, result: SearchResult): Decision {
  if (result.type === 'linearizable') {
    return { type: 'linearizable', order: rowsOf(problem, result.order) };
  }
  if (result.type === 'unknown') return gaveUp(problem, search, result.reason);
  const refuted = { type: 'not-linearizable' } as const;
  if (search.orphan !== undefined) {
    // No operation produces the state that this one requires. So it refutes the history by itself.
    const row = problem.rows[search.orphan] as number;
    return { ...refuted, byRank: problem.return[search.orphan], conflict: [row] };
  }
  // The first completion that refutes may be later than this rank. The search already knows the
  // results of later completions, and these may rule out orders that the history up to an earlier
  // completion still allows.
  const provenRank = provenBy(problem, search);
  return { ...refuted, byRank: undefined, conflict: undefined, provenRank };
}

function gaveUp(problem: Problem, search: Search, reason: UnknownReason): Decision {
  return { type: 'unknown', reason, provenRank: provenBy(problem, search) };
}

/** The history is proven legal up to the return of the operation that no branch could place. */
function provenBy(problem: Problem, search: Search): number {
  const { blocked } = search;
  return blocked === undefined ? 0 : (problem.return[blocked] as number);
}
