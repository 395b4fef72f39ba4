/** An attempt to reproduce a violation with some of its run's faults, numbered from 1. */
export interface ReproductionFaultSubset {
  /** The key of the attempt in the log, such as `with faults 1, 4 of its 5`. */
  readonly name: string;
  readonly faults: readonly number[];
}

export interface FaultCountAndActiveFaults {
  readonly count: number;
  /** The faults that were active at the time of the violation. */
  readonly active: readonly number[];
}

/** How often an attempt ran, and how often it reproduced the failure. */
export interface ReproductionCounts {
  readonly runs: number;
  readonly failed: number;
}

/** An attempt works if it reproduces the failure `required` times within `runsMax` runs. */
export interface ShrinkPolicy {
  readonly runsMax: number;
  readonly required: number;
}

export const WITHOUT_FAULTS = 'without faults';

const THOROUGH_POLICY: ShrinkPolicy = { runsMax: 10, required: 3 };
/** A schedule of this many faults is first reduced in halves and quarters. */
const CHUNKED_FAULTS_MIN = 6;

export type ReproductionDecision =
  /** `known` is an attempt with more faults that already works. */
  | {
      readonly type: 'try';
      readonly attempt: ReproductionFaultSubset;
      readonly known: ReproductionFaultSubset | undefined;
    }
  /** No attempt with fewer faults works. */
  | { readonly type: 'known'; readonly attempt: ReproductionFaultSubset }
  | { readonly type: 'unknown' };

/**
 * Chooses the next attempt to reproduce a violation: without faults, then with the active faults,
 * then with all. The first attempt that works is minimized by removing ever smaller parts.
 *
 * @param tried - the results so far, by attempt name
 */
export function chooseNextReproduction(
  faults: FaultCountAndActiveFaults,
  tried: ReadonlyMap<string, ReproductionCounts>,
  policy: ShrinkPolicy = THOROUGH_POLICY,
): ReproductionDecision {
  let known: ReproductionFaultSubset | undefined;
  for (const attempt of listInitialAttempts(faults)) {
    const state = classifyAttempt(attempt, tried, policy);
    if (state === 'open') return { type: 'try', attempt, known: undefined };
    if (state === 'works') {
      known = attempt;
      break;
    }
  }
  if (known === undefined) return { type: 'unknown' };
  let size = known.faults.length < CHUNKED_FAULTS_MIN ? 1 : Math.ceil(known.faults.length / 2);
  for (; size > 0; size = size === 1 ? 0 : Math.ceil(size / 2)) {
    const before: readonly number[] = known.faults;
    for (let start = 0; start < before.length; start += size) {
      const removed = before.slice(start, start + size);
      const rest: readonly number[] = known.faults.filter((other) => !removed.includes(other));
      const fewer = createFaultSubset(rest, faults);
      const state = classifyAttempt(fewer, tried, policy);
      if (state === 'open') return { type: 'try', attempt: fewer, known };
      if (state === 'works') known = fewer;
    }
  }
  return { type: 'known', attempt: known };
}

/**
 * Returns the attempt to report: the working attempt with the fewest faults, otherwise the one with
 * the highest failure rate, otherwise the one with all faults.
 */
export function chooseBestReproduction(
  faults: FaultCountAndActiveFaults,
  tried: ReadonlyMap<string, ReproductionCounts>,
): { readonly attempt: ReproductionFaultSubset; readonly tried: ReproductionCounts } {
  const triedOf = ({ name }: ReproductionFaultSubset): ReproductionCounts =>
    tried.get(name) ?? { runs: 0, failed: 0 };
  const next = chooseNextReproduction(faults, tried);
  const known =
    next.type === 'unknown' ? undefined : next.type === 'try' ? next.known : next.attempt;
  if (known !== undefined) return { attempt: known, tried: triedOf(known) };
  const shareOf = (attempt: ReproductionFaultSubset): number => {
    const { runs, failed } = triedOf(attempt);
    return failed / Math.max(1, runs);
  };
  const best = listInitialAttempts(faults).reduce(
    (one, other) => (shareOf(other) > shareOf(one) ? other : one),
    wholeSchedule(faults),
  );
  return { attempt: best, tried: triedOf(best) };
}

export function wholeSchedule(faults: FaultCountAndActiveFaults): ReproductionFaultSubset {
  return createFaultSubset(allFaultNumbers(faults), faults);
}

function listInitialAttempts(
  faults: FaultCountAndActiveFaults,
): readonly ReproductionFaultSubset[] {
  const all = [[], faults.active, allFaultNumbers(faults)].map((some) =>
    createFaultSubset(some, faults),
  );
  return [...new Map(all.map((attempt) => [attempt.name, attempt])).values()];
}

function allFaultNumbers({ count }: FaultCountAndActiveFaults): readonly number[] {
  return Array.from({ length: count }, (_, i) => i + 1);
}

function createFaultSubset(
  some: readonly number[],
  { count }: FaultCountAndActiveFaults,
): ReproductionFaultSubset {
  const name =
    some.length === 0
      ? WITHOUT_FAULTS
      : some.length === count
        ? 'with all of its faults'
        : `with ${some.length === 1 ? 'fault' : 'faults'} ${some.join(', ')} of its ${count}`;
  return { name, faults: some };
}

/** An attempt is useless as soon as it can no longer reach the required number of failures. */
function classifyAttempt(
  { name }: ReproductionFaultSubset,
  tried: ReadonlyMap<string, ReproductionCounts>,
  { runsMax, required }: ShrinkPolicy,
): 'open' | 'works' | 'useless' {
  const { runs, failed } = tried.get(name) ?? { runs: 0, failed: 0 };
  if (failed >= required) return 'works';
  return failed + (runsMax - runs) >= required ? 'open' : 'useless';
}
