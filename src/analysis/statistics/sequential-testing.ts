import { FIRST_ANALYSIS_ALPHA_TABLE } from './repeated-levels.ts';

/** The maximum number of interim analyses. A nightly comparison needs fewer. */
export const INTERIM_ANALYSES_MAX = 1000;

/** Fewer pairs cannot reach significance at the default error rate. */
export const SAMPLE_PAIRS_MIN = 8;
/** Analyses after this many pairs get stricter levels, since few comparisons get that far. */
const STRICTER_LEVEL_AFTER_PAIRS = 50;

/**
 * Returns the nominal significance level of the interim analysis after `pairCount` pairs.
 *
 * Testing after every pair and stopping at the first significant result inflates the error rate.
 * Group sequential methods use stricter levels that preserve the overall rate, and intervals at
 * those levels hold simultaneously (Jennison & Turnbull 1989, Interim analyses: the repeated
 * confidence interval approach).
 *
 * Under the null hypothesis each sign is a fair coin toss, so the required levels do not depend on
 * the data; `npm run statistics:levels` simulates them. The simulation assumes constant variance.
 * Over 60 analyses, the error rate was 5.6 % instead of 4.6 % with growing variance, and 7 % when
 * each value outweighed all earlier ones.
 *
 * Of several shapes tried, this one detects a large difference after eight pairs and has the most
 * power at 20 to 60 pairs.
 *
 * @param strictness - the nominal level at `SAMPLE_PAIRS_MIN` pairs
 */
export function significanceLevelAt(pairCount: number, strictness: number): number {
  return (
    strictness *
    Math.sqrt(SAMPLE_PAIRS_MIN / pairCount) *
    Math.min(1, STRICTER_LEVEL_AFTER_PAIRS / pairCount)
  );
}

/** Returns the nominal level of the first analysis that yields the given overall error rate. */
export function firstAnalysisAlpha(chance: number): number {
  const [first, last] = [FIRST_ANALYSIS_ALPHA_TABLE[0], FIRST_ANALYSIS_ALPHA_TABLE.at(-1)];
  if (first === undefined || last === undefined) return 0;
  if (!(chance <= first.chance && chance >= last.chance)) {
    throw new RangeError(
      `the error rate must be between ${last.chance} and ${first.chance}, got ${chance}`,
    );
  }
  return interpolateLevelTable(chance, 'chance', 'level');
}

/**
 * Converts the nominal p-value of one interim analysis to a sequential p-value over all analyses.
 * The result is never below the smallest error rate in the table.
 */
export function sequentialPValue(pairCount: number, pValue: number): number {
  const strictness = pValue / significanceLevelAt(pairCount, 1);
  const [first, last] = [FIRST_ANALYSIS_ALPHA_TABLE[0], FIRST_ANALYSIS_ALPHA_TABLE.at(-1)];
  if (first === undefined || last === undefined || strictness > first.level) return 1;
  return strictness <= last.level
    ? last.chance
    : interpolateLevelTable(strictness, 'level', 'chance');
}

/** Interpolates log-linearly between the rows of the table. */
function interpolateLevelTable(
  value: number,
  from: 'chance' | 'level',
  to: 'chance' | 'level',
): number {
  const next = Math.max(
    1,
    FIRST_ANALYSIS_ALPHA_TABLE.findIndex((row) => row[from] <= value),
  );
  const [above, below] = [FIRST_ANALYSIS_ALPHA_TABLE[next - 1], FIRST_ANALYSIS_ALPHA_TABLE[next]];
  if (above === undefined || below === undefined)
    throw new RangeError(`${value} is outside the table of significance levels`);
  const share = Math.log(above[from] / value) / Math.log(above[from] / below[from]);
  return above[to] * (below[to] / above[to]) ** share;
}
