import type { Slice } from '../engines/run.ts';
import type { Model } from '../models/model.ts';
import type { Table } from '../history/table.ts';
import type { WorkBudget } from './work-budget.ts';
import {
  CounterexampleMinimizer,
  OPERATIONS_PER_SCREEN,
  type CounterexampleCandidate,
  type CounterexampleResult,
} from './minimization.ts';
import { listStartStrategies, type ViolationFacts } from './starting-points.ts';

/**
 * The maximum size of a reported counterexample, since a larger one is unreadable. The limit is
 * lower if the counterexample is not proven minimal.
 */
const COUNTEREXAMPLE_SIZE_MAX = 2_000;
const NON_MINIMAL_SIZE_MAX = 200;
/** A counterexample with at most this many completed operations can hardly be improved. */
const GOOD_STRONG_COUNT = 4;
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
  known: ViolationFacts,
  effort: WorkBudget,
): Generator<Slice, CounterexampleResult | undefined> {
  let best: CounterexampleCandidate | undefined;
  const stages = listStartStrategies(table, model, known);
  for (const [i, stage] of stages.entries()) {
    if (effort.isExhausted || (best !== undefined && isCandidateGoodEnough(best, model))) break;
    let tried = 0;
    for (const start of yield* stage(effort)) {
      const isLast = i === stages.length - 1;
      const part = isLast ? effort : effort.subBudget(ATTEMPT_BUDGET_SHARE);
      const found = yield* new CounterexampleMinimizer(start, part).run();
      if (found !== undefined) {
        best = pickBetterCandidate(best, found);
        tried++;
      }
      if (
        effort.isExhausted ||
        tried === MINIMIZE_ATTEMPTS_MAX ||
        (best !== undefined && isCandidateGoodEnough(best, model))
      )
        break;
    }
  }
  if (
    best === undefined ||
    best.size > (best.isMinimal ? COUNTEREXAMPLE_SIZE_MAX : NON_MINIMAL_SIZE_MAX)
  )
    return undefined;
  return yield* effort.complete(best.build());
}

function isCandidateGoodEnough(
  { isMinimal, size, strong }: CounterexampleCandidate,
  model: Model,
): boolean {
  if (!isMinimal) return false;
  if (size <= OPERATIONS_PER_SCREEN) return true;
  // Some objects have no write that can summarize a prefix, so starting later saves little: every
  // element that a read of a large set returned must be added, wherever the history starts.
  return model.assign === undefined && strong <= GOOD_STRONG_COUNT;
}

function pickBetterCandidate(
  a: CounterexampleCandidate | undefined,
  b: CounterexampleCandidate,
): CounterexampleCandidate {
  if (a === undefined) return b;
  if (a.isMinimal !== b.isMinimal) return a.isMinimal ? a : b;
  return b.size < a.size ? b : a;
}
