import { makeRandom } from '../../lib/prng.ts';

export interface PlannedRun {
  /** 0 is the reference variant and 1 the candidate. */
  readonly variant: 0 | 1;
  /** Both runs of a pair use the same seed, so they get the same operations and faults. */
  readonly seed: string;
}

/**
 * Returns the two runs of a pair in random order. With a fixed order, a machine that slows down
 * over time would always penalize the second variant. Pair numbers start at 1.
 */
export function planPair(seed: string, number: number): readonly PlannedRun[] {
  const pairSeed = `${seed}-${number}`;
  const runs = ([0, 1] as const).map((variant) => ({ variant, seed: pairSeed }));
  return makeRandom(pairSeed).fork('order').shuffle(runs);
}
