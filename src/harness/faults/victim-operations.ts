import type { Completion } from '../../contracts/client.ts';
import type { NodeId } from '../../contracts/names.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import type { VictimOperationCounts } from '../../contracts/fault-record.ts';
import type { ReachabilityPredicate } from './open-paths.ts';
import type { StartedOperation } from '../interpreter/ports.ts';
import type { FinishedOperation } from '../recorder.ts';
import type { RoundTrips } from '../../contracts/round-trips.ts';
import { type BaseLatency, BaseLatencyTracker } from './base-latency.ts';

/** An operation is delayed if it waited this long in a fault, or a quarter of a shorter fault. */
const DELAYED_OPERATION_NS_MIN = 250 * MILLISECOND;

type VictimCounts = Required<VictimOperationCounts>;

const ZERO_COUNTS: VictimCounts = {
  ok: 0,
  fail: 0,
  info: 0,
  servedElsewhere: 0,
  leaked: 0,
  delayed: 0,
  answered: 0,
  written: 0,
  slowed: 0,
};

const OK_COMPLETION: Completion = { type: 'ok', value: null };

export interface StartedFault {
  readonly victims: readonly NodeId[];
  readonly startedNs: number;
  /** The connectivity during a partition. By default, victims reach only other victims. */
  readonly reaches?: ReachabilityPredicate | undefined;
  /** The minimum delay that a slow-link fault adds. */
  readonly delayNs?: number | undefined;
}

export interface FaultOperationCounts {
  /** The operations that were sent to the victims. */
  readonly victims: VictimCounts;
  /** The number of operations that were in flight on other nodes during the fault. */
  readonly others: number;
  readonly otherAffected: number;
  readonly otherWrites: number;
  /** The sorted nodes that had an operation in flight during the fault. */
  readonly contactedNodes: readonly string[];
}

interface FaultWithCounts {
  readonly fault: number;
  readonly victims: ReadonlySet<string>;
  readonly reaches: ReachabilityPredicate;
  readonly delayNs: number;
  readonly baseLatency: BaseLatency | undefined;
  readonly startedNs: number;
  healedNs: number;
  /** The time by which this fault and all earlier ones had healed. */
  healedUpToNs: number;
  readonly counts: { -readonly [K in keyof VictimCounts]: number };
  others: number;
  otherAffected: number;
  otherWrites: number;
  readonly contactedNodes: Set<string>;
}

/**
 * VictimCounts the operations that clients sent to the victims of a fault while it was active.
 *
 * The time of sending decides: an operation that times out after the heal is still evidence. An
 * operation sent before the fault counts only if the fault delayed it. Such delays are the only
 * evidence of a partition that is shorter than the clients' timeout.
 */
export class VictimOperationCounter {
  /** Ordered by start time. A fault may start while the previous one is still healing. */
  readonly #faults: FaultWithCounts[] = [];
  /** The operations in flight, at most one per client. */
  readonly #inFlight = new Set<StartedOperation>();
  readonly #baseLatency: BaseLatencyTracker | undefined;

  constructor(roundTrips?: RoundTrips) {
    this.#baseLatency = BaseLatencyTracker.create(roundTrips);
  }

