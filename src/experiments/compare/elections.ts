import type { FaultRecord } from '../../contracts/fault-record.ts';
import type { ClusterEvent } from '../../results/cluster-log.ts';
import { RECOVERY_NS } from '../../analysis/statistics/phase.ts';

/** What a run's nodes told of their leaders. */
export interface LeadershipFigures {
  /** Elections that no fault explains, split votes included; null where the target tells no terms. */
  readonly needlessElections: number | null;
  /** From a fault that took the leader until another one was seen, on average; null where none did. */
  readonly leaderlessNs: number | null;
}

/**
 * Faults in which a leader goes on leading, if its followers are patient: an election under them is not explained by
 * them, but by the election timeout.
 */
const LEADER_STAYS: ReadonlySet<string> = new Set(['slow', 'bandwidth', 'loss']);

/** @param events - of `cluster.jsonl`, in their order */
export function leadershipOf(events: readonly ClusterEvent[]): LeadershipFigures {
  const faults: FaultRecord[] = events.flatMap((event) => (event.type === 'fault' ? [event] : []));
  return { needlessElections: needlessElections(events, faults), leaderlessNs: leaderless(faults) };
}

function needlessElections(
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
    // Before clients begin, the first leader is elected; after they have stopped, nobody is harmed.
    const isCounted = stage === 'run' && termMax !== null && term > termMax;
    if (isCounted && !faults.some((fault) => explains(fault, time))) count += term - (termMax ?? 0);
    termMax = Math.max(termMax ?? 0, term);
  }
  return termMax === null ? null : count;
}

/** Nodes that come back may call an election, too. */
function explains(fault: FaultRecord, time: number): boolean {
  if (fault.outcome !== 'injected' || LEADER_STAYS.has(fault.kind)) return false;
  const beganNs = fault.startedNs - (fault.injectionNs ?? 0);
  return time >= beganNs && time <= fault.healedNs + RECOVERY_NS;
}

function leaderless(faults: readonly FaultRecord[]): number | null {
  const times = faults.flatMap((fault) =>
    fault.outcome === 'injected' && fault.leader !== null && fault.election !== null
      ? [fault.election.atNs - fault.startedNs]
      : [],
  );
  return times.length === 0 ? null : times.reduce((sum, one) => sum + one, 0) / times.length;
}
