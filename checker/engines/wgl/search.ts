import { LooseSearch } from './loosely.ts';
import { compileInSlices, rowsOf, type Problem } from './problem.ts';
import { within, type Slice } from '../run.ts';
import { Search, type SearchResult } from './wgl.ts';
import type { Model } from '../../models/model.ts';
import type { Table } from '../../history/table.ts';
import type { Budget, UnknownReason } from '../../verdict.ts';
import type { Decision, Engine } from '../decision.ts';

/** The general Wing-Gong-Lowe search. Given enough time, it decides every history. */
export const wgl: Engine = {
  name: 'wgl',
  prepare: (table, model) => (budget) => decideBySearch(table, model, budget),
};

/**
 * Returns the number of steps within which the search decides most linearizable histories, since
 * those rarely need backtracking. Counting steps instead of time makes the strategy independent of
 * the machine.
 */
function luckySteps(operations: number): number {
  return LUCKY_STEPS + LUCKY_STEPS_PER_OPERATION * operations;
}

const LUCKY_STEPS = 10_000;
const LUCKY_STEPS_PER_OPERATION = 2;

/** The number of steps between two budget checks: a few milliseconds of work. */
const STEPS_PER_SLICE = 2_000;
/** The number of steps between two budget checks if the model must compute each state. */
const STEPS_PER_SLICE_OF_STATES = 1_000;

/**
 * Runs the search. If it does not finish quickly and there are crashed operations, a second search
 * alternates with it. The first counts crashed operations exactly and is good at finding witnesses.
 * The second uses relaxed counting and is good at refuting.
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
    // No operation produces the state that this one requires, so it refutes the history on its own.
    const row = problem.rows[search.orphan] as number;
    return { ...refuted, byRank: problem.return[search.orphan], conflict: [row] };
  }
  // The shortest non-linearizable prefix may end after this rank. The search uses the results of
  // later completions, which may rule out orders that a shorter prefix still allows.
  const provenRank = provenBy(problem, search);
  return { ...refuted, byRank: undefined, conflict: undefined, provenRank };
}

function gaveUp(problem: Problem, search: Search, reason: UnknownReason): Decision {
  return { type: 'unknown', reason, provenRank: provenBy(problem, search) };
}

/** Returns the rank up to which the search has proven the history linearizable. */
function provenBy(problem: Problem, search: Search): number {
  const { blocked } = search;
  return blocked === undefined ? 0 : (problem.return[blocked] as number);
}
