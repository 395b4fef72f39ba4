import { nodeId as name } from '../../contracts/names.ts';
import { defined } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import { isJoint } from '../../raft/core/configuration.ts';
import { nodeId, type NodeId } from '../../raft/core/types.ts';
import type { SimCluster } from '../cluster.ts';
import { followedLeader, missed, standings } from './liveness.ts';
import { isBearable } from '../faults/membership.ts';
import type { SimProfile } from '../profile.ts';
import type { Simulation } from '../simulation.ts';
import { isSteady } from './steadiness.ts';

/** They write all the time: there is always something that is not everywhere yet. */
const WRITERS = 12;
/** What was asked for and did not begin by then was refused; in election timeouts. */
const ELECTIONS_MAX = 4;

/**
 * How long nobody may lead when a leader leaves. Who hears of it from nobody waits for an election timeout;
 * a successor that is asked to stand needs three messages, and its vote and those of others on their disks,
 * each behind what is written there already (thesis §3.10).
 *
 * @returns undefined where one takes as long as the other
 */
export function handOverBoundNs({
  latency,
  turnNs,
  disk,
  driftPpmMax = 0,
  node,
}: SimProfile): number | undefined {
  const { minNs } = node.nextElectionTimeout ?? node.electionTimeout;
  const patienceNs = minNs / (1 + driftPpmMax / 1e6);
  const syncNs = disk.sync.maxNs + (disk.write?.maxNs ?? 0);
  const neededNs = 3 * (latency.maxNs + 2 * turnNs) + 4 * syncNs;
  return neededNs < patienceNs ? patienceNs : undefined;
}

/**
 * Asks for another leader while clients write, and then asks that one to leave the cluster: each time
 * somebody must lead before anybody's patience ends, since clients wait meanwhile. Ends the run with a
 * violation of `liveness-hand-over` when nobody does.
 */
export async function proveHandOver(sim: Simulation, cluster: SimCluster): Promise<void> {
  const { profile } = cluster;
  const boundNs = handOverBoundNs(profile);
  if (boundNs === undefined || !isSteady(profile)) return;
  const work = { isOver: false };
  const writers = Array.from({ length: WRITERS }, (_, i) => write(sim, cluster, i, work));
  for (const handOver of [transfer, leave]) {
    await sim.sleep(profile.node.electionTimeout.maxNs);
    const leader = followedLeader(cluster);
    if (leader === undefined || !handOver(sim, cluster, leader)) continue;
    const untilNs = sim.now() + ELECTIONS_MAX * profile.node.electionTimeout.maxNs;
    await watch(sim, cluster, { leader, boundNs, untilNs });
  }
  work.isOver = true;
  await Promise.all(writers);
}

/** @returns false when it cannot be asked for */
type HandOver = (sim: Simulation, cluster: SimCluster, leader: NodeId) => boolean;

const transfer: HandOver = (_, cluster, leader) => {
  cluster.node(leader).submit({ type: 'transfer', to: undefined }, () => {});
  return true;
};

const leave: HandOver = (sim, cluster, leader) => {
  const { configuration, nodes, profile } = cluster;
  const staying = nodes.filter(
    (node) => configuration.voters.includes(nodeId(node)) && String(node) !== leader,
  );
  const areUp = staying.every((node) => cluster.node(node).isServing);
  if (isJoint(configuration) || !areUp || !isBearable(cluster, staying)) return false;
  const deadlineNs = ELECTIONS_MAX * profile.node.electionTimeout.maxNs;
  const random = sim.random('hand over');
  void cluster.changeMembers(name(leader), staying, { deadlineNs, random });
  return true;
};

async function write(
  sim: Simulation,
  cluster: SimCluster,
  writer: number,
  work: { readonly isOver: boolean },
): Promise<void> {
  const { nodes, profile } = cluster;
  const deadlineNs = 2 * profile.clientLatency.maxNs + profile.node.requestTimeoutNs;
  const pauses = sim.random(`hand over/${writer}`);
  for (let written = 0; !work.isOver; written++) {
    // Or all of them would write and wait together.
    await sim.sleep(pauses.integer(1, profile.latency.maxNs));
    // Whoever leads: elsewhere a write would wait for its way there.
    const leading = nodes.find((node) => String(node) === cluster.leader);
    const via = defined(leading ?? nodes[0], 'a cluster has a node');
    await using client = cluster.connect(via, `hand over/${writer}/${written}`);
    const value = written;
    await client.invoke({ f: 'write', key: 'liveness', value }, deadlineNs);
  }
}

async function watch(
  sim: Simulation,
  cluster: SimCluster,
  {
    leader,
    boundNs,
    untilNs,
  }: { readonly leader: NodeId; readonly boundNs: number; readonly untilNs: number },
): Promise<void> {
  const stepNs = Math.ceil(boundNs / 100);
  while (cluster.leader === leader) {
    // It was refused.
    if (sim.now() >= untilNs) return;
    await sim.sleep(stepNs);
  }
  const leftNs = sim.now();
  while (cluster.leader === undefined) {
    if (sim.now() - leftNs >= boundNs) {
      return missed(sim, {
        invariant: 'liveness-hand-over',
        section: 'thesis §3.10, §4.2.2',
        sentence:
          `${leader} gave up its leadership while clients wrote, and nobody led for ${(boundNs / SECOND).toFixed(3)} s, ` +
          `as if nobody had been asked to take over (${standings(cluster)})`,
        atNs: sim.now(),
        nodes: [leader],
      });
    }
    await sim.sleep(stepNs);
  }
}
