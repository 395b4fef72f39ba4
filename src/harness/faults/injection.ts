import type { Json } from '../../../checker/index.ts';
import type { Clock } from '../../contracts/clock.ts';
import type { PhaseTracker } from '../../analysis/statistics/phase.ts';
import type { Cluster } from '../../contracts/cluster.ts';
import type { InjectedFault } from '../../contracts/evidence.ts';
import type {
  ActiveFault,
  ClusterView,
  InjectionContext,
  Nemesis,
  NemesisShape,
  OverlapContext,
  PlannedFault,
  ResolvedFault,
} from '../../contracts/nemesis.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { unwrapSuppressedError } from '../../lib/first-error.ts';
import { selectServingNodes } from '../../lib/roles.ts';
import { unlessAborted } from '../../lib/unless-aborted.ts';
import { UserError } from '../../lib/user-error.ts';
import type {
  ElectionEvidence,
  FaultGoal,
  FaultIdentity,
  LinkEvidence,
} from '../../contracts/fault-record.ts';
import { hasRequiredEvidence } from '../gates/faults.ts';
import type { FaultOperationCounts, VictimOperationCounter } from './victim-operations.ts';
import { LinkTrafficWatcher } from './link-watch.ts';
import type { ClusterStatusPoller } from '../observer.ts';
import { computeReachability } from './open-paths.ts';
import { type AdminChangeEvidence, AdminChangeWatcher } from './admin-watch.ts';
import type { NodeId } from '../../contracts/names.ts';
import {
  EXTENSION_ELECTION_TIMEOUTS_MAX,
  type FailoverHistory,
  type FailoverTimeouts,
  type GoalClients,
  GoalPursuit,
} from './goal-pursuit.ts';
import { errorMessage } from '../../lib/text.ts';

/** How long a partition lasts after the election, so that clients can catch a stale old leader. */
const PARTITION_AFTER_ELECTION_NS = 2 * SECOND;
/** A scheduled fault that is injected late is shortened by at most this much to heal on time. */
const LATE_FAULT_SHORTENING_NS_MAX = 100 * MILLISECOND;
/** After an injection that used up its duration, a fault stays active long enough to show evidence. */
const SLOW_INJECTION_HOLD_NS = 500 * MILLISECOND;
/** The interval between checks for evidence once a fault has reached its planned duration. */
const EVIDENCE_POLL_NS = 50 * MILLISECOND;
/**
 * A fault that was extended for its evidence lasts this much longer. A replay, which is accurate to
 * 100 ms, then shows the same evidence.
 */
const FAULT_EXTENSION_MARGIN_NS = 200 * MILLISECOND;

export interface InjectionDependencies extends FailoverTimeouts {
  readonly clock: Clock;
  readonly cluster: Cluster;
  readonly observer: ClusterStatusPoller;
  /** Writes a nemesis event to the history and returns its time. */
  readonly recordEvent: (f: string, value: Json) => number;
  readonly windows: VictimOperationCounter;
  /** See `Target.answersAlone`. */
  readonly answersAlone?: boolean | undefined;
  /** The start of the workload. The times in the plan are relative to it. */
  readonly beganNs: number;
  /** Notified just before a fault is injected and when its heal is complete. */
  readonly phases?: Pick<PhaseTracker, 'recordFaultStart' | 'recordFaultHeal'> | undefined;
  /** Absent if no clients run. Faults then have no goal. */
  readonly clients?: GoalClients | undefined;
  /** Called before the heal of a fault; the fault stays active until the result resolves. */
  readonly beforeHeal?: ((signal: AbortSignal) => Promise<void>) | undefined;
  readonly overlap?: OverlapContext | undefined;
}

/** A planned fault, and the nemesis that injects it. */
export interface PlannedFaultWithNemesis {
  readonly fault: number;
  readonly planned: PlannedFault;
  readonly nemesis: Nemesis;
  readonly shape: NemesisShape;
  readonly effects: FaultIdentity['effects'];
  readonly isAudit?: true;
}

/** The victims of a fault, and the cluster state when they were chosen. */
export interface VictimsAndPriorState {
  readonly resolved: ResolvedFault;
  /** The highest term seen when the victims were chosen. */
  readonly termBefore: number;
  /** The earliest time of the injection. A scheduled fault is prepared slightly ahead of it. */
  readonly notBeforeNs?: number;
  /** See `FaultAim.presumedLeader`. */
  readonly presumedLeader?: NodeId | undefined;
  /** For a fault that waited for a candidacy: the candidate, if one appeared. */
  readonly candidate?: NodeId | undefined;
}

