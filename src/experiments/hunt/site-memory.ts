import { crashPoint } from '../../../nemesis/crash-point.ts';
import { lookUpShape } from '../../../nemesis/index.ts';
import { readSiteOfPoint } from '../../contracts/storage.ts';
import { type RunSites, testKey } from '../../results/storage-coverage.ts';
import type { TrialFault } from './schedules.ts';

/** A site that this many storage trials have not reached no longer raises their share. */
const ATTEMPTS_MAX = 3;
/** Bounds the record of a store whose file names change. The oldest entries go first. */
const ENTRIES_MAX = 1_000;

/** The storage sites that hunts have learned, and the points that they have tested. */
export interface SiteMemory {
  /** For each site, the number of storage trials since it was learned. */
  readonly attempts: Readonly<Record<string, number>>;
  /** The formatted points for each `testKey`, the least recently tested first. */
  readonly points: RunSites['points'];
}

export const NO_SITES: SiteMemory = { attempts: {}, points: {} };

export const isAtSite = (fault: Pick<TrialFault, 'kind' | 'shape'>): boolean =>
  lookUpShape(fault)?.isAtSite === true;

/** The points of `later` count as more recent. */
export function mergeSiteMemories(earlier: SiteMemory, later: SiteMemory): SiteMemory {
  const attempts = new Map(Object.entries(earlier.attempts));
  for (const [site, count] of Object.entries(later.attempts))
    attempts.set(site, Math.max(count, attempts.get(site) ?? 0));
  const points = new Map(Object.entries(earlier.points));
  for (const [key, own] of Object.entries(later.points)) {
    const older = (points.get(key) ?? []).filter((point) => !own.includes(point));
    points.set(key, [...older, ...new Set(own)].slice(-ENTRIES_MAX));
  }
  return {
    attempts: Object.fromEntries([...attempts].slice(-ENTRIES_MAX)),
    points: Object.fromEntries(points),
  };
}

/** @param isAttempt - whether the run tried to cover the known sites */
export function rememberSites(memory: SiteMemory, run: RunSites, isAttempt: boolean): SiteMemory {
  const tried = Object.entries(isAttempt ? memory.attempts : {});
  const attempts = Object.fromEntries([
    ...run.sites.map((site) => [site, 0] as const),
    ...tried.map(([site, count]) => [site, Math.min(ATTEMPTS_MAX, count + 1)] as const),
  ]);
  return mergeSiteMemories(memory, { attempts, points: run.points });
}

/** Whether a further storage trial may crash a node at a site for the first time. */
export function hasUntestedSites({ attempts, points }: SiteMemory): boolean {
  const crashes = points[crashPoint.kind] ?? Object.values(points).flat();
  const tested = new Set(crashes.map(readSiteOfPoint));
  const known = Object.entries(attempts);
  return (
    known.length === 0 || known.some(([site, count]) => count < ATTEMPTS_MAX && !tested.has(site))
  );
}

/** Passes the tested points to the faults at sites, so that they choose others. A run remembers them for its later faults. */
export function addTestedPoints(
  faults: readonly TrialFault[],
  { points }: SiteMemory,
): readonly TrialFault[] {
  const untold = new Map(Object.entries(points));
  const takePoints = (key: string): readonly string[] | undefined => {
    const own = untold.get(key);
    untold.delete(key);
    return own;
  };
  return faults.map((fault) => {
    if (!isAtSite(fault) || fault.point !== undefined) return fault;
    const testedPoints = takePoints(testKey(fault));
    const tested = fault.recovery && takePoints(crashPoint.kind);
    return {
      ...fault,
      ...(testedPoints && { testedPoints }),
      ...(tested && { recovery: { tested } }),
    };
  });
}
