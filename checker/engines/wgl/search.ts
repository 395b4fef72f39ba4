import { RelaxedSearch } from './relaxed-search.ts';
import { SearchPortfolio } from './portfolio.ts';
import { collectRowEffects, compileOverwriteModel } from './problem.ts';
import { furthestOrderOf, provenPrefixEnd, searchResultToDecision } from './search-result.ts';
import { within, type Slice } from '../run.ts';
import { unknownDecision } from './slots.ts';
import { WglSearch } from './wgl.ts';
import type { Model } from '../../models/model.ts';
import type { Table } from '../../history/table.ts';
import type { Decision, Engine, EngineBudget } from '../decision.ts';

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

/**
 * Runs the search. If it does not finish quickly and there are crashed operations, a second search
 * alternates with it. The first counts crashed operations exactly and is good at finding witnesses.
 * The second uses relaxed counting and is good at refuting. If effects depend on the state,
 * `SearchPortfolio` decides instead.
 */
export function* decideBySearch(
  table: Table,
  model: Model,
  budget: EngineBudget,
): Generator<Slice, Decision> {
  const effects = collectRowEffects(table, model);
  if (effects === undefined) return yield* new SearchPortfolio(table, model, budget).decide();
  const problem = (yield* within(budget, compileOverwriteModel(table, model, effects)))?.result;
  if (problem === undefined) return unknownDecision('time');
  const isCounting = problem.crashedRuns.length > 0;
  const share = isCounting ? budget.memoryBytesMax / 2 : budget.memoryBytesMax;
  const search = new WglSearch(problem, { memoryBytesMax: share });
  const relaxAfterSteps = EXACT_SEARCH_STEPS_BASE + EXACT_SEARCH_STEPS_PER_OPERATION * problem.size;
  let relaxed: RelaxedSearch | undefined;
  const giveUp = (reason: 'time' | 'memory'): Decision =>
    unknownDecision(reason, provenPrefixEnd(problem, search), furthestOrderOf(problem, search));
  for (;;) {
    const result =
      search.runSteps(STEPS_PER_BUDGET_CHECK) ?? relaxed?.runSteps(STEPS_PER_BUDGET_CHECK);
    if (result !== undefined) return searchResultToDecision(problem, search, result);
    if (isCounting && search.visitedConfigurationCount >= relaxAfterSteps)
      relaxed ??= new RelaxedSearch(problem, share);
    const bytes = search.bytes + (relaxed?.bytes ?? 0);
    if (bytes > budget.memoryBytesMax) return giveUp('memory');
    if (budget.now() >= budget.deadlineNs) return giveUp('time');
    yield 'running';
  }
}
