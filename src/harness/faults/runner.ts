import { crashesVictimsAtOnce, listEffects } from '../../contracts/fault-effects.ts';
import type { NodeId } from '../../contracts/names.ts';
import type {
  Nemesis,
  OverlapContext,
  PlannedFault,
  ResolvedFault,
} from '../../contracts/nemesis.ts';
import { defined } from '../../lib/assert.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';
import { makeRandom } from '../../lib/prng.ts';
import { unlessAborted } from '../../lib/unless-aborted.ts';
import type { FaultIdentity, FaultRecord } from '../../contracts/fault-record.ts';
import type { ClusterEvent } from '../../results/cluster-log.ts';
import {
  FaultInjection,
  withOperationCounts,
  type VictimsAndPriorState,
  type PartialInjectionRecord,
  type InjectionDependencies,
  pickFaultIdentityFields,
  type PlannedFaultWithNemesis,
} from './injection.ts';
import { LeaderAimer } from './aim.ts';
import { type FailoverHistory, lacksFailover } from './goal-pursuit.ts';
import { type LoadEnding, reachesEndOfLoad } from './last-fault.ts';
import { NodeControlLock } from './node-control-lock.ts';
import {
  controlsNodes,
  controlsProcesses,
  findConflict,
  mayStopNodes,
  needsRestoredNodes,
  SharedProcessControl,
} from './overlap.ts';
import { FINAL_RECOVERY_NS } from './plan.ts';
import { PreventedOverlaps } from './prevented-overlaps.ts';
import { waitForRestoration } from './restoration.ts';
import { findShape } from './selection.ts';
import { applyStrength } from './strength.ts';
import { FaultTriggers } from './triggers.ts';
import { chooseVictims, waitLimitNs } from './victims.ts';

/** How long a fault waits for the cluster to recover from the previous fault. */
const CLUSTER_SETTLE_TIMEOUT_NS = 10 * SECOND;
/** The time between a heal and the start of the next fault when the plan is behind schedule. */
const FAULT_GAP_NS = SECOND;
/** Optional faults that have queued up behind a slow one would prolong the run. */
const OPTIONAL_FAULT_DELAY_NS_MAX = 4 * SECOND;
/** How long before its time a scheduled fault is prepared. */
const FAULT_PREPARATION_LEAD_NS = 100 * MILLISECOND;

export interface NemesisRunnerOptions extends InjectionDependencies {
  readonly nemeses: ReadonlyMap<string, Nemesis>;
  readonly plan: readonly PlannedFault[];
  readonly log: (event: ClusterEvent) => void;
  /** No generated or optional fault starts after this time. */
  readonly latestNs: number;
  /** If present, the faults that reach the end of the load last until the last update. */
  readonly ending?: LoadEnding | undefined;
  /** Resolves when the store has recovered from the earlier rounds, or has evidently stalled. */
  readonly beforeRound?: ((signal: AbortSignal) => Promise<void>) | undefined;
  /** `HarnessOptions` documents these two callbacks. */
  readonly onSkip?: ((text: string) => void) | undefined;
  readonly onPreventedOverlap?: ((text: string) => void) | undefined;
  /** See `Target.survivesPowerFailure`. */
  readonly survivesPowerFailure?: boolean | undefined;
  /** Called before a fault that may erase the state of these nodes; disposed after its heal. */
  readonly onStateAtRisk?:
    | ((nodes: readonly NodeId[], mayResetLater: boolean) => Disposable | undefined)
    | undefined;
}

export interface ActiveFault extends FaultIdentity {
  readonly victims: readonly NodeId[];
  /** Whether all other nodes stay connected and at full speed. */
  readonly sparesOthers: boolean;
  readonly erasesState: boolean;
  /** Set if the fault does nothing but request other members. */
  readonly onlyChangesMembers?: boolean;
}

/** An overlapping fault that is due or active. */
interface DueFault {
  readonly step: PlannedFaultWithNemesis;
  readonly healed: Promise<void>;
  /** Whether the fault, or one that it waits for, lasts until the last update. */
  readonly outlastsLoad: boolean;
}

/** The times are relative to the start of the clients. */
interface RoundStart {
  readonly atNs: number;
  readonly delayNs: number;
}

