import type { Clock } from '../../contracts/clock.ts';
import type { FaultEffect } from '../../contracts/fault-effects.ts';
import type { ElectionEvidence, FaultGoal } from '../../contracts/fault-record.ts';
import type { NodeId } from '../../contracts/names.ts';
import type {
  ClusterView,
  NemesisShape,
  PlannedFault,
  ResolvedFault,
} from '../../contracts/nemesis.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { selectServingNodes } from '../../lib/roles.ts';
import type { ClusterStatusPoller } from '../observer.ts';
import {
  type GoalTracker,
  type GoalWatch,
  isGenerated,
  isolatesVictims,
  leavesMajority,
} from './goal.ts';

/** A fault is extended for at most this many election timeouts. Split votes may need several. */
export const EXTENSION_ELECTION_TIMEOUTS_MAX = 5;
/** A new leader may recover for much longer than its election took. */
const FIRST_WRITE_WAIT_NS_MIN = 10 * SECOND;
/** A fault that waits for more writes than this may last proportionally longer. */
const WRITES_PER_WAIT = 2_500;
/** The old leader gets this long to serve the last read before the heal corrects it. */
const LAST_READ_NS = 100 * MILLISECOND;

export interface FailoverTimeouts {
  /** The longest time that a healthy cluster needs to detect a dead leader. */
  readonly electionTimeoutNsMax: number;
  /** The value of `--failover-timeout`. */
  readonly failoverTimeoutNs?: number | undefined;
}

/** Returns how long to wait for an election, and then for the first write of the new leader. */
export function computeFailoverWaits({
  electionTimeoutNsMax,
  failoverTimeoutNs,
}: FailoverTimeouts): { readonly electionNs: number; readonly writeNs: number } {
  const electionNs = failoverTimeoutNs ?? EXTENSION_ELECTION_TIMEOUTS_MAX * electionTimeoutNsMax;
  const writeNs = failoverTimeoutNs ?? Math.max(FIRST_WRITE_WAIT_NS_MIN, electionNs);
  return { electionNs, writeNs };
}

/** The control that a fault has over the clients. */
export interface GoalClients {
  /** Undefined for a workload without writes. */
  readonly goals: GoalTracker | undefined;
  /** False with `--read-from leader`. */
  readonly canReadFromOldLeader: boolean;
  readonly operationTimeoutNs: number;
  /** Starts no operation until disposal. Resolves when no write is in flight, or after a moment. */
  pause(signal: AbortSignal): Promise<Disposable>;
  /** Sends the writes for these nodes to other nodes until disposal. */
  divertWrites(nodes: readonly NodeId[]): Disposable;
}

/** What the earlier faults of a run have shown. Each pursuit updates it. */
export interface FailoverHistory {
  /** Whether a fault waited in vain for a failover. Later faults then do not wait for one. */
  hasWaitedInVain: boolean;
  /** Whether blocked keys stayed blocked while others were served. Later faults then do not wait for them. */
  hasKeptKeysBlocked: boolean;
  /** The number of generated cuts that may have isolated the leader. */
  leaderCuts: number;
}

/** A store that has had several leaders does fail over, even if one election was too slow. */
export function lacksFailover(history: FailoverHistory, observer: ClusterStatusPoller): boolean {
  const elections = observer.roleChanges.filter(({ role }) => role === 'leader');
  return history.hasWaitedInVain && new Set(elections.map(({ node }) => node)).size < 2;
}

interface PursuitDependencies extends FailoverTimeouts {
  readonly clock: Clock;
  readonly observer: ClusterStatusPoller;
  readonly clients?: GoalClients | undefined;
  readonly history: FailoverHistory;
}

interface FaultToPursue {
  readonly planned: PlannedFault;
  readonly shape: NemesisShape;
  readonly effects: readonly FaultEffect[];
  readonly resolved: ResolvedFault;
  readonly presumedLeader: NodeId | undefined;
  readonly termBefore: number;
}

