import type { Model, Operation } from '../../../checker/index.ts';
import { findWritesMissedByAll } from './missed-writes.ts';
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
  return wereRepeated(reads) || !evidence.mayFinalReadsBeStale ? reads : [];
}

/** Whether the run repeated these final reads of a key while it waited for the nodes to converge. */
export function wereRepeated(finalReads: readonly Pick<Operation, 'node'>[]): boolean {
  const byNode = Map.groupBy(finalReads, ({ node }) => node);
  return byNode.values().some(({ length }) => length >= FINAL_READ_ROUNDS_MIN);
}

/** The interval in which the reads that count as final were invoked. */
export interface FinalReadsInterval {
  /** Infinity if the run had no final reads. */
  readonly finalReadsNs: number;
  /** By default, the end of the run. */
  readonly finalReadsEndNs?: number | undefined;
}

/** @param auditRoundsNs - the starts of the rounds that followed the first final reads */
export function listFinalRounds(
  finalReadsNs: number,
  auditRoundsNs: readonly number[] = [],
): readonly FinalReadsInterval[] {
  return [finalReadsNs, ...auditRoundsNs].map((startNs, i) => ({
    finalReadsNs: startNs,
    finalReadsEndNs: auditRoundsNs[i],
  }));
}

export function isInvokedIn(
  { finalReadsNs, finalReadsEndNs = Infinity }: FinalReadsInterval,
  { invokeTime }: Pick<Operation, 'invokeTime'>,
): boolean {
  return invokeTime >= finalReadsNs && invokeTime < finalReadsEndNs;
}

/**
 * Chooses the round of an audit whose reads of a key count as its final reads: one that misses a
 * write. The write is then lost, even if another leader or an earlier round has returned it.
 */
export function chooseFinalRound(
  operations: readonly Operation[],
  rounds: readonly FinalReadsInterval[],
  model: Model,
): FinalReadsInterval | undefined {
  const reads = operations.filter((each) => each.outcome === 'ok' && isRead(each));
  const assessed = rounds.map((round) => {
    const own = reads.filter((read) => isInvokedIn(round, read));
    const missesWrite = findWritesMissedByAll(own, operations, model).length > 0;
    return { round, missesWrite, isRepeated: wereRepeated(own) };
  });
  // For some models, only the repetition shows that the run found a write missing.
  const chosen =
    assessed.find(({ missesWrite, isRepeated }) => missesWrite && isRepeated) ??
    assessed.findLast(({ isRepeated }) => isRepeated) ??
    assessed.findLast(({ missesWrite }) => missesWrite);
  return chosen?.round;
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