/** The record of an injected fault before the operations on its victims are counted. */
export type PartialInjectionRecord = Omit<
  InjectedFault,
  'victimOperations' | 'otherOperations' | 'otherAffected' | 'otherWrites' | 'asked'
>;

interface EvidenceWatchers {
  readonly links: LinkTrafficWatcher | undefined;
  readonly admin: AdminChangeWatcher | undefined;
}

/** The timeline and evidence of a fault. Times are in nanoseconds since the start of the run. */
interface FaultTimesAndEvidence {
  readonly requestedNs: number;
  readonly startedNs: number;
  readonly releasedNs: number;
  readonly healedNs: number;
  readonly election: ElectionEvidence | null;
  readonly links: LinkEvidence | undefined;
  readonly admin: AdminChangeEvidence | undefined;
  readonly goal?: FaultGoal | undefined;
  readonly responding: readonly NodeId[] | undefined;
}

export function withOperationCounts(
  record: PartialInjectionRecord,
  { victims, others, otherAffected, otherWrites, contactedNodes }: FaultOperationCounts,
): InjectedFault {
  const counted = { ...record, victimOperations: victims, asked: contactedNodes };
  // Only voters count, because clients send no requests to other nodes.
  const hasOtherVoter = record.voters?.some((node) => !record.victims.includes(node));
  return hasOtherVoter === false
    ? counted
    : { ...counted, otherOperations: others, otherAffected, otherWrites };
}

export function pickFaultIdentityFields(step: PlannedFaultWithNemesis): FaultIdentity {
  const {
    fault,
    planned,
    effects,
    isAudit,
    shape: { countsAs },
  } = step;
  const { kind, shape } = planned;
  return {
    fault,
    kind,
    shape,
    effects,
    ...(countsAs && { countsAs }),
    ...(isAudit && { isAudit }),
  };
}

/** Manages one fault from its injection to its heal. */
export class FaultInjection {
  readonly #ports: InjectionDependencies;
  readonly #step: PlannedFaultWithNemesis;
  readonly #faultTarget: VictimsAndPriorState;
  readonly #pidsBefore: readonly (number | undefined)[];
  readonly #before: ClusterView;
  readonly #goal: GoalPursuit;
  #timeline: FaultTimesAndEvidence | undefined;
  /** The injected fault, if it can report observations of its victims. */
  #observed: ActiveFault | undefined;
  /** The script calls, admin requests and disk probes of the fault, including those of its heal. */
  #actions: Pick<InjectedFault, 'hook' | 'requests' | 'disks'> = {};

  constructor(
    ports: InjectionDependencies,
    step: PlannedFaultWithNemesis,
    faultTarget: VictimsAndPriorState,
    history: FailoverHistory,
  ) {
    this.#ports = ports;
    this.#step = step;
    this.#faultTarget = faultTarget;
    this.#pidsBefore = this.#victimPids();
    this.#before = ports.observer.view();
    const { resolved, presumedLeader, termBefore } = faultTarget;
    const { planned, shape, effects } = step;
    const isolation = { planned, shape, effects, resolved, presumedLeader, termBefore };
    this.#goal = new GoalPursuit({ ...ports, history }, isolation);
  }

