import { MILLISECOND, SECOND } from '../../../lib/duration.ts';
import type { Random } from '../../../lib/prng.ts';
import { chance, logUniform, weighted } from '../draws.ts';
import type { Family, FaultSetting } from './faults.ts';

/** A sort of fault that few seeds have, beside whatever else comes. */
export interface RareFamily extends Family {
  /** Of the seeds that can have it. */
  readonly share: number;
  readonly mayCome: (setting: FaultSetting) => boolean;
}

export const RARE_FAULTS: readonly RareFamily[] = [
  {
    name: 'lost-directory',
    nodesMin: 3,
    lasts: { min: 0.1, max: 3 },
    share: 0.15,
    // An empty directory does not say who joined since.
    mayCome: ({ changesMembers }) => !changesMembers,
    draw: ({ taste }, random) => ({
      type: 'sim',
      fault: { type: 'lost-directory', victims: weighted(random, taste.victims) },
    }),
  },
  {
    name: 'forged-values',
    nodesMin: 1,
    lasts: { min: 0.5, max: 20 },
    share: 0.1,
    mayCome: () => true,
    draw: (_, random) => ({
      type: 'sim',
      fault: {
        type: 'forged-values',
        everyNs: logUniform(random, 5 * MILLISECOND, 200 * MILLISECOND),
      },
    }),
  },
  {
    name: 'long-values',
    nodesMin: 1,
    lasts: { min: 10, max: 100 },
    share: 1,
    mayCome: ({ writesLongValues }) => writesLongValues,
    draw: (_, random) => ({
      type: 'sim',
      fault: {
        type: 'forged-values',
        // A simulation keeps every entry that there ever was.
        everyNs: logUniform(random, 200 * MILLISECOND, SECOND),
        bytesMin: logUniform(random, 16 * 1024, 64 * 1024),
      },
    }),
  },
  {
    name: 'copied-directory',
    nodesMin: 2,
    lasts: { min: 0.1, max: 3 },
    share: 0.05,
    mayCome: () => true,
    draw: ({ taste }, random) => ({
      type: 'sim',
      fault: { type: 'copied-directory', victims: weighted(random, taste.victims) },
    }),
  },
  {
    name: 'absurd-term',
    nodesMin: 2,
    lasts: { min: 0.01, max: 1 },
    share: 0.1,
    mayCome: () => true,
    draw: ({ taste }, random) => ({
      type: 'sim',
      fault: { type: 'absurd-term', victims: weighted(random, taste.victims) },
    }),
  },
];

/** Those of these families that a seed has. */
export function drawRareFaults(
  families: readonly RareFamily[],
  setting: FaultSetting,
  random: Random,
): readonly RareFamily[] {
  return families.filter(({ name, share, nodesMin, mayCome }) => {
    if (setting.nodes < nodesMin || !mayCome(setting)) return false;
    return setting.asked?.includes(name) === true || chance(random.fork(name), share);
  });
}
