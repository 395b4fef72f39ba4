/** A way to see a violation again: with some of the faults that its run had, numbered from 1. */
export interface Attempt {
  /** The same in every night: `with faults 1, 4 of its 5`. */
  readonly name: string;
  readonly faults: readonly number[];
}

/** The faults of the run that failed. */
export interface FaultsKnown {
  readonly count: number;
  /** Those that held when the store did wrong. */
  readonly inForce: readonly number[];
}

/** How often an attempt was made, and how often it failed as it was to. */
export interface Tried {
  readonly runs: number;
  readonly failed: number;
}

const RUNS_MAX = 10;
/** So often of these runs it must fail to be of use to somebody. */
const FAILURES_WANTED = 3;

export type NextAttempt =
  /** @property known - a way that works already, with more faults */
  | { readonly type: 'try'; readonly attempt: Attempt; readonly known: Attempt | undefined }
  /** None has fewer faults and works as well. */
  | { readonly type: 'known'; readonly attempt: Attempt }
  | { readonly type: 'unknown' };

/**
 * What to try next to see a violation again: without faults, with those in force, with all; the first that fails often
 * enough then loses one fault after the other, as long as it still fails.
 *
 * @param tried - by the attempts' names
 */
export function nextAttempt(faults: FaultsKnown, tried: ReadonlyMap<string, Tried>): NextAttempt {
  let known: Attempt | undefined;
  for (const attempt of firstAttempts(faults)) {
    const state = stateOf(attempt, tried);
    if (state === 'open') return { type: 'try', attempt, known: undefined };
    if (state === 'works') {
      known = attempt;
      break;
    }
  }
  if (known === undefined) return { type: 'unknown' };
  for (const fault of known.faults) {
    const fewer = attemptWith(
      known.faults.filter((other) => other !== fault),
      faults,
    );
    const state = stateOf(fewer, tried);
    if (state === 'open') return { type: 'try', attempt: fewer, known };
    if (state === 'works') known = fewer;
  }
  return { type: 'known', attempt: known };
}

/**
 * What to tell people: the attempt with the fewest faults that works; else the one that failed in the largest share of its
 * runs; else the one with all faults.
 */
export function bestAttempt(
  faults: FaultsKnown,
  tried: ReadonlyMap<string, Tried>,
): { readonly attempt: Attempt; readonly tried: Tried } {
  const triedOf = ({ name }: Attempt): Tried => tried.get(name) ?? { runs: 0, failed: 0 };
  const next = nextAttempt(faults, tried);
  const known =
    next.type === 'unknown' ? undefined : next.type === 'try' ? next.known : next.attempt;
  if (known !== undefined) return { attempt: known, tried: triedOf(known) };
  const shareOf = (attempt: Attempt): number => {
    const { runs, failed } = triedOf(attempt);
    return failed / Math.max(1, runs);
  };
  const whole = attemptWith(allOf(faults), faults);
  const best = firstAttempts(faults).reduce(
    (one, other) => (shareOf(other) > shareOf(one) ? other : one),
    whole,
  );
  return { attempt: best, tried: triedOf(best) };
}

/** Each once, from the simplest on. */
function firstAttempts(faults: FaultsKnown): readonly Attempt[] {
  const all = [[], faults.inForce, allOf(faults)].map((some) => attemptWith(some, faults));
  return [...new Map(all.map((attempt) => [attempt.name, attempt])).values()];
}

function allOf({ count }: FaultsKnown): readonly number[] {
  return Array.from({ length: count }, (_, i) => i + 1);
}

function attemptWith(some: readonly number[], { count }: FaultsKnown): Attempt {
  const name =
    some.length === 0
      ? 'without faults'
      : some.length === count
        ? 'with all of its faults'
        : `with ${some.length === 1 ? 'fault' : 'faults'} ${some.join(', ')} of its ${count}`;
  return { name, faults: some };
}

/** An attempt is given up as soon as it can no longer fail often enough. */
function stateOf(
  { name }: Attempt,
  tried: ReadonlyMap<string, Tried>,
): 'open' | 'works' | 'useless' {
  const { runs, failed } = tried.get(name) ?? { runs: 0, failed: 0 };
  if (failed >= FAILURES_WANTED) return 'works';
  return failed + (RUNS_MAX - runs) >= FAILURES_WANTED ? 'open' : 'useless';
}
