import { MILLISECOND, SECOND } from '../../../lib/duration.ts';
import type { Random } from '../../../lib/prng.ts';
import { chance, logUniform, weighted } from '../draws.ts';
import type { FaultFamily, FaultContext } from './faults.ts';

/** A fault family that only a few seeds have, in addition to their other faults. */
export interface RareFaultFamily extends FaultFamily {
  /** The fraction of eligible seeds that have this family. */
  readonly share: number;
  readonly isEligible: (setting: FaultContext) => boolean;
}

export const RARE_FAULTS: readonly RareFaultFamily[] = [
  {
    name: 'lost-directory',
    nodesMin: 3,
    lasts: { min: 0.1, max: 3 },
    share: 0.15,
    // An empty directory would not know about membership changes.
    isEligible: ({ changesMembers }) => !changesMembers,
    draw: ({ faultBias }, random) => ({
      type: 'sim',
      fault: { type: 'lost-directory', victims: weighted(random, faultBias.victims) },
    }),
  },
  {
    name: 'forged-values',
    nodesMin: 1,
    lasts: { min: 0.5, max: 20 },
    share: 0.1,
    isEligible: () => true,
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
    isEligible: ({ writesLongValues }) => writesLongValues,
    draw: (_, random) => ({
      type: 'sim',
      fault: {
        type: 'forged-values',
        // The rate is low because a simulation keeps every entry in memory.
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
    isEligible: () => true,
    draw: ({ faultBias }, random) => ({
      type: 'sim',
      fault: { type: 'copied-directory', victims: weighted(random, faultBias.victims) },
    }),
  },
  {
    name: 'absurd-term',
    nodesMin: 2,
    lasts: { min: 0.01, max: 1 },
    share: 0.1,
    isEligible: () => true,
    draw: ({ faultBias }, random) => ({
      type: 'sim',
      fault: { type: 'absurd-term', victims: weighted(random, faultBias.victims) },
    }),
  },
];

/** Draws which of the rare families a seed has. */
export function drawRareFaults(
  families: readonly RareFaultFamily[],
  setting: FaultContext,
  random: Random,
): readonly RareFaultFamily[] {
  return families.filter(({ name, share, nodesMin, isEligible }) => {
    if (setting.nodes < nodesMin || !isEligible(setting)) return false;
    return setting.requiredFamilies?.includes(name) === true || chance(random.fork(name), share);
  });
}
