import type { Recurrence } from '../outcome/recurrence.ts';

/** Some of the faults of a failed run, numbered from 1, in ascending order. */
export type FaultSubset = readonly number[];

/** One run that tried to reproduce a finding. */
export interface Repeat {
  readonly faults: FaultSubset;
  readonly recurrence: Recurrence;
}

export interface FailedRunFaults {
  readonly all: FaultSubset;
  /** The faults that were active at the time of the violation. */
  readonly active: FaultSubset;
}

/** How often an attempt ran, and how often it reproduced the failure. */
export interface ReproductionCounts {
  readonly runs: number;
  readonly failed: number;
  /** Further runs, which showed only a finding of another kind. Absent if there are none. */
  readonly otherFindings?: number;
  /** Present if the attempt has faults, although the failure has also recurred without any. */
  readonly failsWithoutFaults?: true;
}

export interface Reproduction extends ReproductionCounts {
  /** The consecutive passes that would confirm a fix; null if the failure did not recur. */
  readonly passesToConfirm: number | null;
}

/** An attempt works if it reproduces the failure `required` times within `runsMax` runs. */
export interface ShrinkPolicy {
  readonly runsMax: number;
  readonly required: number;
}

const THOROUGH_POLICY: ShrinkPolicy = { runsMax: 10, required: 3 };
/** A schedule of this many faults is first reduced in halves and quarters. */
const CHUNKED_FAULTS_MIN = 6;

export function countRepeats(repeats: readonly Repeat[], faults: FaultSubset): ReproductionCounts {
  const own = repeats.filter((one) => one.faults.join() === faults.join());
  const failed = own.filter(({ recurrence }) => recurrence === 'recurred').length;
  const otherFindings = own.filter(({ recurrence }) => recurrence === 'other-finding').length;
  return { runs: own.length - otherFindings, failed, ...(otherFindings > 0 && { otherFindings }) };
}

/** Returns `ReproductionCounts.failsWithoutFaults` for the attempt with these faults. */
export function noteFailureWithoutFaults(
  repeats: readonly Repeat[],
  faults: FaultSubset,
): Pick<ReproductionCounts, 'failsWithoutFaults'> {
  return faults.length > 0 && countRepeats(repeats, []).failed > 0
    ? { failsWithoutFaults: true }
    : {};
}

/**
 * Chooses the next attempt to reproduce a violation: without faults, then with the active faults,
 * then with all. The first attempt that works is minimized by removing ever smaller parts.
 *
 * @returns `next` unless no attempt could improve the result, and the smallest `known` to work
 */
export function chooseNextReproduction(
  { all, active }: FailedRunFaults,
  repeats: readonly Repeat[],
  { runsMax, required }: ShrinkPolicy = THOROUGH_POLICY,
): { readonly next?: FaultSubset | undefined; readonly known?: FaultSubset } {
  const works = (some: FaultSubset): boolean => countRepeats(repeats, some).failed >= required;
  // An attempt is useless as soon as it can no longer reach the required number of failures.
  const mayWork = (some: FaultSubset): boolean => {
    const { runs, failed, otherFindings = 0 } = countRepeats(repeats, some);
    return failed + Math.max(0, runsMax - runs - otherFindings) >= required;
  };
  const first = [[], active, all].find(mayWork);
  if (first === undefined || !works(first)) return { next: first };
  let known = first;
  let size = known.length < CHUNKED_FAULTS_MIN ? 1 : Math.ceil(known.length / 2);
  for (; size > 0; size = size === 1 ? 0 : Math.ceil(size / 2)) {
    const before = known;
    for (let start = 0; start < before.length; start += size) {
      const removed = before.slice(start, start + size);
      const fewer = known.filter((other) => !removed.includes(other));
      if (works(fewer)) known = fewer;
      else if (mayWork(fewer)) return { next: fewer, known };
    }
  }
  return { known };
}

/**
 * Returns the attempt to report: the working attempt with the fewest faults, otherwise the one with
 * the highest failure rate, otherwise the one with all faults.
 */
export function chooseBestReproduction(
  faults: FailedRunFaults,
  repeats: readonly Repeat[],
): FaultSubset {
  const rateOf = (some: FaultSubset): number => reproductionRate(countRepeats(repeats, some));
  return (
    chooseNextReproduction(faults, repeats).known ??
    [faults.all, [], faults.active].reduce((best, one) => (rateOf(one) > rateOf(best) ? one : best))
  );
}

export function reproductionRate({ runs, failed, otherFindings = 0 }: ReproductionCounts): number {
  return failed / Math.max(1, runs + otherFindings);
}
