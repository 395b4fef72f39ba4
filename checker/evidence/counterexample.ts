import type { Slice } from '../engines/run.ts';
import type { Model } from '../models/model.ts';
import type { Table } from '../history/table.ts';
import type { WorkBudget } from './work-budget.ts';
import {
  CounterexampleMinimizer,
  SMALL_COUNTEREXAMPLE_OPS_MAX,
  type CounterexampleCandidate,
  type CounterexampleResult,
} from './minimization.ts';
import { listMinimizerInputSources, type CounterexampleSearchHints } from './starting-points.ts';

/** Larger counterexamples are unreadable and are not reported. */
const MINIMAL_RESULT_OPS_MAX = 2_000;
const NON_MINIMAL_RESULT_OPS_MAX = 200;
/** A counterexample with at most this many completed operations can hardly be improved. */
const GOOD_ENOUGH_COMPLETED_OPS_MAX = 4;
/** The maximum number of counterexamples per stage before the search for a smaller one moves on. */
const MINIMIZE_ATTEMPTS_MAX = 16;
/** The share of the remaining work budget that one minimization attempt may use. */
const ATTEMPT_BUDGET_SHARE = 0.5;

/**
 * Finds a small set of operations that refutes the history even if all other outcomes are treated
 * as unknown. Returns undefined if none is found within the work budget and the size limit.
 */
export function* findCounterexample(
  table: Table,
  model: Model,
  known: CounterexampleSearchHints,
  effort: WorkBudget,
): Generator<Slice, CounterexampleResult | undefined> {
  let best: CounterexampleCandidate | undefined;
  const isDone = (): boolean =>
    effort.isExhausted || (best !== undefined && isCandidateGoodEnough(best, model));
  const stages = listMinimizerInputSources(table, model, known);
  for (const [i, stage] of stages.entries()) {
    if (isDone()) break;
    let tried = 0;
    for (const start of yield* stage(effort)) {
      const isLast = i === stages.length - 1;
      const part = isLast ? effort : effort.subBudget(ATTEMPT_BUDGET_SHARE);
      const found = yield* new CounterexampleMinimizer(start, part).minimize();
      if (found !== undefined) {
        best = pickBetterCandidate(best, found);
        tried++;
      }
      if (isDone() || tried === MINIMIZE_ATTEMPTS_MAX) break;
    }
  }
  if (best === undefined) return undefined;
  if (best.size > (best.isMinimal ? MINIMAL_RESULT_OPS_MAX : NON_MINIMAL_RESULT_OPS_MAX))
    return undefined;
  return yield* effort.runWithinGracePeriod(best.build());
}

function isCandidateGoodEnough(
  { isMinimal, size, strong }: CounterexampleCandidate,
  model: Model,
): boolean {
  if (!isMinimal) return false;
  if (size <= SMALL_COUNTEREXAMPLE_OPS_MAX) return true;
  // Some objects have no write that can summarize a prefix, so starting later saves little: every
  // element that a read of a large set returned must be added, wherever the history starts.
  return model.assign === undefined && strong <= GOOD_ENOUGH_COMPLETED_OPS_MAX;
}

function pickBetterCandidate(
  a: CounterexampleCandidate | undefined,
  b: CounterexampleCandidate,
): CounterexampleCandidate {
  if (a === undefined) return b;
  if (a.isMinimal !== b.isMinimal) return a.isMinimal ? a : b;
  return b.size < a.size ? b : a;
}
