import { DURABILITY_GATE } from '../../results/excuses.ts';
import type { RunResults } from '../../report/index.ts';

/** Whether a write had to survive the events of a declared loss. Runs without such an event have no value. */
export type Durability =
  | { readonly isTested: true }
  | { readonly isTested: false; readonly why: string };

export function readDurability({ outcome, gateFailures }: RunResults): Durability | undefined {
  const failure = gateFailures.find(({ gate }) => gate === DURABILITY_GATE);
  const why = outcome?.untestedDurability ?? failure?.sentence;
  if (why !== undefined) return { isTested: false, why };
  return outcome?.gatesKept?.includes(DURABILITY_GATE) === true ? { isTested: true } : undefined;
}

/** Several runs have tested durability if one of them has. */
export function mergeDurability(all: readonly (Durability | undefined)[]): Durability | undefined {
  if (all.some((one) => one?.isTested === true)) return { isTested: true };
  const untested = all.find((one) => one?.isTested === false);
  return untested && { isTested: false, why: untested.why };
}
