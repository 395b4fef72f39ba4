import type { Clock } from '../contracts/clock.ts';
import type { Members } from '../contracts/cluster.ts';
import type { NodeId } from '../contracts/names.ts';
import type { ClusterView } from '../contracts/nemesis.ts';
import type { NodeStatus, ProbeFailure, Role } from '../contracts/target.ts';
import { MILLISECOND, SECOND } from '../lib/duration.ts';
import type { RolesByNode } from '../lib/roles.ts';
import type { ElectionEvidence } from '../contracts/fault-record.ts';
import type { ClusterEvent } from '../results/cluster-log.ts';

const INTERVAL_NS = 200 * MILLISECOND;
const PROBE_TIMEOUT_NS = 500 * MILLISECOND;
/** How long a node's answer about its role is believed. After that the role is unknown. */
const FRESH_NS = SECOND;
/** How often a condition is checked while somebody waits for it. */
const WAIT_STEP_NS = 20 * MILLISECOND;
const TRANSITIONS_MAX = 10_000;

/** A node was seen in another role or term than before, or its followers reported that it leads. */
export interface Transition {
  readonly atNs: number;
  readonly node: NodeId;
  readonly term: number;
  readonly role: Role;
}

/** What fault injection needs to know about the cluster. */
export interface ClusterObservations {
  view(): ClusterView;
  /** Highest term seen so far. Terms of nodes that neither vote nor lead do not count. */
  readonly termMax: number;
  /**
   * The latest membership that a leader reported. Undefined when no leader was asked or has
   * answered yet.
   */
  readonly members: Members | undefined;
  status(node: NodeId): NodeStatus | undefined;
  /**
   * True when every node answers, no membership change is under way and, in a cluster with leaders,
   * every voter is in the term of a known leader. If nodes name their leader, they must name this
   * one.
   */
  isSettled(): boolean;
  /** Asks every node for its status now. Resolves when all have answered or timed out. */
  refresh(): Promise<void>;
  election(query: ElectionQuery): ElectionEvidence | undefined;
  /**
   * Waits for a condition: true as soon as it holds, false after `withinNs` or when `signal`
   * aborts.
   */
  until(holds: () => boolean, withinNs: number, signal: AbortSignal): Promise<boolean>;
}

export interface ElectionQuery {
  readonly sinceNs: number;
  readonly termBefore: number;
  readonly victims: readonly NodeId[];
}

interface Sample {
  /** When the node was asked for its status. */
  readonly askedNs: number;
  readonly atNs: number;
  readonly status: NodeStatus | undefined;
  /** Why there is no status, if the target said. */
  readonly failure: string | undefined;
}

export interface ObserverOptions {
  readonly clock: Clock;
  readonly nodes: readonly NodeId[];
  /** Whether the cluster needs a leader to count as settled. True by default. */
  readonly hasLeader?: boolean;
  readonly roles?: RolesByNode;
  readonly onlyFollowersDial?: boolean | undefined;
  /** The nodes that vote at the beginning; by default all. */
  readonly first?: readonly NodeId[] | undefined;
  /**
   * Asks a node, the leader, who the members are. Without it, the first members count for the whole
   * run.
   */
  readonly members?: ((node: NodeId) => Promise<Members | undefined>) | undefined;
  /** Asks a node for its status; undefined when it does not answer in time. */
  readonly probe: (
    node: NodeId,
    timeoutNs: number,
  ) => Promise<NodeStatus | ProbeFailure | undefined>;
  /** While it says true, nobody is asked. */
  readonly isMeasuring?: (() => boolean) | undefined;
  /** Writes an observation to `cluster.jsonl`. */
  readonly record: (event: ClusterEvent) => void;
}

/** Asks each node for its status about five times a second, and remembers which node led when. */
export class Observer implements ClusterObservations {
  readonly #options: ObserverOptions;
  readonly #latest = new Map<NodeId, Sample>();
  /** Nodes by the names that they use for themselves and for their leader. */
  readonly #nodesById = new Map<string, NodeId>();
  #transitions: Transition[] = [];
  #termMax = 0;
  #members: Members | undefined;
  #voters: readonly NodeId[];

  constructor(options: ObserverOptions) {
    this.#options = options;
    this.#voters = this.#inOrder(options.first ?? options.nodes);
  }

