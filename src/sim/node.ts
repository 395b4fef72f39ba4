import { DecodeError } from '../lib/bytes.ts';
import type { SeededRandomGenerator } from '../lib/prng.ts';
import type { RaftSafetyRules } from '../raft/core/rules.ts';
import type { NodeId, Configuration } from '../raft/core/types.ts';
import { Driver, type DriverOptions, type DriverStatus } from '../raft/driver/driver.ts';
import type { MembershipChangeResponse, RequestedVoterSet } from '../raft/driver/membership.ts';
import type { Disk, DriverObserver, Network, Scheduler } from '../raft/driver/ports.ts';
import type { StoreResponse, Request } from '../raft/driver/requests.ts';
import { WalDamage } from '../raft/driver/wal.ts';
import type { SessionAndLockRules } from '../raft/kv/state-rules.ts';
import type { EnvironmentEventKind } from './coverage/names.ts';
import type { SimDisk } from './disk/disk.ts';
import type { NodeNetworkEndpoint } from './network/link.ts';
import type { SimNetwork } from './network/network.ts';
import type { NodeClock } from './node-clock.ts';
import { type CrashPoint, CrashPointTracker } from './faults/crash-points.ts';
import { makeCrashablePorts, type PortCall, ProcessDied } from './node-ports.ts';
import { NodeTimer } from './node-timer.ts';
import type { Incarnation, SimObserver, StopReason } from './observer.ts';
import type { SharedNodeSettings } from './profile.ts';
import type { Simulation } from './simulation.ts';

/** A node's response, or `lost` if the node died before responding. */
export type ResponseOrLost = StoreResponse | { readonly type: 'lost' };
export type MembershipChangeReply = MembershipChangeResponse | { readonly type: 'lost' };

/** The default timeout of a membership change, in election timeouts. */
const MEMBERSHIP_DEADLINE_ELECTION_TIMEOUTS = 40;

export interface SimNodeOptions {
  readonly sim: Simulation;
  readonly node: NodeId;
  /** The initial configuration, used when the disk is empty. */
  readonly configuration: Configuration;
  readonly rules: RaftSafetyRules;
  readonly profile: SharedNodeSettings;
  readonly turnNs: number;
  readonly clock: NodeClock;
  readonly disk: SimDisk;
  readonly network: SimNetwork;
  readonly observer: Required<SimObserver>;
  readonly planted?: NonRaftPlantedBugs | undefined;
}

/** The planted bugs that are not part of the Raft rules. */
export interface NonRaftPlantedBugs {
  readonly stateRules?: SessionAndLockRules;
  /** Wrappers between the node and its ports. */
  readonly wrapDisk?: ((disk: Disk) => Disk) | undefined;
  readonly wrapNetwork?: ((network: Network) => Network) | undefined;
}

/** The state of a running process, discarded when the process dies. */
interface RunningProcess {
  readonly incarnation: Incarnation;
  /** Undefined during recovery. */
  driver: Driver | undefined;
  /** The callbacks of pending client requests, by request id. */
  readonly waiting: Map<number, (reply: ResponseOrLost) => void>;
  /** The callbacks of pending membership changes. */
  readonly waitingChanges: Set<(reply: MembershipChangeReply) => void>;
  readonly timer: NodeTimer;
  /** The events that arrived while the process was paused, in order. */
  readonly inbox: (() => void)[];
}

/** A simulated node across all of its incarnations: the real driver on simulated ports. */
export class SimNode implements NodeNetworkEndpoint {
  readonly node: NodeId;
  readonly clock: NodeClock;
  readonly disk: SimDisk;
  readonly #options: SimNodeOptions;
  readonly #random: SeededRandomGenerator;
  readonly #crashPoints = new CrashPointTracker();
  #incarnations = 0;
  #requests = 0;
  #running: RunningProcess | undefined;
  #isPaused = false;
  #hasPower = true;
  /** Incremented by every start and stop, which cancels earlier delayed starts. */
  #startGeneration = 0;

  constructor(options: SimNodeOptions) {
    this.#options = options;
    this.node = options.node;
    this.clock = options.clock;
    this.disk = options.disk;
    this.#random = options.sim.forkRandom(`node/${options.node}`);
    options.network.addEndpoint(this);
  }

