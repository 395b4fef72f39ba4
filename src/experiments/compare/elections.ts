import type { FaultRecord } from '../../contracts/fault-record.ts';
import type { ClusterEvent } from '../../results/cluster-log.ts';
import { RECOVERY_PHASE_NS } from '../../analysis/statistics/phase.ts';
import { lookUpShape } from '../../../nemesis/index.ts';

export interface LeadershipMetrics {
  /** Elections and split votes that no fault explains; null if the target reports no terms. */
  readonly needlessElections: number | null;
  /**
   * The mean time from a leader fault until a new leader was seen; null without such faults. A
   * failover that never finished counts as the duration of its fault, which is a lower bound.
   */
  readonly leaderlessNs: number | null;
}

/** @param events - the events of `cluster.jsonl`, in order */
export function measureLeadership(events: readonly ClusterEvent[]): LeadershipMetrics {
  const faults: FaultRecord[] = events.flatMap((event) => (event.type === 'fault' ? [event] : []));
  return {
    needlessElections: countNeedlessElections(events, faults),
    leaderlessNs: meanLeaderlessNs(faults),
  };
}

function countNeedlessElections(
  events: readonly ClusterEvent[],
  faults: readonly FaultRecord[],
): number | null {
  let stage = '';
  let termMax: number | null = null;
  let count = 0;
  for (const event of events) {
    if (event.type === 'stage') stage = event.stage;
    if (event.type !== 'status' || event.term === null) continue;
    const { term, time } = event;
    // Elections before the workload starts or after it ends do not affect clients.
    const isCounted = stage === 'run' && termMax !== null && term > termMax;
    if (isCounted && !faults.some((fault) => faultExplainsElection(fault, time)))
      count += term - (termMax ?? 0);
    termMax = Math.max(termMax ?? 0, term);
  }
  return termMax === null ? null : count;
}

/** Recovery counts as part of a fault, because a rejoining node may start an election. */
function faultExplainsElection(fault: FaultRecord, time: number): boolean {
  // An election over slow links is blamed on the election timeout, not on the fault.
  if (fault.outcome !== 'injected' || fault.effects.includes('slows-links')) return false;
  const beganNs = fault.startedNs - (fault.injectionNs ?? 0);
  return time >= beganNs && time <= fault.healedNs + RECOVERY_PHASE_NS;
}

function meanLeaderlessNs(faults: readonly FaultRecord[]): number | null {
  const times = faults.flatMap((fault) => {
    if (fault.outcome !== 'injected' || fault.leader === null) return [];
    if (fault.election !== null) return [fault.election.atNs - fault.startedNs];
    return isUnfinishedFailover(fault) ? [fault.healedNs - fault.startedNs] : [];
  });
  return times.length === 0 ? null : times.reduce((sum, one) => sum + one, 0) / times.length;
}

export function isUnfinishedFailover(fault: FaultRecord): boolean {
  if (fault.outcome !== 'injected' || fault.leader === null || fault.election !== null)
    return false;
  // A leader survives a fault such as a slow link. `required` cannot tell, because it omits the
  // election of a fault that has fixed times.
  return lookUpShape(fault)?.evidence.some(({ isElection }) => isElection) === true;
}
