import type { NodeId } from '../../contracts/names.ts';
import type { Nemesis, PlannedFault, ResolvedFault } from '../../contracts/nemesis.ts';
import { defined } from '../../lib/assert.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { makeRandom } from '../../lib/prng.ts';
import type { FaultRecord } from '../../contracts/fault-record.ts';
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
import { findShape } from './selection.ts';
import { isVersionChangeStep } from './version-steps.ts';

const VICTIM_CHOICE_TIMEOUT_NS = 10 * SECOND;
const VICTIM_CHOICE_RETRY_NS = 20 * MILLISECOND;
/** How long a fault waits for the cluster to recover from the previous fault. */
const CLUSTER_SETTLE_TIMEOUT_NS = 10 * SECOND;
/** The time between a heal and the start of the next fault when the plan is behind schedule. */
const FAULT_GAP_NS = SECOND;
/** How long before its time a scheduled fault is prepared. */
const FAULT_PREPARATION_LEAD_NS = 100 * MILLISECOND;

export interface NemesisRunnerOptions extends InjectionDependencies {
  readonly nemeses: ReadonlyMap<string, Nemesis>;
  readonly plan: readonly PlannedFault[];
  readonly log: (event: ClusterEvent) => void;
  /** No generated fault starts after this time. Scheduled faults are exempt. */
  readonly latestNs: number;
}

export interface ActiveFault {
  readonly kind: string;
  readonly shape: string;
  readonly victims: readonly NodeId[];
}

/** The record of a planned fault before the operations on its victims are counted. */
type PartialFaultRecord = Exclude<FaultRecord, { outcome: 'injected' }> | PartialInjectionRecord;

/**
 * Executes a plan of faults, one after the other. Scheduled faults with known victims start exactly
 * at their times: neither a slow heal nor an unsettled cluster delays them.
 */
export class NemesisRunner {
  readonly #options: NemesisRunnerOptions;
  readonly #records: PartialFaultRecord[] = [];
  #active: ActiveFault | undefined;
  /** When the last heal finished. */
  #healedNs: number;

  constructor(options: NemesisRunnerOptions) {
    this.#options = options;
    this.#healedNs = options.beganNs;
  }

  get activeFault(): ActiveFault | undefined {
    return this.#active;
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
      if (planned.resolved !== undefined) {
        scheduled.push(this.#runScheduledFault(step, planned.resolved, stop).catch(abortOnError));
      } else {
        await Promise.all(scheduled);
        // An extended fault delays the following ones, so that faults never overlap.
        const gapNs = Math.min(FAULT_GAP_NS, planned.atNs - previousEndNs);
        const earliestNs = fault === 0 ? 0 : this.#healedNs + gapNs;
        await this.#runGeneratedFault(step, earliestNs, stop).catch(abortOnError);
      }
      previousEndNs = planned.atNs + planned.durationNs;
    }
    await Promise.all(scheduled);
    if (failed.signal.aborted) throw failed.signal.reason;
    return this.#healedNs;
  }

  /** Returns the record of every fault. The records are complete once the clients have stopped. */
  listFaultRecords(): readonly FaultRecord[] {
    const { windows } = this.#options;
    return this.#records
      .toSorted((a, b) => a.fault - b.fault)
      .map((one) =>
        one.outcome === 'injected' ? withOperationCounts(one, windows.counts(one.fault)) : one,
      );
  }

  #buildFaultStep(fault: number, planned: PlannedFault): PlannedFaultWithNemesis {
    const { kind } = planned;
    const nemesis = defined(this.#options.nemeses.get(kind), `unknown fault ${kind}`);
    const shape = defined(findShape(nemesis, planned.shape), `unknown shape ${planned.shape}`);
    return { fault, planned, nemesis, shape };
  }

