import type { NodeId } from '../../raft/core/types.ts';
import { TIMEOUT_MESSAGE } from '../../raft/driver/pending.ts';
import type { SimCluster } from '../cluster.ts';
import {
  findQuorumLeader,
  deriveRecoveryBounds,
  failWithViolation,
  checkLiveness,
  formatSeconds,
  describeNodes,
} from './liveness.ts';
import type { SimProfile } from '../profile.ts';
import type { Simulation } from '../simulation.ts';

/** Under the writers' load, a log of at most this many entries is compacted every round trip. */
const COMPACTION_THRESHOLD_MAX = 30;
const WRITER_CLIENT_COUNT = 2 * COMPACTION_THRESHOLD_MAX;

/**
 * Checks that a restarted follower receives a snapshot even while the log is compacted faster than
 * a round trip (Raft §7). Until it has caught up, it must reject reads promptly so that clients can
 * try other nodes. A missed bound ends the run with `liveness-catch-up` or `liveness-refusal`. The
 * check is skipped if logs retain many entries.
 */
export async function checkSnapshotCatchUp(sim: Simulation, cluster: SimCluster): Promise<void> {
  const { profile, configuration, damaged, nodes } = cluster;
  const { threshold, trailing } = profile.node.snapshots ?? { threshold: Infinity, trailing: 0 };
  if (threshold + trailing > COMPACTION_THRESHOLD_MAX) return;
  await checkLiveness(sim, cluster);
  const leader = findQuorumLeader(cluster);
  const behind = nodes.find(
    (node) =>
      configuration.voters.includes(node) &&
      node !== leader &&
      cluster.node(node).isServing &&
      !damaged.has(node) &&
      cluster.hasQuorumWithout([...damaged, node]),
  );
  if (leader === undefined || behind === undefined) return;
  const had = cluster.node(behind).status()?.log.lastIndex ?? 0;
  cluster.node(behind).stop({ type: 'killed' });
  const work = { isOver: false };
  const writers = Array.from({ length: WRITER_CLIENT_COUNT }, (_, i) =>
    runWriterClient(sim, cluster, i, work),
  );
  const untilNs = sim.now() + 4 * profile.node.electionTimeout.maxNs;
  const isGone = (): boolean => (cluster.node(leader).status()?.log.firstIndex ?? 0) > had + 1;
  while (!isGone() && sim.now() < untilNs) await sim.sleep(profile.latency.maxNs);
  cluster.node(behind).start();
  if (isGone()) {
    const reading = readFromLaggingNode(sim, cluster, behind, work);
    await awaitFollowerCatchUp(sim, cluster, { leader, behind });
    work.isOver = true;
    await reading;
  }
  work.isOver = true;
  await Promise.all(writers);
}

async function runWriterClient(
  sim: Simulation,
  cluster: SimCluster,
  writer: number,
  work: { readonly isOver: boolean },
): Promise<void> {
  const { profile } = cluster;
  const pauses = sim.forkRandom(`catch up/${writer}`);
  const deadlineNs = 2 * profile.clientLatency.maxNs + profile.node.requestTimeoutNs;
  for (let value = 0; !work.isOver; value++) {
    await sim.sleep(pauses.integer(1, profile.latency.maxNs));
    const { leader } = cluster;
    if (leader === undefined) continue;
    await using client = cluster.connect(leader, `catch up/${writer}/${value}`);
    await client.invoke({ f: 'write', key: `liveness/${writer}`, value }, deadlineNs);
  }
}

/** Returns the time bound for a snapshot transfer that sends one chunk at a time. */
function catchUpBoundNs(profile: SimProfile, nodes: number, bytes: number): number {
  const { latency, turnNs, disk, node } = profile;
  const { chunkBytes = Infinity, windowBytes = Infinity } = node.snapshots ?? {};
  const chunks = Math.ceil(bytes / Math.min(chunkBytes, windowBytes)) + 10;
  const chunkNs = 2 * (latency.maxNs + turnNs) + disk.sync.maxNs + disk.read.maxNs;
  return deriveRecoveryBounds({ profile, nodes, entries: 0 }).leaderNs + 3 * chunks * chunkNs;
}

async function awaitFollowerCatchUp(
  sim: Simulation,
  cluster: SimCluster,
  { leader, behind }: { readonly leader: NodeId; readonly behind: NodeId },
): Promise<void> {
  const { profile, nodes } = cluster;
  const led = cluster.node(leader).status();
  const beganNs = sim.now();
  const target = led?.commitIndex ?? 0;
  const boundNs = catchUpBoundNs(profile, nodes.length, led?.snapshot.bytes ?? 0);
  for (;;) {
    const status = cluster.node(behind).status();
    const isThere = (status?.commitIndex ?? 0) >= target || (status?.snapshot.installed ?? 0) > 0;
    // A new leader would restart the transfer.
    if (isThere || cluster.leader !== leader) return;
    if (sim.now() - beganNs > boundNs) break;
    await sim.sleep(profile.latency.maxNs);
  }
  failWithViolation(sim, {
    invariant: 'liveness-catch-up',
    section: 'Raft §7',
    sentence:
      `${behind} restarted and needs compacted entries, but received no snapshot from ` +
      `${leader} within ${formatSeconds(boundNs)} (${describeNodes(cluster)})`,
    atNs: sim.now(),
    nodes: [behind, leader],
  });
}

/**
 * Reads repeatedly from a node that is receiving a snapshot. Each read may need two read index
 * requests and a quorum round, so the check is skipped if requests time out sooner.
 */
async function readFromLaggingNode(
  sim: Simulation,
  cluster: SimCluster,
  at: NodeId,
  work: { readonly isOver: boolean },
): Promise<void> {
  const { latency, node } = cluster.profile;
  const boundNs = 2 * node.heartbeatIntervalNs + 12 * latency.maxNs;
  if (node.requestTimeoutNs < boundNs) return;
  const isReceiving = (): boolean => cluster.node(at).status()?.snapshot.isReceiving === true;
  while (!work.isOver) {
    await sim.sleep(latency.maxNs);
    if (!isReceiving()) continue;
    const sentNs = sim.now();
    const pending = { isAnswered: false };
    const request = { type: 'read', key: 'liveness', consistency: 'linearizable' } as const;
    cluster.node(at).submitRequest(request, (reply) => {
      pending.isAnswered = reply.type !== 'refused' || reply.error !== TIMEOUT_MESSAGE;
    });
    while (!pending.isAnswered && isReceiving() && sim.now() - sentNs <= boundNs) {
      await sim.sleep(latency.maxNs);
    }
    if (pending.isAnswered || !isReceiving()) continue;
    return failWithViolation(sim, {
      invariant: 'liveness-refusal',
      section: 'thesis §6.4; RATIS-2511',
      sentence:
        `${at} is receiving a snapshot and blocked a read for ${formatSeconds(boundNs)}, although ` +
        'other nodes could have served it',
      atNs: sim.now(),
      nodes: [at],
    });
  }
}