  /**
   * Observes until `signal` aborts. Nodes are asked independently, so a slow one does not delay the
   * others.
   */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, nodes, isMeasuring = () => false } = this.#options;
    const again = async (look: () => Promise<void>): Promise<void> => {
      while (!signal.aborted) {
        if (!isMeasuring()) await look();
        await clock.sleep(INTERVAL_NS, signal);
      }
    };
    const looks = nodes.map((node) => () => this.#sample(node));
    await Promise.all([...looks, () => this.#askMembers()].map(again));
  }

  get termMax(): number {
    return this.#termMax;
  }

  /** The nodes that vote now, in the order of the cluster's nodes. */
  get voters(): readonly NodeId[] {
    return this.#voters;
  }

  get members(): Members | undefined {
    return this.#members;
  }

  get transitions(): readonly Transition[] {
    return this.#transitions;
  }

  status(node: NodeId): NodeStatus | undefined {
    const sample = this.#latest.get(node);
    if (sample === undefined || this.#options.clock.now() - sample.atNs > FRESH_NS)
      return undefined;
    return sample.status;
  }

  /** Why the node's last probe gave no status, if the target said. */
  failure(node: NodeId): string | undefined {
    return this.#latest.get(node)?.failure;
  }

  view(): ClusterView {
    const { nodes, hasLeader = true, first, roles, onlyFollowersDial } = this.#options;
    const voters = this.#voters;
    return {
      nodes,
      voters,
      leader: this.leader(),
      hasLeader,
      ...(first && { first }),
      ...(roles && { roles }),
      ...(onlyFollowersDial === true && { onlyFollowersDial }),
    };
  }

  /**
   * The node that claims to lead in the highest term seen. A leader of an older term has been
   * replaced, even if it does not know yet: a fault that hits it would only hit a follower.
   */
  leader(): NodeId | undefined {
    return this.#options.nodes.find((node) => {
      const status = this.status(node);
      return status?.role === 'leader' && status.term === this.#termMax;
    });
  }

  isSettled(): boolean {
    const { nodes, hasLeader = true, roles } = this.#options;
    const statuses = nodes.map((node) => this.status(node));
    if (!hasLeader) return statuses.every((status) => status !== undefined);
    const { outgoing = [], isCommitted = true } = this.#members ?? {};
    if (statuses.includes(undefined) || outgoing.length > 0 || !isCommitted) return false;
    const leader = this.leader();
    if (leader === undefined) return false;
    // In some targets, nodes name the leader they follow. There, a node that names none cannot
    // serve yet.
    const isNamed = this.status(leader)?.leader === leader;
    // Voters must be in the leader's term, the highest one seen. Nodes without a vote may lag
    // behind.
    const isBehind = (node: NodeId): boolean => {
      const status = this.status(node);
      // Some roles take no part in elections.
      if (roles !== undefined && status?.term === undefined) return false;
      return status?.term !== this.#termMax || (isNamed && status.leader !== leader);
    };
    return !this.#voters.some(isBehind);
  }

  election({ sinceNs, termBefore, victims }: ElectionQuery): ElectionEvidence | undefined {
    const found = this.#transitions.find(
      ({ atNs, node, term, role }) =>
        role === 'leader' && atNs >= sinceNs && term > termBefore && !victims.includes(node),
    );
    return found && { node: found.node, term: found.term, termBefore, atNs: found.atNs };
  }

  async until(holds: () => boolean, withinNs: number, signal: AbortSignal): Promise<boolean> {
    const { clock } = this.#options;
    const deadlineNs = clock.now() + withinNs;
    while (!holds()) {
      const leftNs = deadlineNs - clock.now();
      if (leftNs <= 0 || signal.aborted) return false;
      await clock.sleep(Math.min(WAIT_STEP_NS, leftNs), signal);
    }
    return true;
  }

  async refresh(): Promise<void> {
    await Promise.all(this.#options.nodes.map((node) => this.#sample(node)));
    await this.#askMembers();
  }

  /**
   * Asks the leader for the members, if a leader is known. Another node may have been cut off and
   * still report members that were removed.
   */
  async #askMembers(): Promise<void> {
    const { clock, members, record } = this.#options;
    const leader = this.leader();
    if (members === undefined || leader === undefined) return;
    const told = await members(leader);
    // Ignore the answer of a leader that was deposed meanwhile: its change may never have been
    // committed.
    if (told === undefined || this.leader() !== leader) return;
    const [voters, outgoing, learners] = [told.voters, told.outgoing, told.learners].map((some) =>
      this.#inOrder(some),
    );
    const names = { voters: voters ?? [], outgoing: outgoing ?? [], learners: learners ?? [] };
    const { isCommitted: _, ...before } = this.#members ?? {};
    this.#members = { ...names, isCommitted: told.isCommitted ?? true };
    this.#voters = names.voters;
    if (JSON.stringify(names) === JSON.stringify(before)) return;
    record({ time: clock.now(), type: 'members', node: leader, ...names });
  }

  #inOrder(some: readonly NodeId[]): readonly NodeId[] {
    return this.#options.nodes.filter((node) => some.includes(node));
  }

  #addTransition(transition: Transition): void {
    this.#transitions.push(transition);
    if (this.#transitions.length > TRANSITIONS_MAX) {
      this.#transitions = this.#transitions.slice(TRANSITIONS_MAX / 2);
    }
  }

  /**
   * A leader may serve clients while its status request hangs. Its election is proven all the same when it
   * forms a majority with the voters that follow it in one term.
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
    this.#addTransition({ atNs, node, term, role: 'leader' });
  }

  async #sample(node: NodeId): Promise<void> {
    const { clock, probe, record } = this.#options;
    const askedNs = clock.now();
    const answer = await probe(node, PROBE_TIMEOUT_NS);
    const isFailure = answer !== undefined && 'failure' in answer;
    const status = isFailure ? undefined : answer;
    const failure = isFailure ? answer.failure : undefined;
    const time = clock.now();
    const latest = this.#latest.get(node);
    const before = latest?.status;
    // Two probes of one node may overlap. An older answer must not replace a newer one.
    if (latest === undefined || latest.askedNs <= askedNs) {
      this.#latest.set(node, { askedNs, atNs: time, status, failure });
    }
    if (status === undefined) {
      const error = failure === undefined ? {} : { error: failure };
      record({ time, type: 'unreachable', node, ...error });
      return;
    }
    const { role, term, leader, commitIndex, lastApplied, pid } = status;
    const isTold = role !== undefined && term !== undefined;
    if (isTold && (before?.role !== role || before.term !== term)) {
      this.#addTransition({ atNs: time, node, term, role });
    }
    if (status.id !== undefined) this.#nodesById.set(status.id, node);
    this.#inferLeader(status, time);
    // Ignore the terms of removed nodes. Such a node may campaign for ever, but nobody votes for
    // it.
    const counts = role === 'leader' || this.#voters.includes(node);
    if (counts) this.#termMax = Math.max(this.#termMax, term ?? 0);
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
    });
  }
}
