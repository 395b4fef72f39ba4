import { nodeId as name, type NodeId as Name } from '../../contracts/names.ts';
import { SECOND } from '../../lib/duration.ts';
import { nodeId, type NodeId } from '../../raft/core/types.ts';
import { TIMED_OUT } from '../../raft/driver/pending.ts';
import type { SimCluster } from '../cluster.ts';
import { followedLeader, livenessBounds, missed, proveLiveness, standings } from './liveness.ts';
import type { SimProfile } from '../profile.ts';
import type { Simulation } from '../simulation.ts';

/** A log that keeps no more than so many entries moves on in each round trip, when so many clients write. */
const KEPT_MAX = 30;
const WRITERS = 2 * KEPT_MAX;

/**
 * Asks that a follower which was away for a while is sent a snapshot, though clients write so much that what it
 * lacks is compacted away faster than messages go back and forth (Raft §7). Until it has caught up, it refuses
 * reads at once: other nodes can answer them. Ends the run with a violation of `liveness-catch-up`, or of
 * `liveness-refusal`, when that takes too long. Where logs keep many entries nothing is asked.
 */
export async function proveCatchUp(sim: Simulation, cluster: SimCluster): Promise<void> {
  const { profile, configuration, damaged, nodes } = cluster;
  const { threshold, trailing } = profile.node.snapshots ?? { threshold: Infinity, trailing: 0 };
  if (threshold + trailing > KEPT_MAX) return;
  await proveLiveness(sim, cluster);
  const leader = followedLeader(cluster);
  const behind = nodes.find(
    (node) =>
      configuration.voters.includes(nodeId(node)) &&
      String(node) !== leader &&
      cluster.node(node).isServing &&
      !damaged.has(nodeId(node)) &&
      cluster.canBear([...damaged, nodeId(node)]),
  );
  if (leader === undefined || behind === undefined) return;
  const had = cluster.node(behind).status()?.log.lastIndex ?? 0;
  cluster.node(behind).stop({ type: 'killed' });
  const work = { isOver: false };
  const writers = Array.from({ length: WRITERS }, (_, i) => write(sim, cluster, i, work));
  const untilNs = sim.now() + 4 * profile.node.electionTimeout.maxNs;
  const isGone = (): boolean => (cluster.node(leader).status()?.log.firstIndex ?? 0) > had + 1;
  while (!isGone() && sim.now() < untilNs) await sim.sleep(profile.latency.maxNs);
  cluster.node(behind).start();
  if (isGone()) {
    const reading = read(sim, cluster, behind, work);
    await watch(sim, cluster, { leader, behind });
    work.isOver = true;
    await reading;
  }
  work.isOver = true;
  await Promise.all(writers);
}

interface Work {
  readonly isOver: boolean;
}

async function write(
  sim: Simulation,
  cluster: SimCluster,
  writer: number,
  work: Work,
): Promise<void> {
  const { profile } = cluster;
  const pauses = sim.random(`catch up/${writer}`);
  const deadlineNs = 2 * profile.clientLatency.maxNs + profile.node.requestTimeoutNs;
  for (let value = 0; !work.isOver; value++) {
    await sim.sleep(pauses.integer(1, profile.latency.maxNs));
    const { leader } = cluster;
    if (leader === undefined) continue;
    await using client = cluster.connect(name(leader), `catch up/${writer}/${value}`);
    await client.invoke({ f: 'write', key: `liveness/${writer}`, value }, deadlineNs);
  }
}

/** Until all of a snapshot was there: pieces go one by one where the window has room for no more. */
export function catchUpBoundNs(profile: SimProfile, nodes: number, bytes: number): number {
  const { latency, turnNs, disk, node } = profile;
  const { chunkBytes = Infinity, windowBytes = Infinity } = node.snapshots ?? {};
  const pieces = Math.ceil(bytes / Math.min(chunkBytes, windowBytes)) + 10;
  const pieceNs = 2 * (latency.maxNs + turnNs) + disk.sync.maxNs + disk.read.maxNs;
  return livenessBounds({ profile, nodes, entries: 0 }).leaderNs + 3 * pieces * pieceNs;
}

async function watch(
  sim: Simulation,
  cluster: SimCluster,
  { leader, behind }: { readonly leader: NodeId; readonly behind: Name },
): Promise<void> {
  const { profile, nodes } = cluster;
  const led = cluster.node(leader).status();
  const beganNs = sim.now();
  const target = led?.commitIndex ?? 0;
  const boundNs = catchUpBoundNs(profile, nodes.length, led?.snapshot.bytes ?? 0);
  for (;;) {
    const status = cluster.node(behind).status();
    const isThere = (status?.commitIndex ?? 0) >= target || (status?.snapshot.installed ?? 0) > 0;
    // Another leader begins anew.
    if (isThere || cluster.leader !== leader) return;
    if (sim.now() - beganNs > boundNs) break;
    await sim.sleep(profile.latency.maxNs);
  }
  missed(sim, {
    invariant: 'liveness-catch-up',
    section: 'Raft §7',
    sentence:
      `${behind} runs again, and lacks what is compacted away, but within ${seconds(boundNs)} ` +
      `${leader} brought no snapshot there (${standings(cluster)})`,
    atNs: sim.now(),
    nodes: [nodeId(behind), leader],
  });
}

/**
 * Reads where a snapshot is on its way, one after the other. Its leader is asked about each, perhaps twice, and
 * asks others in turn: where requests do not live so long, nothing can be told.
 */
async function read(sim: Simulation, cluster: SimCluster, at: Name, work: Work): Promise<void> {
  const { latency, node } = cluster.profile;
  const boundNs = 2 * node.heartbeatIntervalNs + 12 * latency.maxNs;
  if (node.requestTimeoutNs < boundNs) return;
  const isReceiving = (): boolean => cluster.node(at).status()?.snapshot.isReceiving === true;
  while (!work.isOver) {
    await sim.sleep(latency.maxNs);
    if (!isReceiving()) continue;
    const askedNs = sim.now();
    const asked = { isAnswered: false };
    const request = { type: 'read', key: 'liveness', consistency: 'linearizable' } as const;
    cluster.node(at).submit(request, (reply) => {
      asked.isAnswered = reply.type !== 'refused' || reply.error !== TIMED_OUT;
    });
    while (!asked.isAnswered && isReceiving() && sim.now() - askedNs <= boundNs) {
      await sim.sleep(latency.maxNs);
    }
    if (asked.isAnswered || !isReceiving()) continue;
    return missed(sim, {
      invariant: 'liveness-refusal',
      section: 'thesis §6.4; RATIS-2511',
      sentence:
        `${at} is being sent a snapshot, and let a read wait for ${seconds(boundNs)}, ` +
        `which other nodes could have answered`,
      atNs: sim.now(),
      nodes: [nodeId(at)],
    });
  }
}

function seconds(ns: number): string {
  return `${(ns / SECOND).toFixed(1)} s`;
}