  /**
   * Injects the fault, holds it until its end or until `signal` aborts, and always heals it.
   *
   * @param markActive - called when the fault takes effect; the result is disposed before the heal
   * @returns false if `signal` aborted before the injection, or if the fault did not apply
   * @throws UserError (`infrastructure`, GONG-E034) if the fault does not take effect or heal
   */
  async run(signal: AbortSignal, markActive: () => Disposable): Promise<boolean> {
    const { clock, cluster, observer, recordEvent, windows, phases } = this.#ports;
    const { resolved, notBeforeNs = 0 } = this.#faultTarget;
    const { fault, planned, nemesis } = this.#step;
    const watch = await this.#watchLinks();
    await clock.sleep(Math.max(0, notBeforeNs - clock.now()), signal);
    using goal = this.#goal;
    await goal.prepare(signal);
    if (signal.aborted) return false;
    await using healing = new AsyncDisposableStack();
    // Start timing before the injection, because a partition takes effect before it is confirmed.
    const requestedNs = clock.now();
    phases?.recordFaultStart(fault, `${planned.kind}:${planned.shape}`, requestedNs);
    healing.defer(() => phases?.recordFaultHeal(fault, clock.now()));
    // The probe of a paused node ends only after the heal.
    const probes = healing.use(new AsyncDisposableStack());
    const context = this.#createContext(signal);
    const injected = await this.#runFaultStep('take effect', () =>
      nemesis.inject(cluster, resolved, planned.shape, clock, context),
    );
    this.#observed = injected;
    healing.defer(async () => {
      try {
        await this.#runFaultStep('heal', async () => injected[Symbol.asyncDispose]());
      } finally {
        const { calls, requests, looks } = injected;
        this.#actions = {
          ...(calls && { hook: [...calls] }),
          ...(requests && { requests: [...requests] }),
          ...(looks && { disks: [...looks] }),
        };
      }
    });
    if (injected.skipReason !== undefined) return false;
    healing.use(markActive());
    const { victims } = resolved;
    const value = this.#value;
    const fields = isJsonObject(value) ? value : { value };
    const start = { phase: 'start', fault, shape: planned.shape, victims, ...fields };
    const startedNs = recordEvent(planned.kind, start);
    windows.faultStarted(fault, { victims, startedNs, ...this.#expectedEffects() });
    goal.start(requestedNs, startedNs);
    const probing = this.#probeStoppedNodesWithoutClients();
    probes.defer(() => probing);
    await this.#runFaultStep('take effect', async () => watch?.readCountersAtActivation());
    const admin = await this.#watchAdminOperations(injected);
    await this.#keepFaultActive({ requestedNs, startedNs }, signal);
    if (!isTimed(planned)) await this.#waitForEvidence(startedNs, { links: watch, admin }, signal);
    await goal.waitUntilReached(signal);
    const election = goal.findElection() ?? null;
    await this.#ports.beforeHeal?.(signal);
    const releasedNs = clock.now();
    const links = await this.#readLinkEvidence(watch);
    await this.#probeVictims();
    if (admin !== undefined) await observer.probeAllNodes();
    const [healedNs, responding] = [clock.now(), this.#listRespondingVictims(startedNs)];
    windows.faultHealed(fault, healedNs);
    const seen = { requestedNs, startedNs, releasedNs, healedNs, election, links, responding };
    this.#timeline = { ...seen, admin: admin?.collectChangeEvidence(), goal: goal.progress };
    return true;
  }

  /** See `ActiveFault.skipReason`. */
  get skipReason(): string | undefined {
    return this.#observed?.skipReason;
  }

  #createContext(signal: AbortSignal): InjectionContext {
    const { cluster, observer, overlap } = this.#ports;
    return {
      planned: this.#step.planned,
      signal,
      overlap,
      view: () => this.#observeCluster(),
      reportMembers(voters) {
        cluster.membership?.recordVoters?.(voters);
        observer.recordVoters(voters);
      },
    };
  }

  get #stopsVictims(): boolean {
    return this.#step.shape.evidence.some(({ service, isOfCut }) => service === 'gone' && !isOfCut);
  }

  /** No client notices a short fault on such a node, and the next periodic probe may come too late. */
  #probeStoppedNodesWithoutClients(): Promise<void> | undefined {
    const { victims } = this.#faultTarget.resolved;
    if (!this.#stopsVictims || selectServingNodes(victims, this.#before.roles).length > 0)
      return undefined;
    // The periodic probes report the errors of a probe.
    return this.#ports.observer.probeNodes(victims).catch(() => {});
  }

  #listRespondingVictims(startedNs: number): readonly NodeId[] | undefined {
    if (!this.#stopsVictims) return undefined;
    const { victims } = this.#faultTarget.resolved;
    return victims.filter((node) => this.#ports.observer.hasRespondedSince(node, startedNs));
  }

  /** While faults overlap, the last known leader may be down. */
  #observeCluster(): ClusterView {
    const { observer } = this.#ports;
    return { ...observer.view(), leader: observer.apparentLeader() };
  }

  get #value(): Json {
    const { value } = this.#faultTarget.resolved;
    return isJsonObject(value) ? { ...value, ...this.#observed?.parameters } : value;
  }

  /** Returns the fault's record, even if it did not heal, or undefined if it never took effect. */
  buildRecordIfInjected(): PartialInjectionRecord | undefined {
    return this.#timeline === undefined ? undefined : this.#buildFaultRecord(this.#timeline);
  }

  #buildFaultRecord(seen: FaultTimesAndEvidence): PartialInjectionRecord {
    const { victims, leader } = this.#faultTarget.resolved;
    const pidsAfter = this.#victimPids();
    const { custom, furtherEffects = [] } = this.#observed ?? {};
    return {
      ...pickFaultIdentityFields(this.#step),
      effects: [...new Set([...this.#step.effects, ...furtherEffects])],
      outcome: 'injected',
      victims,
      leader: leader ?? null,
      ...(victims.some((node) => node === this.#faultTarget.candidate) && { hitCandidate: true }),
      leaderBefore: this.#before.leader ?? null,
      voters: this.#before.voters,
      ...(this.#before.roles && { roles: this.#before.roles }),
      ...(this.#ports.answersAlone === true && { answersAlone: true }),
      value: this.#value,
      atNs: seen.requestedNs - this.#ports.beganNs,
      durationNs: seen.releasedNs - seen.requestedNs,
      injectionNs: seen.startedNs - seen.requestedNs,
      startedNs: seen.startedNs,
      healedNs: seen.healedNs,
      required: requiredEvidence(this.#step).map(({ name }) => name),
      election: seen.election,
      ...(seen.goal && { goal: seen.goal }),
      ...(seen.responding && { responding: seen.responding }),
      ...(this.#goal.onlyReads && { onlyReads: true }),
      processes: victims.map((node, i) => ({
        node,
        pidBefore: this.#pidsBefore[i] ?? null,
        pidAfter: pidsAfter[i] ?? null,
      })),
      ...(seen.links && { links: seen.links }),
      ...seen.admin,
      ...this.#actions,
      ...(custom && { custom }),
      ...(this.#observed?.seen && { seen: [...this.#observed.seen] }),
    };
  }

  /** Returns the expected effects on operations: the remaining connectivity and added delay. */
  #expectedEffects() {
    const { nemesis, shape } = this.#step;
    const { resolved } = this.#faultTarget;
    const isCut = shape.evidence.some(({ isOfCut }) => isOfCut === true);
    const links = isCut ? nemesis.links?.(resolved) : undefined;
    const { nodes } = this.#ports.cluster;
    return {
      reaches: links === undefined ? undefined : computeReachability(nodes, links),
      delayNs: shape.evidence
        .find(({ delayNs }) => delayNs !== undefined)
        ?.delayNs?.(resolved.value),
    };
  }

  async #watchLinks(): Promise<LinkTrafficWatcher | undefined> {
    const control = this.#ports.cluster.links;
    const links = this.#step.nemesis.links?.(this.#faultTarget.resolved);
    if (control === undefined || links === undefined) return undefined;
    const watch = new LinkTrafficWatcher(control, links);
    await this.#runFaultStep('take effect', () => watch.readBaseline());
    return watch;
  }

  async #watchAdminOperations(injected: ActiveFault): Promise<AdminChangeWatcher | undefined> {
    const { requests } = injected;
    if (requests === undefined) return undefined;
    const watch = new AdminChangeWatcher(this.#ports.observer, requests, this.#before.voters);
    await watch.recordCommitIndex();
    return watch;
  }

  /**
   * Holds the fault for its duration. A fault that must cause an election is held until one is
   * seen, because a split vote would otherwise fail the run at random. A timed fault ends on
   * schedule.
   */
  async #keepFaultActive(
    { requestedNs, startedNs }: { readonly requestedNs: number; readonly startedNs: number },
    signal: AbortSignal,
  ): Promise<void> {
    const { clock } = this.#ports;
    const { planned } = this.#step;
    if (isTimed(planned)) {
      // Heal on time after a slightly late injection, but never shorten the fault by much.
      const lateNs = Math.min(
        requestedNs - (this.#faultTarget.notBeforeNs ?? requestedNs),
        LATE_FAULT_SHORTENING_NS_MAX,
      );
      // A kill may wait for another fault to restart its node, which must not use up its duration.
      const isShared = planned.lane !== undefined && this.#step.nemesis.requires === 'processes';
      const endNs = Math.max(
        (isShared ? startedNs : requestedNs) + planned.durationNs - lateNs,
        startedNs + Math.min(planned.durationNs / 2, SLOW_INJECTION_HOLD_NS),
      );
      await clock.sleep(Math.max(0, endNs - clock.now()), signal);
      return this.#waitForLastStep(signal);
    }
    await clock.sleep(planned.durationNs, signal);
    await this.#waitForLastStep(signal);
    const required = requiredEvidence(this.#step);
    if (!required.some(({ isElection }) => isElection === true)) return;
    const seen = await this.#goal.waitForElection(signal);
    if (seen !== undefined && required.some(({ isOfCut }) => isOfCut === true)) {
      await clock.sleep(Math.max(0, seen.atNs + PARTITION_AFTER_ELECTION_NS - clock.now()), signal);
    }
  }

  /** Waits for the last step of a multi-step fault. */
  async #waitForLastStep(signal: AbortSignal): Promise<void> {
    const done = this.#observed?.done;
    if (done !== undefined) await unlessAborted(done, signal);
  }

  /**
   * Extends a planned fault until there is evidence that it works. With few clients, a low rate or
   * a busy machine, a short fault could end before any request reaches its victims, which would
   * fail the run at random.
   */
  async #waitForEvidence(
    startedNs: number,
    watches: EvidenceWatchers,
    signal: AbortSignal,
  ): Promise<void> {
    const { clock, electionTimeoutNsMax } = this.#ports;
    const deadlineNs = startedNs + EXTENSION_ELECTION_TIMEOUTS_MAX * electionTimeoutNsMax;
    for (let observations = 0; !signal.aborted && clock.now() < deadlineNs; observations++) {
      if (await this.#hasEvidence(startedNs, watches)) {
        if (observations > 0) await clock.sleep(FAULT_EXTENSION_MARGIN_NS, signal);
        return;
      }
      await clock.sleep(Math.min(EVIDENCE_POLL_NS, Math.max(0, deadlineNs - clock.now())), signal);
    }
  }

  async #hasEvidence(startedNs: number, watches: EvidenceWatchers): Promise<boolean> {
    const { clock, windows } = this.#ports;
    const links = await this.#readLinkEvidence(watches.links);
    const admin = watches.admin?.collectChangeEvidence();
    await this.#probeVictims();
    const nowNs = clock.now();
    const counts = windows.projectCountsIfHealedNow(this.#step.fault, nowNs);
    const seen = { requestedNs: startedNs, startedNs, releasedNs: nowNs, healedNs: nowNs };
    const responding = this.#listRespondingVictims(startedNs);
    const shown = this.#buildFaultRecord({ ...seen, election: null, links, admin, responding });
    return hasRequiredEvidence(withOperationCounts(shown, counts), requiredEvidence(this.#step));
  }

  async #probeVictims(): Promise<void> {
    await this.#runFaultStep('show an effect on its victims', async () =>
      this.#observed?.probe?.(),
    );
  }

  #readLinkEvidence(watch: LinkTrafficWatcher | undefined): Promise<LinkEvidence | undefined> {
    const { victims } = this.#faultTarget.resolved;
    return this.#runFaultStep('show an effect on the links', async () =>
      watch?.measureTrafficEvidence(victims),
    );
  }

  #victimPids(): (number | undefined)[] {
    const { processes } = this.#ports.cluster;
    return this.#faultTarget.resolved.victims.map((node) => processes?.pid(node));
  }

  /** Runs a step of the fault, and wraps any error other than a `UserError` as GONG-E034. */
  async #runFaultStep<T>(
    what: 'take effect' | 'show an effect on the links' | 'show an effect on its victims' | 'heal',
    act: () => Promise<T>,
  ): Promise<T> {
    try {
      return await act();
    } catch (error) {
      const cause = unwrapSuppressedError(error);
      if (cause instanceof UserError) throw cause;
      const { fault, kind, shape } = pickFaultIdentityFields(this.#step);
      throw new UserError({
        kind: 'infrastructure',
        code: 'GONG-E034',
        what: `fault ${fault + 1} (${kind}:${shape}) did not ${what}`,
        why: errorMessage(cause),
        fix: 'check the node logs, and run again',
        cause,
      });
    }
  }
}

/** Returns whether a fault lasts exactly as planned: it names its victims, or may overlap others. */
function isTimed({ resolved, lane }: PlannedFault): boolean {
  return resolved !== undefined || lane !== undefined;
}

/**
 * Returns the evidence that a fault must show. A timed fault may miss the leader or end soon, so it
 * need not cause an election.
 */
function requiredEvidence(step: PlannedFaultWithNemesis): NemesisShape['evidence'] {
  const { planned, shape, isAudit } = step;
  // No clients run during the audit, whose record shows the effect of its faults.
  if (isAudit) return [];
  return shape.evidence.filter(({ isElection }) => isElection !== true || !isTimed(planned));
}

function isJsonObject(value: Json): value is { readonly [key: string]: Json } {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