  faultStarted(fault: number, { victims, startedNs, reaches, delayNs }: StartedFault): void {
    const hit = new Set<string>(victims);
    this.#faults.push({
      fault,
      victims: hit,
      reaches: reaches ?? ((_, to) => hit.has(to)),
      delayNs: delayNs ?? Infinity,
      baseLatency: this.#baseLatency?.snapshot(),
      startedNs,
      healedNs: Infinity,
      healedUpToNs: Infinity,
      counts: { ...ZERO_COUNTS },
      others: 0,
      otherAffected: 0,
      otherWrites: 0,
      contactedNodes: new Set(),
    });
  }

  faultHealed(fault: number, healedNs: number): void {
    let healedUpToNs = 0;
    for (const counted of this.#faults) {
      if (counted.fault === fault) counted.healedNs = healedNs;
      healedUpToNs = Math.max(healedUpToNs, counted.healedNs);
      counted.healedUpToNs = healedUpToNs;
    }
  }

  /** Reports an operation that is about to be sent. Call `ended` when it has ended. */
  markOperationInFlight(operation: StartedOperation): void {
    this.#inFlight.add(operation);
  }

  /** Reports the end of an operation passed to `started`. Must be called after `record`. */
  clearInFlightOperation(operation: StartedOperation): void {
    this.#inFlight.delete(operation);
  }

  record(operation: FinishedOperation, isAcknowledgedWrite = false): void {
    if (operation.invokedNs >= (this.#faults.at(-1)?.healedUpToNs ?? 0))
      this.#baseLatency?.record(operation);
    for (let i = this.#faults.length - 1; i >= 0; i--) {
      const counted = this.#faults[i];
      // All earlier faults had healed, too, before this operation was sent.
      if (counted === undefined || operation.invokedNs >= counted.healedUpToNs) return;
      countOperation(counted, operation, isAcknowledgedWrite);
    }
  }

  counts(fault: number): FaultOperationCounts {
    return copyCounts(this.#findFault(fault));
  }

  /**
   * Returns the counts that a fault would have if it healed now and every pending operation then
   * succeeded. The time that an operation has waited is known before it ends.
   */
  projectCountsIfHealedNow(fault: number, nowNs: number): FaultOperationCounts {
    const counted = this.#findFault(fault);
    if (counted === undefined) return copyCounts(undefined);
    const { counts, contactedNodes } = counted;
    const trial = {
      ...counted,
      healedNs: nowNs,
      counts: { ...counts },
      contactedNodes: new Set(contactedNodes),
    };
    for (const operation of this.#inFlight) {
      countOperation(trial, { ...operation, completedNs: nowNs, completion: OK_COMPLETION });
    }
    return copyCounts(trial);
  }

  #findFault(fault: number): FaultWithCounts | undefined {
    return this.#faults.find((one) => one.fault === fault);
  }
}

function copyCounts(counted: FaultWithCounts | undefined): FaultOperationCounts {
  const { counts = ZERO_COUNTS, others = 0, contactedNodes = [] } = counted ?? {};
  const { otherAffected = 0, otherWrites = 0 } = counted ?? {};
  return {
    victims: { ...counts },
    others,
    otherAffected,
    otherWrites,
    contactedNodes: [...contactedNodes].toSorted(),
  };
}

function countOperation(
  counted: FaultWithCounts,
  operation: FinishedOperation,
  isAcknowledgedWrite = false,
): void {
  const { invokedNs, completedNs, node } = operation;
  if (invokedNs >= counted.healedNs || completedNs < counted.startedNs) return;
  counted.contactedNodes.add(node);
  const isWriteInside =
    isAcknowledgedWrite && invokedNs >= counted.startedNs && completedNs < counted.healedNs;
  if (!counted.victims.has(node)) {
    counted.others++;
    if (operation.completion.type !== 'ok' || hasWaitedLong(counted, operation))
      counted.otherAffected++;
    if (isWriteInside) counted.otherWrites++;
    return;
  }
  if (isWriteInside) counted.counts.written++;
  if (invokedNs >= counted.startedNs) countSentOperation(counted, operation);
  if (wasDelayedByFault(counted, operation)) counted.counts.delayed++;
  if (waitUnderFaultNs(counted, operation) >= counted.delayNs) counted.counts.slowed++;
}

function countSentOperation(
  { counts, reaches, victims, healedNs }: FaultWithCounts,
  sent: FinishedOperation,
) {
  const { completion, completedNs, node } = sent;
  counts[completion.type]++;
  if (completion.type !== 'ok') return;
  const isInside = completedNs < healedNs;
  // A watch may return events that it had received before the fault.
  if (isInside && sent.invocation.f !== 'watch') counts.answered++;
  const { servedBy } = completion;
  if (servedBy === undefined) return;
  if (!victims.has(servedBy)) counts.servedElsewhere++;
  if (isInside && completion.isRedirected !== true && !reaches(node, servedBy)) counts.leaked++;
}

function wasDelayedByFault(counted: FaultWithCounts, operation: FinishedOperation): boolean {
  const { startedNs, healedNs } = counted;
  const { invokedNs, completedNs, completion } = operation;
  const isAnsweredInside = completion.type === 'ok' && completedNs < healedNs;
  const isCountedAlready = completion.type !== 'ok' && invokedNs >= startedNs;
  if (isAnsweredInside || isCountedAlready) return false;
  // If the victims still acknowledge writes, a shorter wait is probably a slow response at the heal.
  return counted.counts.written > 0
    ? waitUnderFaultNs(counted, operation) >= (healedNs - startedNs) / 2
    : hasWaitedLong(counted, operation);
}

function hasWaitedLong(counted: FaultWithCounts, operation: FinishedOperation): boolean {
  const { startedNs, healedNs } = counted;
  return (
    waitUnderFaultNs(counted, operation) >=
    Math.min(DELAYED_OPERATION_NS_MIN, (healedNs - startedNs) / 4)
  );
}

/** Returns how long an operation was in flight during the fault, at most its excess over the base latency. */
function waitUnderFaultNs(
  { startedNs, healedNs, baseLatency }: FaultWithCounts,
  operation: FinishedOperation,
): number {
  const { invokedNs, completedNs } = operation;
  const overlapNs = Math.min(completedNs, healedNs) - Math.max(invokedNs, startedNs);
  return Math.min(overlapNs, completedNs - invokedNs - (baseLatency?.(operation) ?? 0));
}
