import { createHash } from 'node:crypto';
import type { FaultRecord } from '../../contracts/fault-record.ts';
import type { ClusterEvent, ObservedStatus } from '../../results/cluster-log.ts';

/** A node lags if its commit index is this far behind. Smaller gaps arise between two probes. */
const LAG_ENTRIES_MIN = 100;

export interface TimeSpan {
  readonly fromNs: number;
  readonly toNs: number;
}

/**
 * Lists the distinct states that a cluster went through, as short hashes. A state consists of each
 * node's role, whether its term and log are current, and the kinds of fault that affect it. Node
 * names and absolute numbers are left out, so equal states of different runs have equal hashes.
 */
export function listClusterStates(
  events: readonly ClusterEvent[],
  { fromNs, toNs }: TimeSpan = { fromNs: 0, toNs: Infinity },
): readonly string[] {
  const faults = events.flatMap((event) =>
    event.type === 'fault' && event.outcome === 'injected' ? [event] : [],
  );
  const statuses = new Map<string, ObservedStatus | undefined>();
  const states = new Set<string>();
  let termMax = 0;
  let isRunning = false;
  for (const event of events) {
    if (event.type === 'stage') isRunning = event.stage === 'run';
    if (event.type !== 'status' && event.type !== 'unreachable') continue;
    const status = event.type === 'status' ? event : undefined;
    statuses.set(event.node, status);
    termMax = Math.max(termMax, status?.term ?? 0);
    if (!isRunning || event.time < fromNs || event.time > toNs) continue;
    const active = faults.filter((one) => one.startedNs <= event.time && event.time < one.healedNs);
    const commitMax = Math.max(...statuses.values().map((one) => one?.commitIndex ?? 0));
    const nodes = Array.from(statuses, ([node, one]) =>
      [
        one === undefined ? 'down' : (one.role ?? 'up'),
        (one?.term ?? termMax) < termMax ? 'old-term' : '',
        (one?.commitIndex ?? commitMax) + LAG_ENTRIES_MIN <= commitMax ? 'lagging' : '',
        ...new Set(
          active
            .filter(({ victims }) => victims.includes(node))
            .map(({ kind }) => kind)
            .toSorted(),
        ),
      ].join(' '),
    );
    // Nodes in equal conditions count once, so that a larger cluster has few additional states.
    states.add([...new Set(nodes)].toSorted().join(','));
  }
  return Array.from(states, (state) =>
    createHash('sha256').update(state).digest('hex').slice(0, 8),
  );
}

/**
 * Returns the median time from a fault on the leader to the next election. For a store without a
 * status, it is the median time to the next write of a key that the fault had blocked.
 */
export function measureFailoverNs(records: readonly FaultRecord[]): number | undefined {
  const faults = records
    .filter((one) => one.outcome === 'injected')
    .filter(
      ({ overlapped, goal, isAudit }) => !isAudit && (overlapped !== true || goal?.isRequired),
    );
  const elections = faults
    .flatMap(({ leader, election, startedNs }) =>
      leader === null || election === null ? [] : Math.max(0, election.atNs - startedNs),
    )
    .toSorted((a, b) => a - b);
  if (elections.length > 0) return elections[Math.floor(elections.length / 2)];
  const writes = faults.flatMap(({ goal }) => (goal?.isRequired ? (goal.firstWriteNs ?? []) : []));
  return writes.toSorted((a, b) => a - b)[Math.floor(writes.length / 2)];
}