  get state(): 'up' | 'down' | 'off' {
    if (this.#running !== undefined) return 'up';
    return this.#hasPower ? 'down' : 'off';
  }

  /** Returns whether the process exists, even if paused. */
  isUp(): boolean {
    return this.#running !== undefined;
  }

  /** Whether the node has finished recovery and is not paused. */
  get isServing(): boolean {
    return this.#running?.driver !== undefined && !this.#isPaused;
  }

  /** A different number for each incarnation. */
  get pid(): number | undefined {
    return this.#running?.incarnation.number;
  }

  status(): DriverStatus | undefined {
    return this.#running?.driver?.status();
  }

  /** The active configuration of a running node. */
  get configuration(): Configuration | undefined {
    return this.#running?.driver?.configuration;
  }

  /** Starts the node unless it is already running. */
  start(): void {
    if (this.#running !== undefined) return;
    this.#startGeneration += 1;
    const incarnation: Incarnation = { node: this.node, number: ++this.#incarnations };
    const running: RunningProcess = {
      incarnation,
      driver: undefined,
      waiting: new Map(),
      waitingChanges: new Set(),
      timer: new NodeTimer({
        sim: this.#options.sim,
        clock: this.clock,
        mayFire: () => this.#running === running && !this.#isPaused,
        fire: (run) => this.#runAsProcessEvent(running, run),
      }),
      inbox: [],
    };
    this.#running = running;
    this.#isPaused = false;
    this.#hasPower = true;
    this.#options.network.onNodeListening(this.node);
    void this.#startDriver(running);
  }

  /**
   * Schedules a start, which any other start or stop cancels.
   *
   * @returns a function that performs this start early, unless it was cancelled
   */
  startAfter(ns: number): () => void {
    const generation = ++this.#startGeneration;
    const start = (): void => {
      if (generation === this.#startGeneration) this.start();
    };
    this.#options.sim.scheduleAfter(ns, start);
    return start;
  }

  /** Stops the node until it is started again. A node that is already down can still lose power. */
  stop(stop: StopReason): void {
    const running = this.#running;
    const isPowerFailure = stop.type === 'power-failure';
    this.#startGeneration += 1;
    if (running === undefined && (!isPowerFailure || !this.#hasPower)) return;
    this.#running = undefined;
    this.#isPaused = false;
    if (isPowerFailure) this.#hasPower = false;
    running?.driver?.stop();
    if (isPowerFailure) this.disk.losePower();
    else this.disk.onProcessKilled();
    const { observer, network } = this.#options;
    if (running === undefined)
      observer.onEnvironmentEvent({ kind: 'power-failure-while-down', node: this.node });
    else observer.onNodeStopped(running.incarnation, stop);
    network.onNodeStopped(this.node);
    this.#failPendingRequests(running, isPowerFailure);
  }

  /** Simulates SIGSTOP on a running node: connections stay open and input queues up. */
  pause(): void {
    if (this.#running === undefined || this.#isPaused) return;
    this.#isPaused = true;
    this.#options.observer.onEnvironmentEvent({ kind: 'node-paused', node: this.node });
  }

  /** Simulates SIGCONT: delivers the queued input first, then checks the timer. */
  resume(): void {
    const running = this.#running;
    if (running === undefined || !this.#isPaused) return;
    this.#isPaused = false;
    this.#options.observer.onEnvironmentEvent({ kind: 'node-resumed', node: this.node });
    // Queued disk results settle promises.
    this.#options.sim.requestMicrotaskDrain();
    for (const act of running.inbox.splice(0)) this.#runAsProcessEvent(running, act);
    running.timer.scheduleDeadlineCheck();
  }

  /** Arms a crash point and returns a function that disarms it. */
  armCrashPoint(point: CrashPoint): () => void {
    return this.#crashPoints.armCrashPoint(point);
  }

  jumpClock(aheadNs: number): void {
    this.clock.jumpAhead(aheadNs);
    this.#emitClockEvent('clock-jumped', `${aheadNs} ns ahead`);
  }

  /** Adds a clock drift and returns a function that removes it. */
  driftClock(partsPerMillion: number): () => void {
    const end = this.clock.addDrift(partsPerMillion);
    this.#emitClockEvent('clock-drifted', `${partsPerMillion} ppm`);
    return () => {
      end();
      this.#emitClockEvent('clock-steadied', `${partsPerMillion} ppm less`);
    };
  }

  receive(from: NodeId, bytes: Uint8Array): void {
    this.runWhenUnpaused((running) => {
      try {
        running.driver?.handlePeerMessage(from, bytes);
      } catch (error) {
        if (!(error instanceof DecodeError) || !this.#options.network.hasInvalidMessages)
          throw error;
        this.#resetPeerConnection(from, error.message);
      }
    });
  }

  onPeerDisconnected(peer: NodeId): void {
    this.runWhenUnpaused((running) => running.driver?.handlePeerDisconnect(peer));
  }

  /**
   * @param done - called at most once, without the return latency, which the client adds. It is
   *   never called if the machine has no power or loses it.
   */
  submitRequest(request: Request, done: (reply: ResponseOrLost) => void): void {
    if (!this.#hasPower) return;
    const running = this.#running;
    if (running?.driver === undefined) return done({ type: 'refused', error: 'nobody listens' });
    const id = ++this.#requests;
    running.waiting.set(id, done);
    this.#runAsProcessEvent(running, () => {
      this.#options.observer.onClientRequest(running.incarnation, id, request);
      running.driver?.submitClientRequest(request, (answer) => {
        if (!running.waiting.delete(id)) return;
        this.#options.observer.onClientResponse(running.incarnation, id, answer);
        done(answer);
      });
    });
  }

  /** Submits a membership change. `done` behaves as in `submitRequest`. */
  changeMembers(change: RequestedVoterSet, done: (reply: MembershipChangeReply) => void): void {
    if (!this.#hasPower) return;
    const running = this.#running;
    if (running?.driver === undefined) return done({ type: 'refused', error: 'nobody listens' });
    const id = ++this.#requests;
    running.waitingChanges.add(done);
    this.#runAsProcessEvent(running, () => {
      this.#options.observer.onMembershipRequest(running.incarnation, id, change);
      running.driver?.changeMembers(change, (answer) => {
        if (!running.waitingChanges.delete(done)) return;
        this.#options.observer.onMembershipResponse(running.incarnation, id, answer);
        done(answer);
      });
    });
  }

  runWhenUnpaused(act: (running: RunningProcess) => void): void {
    const running = this.#running;
    if (running !== undefined) this.#runAsProcessEvent(running, () => act(running));
  }

  /** Runs `act` as an event of the given incarnation's process. */
  #runAsProcessEvent(running: RunningProcess, act: () => void): void {
    if (this.#running !== running) return;
    if (this.#isPaused) return void running.inbox.push(act);
    try {
      act();
    } catch (error) {
      // A simulated crash unwinds to here. Any other exception is a bug in the node.
      if (this.#running === running) this.stop({ type: 'failed', error });
      else if (!(error instanceof ProcessDied)) throw error;
    }
  }

  #failPendingRequests(running: RunningProcess | undefined, isPowerFailure: boolean): void {
    if (running === undefined) return;
    const waiting = [...running.waiting.values()];
    const waitingChanges = [...running.waitingChanges];
    running.waiting.clear();
    running.waitingChanges.clear();
    if (isPowerFailure) return;
    for (const done of waiting) done({ type: 'lost' });
    for (const done of waitingChanges) done({ type: 'lost' });
  }

  async #startDriver(running: RunningProcess): Promise<void> {
    try {
      const { driver } = await Driver.start(this.#driverOptions(running));
      if (this.#running !== running) return driver.stop();
      running.driver = driver;
      this.#options.network.onNodeRecovered(this.node);
    } catch (error) {
      if (this.#running !== running) return;
      this.stop({ type: error instanceof WalDamage ? 'refused' : 'failed', error });
    }
  }

  #driverOptions(running: RunningProcess): DriverOptions {
    const { configuration, rules, profile, network, planted = {} } = this.#options;
    const { fsync, electionTimeout, nextElectionTimeout = electionTimeout } = profile;
    const { changeTimeoutNs = MEMBERSHIP_DEADLINE_ELECTION_TIMEOUTS * electionTimeout.maxNs } =
      profile;
    const { stateRules, wrapDisk, wrapNetwork } = planted;
    const disk = this.disk.attachNewProcess();
    const peers: Network = { send: (to, bytes) => network.send(this.node, to, bytes) };
    const ports = makeCrashablePorts({
      incarnation: {
        isAlive: () => this.#running === running,
        enterCall: (call) => this.#checkCrashPoints(running, call),
        whenRunning: (act) => this.#runAsProcessEvent(running, act),
      },
      disk: wrapDisk?.(disk) ?? disk,
      network: wrapNetwork?.(peers) ?? peers,
      scheduler: this.#makeScheduler(running),
    });
    return {
      config: {
        id: this.node,
        configuration,
        electionTimeout: running.incarnation.number === 1 ? electionTimeout : nextElectionTimeout,
        heartbeatIntervalNs: profile.heartbeatIntervalNs,
        maxEntriesPerAppend: profile.maxEntriesPerAppend,
        maxBytesPerAppend: profile.maxBytesPerAppend,
        maxInflightAppends: profile.maxInflightAppends,
        preVote: profile.preVote ?? true,
        checkQuorum: profile.checkQuorum ?? true,
        leaseDriftPpm: profile.leaseDriftPpm ?? 0,
        catchUpTimeoutNs: Math.ceil(changeTimeoutNs / 2),
      },
      clusterId: 'sim',
      fsync: fsync?.mode ?? 'always',
      fsyncIntervalNs: fsync?.mode === 'interval' ? fsync.everyNs : 0,
      requestTimeoutNs: profile.requestTimeoutNs,
      changeTimeoutNs,
      segmentBytesMax: profile.segmentBytesMax,
      batchDelayNs: profile.batchDelayNs ?? 0,
      ...(profile.snapshots === undefined ? {} : { snapshots: profile.snapshots }),
      rules,
      stateRules,
      random: this.#random.fork(String(running.incarnation.number)),
      ...ports,
      onFatal: (error) => {
        if (this.#running === running) this.stop({ type: 'failed', error });
      },
      observer: this.#makeDriverObserver(running),
      // With lazy fsync, peers may contradict each other after losing writes. Otherwise that is a
      // bug.
      ...(fsync === undefined
        ? {}
        : { onRejected: ({ from, reason }) => this.#resetPeerConnection(from, reason) }),
    };
  }

  /** Resets the connection, as the real transport does when a peer sends an invalid message. */
  #resetPeerConnection(from: NodeId, why: string): void {
    const detail = `from ${from}: ${why}`;
    this.#options.observer.onEnvironmentEvent({ kind: 'message-refused', node: this.node, detail });
    this.#options.network.link(from, this.node).resetConnections();
  }

  /** Creates a driver observer that reports nothing after the incarnation has died. */
  #makeDriverObserver(running: RunningProcess): DriverObserver {
    const { observer } = this.#options;
    const { incarnation } = running;
    const alive = (notify: () => void): void => {
      if (this.#running !== running) throw new ProcessDied();
      notify();
    };
    return {
      onRestored: (restored, torn) =>
        alive(() => observer.onNodeStarted(incarnation, restored, torn)),
      onStep: (inputs, ready) => alive(() => observer.onRaftStep(incarnation, inputs, ready)),
      onBatchWritten: (file, end, records) =>
        alive(() => {
          // With lazy fsync the node continues in a promise that no disk event settles.
          if (this.#options.profile.fsync !== undefined) this.#options.sim.requestMicrotaskDrain();
          observer.onWalWritten(incarnation, file, end, records);
        }),
      onSnapshotEvent: (event) => alive(() => observer.onSnapshotEvent(incarnation, event)),
      onEntryApplied: (entry, applied) =>
        alive(() => observer.onEntryApplied(incarnation, entry, applied)),
    };
  }

  /** @throws ProcessDied if the process is dead or dies before the call */
  #checkCrashPoints(running: RunningProcess, call: PortCall): (() => void) | undefined {
    if (this.#running !== running) throw new ProcessDied();
    const point = this.#crashPoints.countDownToCrashPoint(call);
    if (point === undefined) return undefined;
    if (point.moment === 'after') return () => this.#crash(running, point, call);
    this.#crash(running, point, call);
    throw new ProcessDied();
  }

  #crash(running: RunningProcess, { moment, how, onCrash }: CrashPoint, call: PortCall): void {
    if (this.#running !== running) return;
    const detail = `${how} ${moment} ${call}`;
    this.#options.observer.onEnvironmentEvent({
      kind: 'crashed-at-port',
      node: this.node,
      detail,
      call,
    });
    this.stop({ type: how === 'kill' ? 'killed' : 'power-failure' });
    onCrash();
  }

  #makeScheduler(running: RunningProcess): Scheduler {
    const { sim, turnNs } = this.#options;
    return {
      now: () => this.clock.now(),
      wakeAt: (atNs, run) => running.timer.setDeadline(atNs, run),
      soon: (run) => sim.scheduleAfter(turnNs, () => this.#runAsProcessEvent(running, run)),
    };
  }

  #emitClockEvent(kind: EnvironmentEventKind, detail: string): void {
    this.#options.observer.onEnvironmentEvent({ kind, node: this.node, detail });
    this.#running?.timer.scheduleDeadlineCheck();
  }
}
