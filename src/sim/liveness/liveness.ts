import { defined } from '../../lib/assert.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { allVoters, hasQuorum } from '../../raft/core/configuration.ts';
import type { NodeId } from '../../raft/core/types.ts';
import type { SimCluster } from '../cluster.ts';
import { RECONNECT_NS_MAX } from '../network/link.ts';
import type { RangeNs, SimProfile } from '../profile.ts';
import type { Simulation } from '../simulation.ts';
import { type Violation, ViolationError } from '../violation.ts';

/** The time limits for a cluster to recover after the last heal. */
export interface LivenessBounds {
  /** The limit until a quorum follows a leader. */
  readonly leaderNs: number;
  /** The further limit until a new command is committed and acknowledged. */
  readonly progressNs: number;
}

/** The accepted probability that a correct cluster misses a bound by chance. */
const FALSE_ALARM_PROBABILITY = 1e-9;
/**
 * The minimum probability that an election round succeeds. Even if timers differ by less than the
 * message latency, the arrival order of messages breaks ties.
 */
const ELECTION_SUCCESS_PROBABILITY_MIN = 0.05;
/** The most WAL batches per log entry, including those of elections. */
const WAL_BATCHES_PER_ENTRY_MAX = 3;

/**
 * Derives the bounds from the profile (Raft §5.2, §5.6; thesis §9.6). They add up restart and
 * recovery, reconnection, election rounds (a timeout on the slowest clock, pre-vote and vote) until
 * one timer leads by a round trip, catching up a quorum one entry at a time, and one request.
 *
 * @param options.entries - the length of the longest log
 */
export function deriveRecoveryBounds(options: {
  readonly profile: SimProfile;
  readonly nodes: number;
  readonly entries: number;
}): LivenessBounds {
  const { profile, nodes, entries } = options;
  const { disk, latency, clientLatency, node, turnNs, restartNs, driftPpmMax = 0 } = profile;
  const slowest = 1 - driftPpmMax / 1e6;
  const writeNs = disk.write?.maxNs ?? 0;
  const tripNs = 2 * (latency.maxNs + turnNs);
  const syncNs = 2 * disk.sync.maxNs + writeNs;
  const batches = WAL_BATCHES_PER_ENTRY_MAX * (entries + 100);
  const recoveryNs = restartNs.maxNs + batches * (disk.read.maxNs + writeNs) + 20 * syncNs;
  const { electionTimeout, nextElectionTimeout = electionTimeout } = node;
  const { maxNs } = electionTimeout;
  const roundNs = maxNs / slowest + 2 * tripNs + 2 * syncNs;
  const spreadNs = Math.max(
    1,
    Math.min(rangeWidthNs(electionTimeout), rangeWidthNs(nextElectionTimeout)),
  );
  const beaten = Math.max(0, 1 - (tripNs + syncNs) / spreadNs) ** Math.max(0, nodes - 1);
  const chance = Math.min(
    1 - FALSE_ALARM_PROBABILITY,
    Math.max(ELECTION_SUCCESS_PROBABILITY_MIN, beaten),
  );
  const rounds = Math.ceil(Math.log(FALSE_ALARM_PROBABILITY) / Math.log(1 - chance));
  const catchUpNs = (entries + 100) * (tripNs + syncNs);
  const requestNs = 2 * clientLatency.maxNs + node.requestTimeoutNs / slowest + tripNs;
  const leaderNs = recoveryNs + RECONNECT_NS_MAX + rounds * roundNs;
  return {
    leaderNs: Math.ceil(leaderNs),
    progressNs: Math.ceil(catchUpNs + RECONNECT_NS_MAX + 10 * roundNs + 2 * nodes * requestNs),
  };
}

function rangeWidthNs({ minNs, maxNs }: RangeNs): number {
  return maxNs - minNs;
}

/** The measured recovery of a cluster after the last heal. */
export interface MeasuredRecoveryTimes {
  readonly bounds: LivenessBounds;
  /** The times until a quorum followed a leader, and from then until a command succeeded. */
  readonly leaderNs: number;
  readonly progressNs: number;
}

/**
 * Checks that after the last heal a leader is elected and a write and a read of the key `liveness`
 * succeed, each within its bound of simulated time. A missed bound ends the run with
 * `liveness-leader` or `liveness-progress`.
 *
 * @returns undefined if damaged disks leave no quorum, in which case nothing is checked
 */
