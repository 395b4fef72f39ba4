import { MILLISECOND } from '../../../lib/duration.ts';
import type {
  Scenario,
  ClientLoadSettings,
  ScheduledFault,
  ScheduledOperation,
} from '../scenario.ts';

/** A half-open time interval, relative to the start of the clients. */
interface Interval {
  readonly fromNs: number;
  readonly toNs: number;
}

/** Removes an interval with its faults and operations, and moves later ones earlier. */
export function removeTimeInterval(scenario: Scenario, interval: Interval): Scenario {
  const { fromNs, toNs } = interval;
  const lengthNs = toNs - fromNs;
  const moved = (atNs: number): number => {
    if (atNs < fromNs) return atNs;
    return atNs < toNs ? fromNs : atNs - lengthNs;
  };
  const isInside = (atNs: number): boolean => atNs >= fromNs && atNs < toNs;
  return {
    ...scenario,
    durationNs: Math.max(MILLISECOND, scenario.durationNs - lengthNs),
    faults: scenario.faults
      .filter((fault) => !(isInside(fault.atNs) && isInside(faultEndNs(fault))))
      .map((fault) => {
        const atNs = moved(fault.atNs);
        return { ...fault, atNs, durationNs: Math.max(1, moved(faultEndNs(fault)) - atNs) };
      }),
    load: mapScriptedOperations(scenario, (operations) =>
      operations
        .filter(({ atNs }) => !isInside(atNs))
        .map((one) => ({ ...one, atNs: moved(one.atNs) })),
    ),
  };
}

/** Rounds all scheduled times to a multiple of `unitNs`. */
export function roundSchedule(scenario: Scenario, unitNs: number): Scenario {
  const near = (ns: number): number => Math.round(ns / unitNs) * unitNs;
  return {
    ...scenario,
    durationNs: Math.max(unitNs, near(scenario.durationNs)),
    faults: scenario.faults.map((fault) => {
      const atNs = near(fault.atNs);
      return { ...fault, atNs, durationNs: Math.max(unitNs, near(faultEndNs(fault)) - atNs) };
    }),
    load: mapScriptedOperations(scenario, (all) =>
      all.map((one) => ({ ...one, atNs: near(one.atNs) })),
    ),
  };
}

/** Returns the sorted, distinct start and end times in a schedule, including 0 and its end. */
export function listScheduleTimestamps({ durationNs, faults, load }: Scenario): readonly number[] {
  const times = [
    0,
    durationNs,
    ...faults.flatMap((fault) => [fault.atNs, faultEndNs(fault)]),
    ...(load.operations ?? []).map(({ atNs }) => atNs),
  ];
  return [...new Set(times)].filter((atNs) => atNs <= durationNs).toSorted((a, b) => a - b);
}

function faultEndNs({ atNs, durationNs }: ScheduledFault): number {
  return atNs + durationNs;
}

/** Returns the load with its scripted operations replaced. A generated load stays unchanged. */
export function mapScriptedOperations(
  { load }: Scenario,
  edit: (operations: readonly ScheduledOperation[]) => readonly ScheduledOperation[],
): ClientLoadSettings {
  return load.operations === undefined ? load : { ...load, operations: edit(load.operations) };
}
