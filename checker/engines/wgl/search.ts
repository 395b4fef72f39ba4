import { RelaxedSearch } from './relaxed-search.ts';
import { compileProblemInSlices, operationsToRows, type SearchProblem } from './problem.ts';
import { within, type Slice } from '../run.ts';
import { unknownDecision } from './slots.ts';
import { WglSearch, type SearchResult } from './wgl.ts';
import type { Model } from '../../models/model.ts';
import type { Table } from '../../history/table.ts';
import type { Budget } from '../../verdict.ts';
import type { Decision, Engine } from '../decision.ts';

/** The general Wing-Gong-Lowe search. Given enough time, it decides every history. */
export const wglEngine: Engine = {
  name: 'wgl',
  prepare: (table, model) => (budget) => decideBySearch(table, model, budget),
};

/**
 * The search decides most linearizable histories within this many steps, since those rarely need
 * backtracking. Counting steps instead of time makes the strategy independent of the machine.
 */
const EXACT_SEARCH_STEPS_BASE = 10_000;
const EXACT_SEARCH_STEPS_PER_OPERATION = 2;

/** The number of steps between two budget checks: a few milliseconds of work. */
const STEPS_PER_BUDGET_CHECK = 2_000;
/** The number of steps between two budget checks if the model must compute each state. */
const MODEL_STEPS_PER_BUDGET_CHECK = 1_000;

/**
 * Runs the search. If it does not finish quickly and there are crashed operations, a second search
 * alternates with it. The first counts crashed operations exactly and is good at finding witnesses.
 * The second uses relaxed counting and is good at refuting.
 */
export function* decideBySearch(
  table: Table,
  model: Model,
  budget: Budget,
): Generator<Slice, Decision> {
  const problem = (yield* within(budget, compileProblemInSlices(table, model)))?.result;
  if (problem === undefined) return unknownDecision('time');
  const isCounting = problem.values !== undefined && problem.crashedRuns.length > 0;
  const share = isCounting ? budget.memoryBytesMax / 2 : budget.memoryBytesMax;
  const search = new WglSearch(problem, { memoryBytesMax: share });
  const steps = problem.space === undefined ? STEPS_PER_BUDGET_CHECK : MODEL_STEPS_PER_BUDGET_CHECK;
  const relaxAfterSteps = EXACT_SEARCH_STEPS_BASE + EXACT_SEARCH_STEPS_PER_OPERATION * problem.size;
  let relaxed: RelaxedSearch | undefined;
  for (;;) {
    const result = search.runSteps(steps) ?? relaxed?.runSteps(steps);
    if (result !== undefined) return searchResultToDecision(problem, search, result);
    if (isCounting && search.visitedConfigurationCount >= relaxAfterSteps)
      relaxed ??= new RelaxedSearch(problem, share);
    const bytes = search.bytes + (relaxed?.bytes ?? 0);
    const provenRank = provenPrefixEnd(problem, search);
    if (bytes > budget.memoryBytesMax) return unknownDecision('memory', provenRank);
    if (budget.now() >= budget.deadlineNs) return unknownDecision('time', provenRank);
    yield 'running';
  }
}

function searchResultToDecision(
  problem: SearchProblem,
  search: WglSearch,
  result: SearchResult,
): Decision {
  if (result.type === 'linearizable') {
    return { type: 'linearizable', order: operationsToRows(problem, result.order) };
  }
  const provenRank = provenPrefixEnd(problem, search);
  if (result.type === 'unknown') return unknownDecision(result.reason, provenRank);
  const refuted = { type: 'not-linearizable' } as const;
  if (search.unsatisfiableOp !== undefined) {
    // No operation produces the state that this one requires, so it refutes the history on its own.
    const row = problem.rows[search.unsatisfiableOp] as number;
    return { ...refuted, byRank: problem.return[search.unsatisfiableOp], conflict: [row] };
  }
  // The shortest non-linearizable prefix may end after `provenRank`. The search uses the results of
  // later completions, which may rule out orders that a shorter prefix still allows.
  return { ...refuted, byRank: undefined, conflict: undefined, provenRank };
}

/** Returns the rank up to which the search has proven the history linearizable. */
function provenPrefixEnd(problem: SearchProblem, search: WglSearch): number {
  const blocked = search.blockedOperation;
  return blocked === undefined ? 0 : (problem.return[blocked] as number);
}
