import { SECOND } from '../../lib/duration.ts';
import { soughtWith } from './planted.ts';
import { hunt, type HuntFailure, type HuntOptions } from './search.ts';

/** The result of a search for one planted bug. */
export interface DefectHunt {
  readonly defect: string;
  /** The failure, or undefined if the bug was not found within the budget. */
  readonly found: HuntFailure | undefined;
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
export async function huntDefect(
  defect: string,
  options: Omit<HuntOptions, 'seeds' | 'defect'> = {},
): Promise<DefectHunt> {
  const { ran, firstFailure, simulatedNs, cpuNs, wallNs, isInterrupted } = await hunt({
    budgetNs: BUDGET_NS,
    ...options,
    constraints: soughtWith(defect, options.constraints),
    seeds: counting(),
    defect,
  });
  return { defect, found: firstFailure, seeds: ran, simulatedNs, cpuNs, wallNs, isInterrupted };
}

function* counting(): Generator<string> {
  for (let seed = 1; ; seed++) yield String(seed);
}
