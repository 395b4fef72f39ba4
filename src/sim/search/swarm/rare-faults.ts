import { MILLISECOND, SECOND } from '../../../lib/duration.ts';
import { logUniform } from '../draws.ts';
import type { ScenarioFaultParameters } from './parameters.ts';
import { makeVictimFaultGenerator, type SimFaultFamily } from './sim-faults.ts';

/** Selects the few seeds that have a fault family in addition to their other faults. */
export interface RareFaultEligibility {
  /** The fraction of eligible seeds that have this family. */
  readonly share: number;
  /** By default every seed is eligible. */
  readonly isEligible?: (setting: ScenarioFaultParameters) => boolean;
}

export const RARE_FAULTS: readonly (SimFaultFamily & RareFaultEligibility)[] = [
  {
    name: 'lost-directory',
    nodesMin: 3,
    lasts: { min: 0.1, max: 3 },
    share: 0.15,
    // An empty directory would not know about membership changes.
    isEligible: ({ changesMembers }) => !changesMembers,
    draw: makeVictimFaultGenerator('lost-directory'),
  },
  {
    name: 'forged-values',
    nodesMin: 1,
    lasts: { min: 0.5, max: 20 },
    share: 0.1,
    draw: (_, random) => ({
      type: 'forged-values',
      everyNs: logUniform(random, 5 * MILLISECOND, 200 * MILLISECOND),
    }),
  },
  {
    name: 'long-values',
    nodesMin: 1,
    lasts: { min: 10, max: 100 },
    share: 1,
    isEligible: ({ writesLongValues }) => writesLongValues,
    draw: (_, random) => ({
      type: 'forged-values',
      // The rate is low because a simulation keeps every entry in memory.
      everyNs: logUniform(random, 200 * MILLISECOND, SECOND),
      bytesMin: logUniform(random, 16 * 1024, 64 * 1024),
    }),
  },
  {
    name: 'copied-directory',
    nodesMin: 2,
    lasts: { min: 0.1, max: 3 },
    share: 0.05,
    draw: makeVictimFaultGenerator('copied-directory'),
  },
  {
    name: 'absurd-term',
    nodesMin: 2,
    lasts: { min: 0.01, max: 1 },
    share: 0.1,
    draw: makeVictimFaultGenerator('absurd-term'),
  },
];
