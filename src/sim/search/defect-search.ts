import { SECOND } from '../../lib/duration.ts';
import { constrainForDefect } from './planted.ts';
import { searchSeeds, type SearchFailure, type SearchOptions } from './search.ts';

/** The result of a search for one planted bug. */
export interface DefectSearchResult {
  readonly defect: string;
  /** The failure, or undefined if the bug was not found within the budget. */
  readonly found: SearchFailure | undefined;
  /** The number of seeds run, including the failing one. */
  readonly seeds: number;
  readonly simulatedNs: number;
  readonly cpuNs: number;
  readonly wallNs: number;
  readonly isInterrupted: boolean;
}

const BUDGET_NS = 60 * SECOND;

/**
 * Searches seeds 1, 2, 3, … for a planted bug until one fails.
 *
 * @param defect - a name in `DEFECTS`
 * @param options - `budgetNs` is wall-clock time and defaults to 60 s
 */
export async function searchForDefect(
  defect: string,
  options: Omit<SearchOptions, 'seeds' | 'defect'> = {},
): Promise<DefectSearchResult> {
  const { ran, firstFailure, simulatedNs, cpuNs, wallNs, isInterrupted } = await searchSeeds({
    budgetNs: BUDGET_NS,
    ...options,
    constraints: constrainForDefect(defect, options.constraints),
    seeds: allSeeds(),
    defect,
  });
  return { defect, found: firstFailure, seeds: ran, simulatedNs, cpuNs, wallNs, isInterrupted };
}

function* allSeeds(): Generator<string> {
  for (let seed = 1; ; seed++) yield String(seed);
}
