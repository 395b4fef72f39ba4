import { type ClusterEvent, parseClusterLog } from '../../results/cluster-log.ts';
import { readText } from '../histories/source.ts';

/** Returns no events for a missing or damaged cluster log; the run's reports show that error. */
export async function readClusterEvents(clusterLog: string): Promise<readonly ClusterEvent[]> {
  try {
    return parseClusterLog(clusterLog, await readText(clusterLog));
  } catch {
    return [];
  }
}

/** Returns the start of a run's final reads; Infinity if the run had none. */
export function findFinalReadsNs(events: readonly ClusterEvent[]): number {
  const start = events.find((event) => event.type === 'stage' && event.stage === 'final-reads');
  return start?.time ?? Infinity;
}
