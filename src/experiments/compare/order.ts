import { makeRandom } from '../../lib/prng.ts';

/** One of two runs that are done next to each other. */
export interface PlannedRun {
  /** 0: what is compared against. 1: what is compared. */
  readonly variant: 0 | 1;
  /** The same for both: they get the same operations and the same faults. */
  readonly seed: string;
}

/**
 * The two runs of a pair, in random order: a machine that becomes slower while they run would otherwise always harm
 * the second one.
 *
 * @param number - of the pair, from 1
 */
export function runsOfPair(seed: string, number: number): readonly PlannedRun[] {
  const ofPair = `${seed}-${number}`;
  const runs = ([0, 1] as const).map((variant) => ({ variant, seed: ofPair }));
  return makeRandom(ofPair).fork('order').shuffle(runs);
}
