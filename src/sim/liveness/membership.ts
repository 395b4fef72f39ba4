import { isJoint } from '../../raft/core/configuration.ts';
import type { NodeId } from '../../raft/core/types.ts';
import type { SimCluster } from '../cluster.ts';
import { findQuorumLeader, checkLiveness } from './liveness.ts';
import type { Simulation } from '../simulation.ts';

/**
 * Checks liveness while a minority is down and an operator requests a configuration that has no
 * live majority. The running quorum must keep serving (Raft §6; etcd has the same check). The
 * stopped nodes are restarted afterwards.
 */
export async function checkLivenessDuringReconfiguration(
  sim: Simulation,
  cluster: SimCluster,
): Promise<void> {
  const leader = findQuorumLeader(cluster);
  const { configuration, damaged } = cluster;
  if (leader === undefined || isJoint(configuration)) return;
  const { voters } = configuration;
  const living = [leader];
  const down: NodeId[] = [];
  for (const voter of voters.filter((one) => one !== leader)) {
    (cluster.hasQuorumWithout([...damaged, ...down, voter]) ? down : living).push(voter);
  }
  if (down.length === 0) return;
  for (const node of down) cluster.node(node).stop({ type: 'killed' });
  // Only half of these voters are up, which is not a majority.
  const wished = [...down, ...living.slice(0, down.length)];
  // By this deadline the change is answered or has had time to start.
  const deadlineNs = 2 * cluster.profile.node.electionTimeout.maxNs;
  const random = sim.forkRandom(`changes/${sim.now()}`);
  await cluster.changeMembers(leader, wished, { deadlineNs, random });
  await checkLiveness(sim, cluster);
  for (const node of down) cluster.node(node).start();
}
