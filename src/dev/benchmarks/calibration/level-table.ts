import { defined } from '../../../lib/assert.ts';
import type { SeededRandomGenerator } from '../../../lib/prng.ts';
import { significanceLevelAt } from '../../../analysis/statistics/sequential-testing.ts';
import { criticalRankSum } from '../../../analysis/statistics/signed-ranks.ts';

/** The overall error rates that have a row in the table. */
const OVERALL_FALSE_POSITIVE_RATES: readonly number[] = [
  0.3, 0.2, 0.15, 0.1, 0.07, 0.05, 0.035, 0.025, 0.0175, 0.0125, 0.01, 0.007, 0.005, 0.0035, 0.0025,
  0.0018, 0.0013, 0.001,
];

/** The candidate levels, each 1 % stricter than the previous one. */
const CANDIDATE_SIGNIFICANCE_LEVELS: readonly number[] = Array.from(
  { length: 800 },
  (_, i) => 0.1 * 0.99 ** i,
);

export interface LevelSimulationOptions {
  /** The number of interim tests in a series: one after every value. */
  readonly testCount: number;
  readonly series: number;
  readonly random: SeededRandomGenerator;
}

/**
 * Finds, for each error rate, the loosest level of the first interim test that maintains it. It
 * simulates series under the null hypothesis, where all rank orders and signs are equally likely.
 */
export function simulateSignificanceLevels(
  simulation: LevelSimulationOptions,
): readonly { readonly chance: number; readonly level: number }[] {
  const { testCount, series } = simulation;
  const bounds = CANDIDATE_SIGNIFICANCE_LEVELS.map((strictness) =>
    Int32Array.from({ length: testCount + 1 }, (_, testIndex) =>
      testIndex === 0
        ? -1
        : (criticalRankSum(testIndex, significanceLevelAt(testIndex, strictness)) ?? -1),
    ),
  );
  /** Counts the series by the strictest level that they reached. Index 0 means none. */
  const reached = new Uint32Array(CANDIDATE_SIGNIFICANCE_LEVELS.length + 1);
  for (let i = 0; i < series; i++) {
    const strictest = countSignificanceLevelsReached(simulation, bounds);
    reached[strictest] = defined(reached[strictest], 'a level has no counter') + 1;
  }
  let wrong = 0;
  const chances = reached.toReversed().map((count) => (wrong += count));
  // `chances` is ordered from the strictest level to none.
  return OVERALL_FALSE_POSITIVE_RATES.map((chance) => {
    const strictest = chances.findLastIndex((count) => count <= chance * series);
    return {
      chance,
      level: defined(
        CANDIDATE_SIGNIFICANCE_LEVELS[CANDIDATE_SIGNIFICANCE_LEVELS.length - 1 - strictest],
        'no level is strict enough',
      ),
    };
  });
}

/** Draws a series, and returns how many levels it reaches at any interim test. */
function countSignificanceLevelsReached(
  { testCount, random }: LevelSimulationOptions,
  bounds: readonly Int32Array[],
): number {
  // These ranks are among all values; Fenwick trees give the ranks among the values so far.
  const ranks = random.shuffle(ASCENDING_RANKS.slice(0, testCount));
  const all = new Uint16Array(testCount + 1);
  const positive = new Uint16Array(testCount + 1);
  let positives = 0;
  let sum = 0;
  let strictest = 0;
  ranks.forEach((rank, i) => {
    const isPositive = random.float() < 0.5;
    // Each greater positive value gains one rank, and a positive value adds its own rank.
    sum += positives - fenwickPrefixSum(positive, rank);
    if (isPositive) {
      sum += fenwickPrefixSum(all, rank) + 1;
      positives += 1;
      addToFenwickTree(positive, rank);
    }
    addToFenwickTree(all, rank);
    const testIndex = i + 1;
    const smaller = Math.min(sum, (testIndex * (testIndex + 1)) / 2 - sum);
    while (smaller <= (bounds[strictest]?.[testIndex] ?? -1)) strictest += 1;
  });
  return strictest;
}

const ASCENDING_RANKS: readonly number[] = Array.from({ length: 2 ** 15 }, (_, i) => i + 1);

/** Returns a prefix sum of a Fenwick tree (Fenwick 1994). */
function fenwickPrefixSum(tree: Uint16Array, rank: number): number {
  let count = 0;
  for (let i = rank; i > 0; i &= i - 1) count += tree[i] ?? 0;
  return count;
}

function addToFenwickTree(tree: Uint16Array, rank: number): void {
  for (let i = rank; i < tree.length; i += i & -i) tree[i] = (tree[i] ?? 0) + 1;
}
