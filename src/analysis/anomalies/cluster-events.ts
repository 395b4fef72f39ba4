import { type ClusterEvent, parseClusterLog } from '../../results/cluster-log.ts';
import { readText } from '../histories/source.ts';

/** Returns no events for a missing or damaged cluster log; the run's reports show that error. */
export async function readClusterEvents(clusterLog: string): Promise<readonly ClusterEvent[]> {
  try {
    return omitSkippedInjections(parseClusterLog(clusterLog, await readText(clusterLog)));
  } catch {
    return [];
  }
}

/** SAFETY: a custom fault that did not apply has no heal, and would excuse anything after its start. */
function omitSkippedInjections(events: readonly ClusterEvent[]): readonly ClusterEvent[] {
  const skipped = new Set(
    events.flatMap((one) => (one.type === 'fault' && one.outcome === 'skipped' ? one.fault : [])),
  );
  return events.filter((one) => one.type !== 'inject' || !skipped.has(one.fault));
}

/**
 * Returns the start of a run's final reads, and of each round of its audit. No read is final if the
 * whole store was still behind, in which case the run fails for that reason.
 */
export function listFinalRoundsNs(events: readonly ClusterEvent[]): readonly number[] {
  if (events.some((event) => event.type === 'catch-up' && event.isStoreBehind)) return [];
  return events.flatMap((event) => {
    if (event.type === 'stage') return event.stage === 'final-reads' ? event.time : [];
    if (event.type !== 'audit') return [];
    return event.rounds.filter(({ reads }) => reads > 0).map(({ startNs }) => startNs);
  });
}

/** Returns the start of a run's audit; Infinity if it had none. */
export function findAuditStartNs(events: readonly ClusterEvent[]): number {
  return (
    events.find((event) => event.type === 'stage' && event.stage === 'audit')?.time ?? Infinity
  );
}

/** Returns the start of the final reads before any audit; Infinity if the run had none. */
export function findFinalReadsNs(events: readonly ClusterEvent[]): number {
  return listFinalRoundsNs(events)[0] ?? Infinity;
}
