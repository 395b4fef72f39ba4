import { defined } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import { isJoint } from '../../raft/core/configuration.ts';
import type { NodeId } from '../../raft/core/types.ts';
import type { SimCluster } from '../cluster.ts';
import { findQuorumLeader, failWithViolation, describeNodes } from './liveness.ts';
import { hasUndamagedDiskMajority } from '../admin.ts';
import type { SimProfile } from '../profile.ts';
import type { Simulation } from '../simulation.ts';
import { guaranteesStableLeader } from './stable-leader.ts';

/** Enough writers that some entry is always unreplicated. */
const WRITER_CLIENT_COUNT = 12;
/** A transfer that has not started within this many election timeouts counts as rejected. */
const TRANSFER_START_ELECTION_TIMEOUTS = 4;

/**
 * Returns how long the cluster may be leaderless when a leader leaves: one election timeout. A
 * transfer is faster, needing three messages and two rounds of vote syncs, each queued behind a
 * pending sync (thesis §3.10).
 *
 * @returns undefined if a transfer may take as long as an election timeout
 */
export function leaderlessTimeBoundNs(profile: SimProfile): number | undefined {
  const { latency, turnNs, disk, driftPpmMax = 0, node } = profile;
  const { minNs } = node.nextElectionTimeout ?? node.electionTimeout;
  const timeoutNs = minNs / (1 + driftPpmMax / 1e6);
  const syncNs = disk.sync.maxNs + (disk.write?.maxNs ?? 0);
  const neededNs = 3 * (latency.maxNs + 2 * turnNs) + 4 * syncNs;
  return neededNs < timeoutNs ? timeoutNs : undefined;
}

/**
 * Transfers leadership under load and then removes the new leader from the cluster. Each time, a
 * successor must lead within an election timeout, or the run ends with `liveness-hand-over`.
 */
export async function checkLeadershipTransfer(sim: Simulation, cluster: SimCluster): Promise<void> {
  const { profile } = cluster;
  const boundNs = leaderlessTimeBoundNs(profile);
  if (boundNs === undefined || !guaranteesStableLeader(profile)) return;
  const work = { isOver: false };
  const writers = Array.from({ length: WRITER_CLIENT_COUNT }, (_, i) =>
    runWriterClient(sim, cluster, i, work),
  );
  for (const handOver of [transfer, leave]) {
    await sim.sleep(profile.node.electionTimeout.maxNs);
    const leader = findQuorumLeader(cluster);
    if (leader === undefined || !handOver(sim, cluster, leader)) continue;
    await awaitLeaderTransfer(sim, cluster, leader, boundNs);
  }
  work.isOver = true;
  await Promise.all(writers);
}

/** Makes the leader give up its leadership. Returns false if that is not possible now. */
type LeaderStepDownAction = (sim: Simulation, cluster: SimCluster, leader: NodeId) => boolean;

const transfer: LeaderStepDownAction = (_, cluster, leader) => {
  cluster.node(leader).submitRequest({ type: 'transfer', to: undefined }, () => {});
  return true;
};

const leave: LeaderStepDownAction = (sim, cluster, leader) => {
  const { configuration, nodes, profile } = cluster;
  const staying = nodes.filter((node) => configuration.voters.includes(node) && node !== leader);
  const areUp = staying.every((node) => cluster.node(node).isServing);
  if (isJoint(configuration) || !areUp || !hasUndamagedDiskMajority(cluster, staying)) return false;
  const deadlineNs = TRANSFER_START_ELECTION_TIMEOUTS * profile.node.electionTimeout.maxNs;
  const random = sim.forkRandom('hand over');
  void cluster.changeMembers(leader, staying, { deadlineNs, random });
  return true;
};

async function runWriterClient(
  sim: Simulation,
  cluster: SimCluster,
  writer: number,
  work: { readonly isOver: boolean },
): Promise<void> {
  const { nodes, profile } = cluster;
  const deadlineNs = 2 * profile.clientLatency.maxNs + profile.node.requestTimeoutNs;
  const pauses = sim.forkRandom(`hand over/${writer}`);
  for (let written = 0; !work.isOver; written++) {
    // A random pause keeps the writers from running in lockstep.
    await sim.sleep(pauses.integer(1, profile.latency.maxNs));
    // Write directly to the leader, since forwarding would delay the write.
    const via = defined(cluster.leader ?? nodes[0], 'the cluster has no nodes');
    await using client = cluster.connect(via, `hand over/${writer}/${written}`);
    await client.invoke({ f: 'write', key: 'liveness', value: written }, deadlineNs);
  }
}

async function awaitLeaderTransfer(
  sim: Simulation,
  cluster: SimCluster,
  leader: NodeId,
  boundNs: number,
): Promise<void> {
  const { maxNs } = cluster.profile.node.electionTimeout;
  const untilNs = sim.now() + TRANSFER_START_ELECTION_TIMEOUTS * maxNs;
  const stepNs = Math.ceil(boundNs / 100);
  while (cluster.leader === leader) {
    // The request was rejected.
    if (sim.now() >= untilNs) return;
    await sim.sleep(stepNs);
  }
  const leftNs = sim.now();
  while (cluster.leader === undefined) {
    if (sim.now() - leftNs >= boundNs) {
      return failWithViolation(sim, {
        invariant: 'liveness-hand-over',
        section: 'thesis §3.10, §4.2.2',
        sentence:
          `${leader} gave up its leadership under load, and there was no leader for ` +
          `${(boundNs / SECOND).toFixed(3)} s, as if no transfer had taken place ` +
          `(${describeNodes(cluster)})`,
        atNs: sim.now(),
        nodes: [leader],
      });
    }
    await sim.sleep(stepNs);
  }
}
