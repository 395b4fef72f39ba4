import type { DriverStatus } from '../../raft/driver/driver.ts';
import type { SimCluster } from '../cluster.ts';
import { findQuorumLeader, failWithViolation, checkLiveness, describeNodes } from './liveness.ts';
import type { SimProfile } from '../profile.ts';
import type { Simulation } from '../simulation.ts';

/**
 * Returns whether the profile guarantees a stable leader: two heartbeat round trips always fit into
 * the shortest election timeout on the fastest clock. PreVote and CheckQuorum are required, or a
 * removed node could disrupt the cluster (thesis §4.2.3).
 */
export function guaranteesStableLeader(profile: SimProfile): boolean {
  const { node, latency, turnNs, disk, driftPpmMax = 0 } = profile;
  const { heartbeatIntervalNs, preVote = true, checkQuorum = true } = node;
  const { minNs } = node.nextElectionTimeout ?? node.electionTimeout;
  const drift = driftPpmMax / 1e6;
  const tripNs = 2 * (latency.maxNs + turnNs + (disk.write?.maxNs ?? 0));
  const beatNs = heartbeatIntervalNs / (1 - drift) + tripNs;
  return preVote && checkQuorum && 2 * beatNs < minNs / (1 + drift);
}

/**
 * Checks that the leader stays in office for `forNs` without faults, since each election costs
 * clients an election timeout. A new term ends the run with `liveness-steady`. The check is skipped
 * if the membership changes, because a leader may then leave.
 */
export async function checkStableLeader(
  sim: Simulation,
  cluster: SimCluster,
  forNs: number,
): Promise<void> {
  const before = quorumLeaderStatus(cluster);
  const { configuration } = cluster;
  await sim.sleep(forNs);
  if (before === undefined || !guaranteesStableLeader(cluster.profile)) return;
  if (cluster.configuration !== configuration || configuration.outgoing.length > 0) return;
  const after = quorumLeaderStatus(cluster);
  if (after?.term === before.term) return;
  const now = after === undefined ? 'there is no leader' : `${after.id} leads term ${after.term}`;
  failWithViolation(sim, {
    invariant: 'liveness-steady',
    section: 'thesis §4.2.3, §6.2, §9.6',
    sentence:
      `${before.id} led term ${before.term}, but lost its leadership during ` +
      `${(forNs / 1e9).toFixed(1)} s without faults: ${now} (${describeNodes(cluster)})`,
    atNs: sim.now(),
    nodes: [before.id],
  });
}

function quorumLeaderStatus(cluster: SimCluster): DriverStatus | undefined {
  const leader = findQuorumLeader(cluster);
  return leader && cluster.node(leader).status();
}

/** Stops the leader if a quorum remains, checks liveness, and restarts the leader. */
export async function checkLivenessAfterLeaderKill(
  sim: Simulation,
  cluster: SimCluster,
): Promise<void> {
  const leader = findQuorumLeader(cluster);
  if (leader === undefined || !cluster.hasQuorumWithout([...cluster.nodesUnableToVote, leader]))
    return;
  cluster.node(leader).stop({ type: 'killed' });
  await checkLiveness(sim, cluster);
  cluster.node(leader).start();
}
