import type { Client } from '../contracts/client.ts';
import type {
  Cluster,
  LeadershipControl,
  LinkControl,
  MembershipControl,
  ProcessControl,
  UnexpectedExit,
} from '../contracts/cluster.ts';
import { defined } from '../lib/assert.ts';
import type { SeededRandomGenerator } from '../lib/prng.ts';
import {
  hasQuorum,
  isJoint,
  makeConfiguration,
  NO_CONFIGURATION,
} from '../raft/core/configuration.ts';
import { decodeConfiguration } from '../raft/core/configuration-codec.ts';
import type { RaftSafetyRules } from '../raft/core/rules.ts';
import {
  type Entry,
  type Envelope,
  nodeId,
  type NodeId,
  type Configuration,
} from '../raft/core/types.ts';
import { parseSnapshotName } from '../raft/driver/snapshot-format.ts';
import type { DriverStatus } from '../raft/driver/driver.ts';
import { type ClientWorkloadOptions, connectSimClient, REGISTER_CLIENT_OPTIONS } from './client.ts';
import { SimDisk } from './disk/disk.ts';
import { describeDiskEvent, type DiskEvent } from './disk/events.ts';
import { SimNetwork } from './network/network.ts';
import { canVoteFromDisk } from './disk/newcomer-disk.ts';
import { NodeClock } from './node-clock.ts';
import { type MembershipChangeReply, type NonRaftPlantedBugs, SimNode } from './node.ts';
import { type SimObserver, combineObservers } from './observer.ts';
import type { SimProfile } from './profile.ts';
import { hasSameMembers } from './same-members.ts';
import type { Simulation } from './simulation.ts';
import { makeMembershipControl, requestLeaderTransfer } from './admin.ts';

export interface SimClusterOptions {
  /** The number of initial members. */
  readonly size: number;
  /** The number of extra nodes that start empty and outside the cluster. Defaults to 0. */
  readonly spares?: number | undefined;
  readonly profile: SimProfile;
  readonly rules: RaftSafetyRules;
  readonly planted?: NonRaftPlantedBugs | undefined;
  readonly observers: readonly SimObserver[];
}

/**
 * A moment at which a fault can strike: the step in which a node is elected, grants its vote or, as
 * leader, appends a joint configuration, or just before a node reads a chunk of a snapshot.
 */
export type FaultTriggerEvent = 'elected' | 'voted' | 'changing-members' | 'snapshot-read';
type FaultTriggerListener = (node: NodeId, snapshotFile?: string) => void;

