import { lookUpShape } from '../../../nemesis/index.ts';
import { type RunSites, testKey } from '../../results/storage-coverage.ts';
import type { TrialFault } from './schedules.ts';

export const isAtSite = (fault: Pick<TrialFault, 'kind' | 'shape'>): boolean =>
  lookUpShape(fault)?.isAtSite === true;

/**
 * Passes the tested points of earlier runs to the faults at sites, so that they choose others. A run
 * that only repeats points shows that no untested one is in reach, and begins a new round.
 */
export function addTestedPoints(
  faults: readonly TrialFault[],
  earlier: readonly RunSites[],
): readonly TrialFault[] {
  const informed = new Set<string>();
  return faults.map((fault) => {
    const key = testKey(fault);
    // A run remembers the points for its later faults.
    if (!isAtSite(fault) || fault.point !== undefined || informed.has(key)) return fault;
    informed.add(key);
    const tested = new Set<string>();
    for (const { points } of earlier) {
      const own = points[key] ?? [];
      if (own.length > 0 && own.every((point) => tested.has(point))) tested.clear();
      for (const point of own) tested.add(point);
    }
    return tested.size === 0 ? fault : { ...fault, testedPoints: [...tested] };
  });
}
