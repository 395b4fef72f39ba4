/** How many planted bugs were run, and how many of them were found. */
export interface Caught {
  readonly planted: number;
  readonly found: number;
}

/** A night that finds so much less than earlier ones, by chance alone, is as seldom as this. */
const LEVEL = 0.01;

/**
 * Whether a night could have seen anything: it found none of its planted bugs, or significantly fewer than earlier nights.
 *
 * @returns why it proved nothing; undefined when it did, or when no bug was planted
 */
export function whyBlind(tonight: Caught, earlier: Caught): string | undefined {
  if (tonight.planted === 0) return undefined;
  if (tonight.found === 0) {
    return `none of ${tonight.planted} planted bugs was found: whatever else was there would not have been seen either`;
  }
  if (!isSignificantlyFewer(tonight, earlier)) return undefined;
  return (
    `only ${tonight.found} of ${tonight.planted} planted bugs were found, and ${earlier.found} of ${earlier.planted} in ` +
    'earlier nights: something has made the tests weaker'
  );
}

/** Whether a night found a significantly smaller share of its planted bugs than earlier nights. */
export function isSignificantlyFewer(tonight: Caught, earlier: Caught): boolean {
  return chanceOfFewer(tonight, earlier) < LEVEL;
}

/**
 * How probable it is to find so few, or fewer, when nights are alike: Fisher's exact test, one-sided.
 *
 * @see Fisher 1935, The logic of inductive inference
 */
export function chanceOfFewer(tonight: Caught, earlier: Caught): number {
  const found = tonight.found + earlier.found;
  const all = tonight.planted + earlier.planted;
  const least = Math.max(0, found - earlier.planted);
  let chance = 0;
  for (let count = least; count <= tonight.found; count++) {
    chance += Math.exp(
      logChoose(tonight.planted, count) +
        logChoose(earlier.planted, found - count) -
        logChoose(all, found),
    );
  }
  return Math.min(1, chance);
}

/** Natural logarithm of how many ways there are to choose k of n. */
function logChoose(n: number, k: number): number {
  let sum = 0;
  for (let i = 1; i <= k; i++) sum += Math.log((n - k + i) / i);
  return sum;
}

/** So many controls for each run of the search: each takes a few seconds, since it ends when the bug is seen. */
const RUNS_PER_CONTROL = 3;

/** Whether the next run is to be a control: early, and then once in a while. */
export function isControlDue(searches: number, controls: number): boolean {
  return controls * RUNS_PER_CONTROL < searches;
}
