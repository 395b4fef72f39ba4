import { defined } from '../../lib/assert.ts';
import { hasQuorum, NO_CONFIGURATION } from '../../raft/core/configuration.ts';
import type { RaftCoreInput, NodeId, Ready, Role, Configuration } from '../../raft/core/types.ts';
import type { Incarnation, SimObserver } from '../observer.ts';

/** Availability statistics of a simulated run. None of them is a violation by itself. */
export interface AvailabilityStats {
  /** The number of requests that reached a node. */
  readonly requests: number;
  /** The number of requests that were rejected, timed out or were lost with their node. */
  readonly failedRequests: number;
  readonly elections: number;
  /** The number of elections that disrupted a leader with a quorum (thesis §9.6). */
  readonly needlessElections: number;
  /** The longest time without an active leader while a quorum was connected. */
  readonly leaderlessNsMax: number;
}

export interface AvailabilityObserver extends SimObserver {
  livenessStats(): AvailabilityStats;
}

interface TrackedNode {
  readonly node: NodeId;
  role: Role;
  term: number;
  /** For a leader, the time of each follower's last response in the current term. */
  readonly heardNs: Map<NodeId, number>;
  /** The active configuration in the node's log. */
  configuration: Configuration;
  isUp: boolean;
  /** The ids of the requests that await a response. */
  readonly pending: Set<number>;
}

/** The activity window and the sampling interval, as fractions of the election timeout. */
const QUORUM_CONTACT_ELECTION_TIMEOUTS = 1 / 2;
const SAMPLE_INTERVAL_ELECTION_TIMEOUTS = 1 / 8;

/**
 * Collects availability statistics. A leader is active while a quorum, including itself, has
 * responded within half of the minimum election timeout; an election during that time is needless.
 * Times are accurate to an eighth of that timeout.
 *
 * @param options.isQuorumConnected - called only while no leader is active
 */
export function makeLivenessObserver(options: {
  readonly sim: { now(): number };
  readonly nodes: readonly NodeId[];
  readonly electionTimeoutNsMin: number;
  readonly isQuorumConnected: () => boolean;
}): AvailabilityObserver {
  const { sim, nodes, electionTimeoutNsMin, isQuorumConnected } = options;
  const seenNodes = new Map<NodeId, TrackedNode>();
  for (const node of nodes) {
    seenNodes.set(node, {
      node,
      role: 'follower',
      term: 0,
      heardNs: new Map(),
      configuration: NO_CONFIGURATION,
      isUp: false,
      pending: new Set(),
    });
  }
  const of = (node: NodeId): TrackedNode =>
    defined(seenNodes.get(node), 'an event names a node that is not in the cluster');
  const sampleEveryNs = Math.max(
    1,
    Math.floor(electionTimeoutNsMin * SAMPLE_INTERVAL_ELECTION_TIMEOUTS),
  );
  const heardNsMax = electionTimeoutNsMin * QUORUM_CONTACT_ELECTION_TIMEOUTS;
  const figures = {
    requests: 0,
    failedRequests: 0,
    elections: 0,
    needlessElections: 0,
    leaderlessNsMax: 0,
  };
  let leader: TrackedNode | undefined;
  let [ledNs, nextSampleNs, leaderlessSinceNs] = [0, 0, 0];
  let wasConnected = false;

  const hear = (seen: TrackedNode, inputs: readonly RaftCoreInput[], nowNs: number): void => {
    for (const input of inputs) {
      if (input.type !== 'message' || input.message.type !== 'append-response') continue;
      if (input.message.term === seen.term) seen.heardNs.set(input.from, nowNs);
    }
  };
  /** Samples whether a leader is active, and updates the longest leaderless time. */
  const sample = (nowNs: number): void => {
    nextSampleNs = nowNs + sampleEveryNs;
    if (leader !== undefined && leader.isUp && hasRecentQuorumContact(leader, nowNs - heardNsMax)) {
      ledNs = nowNs;
      leaderlessSinceNs = nowNs;
      wasConnected = true;
      return;
    }
    const isConnected = isQuorumConnected();
    // There can be no leader without a quorum, so count only from when one is connected again.
    if (!isConnected || !wasConnected) leaderlessSinceNs = nowNs;
    wasConnected = isConnected;
    const leaderlessNs = nowNs - leaderlessSinceNs;
    if (leaderlessNs > figures.leaderlessNsMax) figures.leaderlessNsMax = leaderlessNs;
  };
  const changed = (seen: TrackedNode, ready: Ready, nowNs: number): void => {
    if (ready.term > seen.term && ready.hardState?.votedFor === seen.node) {
      figures.elections += 1;
      const isAtWork = leader !== undefined && leader.isUp && leader !== seen;
      // An election that the leader requested is not needless (thesis §3.10).
      const isWanted = ready.messagesAfterSync.some(
        ({ message }) => message.type === 'request-vote' && message.transfer === true,
      );
      if (isAtWork && !isWanted && nowNs - ledNs <= heardNsMax) figures.needlessElections += 1;
    }
    seen.role = ready.role;
    seen.term = ready.term;
    if (ready.role === 'leader') {
      seen.heardNs.clear();
      if (leader === undefined || leader.term <= seen.term) leader = seen;
    } else if (leader === seen) leader = undefined;
  };

  return {
    livenessStats: () => ({ ...figures }),
    onNodeStarted({ node }: Incarnation, { hardState }) {
      const seen = of(node);
      seen.isUp = true;
      seen.role = 'follower';
      seen.term = hardState.term;
    },
    onNodeStopped({ node }) {
      const seen = of(node);
      seen.isUp = false;
      if (leader === seen) leader = undefined;
      figures.failedRequests += seen.pending.size;
      seen.pending.clear();
    },
    onRaftStep({ node }, inputs, ready) {
      const seen = of(node);
      const nowNs = sim.now();
      seen.configuration = ready.configuration;
      if (ready.role !== seen.role || ready.term !== seen.term) changed(seen, ready, nowNs);
      else if (seen === leader) hear(seen, inputs, nowNs);
      if (nowNs >= nextSampleNs) sample(nowNs);
    },
    onClientRequest({ node }, request) {
      figures.requests += 1;
      of(node).pending.add(request);
    },
    onClientResponse({ node }, request, { type }) {
      of(node).pending.delete(request);
      if (type !== 'ok') figures.failedRequests += 1;
    },
  };
}

/** Returns whether a quorum has responded to the leader since `sinceNs`. */
function hasRecentQuorumContact(
  { node, heardNs, configuration }: TrackedNode,
  sinceNs: number,
): boolean {
  return hasQuorum(
    configuration,
    (voter) => voter === node || (heardNs.get(voter) ?? -Infinity) >= sinceNs,
  );
}