/** Decides whether one fault has a `FaultGoal`, prepares the clients, and waits for the goal. */
export class GoalPursuit implements Disposable {
  /** See `PlannedFault.onlyReads`. */
  readonly onlyReads: boolean;
  readonly #ports: PursuitDependencies;
  readonly #fault: FaultToPursue;
  readonly #view: ClusterView;
  /** Undefined if the leader is unknown. */
  readonly #leader: NodeId | undefined;
  readonly #leavesMajority: boolean;
  readonly #mayDeposeLeader: boolean;
  readonly #owned = new DisposableStack();
  #pause: Disposable | undefined;
  #watch: GoalWatch | undefined;
  #times = { requestedNs: 0, startedNs: 0 };

  constructor(ports: PursuitDependencies, fault: FaultToPursue) {
    const { observer, clients, history } = ports;
    const { planned, shape, effects, resolved, presumedLeader } = fault;
    this.#ports = ports;
    this.#fault = fault;
    this.#view = observer.view();
    this.#leader =
      resolved.leader ?? this.#view.leader ?? observer.apparentLeader() ?? presumedLeader;
    this.#leavesMajority =
      isolatesVictims(shape, effects) && leavesMajority(resolved.victims, this.#view);
    this.#mayDeposeLeader =
      this.#leavesMajority &&
      (this.#leader === undefined
        ? this.#view.hasLeader === false
        : resolved.victims.includes(this.#leader));
    const isLeaderCut =
      this.#mayDeposeLeader && effects.includes('cuts-links') && isGenerated(planned);
    // One uncommitted write can keep a deposed leader from serving reads, and so hide its bug.
    const isWanted = planned.onlyReads ?? (isLeaderCut && history.leaderCuts++ % 2 === 1);
    const hasReads = clients?.goals?.[planned.onlyReads === true ? 'hasReads' : 'hasPureReads'];
    this.onlyReads = isWanted && hasReads === true && this.#canGetReads;
  }

  get #canGetReads(): boolean {
    const isDown = this.#fault.effects.includes('crashes-node');
    return !isDown && this.#ports.clients?.canReadFromOldLeader === true;
  }

  get #needsElection(): boolean {
    return this.#mayDeposeLeader && this.#view.hasLeader !== false;
  }

  /** A generated fault has a long duration of its own, so any write ends its extension. */
  get #needsFailover(): boolean {
    const { planned } = this.#fault;
    return this.#mayDeposeLeader && planned.untilFailover === true && !isGenerated(planned);
  }

  /** Must be called just before the injection. */
  async prepare(signal: AbortSignal): Promise<void> {
    const { clients } = this.#ports;
    if (!this.onlyReads || clients === undefined) return;
    this.#owned.use(clients.divertWrites(this.#fault.resolved.victims));
    this.#pause = this.#owned.use(await clients.pause(signal));
  }

