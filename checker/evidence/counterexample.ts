import type { Slice } from '../engines/run.ts';
import type { Model } from '../models/model.ts';
import type { Table } from '../history/table.ts';
import type { Effort } from './effort.ts';
import { Minimization, SIZE_GOOD, type Attempt, type Found } from './minimization.ts';
import { stagesOf, type Known } from './starts.ts';

/**
 * Larger counterexamples are not reported, because nobody would read them. The limit is lower if it
 * is not proven that all operations are needed.
 */
const SIZE_MAX = 2_000;
const SIZE_MAX_UNPROVED = 200;
/** A counterexample with so few completed operations can hardly be improved. */
const STRONG_GOOD = 4;
/** How many attempts may lead to a counterexample before the search for smaller ones ends. */
const TRIED_MAX = 16;
/** The share of the remaining effort for one attempt to find a counterexample. */
const START_SHARE = 0.5;

/**
 * Finds a few operations that refute the history even if the outcome of every other operation
 * counts as unknown.
 *
 * @param known - what is known about the refutation of this table
 * @returns undefined when none that is small enough to report was found with the given effort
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
  // Some objects have no write that could sum up what happened before. A later starting point then
  // leaves out little: the elements that a read of a large set returned were all added, whenever
  // the history begins.
  return model.assign === undefined && strong <= STRONG_GOOD;
}

function better(a: Attempt | undefined, b: Attempt): Attempt {
  if (a === undefined) return b;
  if (a.isMinimal !== b.isMinimal) return a.isMinimal ? a : b;
  return b.size < a.size ? b : a;
}
