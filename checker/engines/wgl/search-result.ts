import type { Decision, FurthestOrder } from '../decision.ts';
import { operationsToRows, type SearchProblem } from './problem.ts';
import { unknownDecision } from './slots.ts';
import type { SearchResult, WglSearch } from './wgl.ts';

export function searchResultToDecision(
  problem: SearchProblem,
  search: WglSearch,
  result: SearchResult,
): Decision {
  if (result.type === 'linearizable') {
    return { type: 'linearizable', order: operationsToRows(problem, result.order) };
  }
  const provenRank = provenPrefixEnd(problem, search);
  if (result.type === 'unknown')
    return unknownDecision(result.reason, provenRank, furthestOrderOf(problem, search));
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

/** Returns the order that ends at `provenPrefixEnd`. It is built only on demand. */
export function furthestOrderOf(problem: SearchProblem, search: WglSearch): FurthestOrder {
  return { rows: () => operationsToRows(problem, search.deepestProgress?.order ?? []) };
}

/** Returns the rank up to which the search has proven the history linearizable. */
export function provenPrefixEnd(problem: SearchProblem, search: WglSearch): number {
  const blocked = search.blockedOperation;
  return blocked === undefined ? 0 : (problem.return[blocked] as number);
}
