/**
 * If faults follow each other faster than the window of a declared loss, the store may lose every write.
 * So the faults start late enough that the first writes lie before all windows. A later gap would be less
 * reliable, because the time in which a store recovers does not count towards a window.
 */
import { wasFaultInjected } from '../../analysis/anomalies/excuses.ts';
import { STEP_DOWN_GRACE_NS } from '../../analysis/anomalies/leader-kills.ts';
import type { Permission } from '../../contracts/allowance.ts';
import { listEffects } from '../../contracts/fault-effects.ts';
import type { PlannedFault } from '../../contracts/nemesis.ts';
import { FIRST_FAULT_DELAY_NS } from '../../harness/faults/plan.ts';
import { readScheduleFile } from '../../harness/faults/schedule-file.ts';
import { findShape } from '../../harness/faults/selection.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import type { RunFlags } from '../../lib/options/values.ts';
import { UserError } from '../../lib/user-error.ts';
import type { PlanInputs } from '../inputs.ts';
import type { WorkloadPlan } from '../workloads.ts';
import type { FaultPlan } from './fault-plan.ts';

/** The time for the writes that must survive. */
const WRITING_NS = FIRST_FAULT_DELAY_NS;
/** A tight `--duration` takes these amounts from that time, in turn. */
const WRITING_CUTS_NS = [0, SECOND / 2, SECOND];
/** A run without `--duration` grows if the quiet time would take more than this share of it. */
const QUIET_SHARE_MAX = 1 / 3;

export interface QuietTimePlan {
  readonly faults: FaultPlan;
  readonly durationNs: number;
  /** By how much the quiet time has delayed the faults. */
  readonly faultDelayNs: number;
  /** False if the options leave less than the full quiet time before the first event. */
  readonly hasRoomForQuietTime: boolean;
}

/** Lists the losses that the run excuses. */
export function listExcusedLosses(
  { allowance }: WorkloadPlan,
  { allowDocumented }: Pick<RunFlags, 'allowDocumented'>,
): readonly Permission[] {
  return allowance.lost.filter(({ source }) => source !== 'promise' || allowDocumented === true);
}

/** Returns the longest window of these losses; undefined if none has a start. */
export function findLongestWindowNs(losses: readonly Permission[]): number | undefined {
  const windowsNs = losses.flatMap(({ windowNs }) => windowNs ?? []);
  return windowsNs.length === 0 ? undefined : Math.max(...windowsNs);
}

/**
 * Plans the faults, and delays them if they open the window of an excused loss.
 *
 * @param plan - plans the faults without a quiet time
 * @throws UserError (`usage`) as `plan` does
 */
export function planWithQuietTime(
  inputs: PlanInputs,
  workloads: readonly WorkloadPlan[],
  plan: (inputs: PlanInputs) => FaultPlan,
): QuietTimePlan {
  const { flags, durationNs, purpose } = inputs;
  const faults = plan(inputs);
  const losses = workloads.flatMap((one) => listExcusedLosses(one, flags));
  const unchanged = (hasRoomForQuietTime: boolean): QuietTimePlan => {
    return { faults, durationNs, faultDelayNs: 0, hasRoomForQuietTime };
  };
  const windowNs = findLongestWindowNs(losses.filter((one) => mayCause(faults, one)));
  // An event may also occur by itself, or before the load.
  if (windowNs === undefined)
    return unchanged(
      faults.planned.length === 0 && durationNs >= (findLongestWindowNs(losses) ?? 0) + WRITING_NS,
    );
  const neededNs = findDelayNs(faults, windowNs);
  if (neededNs === 0) return unchanged(true);
  // The variants of a comparison need the same faults, whatever each of them may lose.
  if (purpose !== 'test' && purpose !== 'trial') return unchanged(false);
  const extended = {
    faults: delayFaults(faults, neededNs),
    durationNs: durationNs + neededNs,
    faultDelayNs: neededNs,
    hasRoomForQuietTime: true,
  };
  if (flags.schedule !== undefined)
    return readScheduleFile(flags.schedule).hasQuietTime === true ? extended : unchanged(false);
  const mayGrow = inputs.isDurationDefault === true;
  if (mayGrow && windowNs > QUIET_SHARE_MAX * durationNs) return extended;
  // Another draw may start its faults earlier, but not before the warm-up has ended.
  const fullNs = roundUp(windowNs + findStartupNs(faults));
  for (const cutNs of mayGrow ? [0] : WRITING_CUTS_NS) {
    const faultDelayNs = Math.max(0, fullNs - cutNs);
    const fewer = planShorter(inputs, durationNs - faultDelayNs, plan);
    if (fewer === undefined || !losses.some((one) => mayCause(fewer, one))) continue;
    const hasRoomForQuietTime = cutNs === 0;
    return {
      faults: delayFaults(fewer, faultDelayNs),
      durationNs,
      faultDelayNs,
      hasRoomForQuietTime,
    };
  }
  return mayGrow ? extended : unchanged(false);
}

/** Returns undefined if the faults do not fit the duration. */
function planShorter(
  inputs: PlanInputs,
  durationNs: number,
  plan: (inputs: PlanInputs) => FaultPlan,
): FaultPlan | undefined {
  if (durationNs <= 0) return undefined;
  const flags = { ...inputs.flags, duration: `${durationNs / MILLISECOND}ms` };
  try {
    return plan({ ...inputs, flags, durationNs });
  } catch (error) {
    if (error instanceof UserError) return undefined;
    throw error;
  }
}

function lookUpFault({ nemeses }: FaultPlan, fault: PlannedFault) {
  const nemesis = nemeses.get(fault.kind);
  const shape = nemesis && findShape(nemesis, fault.shape);
  return {
    ...fault,
    ...(shape?.countsAs !== undefined && { countsAs: shape.countsAs }),
    effects: nemesis === undefined ? [] : listEffects(nemesis, shape),
    isBeforeLoad: shape?.isBeforeLoad === true,
  };
}

function listFaultsUnderLoad(faults: FaultPlan) {
  return faults.planned.map((one) => lookUpFault(faults, one)).filter((one) => !one.isBeforeLoad);
}

/** Any fault may cause the event that a loss `needs`. */
function mayCause(faults: FaultPlan, loss: Permission): boolean {
  const underLoad = listFaultsUnderLoad(faults);
  return underLoad.length > 0 && wasFaultInjected(loss.faults, underLoad);
}

/** The window of a fault before the load covers the first writes. */
function findStartupNs(faults: FaultPlan): number {
  return listFaultsUnderLoad(faults).length < faults.planned.length ? STEP_DOWN_GRACE_NS : 0;
}

function findDelayNs(faults: FaultPlan, windowNs: number): number {
  const firstNs = listFaultsUnderLoad(faults).reduce((ns, one) => Math.min(ns, one.atNs), Infinity);
  return roundUp(Math.max(0, findStartupNs(faults) + WRITING_NS + windowNs - firstNs));
}

function roundUp(ns: number): number {
  return Math.ceil(ns / (100 * MILLISECOND)) * 100 * MILLISECOND;
}

function delayFaults(faults: FaultPlan, delayNs: number): FaultPlan {
  const planned = faults.planned.map((fault) => {
    if (lookUpFault(faults, fault).isBeforeLoad) return fault;
    const { atNs, latestNs } = fault;
    const latest = latestNs !== undefined && { latestNs: latestNs + delayNs };
    return { ...fault, atNs: atNs + delayNs, ...latest };
  });
  return { ...faults, planned };
}
