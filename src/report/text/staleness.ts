import type { RunStatisticsSnapshot } from '../../analysis/statistics/snapshot.ts';
import { plural } from '../../lib/text.ts';
import { formatStalenessSummary, type StalenessTable } from './stale-reads.ts';

/**
 * Formats the staleness that a run stored, if any. The figures of the workload's own clients omit
 * the other readers, so they serve only as a lower bound for a history that was not measured.
 */
export function describeStoredStaleness(
  statistics: RunStatisticsSnapshot | undefined,
): readonly StalenessTable[] {
  if (statistics?.staleReads !== undefined) return [formatStalenessSummary(statistics.staleReads)];
  return (statistics?.staleness ?? []).slice(0, 1).map(({ stale }) => ({
    headline: `${stale === 0 ? 'not measured' : `at least ${plural(stale, 'stale read')}`}; gong stale measures the history`,
    header: [],
    rows: [],
  }));
}
