export interface PlantedBugDetectionCounts {
  readonly planted: number;
  readonly found: number;
}

const SIGNIFICANCE_LEVEL = 0.01;

/**
 * Explains why a nightly run proved nothing: it detected none of its planted bugs, or significantly
 * fewer than earlier runs.
 *
 * @returns undefined if the self-tests passed or no bug was planted
 */
export function explainLowDetection(
  current: PlantedBugDetectionCounts,
  earlier: PlantedBugDetectionCounts,
): string | undefined {
  if (current.planted === 0) return undefined;
  if (current.found === 0) {
    return `none of ${current.planted} planted bugs was detected, so real bugs would probably have been missed too`;
  }
  if (!hasDetectionRateDropped(current, earlier)) return undefined;
  return (
    `only ${current.found} of ${current.planted} planted bugs were detected, compared with ` +
    `${earlier.found} of ${earlier.planted} in earlier nightly runs; the tests have become ` +
    'less sensitive'
  );
}

export function hasDetectionRateDropped(
  current: PlantedBugDetectionCounts,
  earlier: PlantedBugDetectionCounts,
): boolean {
  return fisherPValue(current, earlier) < SIGNIFICANCE_LEVEL;
}

/**
 * Returns the p-value of a one-sided Fisher's exact test: the probability of detecting this few
 * bugs or fewer if the detection rate is unchanged.
 *
 * @see Fisher 1935, The logic of inductive inference
 */
export function fisherPValue(
  current: PlantedBugDetectionCounts,
  earlier: PlantedBugDetectionCounts,
): number {
  const found = current.found + earlier.found;
  const all = current.planted + earlier.planted;
  const least = Math.max(0, found - earlier.planted);
  let chance = 0;
  for (let count = least; count <= current.found; count++) {
    chance += Math.exp(
      logBinomialCoefficient(current.planted, count) +
        logBinomialCoefficient(earlier.planted, found - count) -
        logBinomialCoefficient(all, found),
    );
  }
  return Math.min(1, chance);
}

function logBinomialCoefficient(n: number, k: number): number {
  let sum = 0;
  for (let i = 1; i <= k; i++) sum += Math.log((n - k + i) / i);
  return sum;
}

/** Search runs per self-test. A self-test is short, because it stops at the first violation. */
const SEARCH_RUNS_PER_SELF_TEST = 3;

/** A self-test is due after the first search run, and then at regular intervals. */
export function isSelfTestDue(searches: number, controls: number): boolean {
  return controls * SEARCH_RUNS_PER_SELF_TEST < searches;
}
