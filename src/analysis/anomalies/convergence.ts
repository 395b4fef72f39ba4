import type { Model, Operation } from '../../../checker/index.ts';
import { isLinearizable, isRead, type SearchLimits } from './relaxation.ts';
import type { KeyViolationCollector } from './violation.ts';

/** A run sends a final read that misses a write at least this many times to each node. */
export const FINAL_READ_ROUNDS_MIN = 5;

/**
 * Returns the final reads of a key if they can prove a lost write, and otherwise none. If the
 * target allows stale reads, a final read may itself be stale, so it counts only if the run
 * repeated it while waiting for the nodes to converge.
 */
export function selectConclusiveFinalReads(
  operations: readonly Operation[],
  evidence: KeyViolationCollector,
): readonly Operation[] {
  const reads = operations.filter((each) => evidence.isInFinalReads(each) && isRead(each));
  return wereRepeated(reads) || !evidence.hasWeakReads ? reads : [];
}

/** Whether the run repeated these final reads of a key while it waited for the nodes to converge. */
export function wereRepeated(finalReads: readonly Operation[]): boolean {
  const byNode = Map.groupBy(finalReads, ({ node }) => node);
  return byNode.values().some(({ length }) => length >= FINAL_READ_ROUNDS_MIN);
}

/** Whether the checker proves that no order of the mutations explains any of the reads. */
export async function doAllReadsMissWrites(
  reads: readonly Operation[],
  mutations: readonly Operation[],
  model: Model,
  limits: SearchLimits,
): Promise<boolean> {
  const distinct = new Map(reads.map((read) => [model.effectKey(read), read]));
  for (const read of distinct.values()) {
    if ((await isLinearizable([...mutations, read], model, limits)) !== false) return false;
  }
  return reads.length > 0;
}
