import type { Slice } from '../engines/run.ts';
import type { Model } from '../models/model.ts';
import type { Table } from '../history/table.ts';
import type { Effort } from './effort.ts';
import { Minimization, SIZE_GOOD, type Attempt, type Found } from './minimization.ts';
import { stagesOf, type Known } from './starts.ts';

/**
 * The maximum size of a reported counterexample, since a larger one is unreadable. The limit is
 * lower if the counterexample is not proven minimal.
 */
const SIZE_MAX = 2_000;
const SIZE_MAX_UNPROVED = 200;
/** A counterexample with at most this many completed operations can hardly be improved. */
const STRONG_GOOD = 4;
/** The maximum number of counterexamples per stage before the search for a smaller one moves on. */
const TRIED_MAX = 16;
/** The share of the remaining work budget that one minimization attempt may use. */
const START_SHARE = 0.5;

/**
 * Finds a small set of operations that refutes the history even if all other outcomes are treated
 * as unknown. Returns undefined if none is found within the work budget and the size limit.
 */
export function* findCounterexample(
  table: Table,
  model: Model,
  known: Known,
  effort: Effort,
): Generator<Slice, Found | undefined> {
  let best: Attempt | undefined;
  const stages = stagesOf(table, model, known);
  for (const [i, stage] of stages.entries()) {
    if (effort.isSpent || (best !== undefined && isGood(best, model))) break;
    let tried = 0;
    for (const start of yield* stage(effort)) {
      const isLast = i === stages.length - 1;
      const part = isLast ? effort : effort.part(START_SHARE);
      const found = yield* new Minimization(start, part).run();
      if (found !== undefined) {
        best = better(best, found);
        tried++;
      }
      if (effort.isSpent || tried === TRIED_MAX || (best !== undefined && isGood(best, model)))
        break;
    }
  }
  if (best === undefined || best.size > (best.isMinimal ? SIZE_MAX : SIZE_MAX_UNPROVED))
    return undefined;
  return yield* effort.complete(best.build());
}

function isGood({ isMinimal, size, strong }: Attempt, model: Model): boolean {
  if (!isMinimal) return false;
  if (size <= SIZE_GOOD) return true;
  // Some objects have no write that can summarize a prefix, so starting later saves little: every
  // element that a read of a large set returned must be added, wherever the history starts.
  return model.assign === undefined && strong <= STRONG_GOOD;
}

function better(a: Attempt | undefined, b: Attempt): Attempt {
  if (a === undefined) return b;
  if (a.isMinimal !== b.isMinimal) return a.isMinimal ? a : b;
  return b.size < a.size ? b : a;
}
