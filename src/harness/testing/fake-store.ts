import type { Client, Completion, Invocation } from '../../contracts/client.ts';
import type { Clock } from '../../contracts/clock.ts';
import { withRestarts } from '../../clusters/restarts.ts';
import { withAdminOperations } from '../../clusters/admin-operations.ts';
import type {
  AdminOutcome,
  Cluster,
  DamageControl,
  DiskControl,
  ActiveDiskFault,
  DiskObservation,
  FaultScriptCallResult,
  FaultScriptControl,
  LinkControl,
  ProcessControl,
  UnexpectedExit,
} from '../../contracts/cluster.ts';
import { type Link, nodeId, type NodeId } from '../../contracts/names.ts';
import type { NodeStatus, Target, TargetAdmin } from '../../contracts/target.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { FakeData, isReadOnly, type Session } from './fake-data.ts';
import { FakeDisconnects } from './fake-disconnects.ts';
import { FakeClockAndResourceFaults } from './fake-machine.ts';

/** How long a membership change takes: it needs two log entries. */
const MEMBERSHIP_CHANGE_NS = 30 * MILLISECOND;
/** How often an operation on a paused node checks whether the node has resumed. */
const PAUSED_NODE_POLL_NS = 10 * MILLISECOND;
export const FAKE_ELECTION_NS: number = 300 * MILLISECOND;

/** The links that a fault affected, and its time interval. */
interface LinkFaultInterval {
  readonly links: readonly Link[];
  readonly delayNs: number;
  /** The traffic counter that the fault increases if it drops or throttles data. */
  readonly counts?: 'lostPackets' | 'throttledBytes' | 'noiseHolds' | undefined;
  readonly fromNs: number;
  toNs: number;
}

/** An in-memory store for tests. It elects leaders and needs a quorum. Its `data` decides the answers. */
export class FakeStore {
  readonly nodes: readonly NodeId[];
  readonly #clock: Clock;
  readonly #spares: readonly NodeId[];
  readonly #pids = new Map<NodeId, number>();
  readonly #paused = new Set<NodeId>();
  /** All link faults, including healed ones. A cut has an infinite delay. */
  readonly #linkFaults: LinkFaultInterval[] = [];
  readonly #resets: Link[] = [];
  readonly #disconnects = new FakeDisconnects();
  readonly #claims = new Map<NodeId, { role: 'leader' | 'follower'; term: number }>();
  readonly #listeners: ((exit: UnexpectedExit) => void)[] = [];
  #nextPid = 100;
  #voters: readonly NodeId[];
  /** The voters of the old configuration during a membership change. */
  #outgoing: readonly NodeId[] = [];
  /** The latest log index. Members apply every entry at once. */
  #index = 0;
  readonly #applied = new Map<NodeId, number>();
  #leader: NodeId;
  #term = 1;
  #lostSinceNs: number | undefined;
  #hooked = 0;
  /** By default, the store is linearizable. */
  data: FakeData;
  /** When true, no leader is elected any more. */
  blocksElections = false;
  /** The nodes that do not respond to probes. */
  readonly unresponsive: Set<NodeId> = new Set();
  /** If set, membership and leader change requests fail with this error. */
  refusesAdmin: string | undefined;
  /** If true, a removed leader reports the new membership once and then steps down. */
  stepsDownWhenLeft = false;
  changeNs: number = MEMBERSHIP_CHANGE_NS;
  /** The latency of a request. A higher value gives a run fewer operations to simulate. */
  latencyNs: number = 8 * MILLISECOND;
  /** If true, membership and leader change requests report success but do nothing. */
  pretendsAdmin = false;
  /** The members to which the leader sends no log entries. */
  readonly starved: Set<NodeId> = new Set();
  isDisposed = false;
  openClients = 0;
  /** An error that clients throw, to simulate a bug in Gong. */
  bug: Error | undefined;

