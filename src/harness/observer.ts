import type { Clock } from '../contracts/clock.ts';
import type {
  DamageState,
  MembershipConfig,
  MembershipControl,
  MembersReport,
} from '../contracts/cluster.ts';
import type { NodeId } from '../contracts/names.ts';
import type { ClusterView } from '../contracts/nemesis.ts';
import type { NodeStatus, ProbeFailure, Role } from '../contracts/target.ts';
import { defined } from '../lib/assert.ts';
import { MILLISECOND, SECOND } from '../lib/duration.ts';
import type { RolesByNode } from '../lib/roles.ts';
import type { ElectionEvidence } from '../contracts/fault-record.ts';
import type { ClusterEvent } from '../results/cluster-log.ts';
import type { ProbeSample } from './protocol-checks.ts';

const PROBE_INTERVAL_NS = 200 * MILLISECOND;
const FAST_PROBE_INTERVAL_NS = 20 * MILLISECOND;
const PROBE_TIMEOUT_NS = 500 * MILLISECOND;
/** The first pause before a silent node is probed again. It grows with the time waited. */
const RESTART_PROBE_PAUSE_NS_MIN = 5 * MILLISECOND;
const STATUS_TTL_NS = SECOND;
const CONDITION_POLL_NS = 20 * MILLISECOND;
const ROLE_CHANGES_KEPT_MAX = 10_000;

/** An observed change of a node's role or term, or a leadership inferred from its followers. */
export interface NodeRoleChange {
  readonly atNs: number;
  readonly node: NodeId;
  readonly term: number;
  readonly role: Role;
}

export interface ElectionSearchCriteria {
  readonly sinceNs: number;
  readonly termBefore: number;
  readonly victims: readonly NodeId[];
}

interface NodeStatusSample {
  /** When the probe was sent. */
  readonly probedNs: number;
  readonly atNs: number;
  readonly status: NodeStatus | undefined;
  /** Why the probe failed, if the target gave a reason. */
  readonly failure: ProbeFailure | undefined;
  /** The highest commit index of any node when the probe ended. */
  readonly committed: number;
  /** Whether the node had not reached the `committed` index of its previous probe. */
  readonly isBehind: boolean;
}

export interface ClusterStatusPollerOptions {
  readonly clock: Clock;
  readonly nodes: readonly NodeId[];
  /** Whether the cluster needs a leader to count as settled. True by default. */
  readonly hasLeader?: boolean;
  readonly roles?: RolesByNode;
  readonly onlyFollowersDial?: boolean | undefined;
  /** The initial voters; by default all nodes. */
  readonly first?: readonly NodeId[] | undefined;
  /** If absent, only `recordVoters` changes the voters. */
  readonly members?: MembershipControl['members'] | undefined;
  /** Requests a node's status. Resolves to undefined on a timeout. */
  readonly probe: (
    node: NodeId,
    timeoutNs: number,
  ) => Promise<NodeStatus | ProbeFailure | undefined>;
  /** Probing is suspended while this returns true. */
  readonly pausesProbes?: (() => boolean) | undefined;
  /** Writes an observation to `cluster.jsonl`. */
  readonly record: (event: ClusterEvent) => void;
  /** Returns the process id of a node that Gong started. */
  readonly pidOf: (node: NodeId) => number | undefined;
  readonly onProbe: (sample: ProbeSample) => void;
  readonly lastTrafficNs?: ClusterView['lastTrafficNs'];
  readonly damageOf?: ((node: NodeId) => DamageState | undefined) | undefined;
}

/** Probes each node about five times per second and records changes of leadership. */
export class ClusterStatusPoller {
  readonly #options: ClusterStatusPollerOptions;
  readonly #latest = new Map<NodeId, NodeStatusSample>();
  /** Maps the ids that nodes report for themselves and their leader to Gong's node names. */
  readonly #nodesById = new Map<string, NodeId>();
  readonly #readOnly = new Set<NodeId>();
  #transitions: NodeRoleChange[] = [];
  #termMax = 0;
  #fastProbeRequests = 0;
  #members: MembershipConfig | undefined;
  #voters: readonly NodeId[];
  #membersRequestedNs = -Infinity;

  constructor(options: ClusterStatusPollerOptions) {
    this.#options = options;
    this.#voters = this.#sortNodes(options.first ?? options.nodes);
  }

