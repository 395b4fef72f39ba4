import { lookUpShape } from '../../nemesis/index.ts';
import { crashPoint } from '../../nemesis/crash-point.ts';
import { readRecoveryCrashes } from '../../nemesis/storage-sites.ts';
import type { FaultRecord } from '../contracts/fault-record.ts';
import {
  formatPoint,
  readSiteOfPoint,
  type SiteHit,
  type StorageUsage,
} from '../contracts/storage.ts';

/** The storage sites of one run, and the points at which its faults struck. */
export interface RunSites {
  readonly sites: readonly string[];
  /** The formatted points for each `testKey`. */
  readonly points: Readonly<Record<string, readonly string[]>>;
}

export interface SiteCoverage {
  readonly known: number;
  readonly tested: number;
  readonly untested: readonly string[];
}

/** The shapes of a crash or a power failure differ in their victims, but each error is another test. */
export function testKey({
  kind,
  shape,
}: {
  readonly kind: string;
  readonly shape: string;
}): string {
  const isError = lookUpShape({ kind, shape })?.countsAs === undefined;
  return isError ? `${kind}:${shape.replace(/-all$/, '')}` : kind;
}

export function findSiteHit(fault: FaultRecord): SiteHit | undefined {
  const seen = fault.outcome === 'injected' ? (fault.disks ?? []) : [];
  return seen.flatMap((one) => (one.type === 'storage' ? (one.hit ?? []) : []))[0];
}

/** Lists the formatted points at which the heal of a fault crashed its victims again. */
export function listRecoveryPoints(fault: FaultRecord): readonly string[] {
  return (fault.outcome === 'injected' ? readRecoveryCrashes(fault)?.points : undefined) ?? [];
}

export function listTestedSites(faults: readonly FaultRecord[]): readonly string[] {
  return faults.flatMap((fault) =>
    [findSiteHit(fault)?.site ?? [], listRecoveryPoints(fault).map(readSiteOfPoint)].flat(),
  );
}

/** Returns undefined if the run had no system call filter. */
export function readRunSites(run: {
  readonly faults: readonly FaultRecord[];
  readonly storage?: StorageUsage | undefined;
}): RunSites | undefined {
  if (run.storage === undefined) return undefined;
  const points: Record<string, string[]> = {};
  for (const fault of run.faults) {
    const hit = findSiteHit(fault);
    if (hit !== undefined) (points[testKey(fault)] ??= []).push(formatPoint(hit));
    for (const point of listRecoveryPoints(fault)) (points[crashPoint.kind] ??= []).push(point);
  }
  const sites = [...run.storage.sites.map(({ site }) => site), ...listTestedSites(run.faults)];
  return { sites: [...new Set(sites)], points };
}

/** Counts a site as tested if any fault has struck before or after it. */
export function measureSiteCoverage(runs: readonly RunSites[]): SiteCoverage {
  const known = new Set(runs.flatMap(({ sites }) => sites));
  const points = runs.flatMap((run) => Object.values(run.points).flat());
  const tested = new Set(points.map(readSiteOfPoint));
  const untested = [...known.difference(tested)].toSorted();
  return { known: known.size, tested: known.size - untested.length, untested };
}
