import type { SeededRandomGenerator } from '../../../lib/prng.ts';
import {
  comparePairs,
  type PairedComparisonResult,
  type MeasurementPair,
} from '../../../analysis/statistics/comparison.ts';

/** A pair with the total duration of its two runs. */
export interface RunPairWithDuration extends MeasurementPair {
  readonly seconds: number;
}

export interface ResampleOptions {
  readonly series: number;
  /** The simulated time after which a series ends. */
  readonly budgetSeconds: number;
  /** Whether the variants are identical, so that their roles may be swapped. */
  readonly isIdentical: boolean;
  readonly precision: number;
  readonly random: SeededRandomGenerator;
}

/** The share of the series that ended with each result. */
export type ComparisonOutcomeShares = Readonly<Record<PairedComparisonResult['answer'], number>> & {
  readonly medianSeconds: number;
};

/**
 * Estimates the results of `comparePairs` by bootstrap (Efron 1979): pairs are drawn from the
 * recording with replacement until the comparison is done.
 *
 * @param recorded - at least one pair
 */
export function bootstrapComparisons(
  recorded: readonly RunPairWithDuration[],
  options: ResampleOptions,
): ComparisonOutcomeShares {
  const counts = { greater: 0, less: 0, same: 0, unknown: 0 };
  const times: number[] = [];
  for (let i = 0; i < options.series; i++) {
    const { answer, seconds } = simulateOneComparison(recorded, options);
    counts[answer] += 1;
    times.push(seconds);
  }
  const shareOf = (answer: PairedComparisonResult['answer']): number =>
    counts[answer] / options.series;
  return {
    greater: shareOf('greater'),
    less: shareOf('less'),
    same: shareOf('same'),
    unknown: shareOf('unknown'),
    medianSeconds: times.toSorted((a, b) => a - b)[times.length >> 1] ?? NaN,
  };
}

function simulateOneComparison(
  recorded: readonly RunPairWithDuration[],
  { budgetSeconds, isIdentical, precision, random }: ResampleOptions,
): { readonly answer: PairedComparisonResult['answer']; readonly seconds: number } {
  const pairs: MeasurementPair[] = [];
  let found = comparePairs(pairs, { precision });
  let seconds = 0;
  while (!found.isDone) {
    const drawn = random.pick(recorded);
    if (seconds + drawn.seconds > budgetSeconds) break;
    seconds += drawn.seconds;
    const isSwapped = isIdentical && random.float() < 0.5;
    pairs.push(isSwapped ? { base: drawn.other, other: drawn.base } : drawn);
    found = comparePairs(pairs, { precision });
  }
  return { answer: found.answer, seconds };
}