/** A cluster of real Raft drivers in simulated time. A node that fails on its own is restarted. */
export class SimCluster implements Cluster {
  /** All nodes: the initial members, then the spares. */
  readonly nodes: readonly NodeId[];
  readonly profile: SimProfile;
  readonly network: SimNetwork;
  readonly links: LinkControl;
  readonly processes: ProcessControl;
  readonly spares: readonly NodeId[];
  readonly membership: MembershipControl;
  readonly leadership: LeadershipControl;
  readonly #sim: Simulation;
  readonly #nodes = new Map<string, SimNode>();
  /** The nodes whose synced data was corrupted. */
  readonly damaged: Set<NodeId> = new Set<NodeId>();
  #lastErased: NodeId | undefined;
  readonly #exits: ((exit: UnexpectedExit) => void)[] = [];
  readonly #listeners = {
    elected: new Set<FaultTriggerListener>(),
    voted: new Set<FaultTriggerListener>(),
    'changing-members': new Set<FaultTriggerListener>(),
    'snapshot-read': new Set<FaultTriggerListener>(),
  };
  /** The last term in which each node was leader. */
  readonly #ledTerms = new Map<NodeId, number>();
  #clients = 0;
  #configuration: Configuration;
  #newestTerm = 0;
  #wasChangeRequested = false;

  constructor(sim: Simulation, options: SimClusterOptions) {
    const { size, spares = 0, profile } = options;
    this.#sim = sim;
    this.profile = profile;
    const ids = Array.from({ length: size + spares }, (_, i) => nodeId(`n${i + 1}`));
    const initial = makeConfiguration(ids.slice(0, size));
    this.#configuration = initial;
    this.nodes = ids;
    this.spares = this.nodes.slice(size);
    this.membership = makeMembershipControl(sim, this, size);
    this.leadership = { transfer: (to) => requestLeaderTransfer(sim, this, to) };
    const restarts = sim.forkRandom('restarts');
    const observer = combineObservers([
      ...options.observers,
      {
        onRaftStep: ({ node }, _, { role, term, configuration, entries, messagesAfterSync }) => {
          const { elected, voted, 'changing-members': changing } = this.#listeners;
          if (voted.size > 0 && messagesAfterSync.some(isGrantedVote)) {
            for (const listener of voted) listener(node);
          }
          if (role !== 'leader') return;
          if (changing.size > 0 && entries.some(isJointConfiguration)) {
            for (const listener of changing) listener(node);
          }
          if (term >= this.#newestTerm) {
            this.#newestTerm = term;
            // Observers treat a new object as a change, and each node has its own copy of the same
            // members.
            if (!hasSameMembers(configuration, this.#configuration)) {
              this.#configuration = configuration;
            }
          }
          if (this.#ledTerms.get(node) === term) return;
          this.#ledTerms.set(node, term);
          for (const listener of elected) listener(node);
        },
        onNodeStopped: ({ node }, { type }) => {
          if (type === 'killed' || type === 'power-failure') return;
          for (const listener of this.#exits) {
            listener({ node, code: type === 'refused' ? 65 : 74, signal: null });
          }
          if (type === 'refused') return;
          const { minNs, maxNs } = profile.restartNs;
          this.node(node).startAfter(restarts.integer(minNs, maxNs));
        },
      },
    ]);
    this.network = new SimNetwork({
      sim,
      latency: profile.latency,
      bufferBytes: profile.bufferBytes,
      happened: (what) => observer.onEnvironmentEvent(what),
    });
    this.links = this.network.control;
    const origins = sim.forkRandom('clocks');
    const drifts = sim.forkRandom('drifts');
    const driftMax = profile.driftPpmMax ?? 0;
    for (const id of ids) {
      const disk = new SimDisk(sim, sim.forkRandom(`disk/${id}`), profile.disk, (event) =>
        this.#onDiskEvent(observer, id, event),
      );
      const clock = new NodeClock(sim, origins.integer(0, 1e12), profile.clockBoundPpm);
      clock.addDrift(drifts.integer(-driftMax, driftMax));
      const node = new SimNode({
        sim,
        node: id,
        configuration: initial.voters.includes(id)
          ? initialConfigurationFor(id, initial)
          : NO_CONFIGURATION,
        rules: options.rules,
        profile: profile.node,
        turnNs: profile.turnNs,
        clock,
        disk,
        network: this.network,
        observer,
        planted: options.planted,
      });
      this.#nodes.set(id, node);
    }
    this.processes = {
      pid: (id) => this.node(id).pid,
      kill: async (id) => this.node(id).stop({ type: 'killed' }),
      start: async (id) => this.node(id).start(),
      pause: async (id) => this.node(id).pause(),
      resume: async (id) => this.node(id).resume(),
    };
  }

  startAllNodes(): void {
    for (const node of this.#nodes.values()) node.start();
  }

  node(id: string): SimNode {
    return defined(this.#nodes.get(id), () => `there is no node ${id}`);
  }

  nodeStatuses(): readonly DriverStatus[] {
    return this.nodes.flatMap((id) => this.node(id).status() ?? []);
  }

  /**
   * Returns whether a node's disk may be corrupted. Raft guarantees nothing once a majority has
   * lost data, so only a minority is ever damaged. After a membership change no new disk is
   * damaged, since the damaged nodes could form a majority of the new members.
   */
  mayCorruptDisk(node: NodeId): boolean {
    if (this.damaged.has(node)) return true;
    return !this.#wasChangeRequested && this.hasQuorumWithout([...this.nodesUnableToVote, node]);
  }

  /** The nodes that cannot vote because their disk is damaged, or lost and not caught up. */
  get nodesUnableToVote(): readonly NodeId[] {
    const lastErased = this.#lastErased;
    const isBack = lastErased === undefined || canVoteFromDisk(this.node(lastErased).disk);
    return isBack ? [...this.damaged] : [...this.damaged, lastErased];
  }

  /**
   * Returns whether a node may lose its data directory. Raft guarantees nothing after a second
   * loss, so all nodes must be up to date and a quorum must remain. The membership must be
   * unchanged, since an empty directory does not record it. All nodes must know the newest leader's
   * term, or the vote for that leader would be forgotten.
   */
  mayEraseDirectory(node: NodeId): boolean {
    if (this.#wasChangeRequested || !this.hasQuorumWithout([...this.damaged, node])) return false;
    const isHeard = this.nodeStatuses().every(({ term }) => term === this.#newestTerm);
    return isHeard && this.nodes.every((one) => canVoteFromDisk(this.node(one).disk));
  }

  /** Erases the data directory of a stopped node. */
  eraseDirectory(node: NodeId): void {
    this.#lastErased = node;
    this.node(node).disk.eraseAllFiles();
  }

  /** Returns whether the current voters have a quorum without the `lost` nodes. */
  hasQuorumWithout(lost: readonly NodeId[]): boolean {
    return hasQuorum(this.#configuration, (voter) => !lost.includes(voter));
  }

  sleep(ns: number): Promise<void> {
    return this.#sim.sleep(ns);
  }

  /** The last configuration seen at the leader of the highest term. */
  get configuration(): Configuration {
    return this.#configuration;
  }

  /**
   * Sends a membership change request to a node.
   *
   * @param random - draws the latency of the request and the response
   * @returns the response, or `lost` if the node went down or `deadlineNs` passed
   */
  changeMembers(
    via: NodeId,
    voters: readonly NodeId[],
    { deadlineNs, random }: { readonly deadlineNs: number; readonly random: SeededRandomGenerator },
  ): Promise<MembershipChangeReply> {
    const { minNs, maxNs } = this.profile.clientLatency;
    const change = { voters, addresses: new Map() };
    this.#wasChangeRequested = true;
    return new Promise((resolve) => {
      const end = (reply: MembershipChangeReply): void => {
        this.#sim.requestMicrotaskDrain();
        resolve(reply);
      };
      const travelNs = (): number => random.integer(minNs, maxNs);
      this.#sim.scheduleAfter(deadlineNs, () => end({ type: 'lost' }));
      this.#sim.scheduleAfter(travelNs(), () =>
        this.node(via).changeMembers(change, (reply) => {
          this.#sim.scheduleAfter(travelNs(), () => end(reply));
        }),
      );
    });
  }

  /** The node that reports itself as leader in the highest term. */
  get leader(): NodeId | undefined {
    let leader: DriverStatus | undefined;
    for (const status of this.nodeStatuses()) {
      if (status.role !== 'leader') continue;
      if (leader === undefined || status.term > leader.term) leader = status;
    }
    return leader?.id;
  }

  /** `listener` runs before the step's output is processed. Returns a function that removes it. */
  addTriggerListener(trigger: FaultTriggerEvent, listener: FaultTriggerListener): () => void {
    this.#listeners[trigger].add(listener);
    return () => void this.#listeners[trigger].delete(listener);
  }

  #onDiskEvent(observer: Required<SimObserver>, node: NodeId, event: DiskEvent): void {
    if (event.type === 'synced') return observer.onFileSynced(node, event.name, event.bytes);
    if (event.type === 'call' && event.operation === 'read') {
      const listeners = this.#listeners['snapshot-read'];
      if (listeners.size === 0 || parseSnapshotName(event.name) === undefined) return;
      for (const listener of listeners) listener(node, event.name);
    }
    const described = describeDiskEvent(event);
    if (described !== undefined)
      observer.onEnvironmentEvent({ kind: described.kind, node, detail: described.detail });
  }

  url(node: NodeId): string {
    return `sim://${node}`;
  }

  /**
   * @param stream - the label of the client's PRNG stream; defaults to the connection number
   * @param kind - defaults to a register client
   */
  connect(
    node: NodeId,
    stream: string = String(this.#clients++),
    kind: ClientWorkloadOptions = REGISTER_CLIENT_OPTIONS,
  ): Client {
    const random = this.#sim.forkRandom(`client/${stream}`);
    const latency = this.profile.clientLatency;
    const at = this.nodes.indexOf(node);
    const others = [...this.nodes.slice(at + 1), ...this.nodes.slice(0, at)];
    const { sessionExpiryNs } = this.profile.node;
    return connectSimClient(
      {
        sim: this.#sim,
        node: this.node(node),
        latency,
        random,
        others: others.map((id) => this.node(id)),
        sessionExpiryMs:
          sessionExpiryNs === undefined ? undefined : Math.ceil(sessionExpiryNs / 1e6),
      },
      kind,
    );
  }

  onUnexpectedExit(listener: (exit: UnexpectedExit) => void): void {
    this.#exits.push(listener);
  }

  /** A simulated cluster holds no real resources. */
  async [Symbol.asyncDispose](): Promise<void> {}
}

/** Lists the node itself first, like a real node that is configured with its peers. */
function initialConfigurationFor(node: NodeId, { voters }: Configuration): Configuration {
  return makeConfiguration([node, ...voters.filter((voter) => voter !== node)]);
}

function isJointConfiguration({ kind, data }: Entry): boolean {
  return kind === 'configuration' && isJoint(decodeConfiguration(data));
}

function isGrantedVote({ message }: Envelope): boolean {
  return message.type === 'vote-response' && message.granted && !message.preVote;
}
