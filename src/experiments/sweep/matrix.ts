import { makeRandom } from '../../lib/prng.ts';
import { type NamedRunArgs, variantOfSetting } from '../compare/variants.ts';
import type { Shard } from '../../lib/shard.ts';

/** One axis of a sweep: a setting, or the list of variants. */
export interface SweepDimension {
  readonly name: string;
  /** A dimension has at least two choices. */
  readonly choices: readonly NamedRunArgs[];
}

export interface PlannedSweepRun {
  /** Runs are numbered from 1 across all shards. */
  readonly number: number;
  /** The index of the combination, from 0. `choices` has one entry per dimension. */
  readonly combination: number;
  readonly choices: readonly NamedRunArgs[];
  /** Repetitions are numbered from 1. */
  readonly repetition: number;
}

export interface SweepMatrix {
  readonly dimensions: readonly SweepDimension[];
  readonly repeat: number;
}

/** Builds the dimension of a setting whose values are comma-separated or given one by one. */
export function dimensionOfSetting(name: string, values: readonly string[]): SweepDimension {
  const each = new Set(values.flatMap((value) => value.split(',')).map((value) => value.trim()));
  return { name, choices: [...each].map((value) => variantOfSetting(name, value)) };
}

export function countSweepRuns({ dimensions, repeat }: SweepMatrix): number {
  return dimensions.reduce((count, { choices }) => count * choices.length, repeat);
}

/**
 * Returns all runs in execution order: every combination once per repetition. Each repetition is
 * shuffled, so that a machine that slows down does not penalize one combination.
 */
export function planSweepRuns(matrix: SweepMatrix, seed: string): readonly PlannedSweepRun[] {
  const combinations = listCombinations(matrix.dimensions);
  return Array.from({ length: matrix.repeat }, (_, i) => {
    const runs = combinations.map((choices, combination) => {
      const number = i * combinations.length + combination + 1;
      return { number, combination, choices, repetition: i + 1 };
    });
    return makeRandom(seed).fork(`order ${i}`).shuffle(runs);
  }).flat();
}

/** Returns the Cartesian product of the choices. The last dimension changes fastest. */
export function listCombinations(
  dimensions: readonly SweepDimension[],
): readonly (readonly NamedRunArgs[])[] {
  return dimensions.reduce<readonly (readonly NamedRunArgs[])[]>(
    (all, { choices }) => all.flatMap((one) => choices.map((choice) => [...one, choice])),
    [[]],
  );
}

/**
 * Returns the runs of one shard. Runs are dealt out in their shuffled order, so that the runs with
 * one value do not all go to the same machine.
 */
export function selectShardRuns(
  runs: readonly PlannedSweepRun[],
  { index, count }: Shard,
): readonly PlannedSweepRun[] {
  return runs.filter((_, position) => position % count === index - 1);
}