  constructor(clock: Clock, count: number, spares: number = 0) {
    this.#clock = clock;
    this.data = new FakeData(clock);
    this.nodes = Array.from({ length: count + spares }, (_, i) => nodeId(`n${i + 1}`));
    this.#voters = this.nodes.slice(0, count);
    this.#spares = this.nodes.slice(count);
    this.#leader = nodeId('n1');
    for (const node of this.nodes) {
      this.#pids.set(node, this.#nextPid++);
      const term = this.#voters.includes(node) ? 1 : 0;
      this.#claims.set(node, { role: node === this.#leader ? 'leader' : 'follower', term });
    }
  }

  get voters(): readonly NodeId[] {
    return this.#voters;
  }

  get activePartitionCount(): number {
    return this.#activeLinkFaults().filter(({ delayNs }) => delayNs === Infinity).length;
  }

  /** The number of active pauses, slow links, scripts and machine faults. */
  get activeImpairmentCount(): number {
    const links = this.#activeLinkFaults().length - this.activePartitionCount;
    return this.#paused.size + links + this.#hooked + this.machine.active;
  }

  get downNodes(): readonly NodeId[] {
    return this.nodes.filter((node) => !this.#pids.has(node));
  }

  /** Makes a node's process exit unexpectedly. */
  crash(node: NodeId, how: Partial<UnexpectedExit> = {}): void {
    this.#pids.delete(node);
    for (const listener of this.#listeners) listener({ node, code: 1, signal: null, ...how });
  }

  /** Makes a node report this term, as an isolated candidate would. */
  claim(node: NodeId, term: number): void {
    this.#claims.set(node, { role: 'follower', term });
  }

  /** Elects another leader without any fault. */
  electNextLeader(): void {
    const successor = this.#voters[(this.#voters.indexOf(this.#leader) + 1) % this.#voters.length];
    this.#leader = successor ?? this.#leader;
    this.#term++;
  }

  readonly processes: ProcessControl = {
    pid: (node) => this.#pids.get(node),
    kill: async (node) => {
      this.#pids.delete(node);
      this.#paused.delete(node);
      this.data.crash();
    },
    stop: async (node) => this.#pids.delete(node),
    start: async (node) => void this.#pids.set(node, this.#nextPid++),
    pause: async (node) => void this.#paused.add(node),
    resume: async (node) => void this.#paused.delete(node),
  };

  readonly links: LinkControl = {
    cut: async (links) => this.#injectLinkFault(links, Infinity),
    delayTraffic: async (links, { delayNs }) => this.#injectLinkFault(links, delayNs),
    dropPackets: async (links) => this.#injectLinkFault(links, 0, 'lostPackets'),
    throttle: async (links) => this.#injectLinkFault(links, 0, 'throttledBytes'),
    addNoise: async (links) => this.#injectLinkFault(links, 0, 'noiseHolds'),
    reset: async (links) => this.#resets.push(...links),
    resetEvery: async (links, everyNs) => {
      const ended = new AbortController();
      const again = async (): Promise<void> => {
        while (!ended.signal.aborted) {
          this.#resets.push(...links);
          await this.#clock.sleep(everyNs, ended.signal);
        }
      };
      void again();
      return { [Symbol.asyncDispose]: async () => ended.abort() };
    },
    healAll: async () => this.#activeLinkFaults().forEach((fault) => this.#healLinkFault(fault)),
    // Count one byte per microsecond as forwarded, delayed or held back.
    traffic: async (link) => {
      const nowNs = this.#clock.now();
      const lasted = (isCut: boolean, what?: LinkFaultInterval['counts']): number =>
        this.#linkFaults
          .filter(({ counts }) => counts === what)
          .filter(
            ({ links, delayNs }) => (delayNs === Infinity) === isCut && includesLink(links, link),
          )
          .reduce((ns, { fromNs, toNs }) => ns + Math.min(toNs, nowNs) - fromNs, 0);
      const resets = this.#resets.filter((one) => includesLink([one], link)).length;
      return {
        forwardedBytes: Math.floor((nowNs - lasted(true)) / 1_000),
        heldBytes: Math.floor(lasted(true) / 1_000),
        delayedBytes: Math.floor(lasted(false) / 1_000),
        lostPackets: Math.floor(lasted(false, 'lostPackets') / 1_000),
        throttledBytes: Math.floor(lasted(false, 'throttledBytes') / 1_000),
        noiseHolds: Math.floor(lasted(false, 'noiseHolds') / 1_000),
        connections: 1 + resets,
        resets,
      };
    },
  };

  readonly machine: FakeClockAndResourceFaults = new FakeClockAndResourceFaults();

  /** A fake script that cuts nothing and reports success. */
  readonly hooks: FaultScriptControl = {
    start: async (_script, seed) => {
      this.#hooked++;
      const calls = [this.#recordHookCall('start', seed)];
      return {
        calls,
        [Symbol.asyncDispose]: async () => {
          this.#hooked--;
          calls.push(this.#recordHookCall('heal'));
        },
      };
    },
    healAll: async () => {},
  };

  /** Fake disks, which only report the expected effect of a disk fault on writes. */
  readonly disks: DiskControl = {
    injectFailure: async (nodes, trouble) => {
      const isSlow = trouble.type === 'slow';
      const tookNs = isSlow ? SECOND / trouble.writesPerSecond : 0;
      const error = isSlow ? null : trouble.type;
      const write = { type: 'write', isHealed: false, error, tookNs } as const;
      const after = { type: 'write', isHealed: true, error: null, tookNs: 0 } as const;
      return createFakeDiskFault(nodes, write, () => ({ ...after }));
    },
    failPower: async (nodes) => {
      for (const node of nodes) await this.processes.kill(node);
      const observation = { type: 'power-failure', hasSynced: true, hasUnsynced: false } as const;
      return createFakeDiskFault(nodes, undefined, async (node) => {
        await this.processes.start(node);
        return observation;
      });
    },
    healAll: async () => {},
  };

  /** Fake data corruption. A damaged node refuses to start until the heal. */
  readonly damage: DamageControl = {
    stateOf: () => 'intact',
    damage: async (nodes, wanted) => {
      for (const node of nodes) await this.processes.kill(node);
      const done = { wanted, done: wanted, file: 'log', answer: 'refused' } as const;
      return createFakeDiskFault(nodes, { type: 'damage', ...done }, async (node) => {
        await this.processes.start(node);
      });
    },
    healAll: async () => {},
  };

  #recordHookCall(...args: string[]): FaultScriptCallResult {
    const nowNs = this.#clock.now();
    return { words: args, code: 0, output: 'done\n', startedNs: nowNs, endedNs: nowNs };
  }

  /** The admin API. Only the leader accepts its requests. */
  readonly admin: Required<TargetAdmin> = {
    members: async (url) => {
      if (this.status(nodeIdFromUrl(url)) === undefined) return undefined;
      const isLeft = this.stepsDownWhenLeft && !this.#voters.includes(this.#leader);
      if (isLeft) this.claim(this.#leader, this.#term);
      return { voters: this.#voters, outgoing: this.#outgoing, learners: [] };
    },
    changeMembers: (url, voters) =>
      this.#runAdminRequest(nodeIdFromUrl(url), async () => {
        this.#outgoing = this.#voters;
        this.#voters = this.nodes.filter((node) => voters.includes(node));
        await this.#clock.sleep(this.changeNs);
        this.#outgoing = [];
        this.#index++;
      }),
    transferLeadership: (url, to) =>
      this.#runAdminRequest(nodeIdFromUrl(url), async () => {
        this.#leader = to;
        this.#term++;
      }),
  };

  async #runAdminRequest(node: NodeId, act: () => Promise<void>): Promise<AdminOutcome> {
    await this.#clock.sleep(this.latencyNs);
    this.#electLeaderIfNeeded();
    const error = this.refusesAdmin ?? (node === this.#leader ? undefined : 'not the leader');
    if (error !== undefined || this.#outgoing.length > 0) {
      return { type: 'refused', error: error ?? 'a change is in progress' };
    }
    if (!this.pretendsAdmin) await act();
    return { type: 'done' };
  }

  cluster(): Cluster {
    const { signal } = new AbortController();
    const target = this.createFakeTarget();
    const options = { target, clock: this.#clock, signal };
    return withRestarts(withAdminOperations(this.baseCluster(), options), options);
  }

  /** The cluster without the controls that Gong builds on the target. */
  baseCluster(): Cluster {
    return {
      nodes: this.nodes,
      spares: this.#spares,
      url: (node) => `fake://${node}`,
      processes: this.processes,
      links: this.links,
      clients: this.#disconnects,
      hooks: this.hooks,
      disks: this.disks,
      damage: this.damage,
      clocks: this.machine.clocks,
      resources: this.machine.resources,
      onUnexpectedExit: (listener) => void this.#listeners.push(listener),
      [Symbol.asyncDispose]: async () => {
        this.isDisposed = true;
      },
    };
  }

  createFakeTarget(): Target {
    return {
      name: 'fake',
      readModes: ['linearizable'],
      functions: ['read', 'write', 'cas'],
      hasLeader: true,
      promises: () => ({ consistency: 'linearizable' }),
      launch: () => ({ command: 'none', args: [], env: {} }),
      resolveSettings: (settings) => settings,
      electionTimeoutNsMax: () => FAKE_ELECTION_NS,
      probe: async (url) => this.status(nodeIdFromUrl(url)),
      connect: (url) => this.client(nodeIdFromUrl(url)),
      admin: this.admin,
    };
  }

  status(node: NodeId): NodeStatus | undefined {
    this.#electLeaderIfNeeded();
    const pid = this.#pids.get(node);
    const claim = this.#claims.get(node);
    if (pid === undefined || claim === undefined || this.unresponsive.has(node)) return undefined;
    if (this.#paused.has(node)) return undefined;
    const isServed = this.#voters.includes(node) && !this.starved.has(node);
    if (isServed && this.#canReachNode(this.#leader, node)) this.#applied.set(node, this.#index);
    const lastApplied = this.#applied.get(node) ?? 0;
    return { id: node, ...claim, leader: this.#leader, commitIndex: lastApplied, lastApplied, pid };
  }

  client(node: NodeId, model: string = 'cas-register'): Client {
    this.openClients++;
    const session: Session = { model, position: Infinity };
    return {
      invoke: (invocation, deadlineNs) =>
        this.#disconnects.send(
          node,
          () => this.#serveOperation(node, session, invocation, deadlineNs),
          () => this.#clock.sleep(this.latencyNs),
        ),
      [Symbol.asyncDispose]: async () => void this.openClients--,
    };
  }

  /** Responds with an error after the usual latency. */
  async refuse(error: string): Promise<Completion> {
    await this.#clock.sleep(this.latencyNs);
    return { type: 'fail', error };
  }

  async #serveOperation(
    node: NodeId,
    session: Session,
    invocation: Invocation,
    deadlineNs: number,
  ): Promise<Completion> {
    const beganNs = this.#clock.now();
    await this.#clock.sleep(this.latencyNs + this.#roundTripDelayNs(node));
    if (this.bug !== undefined) throw this.bug;
    if (!this.#pids.has(node)) return { type: 'fail', error: 'ECONNREFUSED' };
    if (!this.#voters.includes(node)) return { type: 'fail', error: 'not a member' };
    while (this.#paused.has(node) && this.#clock.now() - beganNs < deadlineNs) {
      await this.#clock.sleep(PAUSED_NODE_POLL_NS);
    }
    if (this.#paused.has(node)) return { type: 'info', error: 'timeout' };
    this.#electLeaderIfNeeded();
    if (this.#lostSinceNs !== undefined || !this.#canReachNode(node, this.#leader)) {
      await this.#clock.sleep(deadlineNs - (this.#clock.now() - beganNs));
      return { type: 'info', error: 'timeout' };
    }
    if (!isReadOnly(invocation)) this.#index++;
    const served = { servedBy: this.#leader, term: this.#term };
    return { ...(await this.data.serve(session, invocation)), ...served };
  }

  #canReachNode(from: NodeId, to: NodeId): boolean {
    const isAlive = (node: NodeId): boolean => this.#pids.has(node) && !this.#paused.has(node);
    if (!isAlive(from) || !isAlive(to)) return false;
    return !this.#activeLinkFaults().some(
      ({ links, delayNs }) => delayNs === Infinity && includesLink(links, { from, to }),
    );
  }

  /** Returns the delay that slow links add to a round trip between a node and the leader. */
  #roundTripDelayNs(node: NodeId): number {
    const link = { from: node, to: this.#leader };
    const slow = this.#activeLinkFaults().filter(({ links }) => includesLink(links, link));
    const delays = slow.map(({ delayNs }) => delayNs).filter((delayNs) => delayNs < Infinity);
    return 2 * Math.max(0, ...delays);
  }

  #activeLinkFaults(): readonly LinkFaultInterval[] {
    return this.#linkFaults.filter(({ toNs }) => toNs === Infinity);
  }

  #injectLinkFault(
    links: readonly Link[],
    delayNs: number,
    counts?: LinkFaultInterval['counts'],
  ): AsyncDisposable {
    const fault = { links, delayNs, counts, fromNs: this.#clock.now(), toNs: Infinity };
    this.#linkFaults.push(fault);
    return { [Symbol.asyncDispose]: async () => this.#healLinkFault(fault) };
  }

  #healLinkFault(fault: LinkFaultInterval): void {
    fault.toNs = Math.min(fault.toNs, this.#clock.now());
  }

  #hasQuorum(node: NodeId): boolean {
    const reached = this.#voters.filter((other) => this.#canReachNode(node, other));
    return this.#voters.includes(node) && reached.length > this.#voters.length / 2;
  }

  #electLeaderIfNeeded(): void {
    if (this.#hasQuorum(this.#leader)) {
      this.#lostSinceNs = undefined;
    } else {
      this.#lostSinceNs ??= this.#clock.now();
      const next = this.#voters.find((node) => this.#hasQuorum(node));
      const isDue = this.#clock.now() - this.#lostSinceNs >= FAKE_ELECTION_NS;
      if (next === undefined || !isDue || this.blocksElections) return;
      this.#leader = next;
      this.#term++;
      this.#lostSinceNs = undefined;
    }
    for (const node of this.#voters) {
      if (!this.#canReachNode(this.#leader, node)) continue;
      const role = node === this.#leader ? 'leader' : 'follower';
      this.#claims.set(node, { role, term: this.#term });
    }
  }
}

type WithoutNodeField<T> = T extends unknown ? Omit<T, 'node'> : never;

/** Builds a disk fault that reports on each node twice: while it is active and when it heals. */
function createFakeDiskFault(
  nodes: readonly NodeId[],
  inForce: WithoutNodeField<DiskObservation> | undefined,
  heal: (
    node: NodeId,
  ) => WithoutNodeField<DiskObservation> | Promise<WithoutNodeField<DiskObservation> | void>,
): ActiveDiskFault {
  const observations: DiskObservation[] =
    inForce === undefined ? [] : nodes.map((node) => ({ ...inForce, node }));
  return {
    looks: observations,
    [Symbol.asyncDispose]: async () => {
      for (const node of nodes) {
        const observation = await heal(node);
        if (observation !== undefined) observations.push({ ...observation, node });
      }
    },
  };
}

function includesLink(links: readonly Link[], { from, to }: Link): boolean {
  return links.some((link) => link.from === from && link.to === to);
}

export function nodeIdFromUrl(url: string): NodeId {
  return nodeId(url.replace('fake://', ''));
}