/** The record of a planned fault before the operations on its victims are counted. */
type PartialFaultRecord = Exclude<FaultRecord, { outcome: 'injected' }> | PartialInjectionRecord;

/**
 * Executes a plan of faults. Generated faults run one after the other, each on a settled cluster.
 * Scheduled faults with known victims start exactly at their times: neither a slow heal nor an
 * unsettled cluster delays them. Faults with a lane overlap as planned.
 */
export class NemesisRunner {
  readonly triggers: FaultTriggers;
  readonly #options: NemesisRunnerOptions;
  readonly #records: PartialFaultRecord[] = [];
  readonly #active = new Set<ActiveFault>();
  /** The faults from the start of their injection to the end of their heal. */
  readonly #started = new Set<ActiveFault>();
  #membershipChangedNs = -Infinity;
  #clusterCrashedNs = -Infinity;
  readonly #due = new Set<DueFault>();
  readonly #processes: SharedProcessControl;
  readonly #prevented = new PreventedOverlaps();
  readonly #nodeLock = new NodeControlLock((waiting, holder) =>
    this.#prevented.record(waiting, holder, 'stops-nodes'),
  );
  readonly #aimer: LeaderAimer;
  readonly #failovers: FailoverHistory = {
    hasWaitedInVain: false,
    hasKeptKeysBlocked: false,
    leaderCuts: 0,
  };
  /** By how much faults that waited for their goal have delayed each lane. */
  readonly #laneDelaysNs = new Map<number | undefined, number>();
  /** By how much each round that is due has been delayed, and when it starts. */
  readonly #rounds = new Map<number, Promise<RoundStart>>();
  /** The faults that last until the last update. */
  readonly #lastFaults: ReadonlySet<number>;
  /** Each resolves when its fault has ended, or waits for the end of the load. */
  readonly #turns: readonly PromiseWithResolvers<void>[];
  #auditFaults = 0;
  /** The process of each node after the last heal. */
  #finalPids: ReadonlyMap<string, number | undefined> = new Map();
  /** Whether a wiped node has failed to catch up. No further fault starts then. */
  #isDataAtRisk = false;
  /** Set from the start of a wipe until its victims are restored, or have failed to catch up. */
  #restoration: Promise<void> | undefined;
  /** When the last heal or restoration finished. */
  #healedNs: number;
  /** When the last fault ended, and when the last one ended that may have stopped a node. */
  readonly #endedNs = { any: -Infinity, stopping: -Infinity };

  constructor(options: NemesisRunnerOptions) {
    this.#options = options;
    this.triggers = new FaultTriggers(options.clock, options.observer);
    this.#healedNs = options.beganNs;
    this.#processes = new SharedProcessControl(options.cluster);
    this.#aimer = new LeaderAimer(options);
    this.#lastFaults = this.#findLastFaults();
    this.#turns = options.ending ? options.plan.map(() => Promise.withResolvers<void>()) : [];
  }

  /** The active faults, oldest first. */
  get activeFaults(): readonly ActiveFault[] {
    return [...this.#active];
  }

  /** The active faults, and those that are being injected or healed, whose effect is unknown. */
  get startedFaults(): readonly ActiveFault[] {
    return Array.from(this.#started, (fault) =>
      this.#active.has(fault) ? fault : { ...fault, sparesOthers: false },
    );
  }

  /** Whether the last fault that waited for a failover saw none, and the leader never changed. */
  get hasWaitedInVain(): boolean {
    return lacksFailover(this.#failovers, this.#options.observer);
  }

  /** When a fault last crashed all nodes at once; `-Infinity` if none has. */
  get clusterCrashedNs(): number {
    return this.#clusterCrashedNs;
  }

  /** When the last membership fault healed; `Infinity` while one is under way. */
  get membershipChangedNs(): number {
    return this.#membershipChangedNs;
  }

  /**
   * Runs all faults. If `signal` aborts, active faults heal immediately and the rest are skipped.
   *
   * @returns when the last heal finished; `beganNs` if nothing was injected
   * @throws UserError (`infrastructure`, GONG-E034) if a fault does not take effect or heal
   */
  async run(signal: AbortSignal): Promise<number> {
    const failed = new AbortController();
    const stop = AbortSignal.any([signal, failed.signal]);
    // The first error ends the other faults, and is the one that is thrown.
    const abortOnError = (error: unknown): void => failed.abort(error);
    const scheduled: Promise<void>[] = [];
    let previousEndNs = 0;
    for (const [fault, planned] of this.#options.plan.entries()) {
      const step = this.#buildFaultStep(fault, planned);
      const finish = (running: Promise<void>): Promise<void> =>
        running.catch(abortOnError).finally(this.#turns[fault]?.resolve);
      if (planned.lane !== undefined) {
        scheduled.push(finish(this.#runOverlappingFault(step, stop)));
      } else if (planned.resolved !== undefined) {
        scheduled.push(finish(this.#runScheduledFault(step, planned.resolved, stop)));
      } else {
        await Promise.all(scheduled);
        // An extended fault delays the following ones, so that they do not overlap.
        const gapNs = Math.min(FAULT_GAP_NS, planned.atNs - previousEndNs);
        const earliestNs = fault === 0 ? 0 : this.#healedNs + gapNs;
        await finish(this.#runGeneratedFault(step, earliestNs, stop));
      }
      previousEndNs = planned.atNs + planned.durationNs;
    }
    await Promise.all(scheduled);
    await this.#restoration;
    for (const sentence of this.#prevented.describe()) this.#options.onPreventedOverlap?.(sentence);
    const { nodes, processes } = this.#options.cluster;
    this.#finalPids = new Map(nodes.map((node) => [node, processes?.pid(node)]));
    if (failed.signal.aborted) throw failed.signal.reason;
    return this.#healedNs;
  }

  /**
   * Injects a fault of the audit, after the plan has ended. Disposal heals it.
   *
   * @throws UserError (`infrastructure`, GONG-E034) if the fault does not take effect or heal
   */
  async injectForAudit(
    { kind, shape }: Pick<PlannedFault, 'kind' | 'shape'>,
    victims: readonly NodeId[],
    signal: AbortSignal,
  ): Promise<AsyncDisposable> {
    const { plan, cluster, observer } = this.#options;
    const fault = plan.length + this.#auditFaults++;
    const unresolved = { kind, shape, atNs: 0, durationNs: 0, seed: `audit/${fault}` };
    const step = this.#buildFaultStep(fault, unresolved);
    const value = step.shape.valueForVictims?.(victims, cluster.nodes, makeRandom(unresolved.seed));
    const resolved = { victims, leader: undefined, value: value ?? null };
    const [isActive, isReleased] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const beforeHeal = (): Promise<void> => {
      isActive.resolve();
      return isReleased.promise;
    };
    const healed = this.#executeFault(
      { ...step, planned: { ...unresolved, resolved }, isAudit: true },
      { resolved, termBefore: observer.termMax },
      signal,
      { ...this.#options, phases: undefined, clients: undefined, beforeHeal },
    );
    await Promise.race([isActive.promise, healed]);
    return {
      [Symbol.asyncDispose]() {
        isReleased.resolve();
        return healed;
      },
    };
  }

  /** Returns the record of every fault. The records are complete once the clients have stopped. */
  listFaultRecords(): readonly FaultRecord[] {
    const { windows } = this.#options;
    return this.#records
      .toSorted((a, b) => a.fault - b.fault)
      .map((one) =>
        one.outcome === 'injected'
          ? withOperationCounts(this.#addOverlapFacts(one), windows.counts(one.fault))
          : one,
      );
  }

  #addOverlapFacts(record: PartialInjectionRecord): PartialInjectionRecord {
    const { plan } = this.#options;
    if (plan[record.fault]?.lane === undefined) return record;
    const overlapped = this.#records.some(
      (other) =>
        other !== record &&
        other.outcome === 'injected' &&
        other.isAudit !== true &&
        other.startedNs < record.healedNs + FINAL_RECOVERY_NS &&
        record.startedNs < other.healedNs + FINAL_RECOVERY_NS,
    );
    // Another kill may have taken a victim down before this one, or kept it down beyond this heal.
    const running = record.processes.filter(({ pidBefore }) => pidBefore !== null);
    const processes = (running.length > 0 ? running : record.processes).map((one) => ({
      ...one,
      pidAfter: one.pidAfter ?? this.#finalPids.get(one.node) ?? null,
    }));
    return { ...record, overlapped, processes };
  }

  #buildFaultStep(fault: number, planned: PlannedFault): PlannedFaultWithNemesis {
    const { kind } = planned;
    const nemesis = defined(this.#options.nemeses.get(kind), `unknown fault ${kind}`);
    const shape = defined(findShape(nemesis, planned.shape), `unknown shape ${planned.shape}`);
    return { fault, planned, nemesis, shape, effects: listEffects(nemesis, shape) };
  }

  /** A fault that a later one waits for cannot outlast the load, so that one takes its place. */
  #findLastFaults(): ReadonlySet<number> {
    const { plan, ending } = this.#options;
    if (ending === undefined) return new Set();
    const last = new Set<PlannedFaultWithNemesis>();
    for (const [fault, planned] of plan.entries()) {
      const step = this.#buildFaultStep(fault, planned);
      const awaited = [...last].filter((other) => waitsFor(step, other, true));
      for (const other of awaited) last.delete(other);
      if (awaited.length > 0 || reachesEndOfLoad(planned, ending.durationNs)) last.add(step);
    }
    return new Set(last.values().map(({ fault }) => fault));
  }

  /** Holds one of the last faults until all other faults have had their turn and the load has ended. */
  async #holdUntilLastUpdate(fault: number, signal: AbortSignal): Promise<void> {
    this.#turns[fault]?.resolve();
    await unlessAborted(Promise.all(this.#turns.map(({ promise }) => promise)), signal);
    await this.#options.ending?.endLoad(signal);
  }

  /** Runs a generated fault once it is due, the cluster has settled and victims are chosen. */
  async #runGeneratedFault(
    step: PlannedFaultWithNemesis,
    earliestNs: number,
    signal: AbortSignal,
  ): Promise<void> {
    const { clock, observer, beganNs } = this.#options;
    // An upgrade and the last fault always take place, however far the plan is behind schedule.
    const isLast = this.#lastFaults.has(step.fault);
    const isNeeded = isLast || step.effects.includes('changes-version');
    const ownLatestNs = beganNs + (step.planned.latestNs ?? Infinity);
    const latestNs = isNeeded ? Infinity : Math.min(this.#options.latestNs, ownLatestNs);
    const atNs = Math.max(beganNs + step.planned.atNs, earliestNs);
    if (atNs <= latestNs) {
      await clock.sleep(Math.max(0, atNs - clock.now()), signal);
      if (isLast) await this.#options.ending?.prepareFault();
      // A short fault may have fallen between two periodic probes.
      const isUnseen = (node: NodeId): boolean =>
        observer.status(node) !== undefined &&
        !observer.hasRespondedSince(node, this.#endedNs.stopping);
      await observer.probeNodes(this.#options.cluster.nodes.filter(isUnseen));
      // Wait for recovery from the last fault, whose effects could pass as evidence for this one.
      const leftNs = Math.min(CLUSTER_SETTLE_TIMEOUT_NS, latestNs - clock.now());
      await observer.waitUntilSettled(leftNs, signal);
    }
    if (signal.aborted || atNs > latestNs) return this.#recordSkippedFault(step);
    await this.#chooseVictimsAndExecute(step, signal);
  }

  /** Runs a fault at its time, or as soon as its lane and all conflicting faults have healed. */
  async #runOverlappingFault(step: PlannedFaultWithNemesis, signal: AbortSignal): Promise<void> {
    const { clock, observer, beganNs } = this.#options;
    const { planned } = step;
    await clock.sleep(Math.max(0, beganNs + planned.atNs - clock.now()), signal);
    const isLast = this.#lastFaults.has(step.fault);
    const earlier = [...this.#due].filter((one) =>
      waitsFor(step, one.step, isLast || one.outlastsLoad),
    );
    for (const { step: other, outlastsLoad } of signal.aborted ? [] : earlier) {
      const conflict = findConflict(other, step, isLast || outlastsLoad);
      if (conflict !== undefined) this.#prevented.record(step, other, conflict);
    }
    const { promise: healed, resolve: release } = Promise.withResolvers<void>();
    // Faults with the same start may become due in any order. The load must not wait for this one.
    const isBehindLoad = earlier.some(({ outlastsLoad }) => outlastsLoad);
    if (isBehindLoad) this.#turns[step.fault]?.resolve();
    const due = { step, healed, outlastsLoad: isBehindLoad || isLast };
    this.#due.add(due);
    try {
      await Promise.all(earlier.map((one) => one.healed));
      const round = await getOrCreate(this.#rounds, planned.round ?? 0, () =>
        this.#startRound(planned, signal),
      );
      if (round.atNs > (planned.latestNs ?? Infinity) && !isLast)
        return this.#recordSkippedFault(step);
      if (this.#awaitsRestoration(step)) await this.#restoration;
      // The faults after an extended one keep their distance to it.
      const delayNs = Math.max(round.delayNs, this.#laneDelaysNs.get(planned.lane) ?? 0);
      const leadNs = beganNs + planned.atNs + delayNs - clock.now();
      const ownLatestNs = (planned.round ?? 0) === 0 ? planned.latestNs : undefined;
      const latestNs = Math.min(this.#options.latestNs, beganNs + (ownLatestNs ?? Infinity));
      const isLate = -leadNs > OPTIONAL_FAULT_DELAY_NS_MAX || clock.now() > latestNs;
      if (planned.isOptional === true && isLate) return this.#recordSkippedFault(step);
      await clock.sleep(Math.max(0, leadNs), signal);
      const waitNs = Math.min(waitLimitNs(step), this.#options.latestNs - clock.now());
      const hasGoal =
        planned.untilFailover === true ||
        planned.untilWrites !== undefined ||
        step.shape.isAtSite === true;
      // The majority cannot reach a goal while the victim of the previous fault is still rejoining.
      if (hasGoal && this.#laneDelaysNs.has(planned.lane)) {
        await observer.probeAllNodes();
        await observer.waitUntilSettled(waitLimitNs(step), signal);
      }
      const candidate = planned.on && (await this.triggers.waitFor(planned.on, waitNs, signal));
      if (planned.afterNs !== undefined) await clock.sleep(planned.afterNs, signal);
      using _lock = controlsNodes(step) ? await this.#nodeLock.acquire(step) : undefined;
      if (signal.aborted) return this.#recordSkippedFault(step);
      const { resolved } = planned;
      await (resolved === undefined
        ? this.#chooseVictimsAndExecute(step, signal, candidate)
        : this.#executeFault(step, { resolved, termBefore: observer.termMax }, signal));
      if (hasGoal) {
        const plannedEndNs = beganNs + planned.atNs + planned.durationNs;
        this.#laneDelaysNs.set(planned.lane, Math.max(0, clock.now() - plannedEndNs));
      }
    } finally {
      this.#due.delete(due);
      release();
    }
  }

  /** Must be called for the first fault of a round, when all earlier rounds have healed. */
  async #startRound({ round = 0, atNs }: PlannedFault, signal: AbortSignal): Promise<RoundStart> {
    const { plan, clock, observer, beganNs, beforeRound } = this.#options;
    const earlier = plan.filter((one) => (one.round ?? 0) < round);
    if (earlier.length === 0) return { atNs, delayNs: 0 };
    await this.#restoration;
    await observer.probeAllNodes();
    await observer.waitUntilSettled(CLUSTER_SETTLE_TIMEOUT_NS, signal);
    // The next election could end a stall before it is reported.
    await beforeRound?.(signal);
    const plannedEndNs = Math.max(...earlier.map((one) => one.atNs + one.durationNs));
    const delayNs = Math.max(this.#healedNs - plannedEndNs, clock.now() - atNs) - beganNs;
    return { atNs: atNs + delayNs, delayNs };
  }

  /** @param candidate - the node that the victims should include, if the shape allows it */
  async #chooseVictimsAndExecute(
    step: PlannedFaultWithNemesis,
    signal: AbortSignal,
    candidate?: NodeId,
  ): Promise<void> {
    const { clock, observer, cluster } = this.#options;
    const resolveStartNs = clock.now();
    const { wanted = candidate, presumedLeader } = await this.#aimer.aim(step, signal);
    const listIsolated = (): readonly NodeId[] =>
      cluster.nodes.filter((node) =>
        this.activeFaults.some(
          ({ effects, victims }) => effects.includes('cuts-links') && victims.includes(node),
        ),
      );
    const context = { clock, observer, processes: this.#processes, cluster, wanted, listIsolated };
    const hit = await chooseVictims(step, context, signal);
    if (hit !== undefined)
      return this.#executeFault(step, { ...hit, presumedLeader, candidate }, signal);
    if (signal.aborted) return this.#recordSkippedFault(step);
    const { voters, lagging = [] } = observer.view();
    this.#records.push({
      ...pickFaultIdentityFields(step),
      outcome: 'unresolved',
      waitedNs: clock.now() - resolveStartNs,
      ...(voters.length < step.shape.nodesMin && { voters }),
      ...(step.effects.includes('needs-healthy-cluster') && lagging.length > 0 && { lagging }),
    });
  }

  /** Runs a scheduled fault at its time, whatever state the cluster is in. */
  async #runScheduledFault(
    step: PlannedFaultWithNemesis,
    resolved: ResolvedFault,
    signal: AbortSignal,
  ): Promise<void> {
    const { clock, observer, beganNs } = this.#options;
    const notBeforeNs = beganNs + step.planned.atNs;
    await clock.sleep(Math.max(0, notBeforeNs - FAULT_PREPARATION_LEAD_NS - clock.now()), signal);
    if (signal.aborted) return this.#recordSkippedFault(step);
    await this.#executeFault(step, { resolved, termBefore: observer.termMax, notBeforeNs }, signal);
  }

  async #executeFault(
    step: PlannedFaultWithNemesis,
    chosen: VictimsAndPriorState,
    signal: AbortSignal,
    options: NemesisRunnerOptions = this.#options,
  ): Promise<void> {
    const { planned, effects } = step;
    while (this.#restoration !== undefined && this.#awaitsRestoration(step))
      await this.#restoration;
    // The evidence and the expected service of a fault assume that all other nodes work.
    if (this.#isDataAtRisk || this.#findLostNode() !== undefined)
      return this.#recordSkippedFault(step);
    const healed = this.#injectAndHeal(step, chosen, signal, options);
    if (!effects.includes('deletes-data')) return healed;
    const restoration = healed
      .then(
        () => this.#confirmRestoration(step, chosen.resolved.victims, signal),
        () => {},
      )
      .finally(() => (this.#restoration = undefined));
    this.#restoration = restoration;
    await healed;
    if (planned.lane === undefined || effects.includes('needs-healthy-cluster')) await restoration;
  }

  /** A restoration needs a time without faults, which never comes while a last fault is held. */
  #awaitsRestoration(step: PlannedFaultWithNemesis): boolean {
    return needsRestoredNodes(step) || this.#lastFaults.has(step.fault);
  }

  async #confirmRestoration(
    { fault }: PlannedFaultWithNemesis,
    victims: readonly NodeId[],
    signal: AbortSignal,
  ): Promise<void> {
    const quietSinceNs = (): number => (this.#started.size > 0 ? Infinity : this.#endedNs.any);
    const caughtUp = await waitForRestoration(victims, { ...this.#options, quietSinceNs }, signal);
    this.#isDataAtRisk = !caughtUp;
    const at = this.#records.findIndex((one) => one.fault === fault);
    const record = this.#records[at];
    if (record?.outcome === 'injected') this.#records[at] = { ...record, caughtUp };
    this.#healedNs = Math.max(this.#healedNs, this.#options.clock.now());
  }

  async #injectAndHeal(
    step: PlannedFaultWithNemesis,
    chosen: VictimsAndPriorState,
    signal: AbortSignal,
    options: NemesisRunnerOptions,
  ): Promise<void> {
    const { clock, log, recordEvent, cluster, observer, onStateAtRisk } = options;
    const { planned, fault, nemesis, shape, effects } = step;
    const hit = { ...chosen, resolved: applyStrength(nemesis, chosen.resolved, planned) };
    const { victims, value } = hit.resolved;
    const identity = pickFaultIdentityFields(step);
    log({ time: clock.now(), type: 'inject', ...identity, victims, value });
    const changesMembers = effects.includes('changes-members');
    // A removed node may reset itself.
    const erasesState =
      changesMembers ||
      effects.includes('may-erase-state') ||
      (effects.includes('may-lose-unsynced-data') && this.#options.survivesPowerFailure !== true);
    const sparesOthers = shape.evidence.some(({ service }) => service === 'gone');
    const onlyChangesMembers = nemesis.requires === 'membership';
    const active = { ...identity, victims, sparesOthers, erasesState, onlyChangesMembers };
    const isLast = this.#lastFaults.has(fault);
    const beforeHeal = async (stop: AbortSignal): Promise<void> => {
      await options.beforeHeal?.(stop);
      if (isLast) await this.#holdUntilLastUpdate(fault, stop);
    };
    const markActive = (): Disposable => {
      if (isLast) options.ending?.watchFault(victims);
      if (crashesVictimsAtOnce(effects) && observer.voters.every((one) => victims.includes(one)))
        this.#clusterCrashedNs = clock.now();
      this.#active.add(active);
      return { [Symbol.dispose]: () => void this.#active.delete(active) };
    };
    // A script chooses its own victims.
    const atRisk = nemesis.requires === 'hooks' ? cluster.nodes : victims;
    using _unchecked = erasesState ? onStateAtRisk?.(atRisk, changesMembers) : undefined;
    const isShared = planned.lane !== undefined && controlsProcesses(nemesis.requires);
    const ports = isShared ? { ...options, cluster: this.#processes.clusterFor(fault) } : options;
    const overlap = isShared ? this.#describeOverlap(step) : undefined;
    const dependencies = { ...ports, beforeHeal, overlap };
    const injection = new FaultInjection(dependencies, step, hit, this.#failovers);
    const changedBeforeNs = this.#membershipChangedNs;
    this.#started.add(active);
    if (changesMembers) this.#membershipChangedNs = Infinity;
    try {
      const wasInjected = await injection.run(signal, markActive);
      if (wasInjected) recordEvent(planned.kind, { phase: 'heal', fault });
      else this.#recordSkippedFault(step, injection.skipReason);
    } finally {
      this.#started.delete(active);
      this.#endedNs.any = clock.now();
      if (mayStopNodes(step)) this.#endedNs.stopping = clock.now();
      // Record a fault that did not heal too, because its record helps to find the cause.
      const record = injection.buildRecordIfInjected();
      if (record !== undefined) this.#records.push(record);
      if (changesMembers) this.#endMembershipChange(record, changedBeforeNs);
    }
    this.#healedNs = Math.max(this.#healedNs, clock.now());
  }

  /** The members count as known once they have been reported after the end of the change. */
  #endMembershipChange(record: PartialInjectionRecord | undefined, changedBeforeNs: number): void {
    const { clock, observer, onSkip } = this.#options;
    this.#membershipChangedNs = record === undefined ? changedBeforeNs : clock.now();
    if (record?.custom?.members === undefined) return;
    if (record.custom.members.after !== null) return observer.recordVoters(observer.voters);
    onSkip?.(
      `fault ${record.fault + 1} (${record.kind}) ended without a report of the members, so Gong assumes that they are still ${observer.voters.join(', ')}`,
    );
  }

  #describeOverlap(step: PlannedFaultWithNemesis): OverlapContext {
    const { observer } = this.#options;
    return {
      lockNodes: () => this.#nodeLock.acquire(step),
      hasStoppedNodesSince: (ns) => {
        const isStarting = observer.voters.some((node) => observer.status(node) === undefined);
        const { stopping } = this.#endedNs;
        return (
          this.#started.values().some((one) => one.fault !== step.fault && mayStopNodes(one)) ||
          stopping + FINAL_RECOVERY_NS >= ns ||
          (isStarting && stopping > -Infinity)
        );
      },
    };
  }

  /** @param reason - why a custom fault did not apply */
  #recordSkippedFault(step: PlannedFaultWithNemesis, reason?: string): void {
    const lostNode = this.#findLostNode();
    this.#records.push({
      ...pickFaultIdentityFields(step),
      outcome: 'skipped',
      ...(lostNode && { lostNode }),
      ...(reason !== undefined && { reason }),
    });
  }

  #findLostNode(): NodeId | undefined {
    const { cluster, observer } = this.#options;
    return cluster.nodes.find((node) => observer.isLost(node));
  }
}

/** Faults without a lane count as one lane. `findConflict` documents `endsLoad`. */
function waitsFor(
  later: PlannedFaultWithNemesis,
  earlier: PlannedFaultWithNemesis,
  endsLoad: boolean,
): boolean {
  return (
    (later.planned.round ?? 0) > (earlier.planned.round ?? 0) ||
    later.planned.lane === earlier.planned.lane ||
    findConflict(earlier, later, endsLoad) !== undefined
  );
}