  /** Probes until `signal` aborts. Each node has its own loop, so a slow node delays no other. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, nodes, pausesProbes = () => false } = this.#options;
    const repeat = async (observe: () => Promise<void>): Promise<void> => {
      while (!signal.aborted) {
        if (!pausesProbes()) await observe();
        const isFast = this.#fastProbeRequests > 0;
        await clock.sleep(isFast ? FAST_PROBE_INTERVAL_NS : PROBE_INTERVAL_NS, signal);
      }
    };
    const observations = nodes.map((node) => () => this.#probeNodeStatus(node));
    await Promise.all([...observations, () => this.#refreshMembers()].map(repeat));
  }

  /** Shortens the probe interval until disposal, so that an event is noticed soon. */
  probeFaster(): Disposable {
    this.#fastProbeRequests++;
    return { [Symbol.dispose]: () => void this.#fastProbeRequests-- };
  }

  /** The highest term seen so far, ignoring nodes that neither vote nor lead. */
  get termMax(): number {
    return this.#termMax;
  }

  /** The current voters, in the order of the cluster's nodes. */
  get voters(): readonly NodeId[] {
    return this.#voters;
  }

  /** The latest reported membership, if any. */
  get members(): MembershipConfig | undefined {
    return this.#members;
  }

  get roleChanges(): readonly NodeRoleChange[] {
    return this.#transitions;
  }

  status(node: NodeId): NodeStatus | undefined {
    const sample = this.#latest.get(node);
    if (sample === undefined || this.#options.clock.now() - sample.atNs > STATUS_TTL_NS)
      return undefined;
    return sample.status;
  }

  /** Whether the node has reported that it refuses writes. A failed probe does not change that. */
  isReadOnly(node: NodeId): boolean {
    return this.#readOnly.has(node);
  }

  /** Returns why the node's last probe failed, if the target gave a reason. */
  lastProbeFailure(node: NodeId): ProbeFailure | undefined {
    return this.#latest.get(node)?.failure;
  }

  /** Whether the node may fail at any time, because its files were damaged. */
  isDamaged(node: NodeId): boolean {
    return (this.#options.damageOf?.(node) ?? 'intact') !== 'intact';
  }

  /** Whether the node has failed because of that damage, and does not respond. */
  isLost(node: NodeId): boolean {
    return this.#options.damageOf?.(node) === 'failed' && this.status(node) === undefined;
  }

  /** See `ClusterView.lagging`. */
  laggingVoters(): readonly NodeId[] {
    return this.#voters.filter(
      (node) => this.status(node) === undefined || this.#latest.get(node)?.isBehind === true,
    );
  }

  view(): ClusterView {
    const {
      nodes,
      hasLeader = true,
      first,
      roles,
      onlyFollowersDial,
      lastTrafficNs,
    } = this.#options;
    return {
      nodes,
      voters: this.#voters,
      leader: this.leader(),
      hasLeader,
      lagging: this.laggingVoters(),
      ...(first && { first }),
      ...(roles && { roles }),
      ...(lastTrafficNs && { lastTrafficNs }),
      ...(onlyFollowersDial === true && { onlyFollowersDial }),
    };
  }

  /**
   * Returns the node that claims leadership in the highest term seen. A leader of an older term has
   * been replaced, even if it does not know yet, so a fault on it would hit only a follower.
   */
  leader(): NodeId | undefined {
    return this.#options.nodes.find((node) => {
      const status = this.status(node);
      return status?.role === 'leader' && status.term === this.#termMax;
    });
  }

  /**
   * Returns the responding node that claims leadership in the highest term among such claims. Unlike
   * `leader`, it may have been replaced, but it is also found after terms have decreased.
   */
  apparentLeader(): NodeId | undefined {
    const termOf = (node: NodeId): number => this.status(node)?.term ?? 0;
    const claims = this.#options.nodes.filter((node) => this.status(node)?.role === 'leader');
    return claims.toSorted((a, b) => termOf(b) - termOf(a))[0];
  }

  /**
   * Returns true if every node responds or is lost, no membership change is in progress and, in a cluster with
   * leaders, every voter is in the term of a known leader. Nodes that name their leader must name
   * that one.
   */
  isSettled(): boolean {
    const { nodes, hasLeader = true, roles } = this.#options;
    const statuses = nodes.filter((node) => !this.isLost(node)).map((node) => this.status(node));
    const { outgoing = [], isCommitted = true } = this.#members ?? {};
    if (statuses.includes(undefined) || outgoing.length > 0 || !isCommitted) return false;
    if (!hasLeader) return true;
    const leader = this.leader();
    if (leader === undefined) return false;
    // If the target's nodes report their leader, a node that reports none cannot serve yet.
    const isNamed = this.status(leader)?.leader === leader;
    // Voters must be in the leader's term. Non-voting nodes may lag behind.
    const isBehind = (node: NodeId): boolean => {
      const status = this.status(node);
      if (this.isLost(node)) return false;
      // Some roles take no part in elections.
      if (roles !== undefined && status?.term === undefined) return false;
      return status?.term !== this.#termMax || (isNamed && status.leader !== leader);
    };
    return !this.#voters.some(isBehind);
  }