export async function checkLiveness(
  sim: Simulation,
  cluster: SimCluster,
): Promise<MeasuredRecoveryTimes | undefined> {
  const { nodes, profile } = cluster;
  if (!cluster.hasQuorumWithout(cluster.nodesUnableToVote)) return undefined;
  const entries = Math.max(0, ...cluster.nodeStatuses().map(({ log }) => log.lastIndex));
  const bounds = deriveRecoveryBounds({ profile, nodes: nodes.length, entries });
  const healedNs = sim.now();
  const leaderNs = await pollUntil(
    sim,
    bounds.leaderNs,
    async () => findQuorumLeader(cluster) !== undefined,
  );
  if (leaderNs === undefined) {
    return failWithViolation(sim, {
      invariant: 'liveness-leader',
      section: 'Raft §5.2, §5.6; thesis §9.6',
      sentence:
        `no leader had a quorum of followers within ${formatSeconds(bounds.leaderNs)} after the ` +
        `last heal (${describeNodes(cluster)})`,
      atNs: healedNs + bounds.leaderNs,
      nodes,
    });
  }
  const deadlineNs = 2 * profile.clientLatency.maxNs + 2 * profile.node.requestTimeoutNs;
  let attempts = 0;
  const progressNs = await pollUntil(sim, bounds.progressNs, async () => {
    const node = defined(nodes[attempts % nodes.length], 'the cluster has no nodes');
    attempts += 1;
    await using client = cluster.connect(node, `liveness/${attempts}`);
    const write = { f: 'write', key: 'liveness', value: attempts };
    if ((await client.invoke(write, deadlineNs)).type !== 'ok') return false;
    const read = { f: 'read', key: 'liveness', value: null };
    return (await client.invoke(read, deadlineNs)).type === 'ok';
  });
  if (progressNs !== undefined) return { bounds, leaderNs, progressNs };
  return failWithViolation(sim, {
    invariant: 'liveness-progress',
    section: 'Raft §5.3, §5.4.2, §8',
    sentence:
      `${cluster.leader ?? 'no node'} leads, but none of ${attempts} commands was committed and ` +
      `acknowledged within ${formatSeconds(bounds.progressNs)}, ` +
      `${formatSeconds(sim.now() - healedNs)} after the last heal (${describeNodes(cluster)})`,
    atNs: sim.now(),
    nodes,
  });
}

/** Polls a condition. Returns the time until it held, or undefined if the bound was missed. */
async function pollUntil(
  sim: Simulation,
  boundNs: number,
  condition: () => Promise<boolean>,
): Promise<number | undefined> {
  const beganNs = sim.now();
  for (;;) {
    if (await condition()) return sim.now() - beganNs;
    if (sim.now() - beganNs > boundNs) return undefined;
    await sim.sleep(5 * MILLISECOND);
  }
}

/** Returns whether some serving voter can exchange messages with a quorum of serving voters. */
export function isQuorumConnected(cluster: SimCluster): boolean {
  const { configuration, network } = cluster;
  const voters = allVoters(configuration).filter((node) => cluster.node(node).isServing);
  const reach = (a: NodeId, b: NodeId): boolean => a === b || network.link(a, b).gate.isUncut;
  return voters.some((one) =>
    hasQuorum(
      configuration,
      (other) => voters.includes(other) && reach(one, other) && reach(other, one),
    ),
  );
}

/** Returns the leader of the highest term if a quorum of its configuration follows it. */
export function findQuorumLeader(cluster: SimCluster): NodeId | undefined {
  const statuses = cluster.nodeStatuses();
  const { leader } = cluster;
  const led = statuses.find(({ id }) => id === leader);
  if (led === undefined) return undefined;
  const followers = statuses.filter((one) => one.leader === leader && one.term === led.term);
  const follows = (voter: NodeId): boolean => followers.some(({ id }) => id === voter);
  return hasQuorum(cluster.configuration, follows) ? leader : undefined;
}

export function failWithViolation(sim: Simulation, violation: Violation): undefined {
  sim.abortRun(new ViolationError(violation));
}

/** Describes each node's role, term and commit index. */
export function describeNodes(cluster: SimCluster): string {
  return cluster.nodes
    .map((node) => {
      const status = cluster.node(node).status();
      if (status === undefined) return `${node} is down`;
      const { role, term, commitIndex, log } = status;
      return `${node} ${role} of term ${term}, committed ${commitIndex} of ${log.lastIndex}`;
    })
    .join('; ');
}

export function formatSeconds(ns: number): string {
  return `${(ns / SECOND).toFixed(1)} s`;
}
