import type { FaultRecord } from '../../contracts/fault-record.ts';
import { FINAL_RECOVERY_NS } from '../../harness/faults/plan.ts';
import type { LoadedRunDirectory } from '../../report/index.ts';
import { FIRST_TRIAL_FAULT_NS, type TrialFault } from './schedules.ts';
import type { TimeSpan } from './states.ts';
import type { Trial } from './trial.ts';

/** One round of a trial that has run. */
export interface PerformedRound {
  /** The scenario or `QUICK_ROUND`; undefined for a dense round. */
  readonly scenario: string | undefined;
  /** The faults of the round, as if they began a trial. */
  readonly planned: readonly TrialFault[];
  readonly records: readonly FaultRecord[];
  /** Includes the recovery. Undefined if the round injected no fault. */
  readonly span: TimeSpan | undefined;
}

export function listRounds(
  { faults, rounds = [] }: Trial,
  record: Pick<LoadedRunDirectory, 'faults'> | undefined,
): readonly PerformedRound[] {
  return rounds.map((scenario, round) => {
    const isOwn = (fault: TrialFault | undefined): boolean =>
      fault !== undefined && (fault.round ?? 0) === round;
    // The numbers of the audit's faults follow those of the plan.
    const records = (record?.faults ?? []).filter(({ fault }) => isOwn(faults[fault]));
    const injected = records.filter((one) => one.outcome === 'injected');
    const span = {
      fromNs: Math.min(...injected.map(({ startedNs }) => startedNs)),
      toNs: Math.max(...injected.map(({ healedNs }) => healedNs)) + FINAL_RECOVERY_NS / 2,
    };
    const planned = detachRound(faults.filter(isOwn));
    return { scenario, planned, records, span: injected.length === 0 ? undefined : span };
  });
}

/** Moves the faults of a round to the start of a trial, without what only their own trial needed. */
export function detachRound(faults: readonly TrialFault[]): readonly TrialFault[] {
  const shiftNs = Math.max(0, (faults[0]?.atNs ?? 0) - FIRST_TRIAL_FAULT_NS);
  return faults.map(
    ({
      round: _round,
      latestNs: _latest,
      isOptional: _optional,
      testedPoints: _tested,
      ...fault
    }) => ({
      ...fault,
      ...(fault.recovery?.tested && { recovery: {} }),
      atNs: fault.atNs - shiftNs,
    }),
  );
}