  findElection({
    sinceNs,
    termBefore,
    victims,
  }: ElectionSearchCriteria): ElectionEvidence | undefined {
    const found = this.#transitions.find(
      ({ atNs, node, term, role }) =>
        role === 'leader' && atNs >= sinceNs && term > termBefore && !victims.includes(node),
    );
    return found && { node: found.node, term: found.term, termBefore, atNs: found.atNs };
  }

  /** Resolves to true as soon as the condition holds, or to false on a timeout or an abort. */
  async waitUntil(
    holds: () => boolean,
    withinNs: number,
    signal: AbortSignal,
    pollNs: number = CONDITION_POLL_NS,
  ): Promise<boolean> {
    const { clock } = this.#options;
    const deadlineNs = clock.now() + withinNs;
    while (!holds()) {
      const leftNs = deadlineNs - clock.now();
      if (leftNs <= 0 || signal.aborted) return false;
      await clock.sleep(Math.min(pollNs, leftNs), signal);
    }
    return true;
  }

  /** Waits for `isSettled`. A node that restarts quickly is noticed before its next periodic probe. */
  async waitUntilSettled(withinNs: number, signal: AbortSignal): Promise<void> {
    const { clock, nodes } = this.#options;
    const startedNs = clock.now();
    for (;;) {
      const waitedNs = clock.now() - startedNs;
      const pauseNs = Math.max(RESTART_PROBE_PAUSE_NS_MIN, Math.floor(waitedNs / 4));
      const isLast = pauseNs >= Math.min(PROBE_INTERVAL_NS, withinNs - waitedNs);
      const limitNs = isLast ? withinNs - waitedNs : pauseNs;
      const isSettled = await this.waitUntil(() => this.isSettled(), limitNs, signal);
      if (isSettled || isLast || signal.aborted) return;
      await this.probeNodes(
        nodes.filter((node) => this.status(node) === undefined && !this.isLost(node)),
      );
    }
  }

  /** When the current value of `members` was requested. It may predate any later change. */
  get membersRequestedNs(): number {
    return this.#membersRequestedNs;
  }

  /** Whether a complete and committed membership has been reported since this time. */
  knowsVotersSince(ns: number): boolean {
    const { outgoing = [], isCommitted = true } = this.#members ?? {};
    return this.#membersRequestedNs >= ns && outgoing.length === 0 && isCommitted;
  }

  /** Whether the node has responded to its latest probe, and that probe was sent at or after this time. */
  hasRespondedSince(node: NodeId, sentNs: number): boolean {
    const { probedNs = -Infinity, status } = this.#latest.get(node) ?? {};
    return probedNs >= sentNs && status !== undefined;
  }

  async probeNodes(nodes: readonly NodeId[]): Promise<void> {
    await Promise.all(nodes.map((node) => this.#probeNodeStatus(node)));
  }

  /** Probes every node now. Resolves when all have responded or timed out. */
  async probeAllNodes(): Promise<void> {
    await Promise.all(this.#options.nodes.map((node) => this.#probeNodeStatus(node)));
    await this.#refreshMembers();
  }

  /** Records the voters that an operation of the store has reported. */
  recordVoters(voters: readonly NodeId[]): void {
    const node = defined(this.leader() ?? voters[0], 'a cluster needs a member');
    this.#recordMembers({ node, voters, outgoing: [], learners: [] }, this.#options.clock.now());
  }

  #recordMembers(reported: MembersReport, requestedNs: number): void {
    if (requestedNs < this.#membersRequestedNs) return;
    const { clock, record } = this.#options;
    const names = {
      voters: this.#sortNodes(reported.voters),
      outgoing: this.#sortNodes(reported.outgoing),
      learners: this.#sortNodes(reported.learners),
    };
    const { isCommitted: _, ...before } = this.#members ?? {};
    this.#members = { ...names, isCommitted: reported.isCommitted ?? true };
    this.#voters = names.voters;
    this.#membersRequestedNs = requestedNs;
    if (JSON.stringify(names) === JSON.stringify(before)) return;
    record({ time: clock.now(), type: 'members', node: reported.node, ...names });
  }

  async #refreshMembers(): Promise<void> {
    const { clock, members, hasLeader = true } = this.#options;
    if (members === undefined) return;
    const [leader, requestedNs] = [this.leader(), clock.now()];
    const reported = await members(leader);
    // Ignore a leader that was deposed meanwhile: its change may never have been committed.
    if (reported === undefined || (hasLeader && this.leader() !== leader)) return;
    this.#recordMembers(reported, requestedNs);
  }

  #sortNodes(some: readonly NodeId[]): readonly NodeId[] {
    return this.#options.nodes.filter((node) => some.includes(node));
  }

  #recordRoleChange(transition: NodeRoleChange): void {
    this.#transitions.push(transition);
    if (this.#transitions.length > ROLE_CHANGES_KEPT_MAX) {
      this.#transitions = this.#transitions.slice(ROLE_CHANGES_KEPT_MAX / 2);
    }
  }

  /**
   * A leader may serve clients while its status request hangs. Its election is still proven if it
   * forms a majority with the voters that follow it in the same term.
   */
  #inferLeader({ leader, term }: NodeStatus, atNs: number): void {
    if (leader === undefined || term === undefined) return;
    const node = this.#nodesById.get(leader) ?? this.#options.nodes.find((one) => one === leader);
    if (node === undefined || this.status(node) !== undefined) return;
    const followers = this.#voters.filter((voter) => {
      const status = this.status(voter);
      return status?.role === 'follower' && status.leader === leader && status.term === term;
    });
    if (2 * (followers.length + 1) <= this.#voters.length) return;
    const last = this.#transitions.findLast((one) => one.node === node);
    if (last?.role === 'leader' && last.term >= term) return;
    this.#recordRoleChange({ atNs, node, term, role: 'leader' });
  }

  /** Lowers `termMax` if all voters report lower terms. Otherwise no leader would be found again. */
  #followDecreasedTerms(): void {
    const terms = this.#voters.map((node) => this.status(node)?.term ?? Infinity);
    const leaderTerm = this.#options.nodes.map((node) =>
      this.status(node)?.role === 'leader' ? (this.status(node)?.term ?? 0) : 0,
    );
    this.#termMax = Math.min(this.#termMax, Math.max(...terms, ...leaderTerm));
  }

  async #probeNodeStatus(node: NodeId): Promise<void> {
    const { clock, probe, record, pidOf, onProbe } = this.#options;
    const probedNs = clock.now();
    const pidBefore = pidOf(node);
    const response = await probe(node, PROBE_TIMEOUT_NS);
    const isFailure = response !== undefined && 'failure' in response;
    const status = isFailure ? undefined : response;
    const failure = isFailure ? response : undefined;
    const time = clock.now();
    const latest = this.#latest.get(node);
    const before = latest?.status;
    // Two probes of a node may overlap. An older response must not replace a newer one.
    if (latest === undefined || latest.probedNs <= probedNs) {
      const commits = this.#voters.map((one) => this.status(one)?.commitIndex ?? 0);
      const committed = Math.max(status?.commitIndex ?? 0, ...commits);
      const applied = status?.lastApplied ?? status?.commitIndex ?? Infinity;
      const isBehind = applied < (latest?.committed ?? 0);
      this.#latest.set(node, { probedNs, atNs: time, status, failure, committed, isBehind });
    }
    onProbe({
      node,
      sentNs: probedNs,
      receivedNs: time,
      status,
      pids: [pidBefore, pidOf(node)],
    });
    if (status === undefined) {
      const error = failure === undefined ? {} : { error: failure.failure };
      record({ time, type: 'unreachable', node, ...error });
      return;
    }
    const { role, term, leader, commitIndex, lastApplied, pid, evictedKeys = 0 } = status;
    const hasRoleAndTerm = role !== undefined && term !== undefined;
    if (hasRoleAndTerm && (before?.role !== role || before.term !== term)) {
      this.#recordRoleChange({ atNs: time, node, term, role });
    }
    if (status.isReadOnly === true) this.#readOnly.add(node);
    else this.#readOnly.delete(node);
    if (status.id !== undefined) this.#nodesById.set(status.id, node);
    this.#inferLeader(status, time);
    // Ignore the terms of removed nodes, which may campaign forever without getting votes.
    const counts = role === 'leader' || this.#voters.includes(node);
    if (counts) this.#termMax = Math.max(this.#termMax, term ?? 0);
    this.#followDecreasedTerms();
    record({
      time,
      type: 'status',
      node,
      role: role ?? null,
      term: term ?? null,
      leader: leader ?? null,
      commitIndex: commitIndex ?? null,
      lastApplied: lastApplied ?? null,
      pid: pid ?? null,
      ...(evictedKeys > 0 && { evictedKeys }),
    });
  }
}
