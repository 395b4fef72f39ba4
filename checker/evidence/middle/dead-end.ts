import { BudgetExceededError } from '../../engines/metered-model.ts';
import type { Slice } from '../../engines/run.ts';
import { ModelFault } from '../../models/own-model-contract.ts';
import type { WorkBudget } from '../work-budget.ts';
import type { Frontier, FrontierSweep } from './frontier.ts';

/** The number of frontiers before the dead end that are kept as places to start from. */
const RECENT_FRONTIERS_MAX = 128;

/** The first completion that no legal order gets past, given the results of all operations. */
export interface DeadEnd {
  readonly sweep: FrontierSweep;
  /** The frontier before that completion. */
  readonly last: Frontier;
  /** Earlier frontiers, ascending. The first precedes all completed operations pending in `last`. */
  readonly recent: readonly Frontier[];
}

/** The completion that ends the shortest non-linearizable prefix. */
export interface FirstViolation {
  readonly rank: number;
  /** The legal orders of the prefix before that completion. */
  readonly frontier: Frontier;
}

/** Returns undefined if the budget runs out, or if an unreliable model now accepts the history. */
export function* findDeadEnd(
  sweep: FrontierSweep,
  effort: WorkBudget,
): Generator<Slice, DeadEnd | undefined> {
  const { table, initial } = sweep;
  const recent = [initial];
  const visit = (frontier: Frontier): void => {
    if (recent.push(frontier) > RECENT_FRONTIERS_MAX) recent.shift();
  };
  const end = table.events.length;
  const last = yield* attempt(sweep.advance(initial, { end, effort, visit }));
  if (last === undefined || last.rank === end) return undefined;
  const oldest = last.pending.find(({ isWeak }) => !isWeak)?.row ?? 0;
  const invoked = table.invoke[oldest] as number;
  if (recent.some(({ rank }) => rank <= invoked)) return { sweep, last, recent };
  const early = yield* attempt(sweep.advance(initial, { end: invoked, effort }));
  return early && { sweep, last, recent: [early, ...recent] };
}

/**
 * Finds the first violation. It may follow the dead end, because a prefix lacks the results of the
 * operations that are pending at its end. Returns undefined if the budget runs out.
 */
export function* findFirstViolation(
  { sweep, last, recent }: DeadEnd,
  effort: WorkBudget,
): Generator<Slice, FirstViolation | undefined> {
  const { table } = sweep;
  let legal: Frontier | undefined;
  for (let rank = last.rank; rank < table.events.length; rank++) {
    if (((table.events[rank] as number) & 1) === 0) continue;
    const isWeak = (row: number): boolean => (table.return[row] as number) > rank;
    // A frontier depends on the results of its pending operations.
    const from = recent.findLast(({ pending }) =>
      pending.every((each) => each.isWeak || !isWeak(each.row)),
    );
    const reached =
      from && (yield* attempt(sweep.advance(from, { end: rank + 1, effort, isWeak })));
    if (reached === undefined) return undefined;
    if (reached.rank <= rank) return { rank, frontier: legal ?? reached };
    legal = reached;
  }
  return undefined;
}

/**
 * Returns undefined if the work exceeds its budget or the model fails. Weakened operations lead to
 * states that the verdict did not need, so a failure there must not replace the verdict.
 */
export function* attempt<T>(work: Generator<Slice, T>): Generator<Slice, T | undefined> {
  try {
    return yield* work;
  } catch (error) {
    if (error instanceof BudgetExceededError || error instanceof ModelFault) return undefined;
    throw error;
  }
}
