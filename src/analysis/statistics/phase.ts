import { mergeIntervals, makeInterval } from './time-interval.ts';

/**
 * The phase of a run that an operation, from intended start to completion, is attributed to:
 * - `fault`: it overlaps the time from a fault's injection to the end of its heal;
 * - `recovery`: otherwise, it overlaps the `recoveryNs` after a heal;
 * - `steady`: it overlaps neither.
 *
 * Recovery has a fixed length rather than lasting until the cluster is healthy. This keeps phases
 * comparable across runs, and a slow recovery shows up in the steady phase.
 */
export type Phase = 'steady' | 'fault' | 'recovery';

export const RUN_PHASES: readonly Phase[] = ['steady', 'fault', 'recovery'];

/** The length of the recovery phase after a heal. */
export const RECOVERY_PHASE_NS = 2_000_000_000;

export interface FaultInterval {
  /** The fault's 0-based index in the plan. */
  readonly fault: number;
  /** The fault's kind and shape, such as `partition:leader-minority`. */
  readonly name: string;
  /** The start of the injection. A fault takes effect shortly before the injection is confirmed. */
  readonly beganNs: number;
  /** The end of the heal; null while the fault is active. */
  readonly healedNs: number | null;
}

export type DurationNsByPhase = Readonly<Record<Phase, number>>;

/** Tracks the active faults. Each change must be reported before the completions that follow it. */
export class PhaseTracker {
  readonly recoveryNs: number;
  readonly #intervals: FaultInterval[] = [];
  #activeFaults = 0;
  /** The time of the latest heal. */
  #healedNs = -Infinity;

  constructor(recoveryNs: number = RECOVERY_PHASE_NS) {
    this.recoveryNs = recoveryNs;
  }

  recordFaultStart(fault: number, name: string, timeNs: number): void {
    this.#intervals.push({ fault, name, beganNs: timeNs, healedNs: null });
    this.#activeFaults++;
  }

  /** Records a heal. Does nothing if the fault is not active. */
  recordFaultHeal(fault: number, timeNs: number): void {
    const at = this.#intervals.findLastIndex((one) => one.fault === fault && one.healedNs === null);
    const active = this.#intervals[at];
    if (active === undefined) return;
    this.#intervals[at] = { ...active, healedNs: timeNs };
    this.#activeFaults--;
    this.#healedNs = timeNs;
  }

  /**
   * Returns the phase of an operation that completes now. It overlapped a fault if one is active or
   * the latest heal came after its start; all earlier faults healed before that.
   */
  classifyOperationPhase(intendedNs: number): Phase {
    if (this.#activeFaults > 0 || intendedNs < this.#healedNs) return 'fault';
    return intendedNs < this.#healedNs + this.recoveryNs ? 'recovery' : 'steady';
  }

  get intervals(): readonly FaultInterval[] {
    return this.#intervals;
  }
}

export interface RunSpanWithRecovery {
  readonly startNs: number;
  readonly endNs: number;
  readonly recoveryNs: number;
}

/** Divides the time from `startNs` to `endNs` among the phases. */
export function phaseLengths(
  intervals: readonly FaultInterval[],
  { startNs, endNs, recoveryNs }: RunSpanWithRecovery,
): DurationNsByPhase {
  const clip = (timeNs: number): number => Math.min(Math.max(timeNs, startNs), endNs);
  const active = mergeIntervals(
    intervals.map(({ beganNs, healedNs }) => makeInterval(beganNs, healedNs ?? Infinity)),
  );
  let fault = 0;
  let recovery = 0;
  for (const [i, one] of active.entries()) {
    const nextNs = active[i + 1]?.startNs ?? Infinity;
    fault += clip(one.endNs) - clip(one.startNs);
    recovery += clip(Math.min(one.endNs + recoveryNs, nextNs)) - clip(one.endNs);
  }
  return { steady: Math.max(0, endNs - startNs) - fault - recovery, fault, recovery };
}
