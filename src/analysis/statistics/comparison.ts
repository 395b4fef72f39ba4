import { chanceOfAnyLook, levelAt, LOOKS_MAX, strictnessFor } from './repeated-looks.ts';
import { type Location, locate, signedRankPValue } from './signed-ranks.ts';

/** What the metric was in two runs that followed each other, one of each variant. */
export interface Pair {
  readonly base: number;
  readonly other: number;
}

export interface ComparisonOptions {
  /** Half the width, as a share, to which the difference is to be known: 0.05. */
  readonly precision: number;
  /** Chance of being wrong, over all looks together; default 0.05 */
  readonly alpha?: number;
  /** Smaller than this counts as this (a resolution of measurement), so that 0 has a logarithm. */
  readonly floor?: number;
}

export interface Comparison {
  readonly pairs: number;
  /** other / base: estimate and interval (null while too few pairs). The interval holds at all looks together. */
  readonly ratio: number | null;
  readonly low: number | null;
  readonly high: number | null;
  /**
   * - `same`: the whole interval lies within `precision`, also when it excludes 1: a difference that small
   *   is none;
   * - `greater`, `less`: other is significantly greater, or less;
   * - `unknown`: cannot tell yet.
   */
  readonly answer: 'greater' | 'less' | 'same' | 'unknown';
  /**
   * Whether more pairs are not worth their time. There is an answer, and the difference is known to
   * `precision` or to half of itself, whichever is wider: "20 % more" may mean 10 % to 30 %. So no
   * difference takes longer than finding out that there is none.
   */
  readonly isDone: boolean;
  /** How many more pairs it will probably take; null when nothing can be said. */
  readonly pairsLeft: number | null;
}

/**
 * Whether `other` differs from `base`, and by how much. May be asked after every pair, and the answer may
 * end the measurement: the chance of ever being wrong stays `alpha` (see `levelAt`).
 *
 * The sample is the run, since requests of one run share what befell it. Wilcoxon's signed ranks on the
 * logarithms of other / base need no normal distribution, and a run that was disturbed moves them little.
 * They need one thing: which variant of a pair runs first must be left to chance. Then, when nothing
 * differs, neither variant is favoured, whatever the machine does meanwhile.
 *
 * @param pairs - in the order in which they were measured
 * @throws RangeError for a value that has no logarithm
 */
export function comparePairs(pairs: readonly Pair[], options: ComparisonOptions): Comparison {
  const { precision, alpha = 0.05, floor = 0 } = options;
  const ratios = pairs.slice(0, LOOKS_MAX).map((pair) => logRatio(pair, floor));
  const level = levelAt(ratios.length, strictnessFor(alpha));
  const found = locate(ratios, level);
  if (found === undefined) {
    const nothing = { ratio: null, low: null, high: null, pairsLeft: null };
    return { pairs: pairs.length, ...nothing, answer: 'unknown', isDone: false };
  }
  const tolerance = Math.log1p(precision);
  const answer = answerOf(found, tolerance);
  const width = (found.high - found.low) / 2;
  const wanted = widthWanted(found, answer, tolerance);
  const isDone = (answer !== 'unknown' && width <= wanted) || pairs.length >= LOOKS_MAX;
  return {
    pairs: pairs.length,
    ratio: Math.exp(found.estimate),
    low: Math.exp(found.low),
    high: Math.exp(found.high),
    answer,
    isDone,
    pairsLeft: isDone ? 0 : pairsUntil(wanted, width, pairs.length),
  };
}

/**
 * How probable so great a difference is at any look when there is none: for metrics beside the one that
 * decides, whose p-values `adjustHolm` then corrects for being many. Never below 0.001.
 *
 * @throws RangeError for a value that has no logarithm
 */
export function pValueOfPairs(
  pairs: readonly Pair[],
  { floor = 0 }: Pick<ComparisonOptions, 'floor'> = {},
): number {
  const ratios = pairs.slice(0, LOOKS_MAX).map((pair) => logRatio(pair, floor));
  return ratios.length === 0 ? 1 : chanceOfAnyLook(ratios.length, signedRankPValue(ratios));
}

/** The result of `pValueOfPairs` if all of so many pairs differ in the same direction. */
export function smallestPValue(pairs: number): number {
  return pValueOfPairs(Array.from({ length: pairs }, () => ({ base: 1, other: 2 })));
}

function logRatio({ base, other }: Pair, floor: number): number {
  const ratio = Math.log(Math.max(other, floor) / Math.max(base, floor));
  if (!Number.isFinite(ratio)) {
    throw new RangeError(`no ratio of ${other} to ${base}: both must be numbers above 0`);
  }
  return ratio;
}

function answerOf({ low, high }: Location, tolerance: number): Comparison['answer'] {
  if (low >= -tolerance && high <= tolerance) return 'same';
  if (low > 0) return 'greater';
  return high < 0 ? 'less' : 'unknown';
}

/** Half the width at which the interval will say enough, if the estimate stays where it is. */
function widthWanted(
  { estimate }: Location,
  answer: Comparison['answer'],
  tolerance: number,
): number {
  const difference = Math.abs(estimate);
  const ofDifference = Math.max(tolerance, difference / 2);
  if (answer !== 'unknown') return ofDifference;
  // It will lie within the tolerance, or exclude 1.
  const undecided = difference < tolerance / 2 ? tolerance - difference : difference;
  return Math.min(undecided, ofDifference);
}

/** Intervals narrow with the root of the number of pairs. */
function pairsUntil(wanted: number, width: number, pairs: number): number {
  const total = Math.ceil(pairs * (width / wanted) ** 2);
  return Math.max(1, Math.min(total, LOOKS_MAX) - pairs);
}