  /** Must be called when the fault has taken effect. */
  start(requestedNs: number, startedNs: number): void {
    const { planned, resolved } = this.#fault;
    const { victims } = resolved;
    const mayDeposeLeader = this.#mayDeposeLeader;
    this.#times = { requestedNs, startedNs };
    this.#pause?.[Symbol.dispose]();
    const countsWrites = this.#leavesMajority && planned.untilWrites !== undefined;
    if (!mayDeposeLeader && !countsWrites) return;
    const oldLeaders = this.#leader === undefined ? victims : [this.#leader];
    const needsRead = mayDeposeLeader && this.#canGetReads;
    this.#watch = this.#owned.use(
      this.#ports.clients?.goals?.watch({
        victims,
        startedNs,
        mayDeposeLeader,
        oldLeader: (mayDeposeLeader ? this.#leader : undefined) ?? null,
        isRequired: mayDeposeLeader && planned.untilFailover === true,
        writesMin: planned.untilWrites ?? 1,
        readers: needsRead ? selectServingNodes(oldLeaders, this.#view.roles) : [],
        hasMajorityLeader: this.#needsElection
          ? () => this.findElection() !== undefined
          : undefined,
        needsFailover: this.#needsFailover,
      }),
    );
  }

  /** Returns the election of a node other than the victims since the injection began. */
  findElection(): ElectionEvidence | undefined {
    const { termBefore, resolved } = this.#fault;
    const { requestedNs: sinceNs } = this.#times;
    return this.#ports.observer.findElection({ sinceNs, termBefore, victims: resolved.victims });
  }

  async waitForElection(signal: AbortSignal): Promise<ElectionEvidence | undefined> {
    const deadlineNs = this.#times.startedNs + computeFailoverWaits(this.#ports).electionNs;
    await this.#waitUntil(() => this.findElection() !== undefined, deadlineNs, signal);
    return this.findElection();
  }

  /** Returns at once unless the plan lets the fault last until its goal. */
  async waitUntilReached(signal: AbortSignal): Promise<void> {
    const { clock, observer, clients } = this.#ports;
    const { untilWrites, lane } = this.#fault.planned;
    const watch = this.#watch;
    if (watch === undefined || watch.progress.isReached) return;
    if (!watch.progress.isRequired && untilWrites === undefined) return;
    // Clients react to a new leader only when a probe has shown it.
    using _probing = lane !== undefined && this.#needsElection ? observer.probeFaster() : undefined;
    const sinceNs = await this.#waitForMajority(watch, signal);
    if (sinceNs === undefined || !(await this.#waitForBlockedKey(watch, signal))) return;
    const waits = Math.max(1, (untilWrites ?? 0) / WRITES_PER_WAIT);
    const waitNs =
      waits * computeFailoverWaits(this.#ports).writeNs + (clients?.operationTimeoutNs ?? 0);
    const isReached = await this.#waitUntil(
      () => watch.progress.isReached,
      sinceNs + waitNs,
      signal,
    );
    if (isReached && watch.progress.reads !== null) await clock.sleep(LAST_READ_NS, signal);
  }

  /** Undefined if the fault has no goal. */
  get progress(): FaultGoal | undefined {
    return this.#watch?.progress;
  }

  [Symbol.dispose](): void {
    this.#owned.dispose();
  }

  /** Returns the time since which the majority has a leader, or undefined if it gets none. */
  async #waitForMajority(watch: GoalWatch, signal: AbortSignal): Promise<number | undefined> {
    const { history, observer } = this.#ports;
    const { startedNs } = this.#times;
    if (!this.#mayDeposeLeader) return startedNs;
    const findSinceNs = (): number | undefined =>
      this.#needsElection ? this.findElection()?.atNs : watch.servedNs;
    const hasFixedPrimary = this.#view.hasLeader === false && this.#view.onlyFollowersDial === true;
    if (hasFixedPrimary || lacksFailover(history, observer)) return findSinceNs();
    const { electionNs, writeNs } = computeFailoverWaits(this.#ports);
    const deadlineNs = startedNs + (this.#needsElection ? electionNs : writeNs);
    const isLed = await this.#waitUntil(() => findSinceNs() !== undefined, deadlineNs, signal);
    history.hasWaitedInVain = !isLed;
    return findSinceNs();
  }

  /** Waits for a write to a key that the fault had blocked. Returns false if the goal lacks one. */
  async #waitForBlockedKey(watch: GoalWatch, signal: AbortSignal): Promise<boolean> {
    const { clock, history } = this.#ports;
    const hasFailedOver = (): boolean => watch.progress.firstWriteNs !== null;
    if (!this.#needsFailover || this.#needsElection || hasFailedOver()) return true;
    if (history.hasKeptKeysBlocked) return false;
    const { failoverTimeoutNs = FIRST_WRITE_WAIT_NS_MIN } = this.#ports;
    const limitNs = Math.min(failoverTimeoutNs, computeFailoverWaits(this.#ports).electionNs);
    const isOver = (): boolean => hasFailedOver() || watch.blocked.areNone(clock.now());
    history.hasKeptKeysBlocked = !(await this.#waitUntil(
      isOver,
      this.#times.startedNs + limitNs,
      signal,
    ));
    return hasFailedOver();
  }

  #waitUntil(holds: () => boolean, deadlineNs: number, signal: AbortSignal): Promise<boolean> {
    const { clock, observer } = this.#ports;
    return observer.waitUntil(holds, deadlineNs - clock.now(), signal);
  }
}
