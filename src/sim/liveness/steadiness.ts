import { defined } from '../../lib/assert.ts';
import type { NodeId } from '../../raft/core/types.ts';
import type { SimCluster } from '../cluster.ts';
import { followedLeader, missed, proveLiveness, standings } from './liveness.ts';
import type { SimProfile } from '../profile.ts';
import type { Simulation } from '../simulation.ts';

/**
 * Whether heartbeats, and their answers, come in time whatever is drawn: two of each fit into the shortest
 * election timeout of the fastest clock. Without PreVote and CheckQuorum whoever was removed may stand, and
 * be listened to (thesis §4.2.3).
 */
export function isSteady({ node, latency, turnNs, disk, driftPpmMax = 0 }: SimProfile): boolean {
  const { heartbeatIntervalNs, preVote = true, checkQuorum = true } = node;
  const { minNs } = node.nextElectionTimeout ?? node.electionTimeout;
  const drift = driftPpmMax / 1e6;
  const tripNs = 2 * (latency.maxNs + turnNs + (disk.write?.maxNs ?? 0));
  const beatNs = heartbeatIntervalNs / (1 - drift) + tripNs;
  return preVote && checkQuorum && 2 * beatNs < minNs / (1 + drift);
}

/**
 * Asks, where nothing is wrong, that whoever leads leads on: each election costs clients what an election
 * timeout lasts. Ends the run with a violation of `liveness-steady` when another term begins within
 * `forNs`. Where members change meanwhile nothing is asked: a leader may leave.
 */
export async function proveSteadiness(
  sim: Simulation,
  cluster: SimCluster,
  forNs: number,
): Promise<void> {
  const before = leadershipOf(cluster);
  const { configuration } = cluster;
  await sim.sleep(forNs);
  if (before === undefined || !isSteady(cluster.profile)) return;
  if (cluster.configuration !== configuration || configuration.outgoing.length > 0) return;
  const after = leadershipOf(cluster);
  if (after?.term === before.term) return;
  const now = after === undefined ? 'nobody leads' : `${after.node} leads term ${after.term}`;
  missed(sim, {
    invariant: 'liveness-steady',
    section: 'thesis §4.2.3, §6.2, §9.6',
    sentence:
      `${before.node} led term ${before.term}, nothing was wrong for ${(forNs / 1e9).toFixed(1)} s, ` +
      `and ${now} (${standings(cluster)})`,
    atNs: sim.now(),
    nodes: [before.node],
  });
}

function leadershipOf(
  cluster: SimCluster,
): { readonly node: NodeId; readonly term: number } | undefined {
  const node = followedLeader(cluster);
  if (node === undefined) return undefined;
  const { term } = defined(cluster.node(node).status(), 'whoever leads runs');
  return { node, term };
}

/**
 * Asks for liveness while the leader is down, where the others are a quorum: what a cluster is for. The
 * leader runs again when this resolves.
 */
export async function proveLivenessWithoutLeader(
  sim: Simulation,
  cluster: SimCluster,
): Promise<void> {
  const leader = followedLeader(cluster);
  if (leader === undefined || !cluster.canBear([...cluster.unfit, leader])) return;
  cluster.node(leader).stop({ type: 'killed' });
  await proveLiveness(sim, cluster);
  cluster.node(leader).start();
}
