import { ROBUST_SAMPLES_MIN } from './center.ts';

/** The maximum number of interim analyses. A nightly comparison needs fewer. */
export const INTERIM_ANALYSES_MAX = 1000;

/** Analyses after this many pairs get stricter levels, since few comparisons get that far. */
const STRICTER_LEVEL_AFTER_PAIRS = 50;
/**
 * The first analyses have the level `LEVEL_SCALE * alpha ** LEVEL_EXPONENT`, which is 0.0041 for an
 * overall error rate of 0.05. Both constants were fitted to simulations of normal log ratios, which
 * `sequential-testing.slow.test.ts` repeats.
 */
const LEVEL_SCALE = 0.15;
const LEVEL_EXPONENT = 1.2;

/**
 * Returns the nominal significance level of the interim analysis after `pairCount` pairs.
 *
 * Testing after every pair and stopping at the first significant result inflates the error rate.
 * Group sequential methods use stricter levels that preserve the overall rate, and intervals at
 * those levels hold simultaneously (Jennison & Turnbull 1989, Interim analyses: the repeated
 * confidence interval approach). The early normal analyses and the later robust ones thus share
 * one error rate.
 *
 * @param alpha - the probability that any of the analyses is wrong, at most 0.05
 */
export function significanceLevelAt(pairCount: number, alpha: number): number {
  return (
    LEVEL_SCALE *
    alpha ** LEVEL_EXPONENT *
    Math.min(1, Math.sqrt(ROBUST_SAMPLES_MIN / pairCount)) *
    Math.min(1, STRICTER_LEVEL_AFTER_PAIRS / pairCount)
  );
}