  /** Runs a generated fault once it is due, the cluster has settled and victims are chosen. */
  async #runGeneratedFault(
    step: PlannedFaultWithNemesis,
    earliestNs: number,
    signal: AbortSignal,
  ): Promise<void> {
    const { clock, observer, beganNs } = this.#options;
    // An upgrade is always completed, however far the plan is behind schedule.
    const latestNs = isVersionChangeStep(step.planned) ? Infinity : this.#options.latestNs;
    const atNs = Math.max(beganNs + step.planned.atNs, earliestNs);
    if (atNs <= latestNs) {
      await clock.sleep(Math.max(0, atNs - clock.now()), signal);
      // Wait for recovery from the last fault, whose effects could pass as evidence for this one.
      const leftNs = Math.min(CLUSTER_SETTLE_TIMEOUT_NS, latestNs - clock.now());
      await observer.waitUntil(() => observer.isSettled(), leftNs, signal);
    }
    if (signal.aborted || atNs > latestNs) return this.#recordSkippedFault(step);
    const resolveStartNs = clock.now();
    const hit = await this.#chooseVictims(step, signal);
    if (hit !== undefined) return this.#executeFault(step, hit, signal);
    if (signal.aborted) return this.#recordSkippedFault(step);
    const waitedNs = clock.now() - resolveStartNs;
    const { voters } = observer.view();
    const tooFew = voters.length < step.shape.nodesMin ? { voters } : {};
    this.#records.push({
      ...pickFaultIdentityFields(step),
      outcome: 'unresolved',
      waitedNs,
      ...tooFew,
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
    hit: VictimsAndPriorState,
    signal: AbortSignal,
  ): Promise<void> {
    const { clock, log, recordEvent } = this.#options;
    const { planned, fault } = step;
    const { victims, value } = hit.resolved;
    log({ time: clock.now(), type: 'inject', ...pickFaultIdentityFields(step), victims, value });
    const active = { kind: planned.kind, shape: planned.shape, victims };
    const markActive = (): Disposable => {
      this.#active = active;
      // The next fault may already have begun while this one was healing.
      return {
        [Symbol.dispose]: () => {
          if (this.#active === active) this.#active = undefined;
        },
      };
    };
    const injection = new FaultInjection(this.#options, step, hit);
    try {
      const wasInjected = await injection.run(signal, markActive);
      if (wasInjected) recordEvent(planned.kind, { phase: 'heal', fault });
      else this.#recordSkippedFault(step);
    } finally {
      // Record a fault that did not heal too, because its record helps to find the cause.
      const record = injection.buildRecordIfInjected();
      if (record !== undefined) this.#records.push(record);
    }
    this.#healedNs = Math.max(this.#healedNs, clock.now());
  }

  #recordSkippedFault(step: PlannedFaultWithNemesis): void {
    this.#records.push({ ...pickFaultIdentityFields(step), outcome: 'skipped' });
  }

  /**
   * Tries to choose victims until it succeeds or times out. Every attempt uses the same seed, and
   * probes the nodes again, because a leader can be replaced within a second.
   */
  async #chooseVictims(
    { planned, shape }: PlannedFaultWithNemesis,
    signal: AbortSignal,
  ): Promise<VictimsAndPriorState | undefined> {
    const { clock, observer } = this.#options;
    const deadlineNs = clock.now() + VICTIM_CHOICE_TIMEOUT_NS;
    for (;;) {
      await observer.probeAllNodes();
      if (signal.aborted) return undefined;
      const view = observer.view();
      // There are fewer voters than at the beginning if a membership change was not undone.
      const isPossible = view.voters.length >= shape.nodesMin;
      const resolved = isPossible
        ? shape.resolve(view, makeRandom(planned.seed), planned.assigned)
        : undefined;
      if (resolved !== undefined) return { resolved, termBefore: observer.termMax };
      const leftNs = deadlineNs - clock.now();
      if (leftNs <= 0) return undefined;
      await clock.sleep(Math.min(VICTIM_CHOICE_RETRY_NS, leftNs), signal);
    }
  }
}
