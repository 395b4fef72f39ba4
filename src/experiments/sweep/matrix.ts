import { makeRandom } from '../../lib/prng.ts';
import { type Variant, variantOfSetting } from '../compare/variants.ts';

/** Something that differs between the runs of a sweep: a setting, or `variant`. */
export interface Dimension {
  readonly name: string;
  /** Two or more. */
  readonly choices: readonly Variant[];
}

/** One run of a sweep. */
export interface Cell {
  /** From 1, the same in every shard. */
  readonly number: number;
  /** Which combination of choices, from 0, and what they are: one for each dimension. */
  readonly combination: number;
  readonly choices: readonly Variant[];
  /** From 1. */
  readonly repetition: number;
}

export interface Matrix {
  readonly dimensions: readonly Dimension[];
  readonly repeat: number;
}

/** Of a setting with several values, parted by commas or given one by one. */
export function dimensionOfSetting(name: string, values: readonly string[]): Dimension {
  const each = new Set(values.flatMap((value) => value.split(',')).map((value) => value.trim()));
  return { name, choices: [...each].map((value) => variantOfSetting(name, value)) };
}

export function countCells({ dimensions, repeat }: Matrix): number {
  return dimensions.reduce((count, { choices }) => count * choices.length, repeat);
}

/**
 * All cells, in the order in which they are run: every combination once, then all of them again. Each time the order is
 * drawn anew, so that a machine that becomes slower harms none of them.
 */
export function cellsOf(matrix: Matrix, seed: string): readonly Cell[] {
  const combinations = combinationsOf(matrix.dimensions);
  return Array.from({ length: matrix.repeat }, (_, i) => {
    const cells = combinations.map((choices, combination) => {
      const number = i * combinations.length + combination + 1;
      return { number, combination, choices, repetition: i + 1 };
    });
    return makeRandom(seed).fork(`order ${i}`).shuffle(cells);
  }).flat();
}

/** One choice of each dimension; the last dimension changes fastest. */
export function combinationsOf(dimensions: readonly Dimension[]): readonly (readonly Variant[])[] {
  return dimensions.reduce<readonly (readonly Variant[])[]>(
    (all, { choices }) => all.flatMap((one) => choices.map((choice) => [...one, choice])),
    [[]],
  );
}

/** Part of a sweep: 2 of 4. */
export interface Shard {
  readonly index: number;
  readonly count: number;
}

/**
 * The cells of one shard. Every cell is in exactly one; which one is drawn, or else all runs with one value might go to
 * one machine.
 *
 * @param cells - of the whole sweep, in their order
 */
export function cellsInShard(cells: readonly Cell[], { index, count }: Shard): readonly Cell[] {
  return cells.filter((_, position) => position % count === index - 1);
}
