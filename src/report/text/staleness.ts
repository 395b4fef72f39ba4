import { plural } from '../../lib/text.ts';
import { formatDuration } from '../../lib/duration.ts';
import { formatStaleShare } from './stale-reads.ts';
import type { StalenessRow } from '../../analysis/statistics/staleness.ts';

/** The formatted staleness of one read mode: a summary and a table with one row per node. */
export interface StalenessSummaryAndTable {
  readonly headline: string;
  readonly header: readonly string[];
  readonly rows: readonly (readonly string[])[];
}

/** Formats the staleness that the workload recorded, with one entry per read mode. */
export function describeWorkloadStaleness(
  rows: readonly StalenessRow[],
): readonly StalenessSummaryAndTable[] {
  return rows
    .filter(({ node }) => node === null)
    .map((all) => ({
      headline: formatStaleReadSummary(all),
      header: ['node', 'reads', 'stale', 'late p50', 'p99', 'max', 'versions p50', 'p99', 'max'],
      rows: rows
        .filter((row) => row.readMode === all.readMode && row.node !== null)
        .map(formatNodeRow),
    }));
}

function formatStaleReadSummary({ readMode, reads, stale, age, versions }: StalenessRow): string {
  const of = `of ${reads} reads (--read-mode ${readMode})`;
  if (stale === 0) return `none ${of} was stale`;
  return (
    `${stale} ${of} ${stale === 1 ? 'was' : 'were'} stale, ${formatStaleShare({ stale, reads })}: by up ` +
    `to ${formatDuration(age.maxNs)} and ${plural(versions.max, 'version')}`
  );
}

function formatNodeRow({ node, reads, stale, age, versions }: StalenessRow): readonly string[] {
  const late = [
    ...[age.p50Ns, age.p99Ns, age.maxNs].map(formatDuration),
    ...[versions.p50, versions.p99, versions.max].map(String),
  ];
  return [
    node ?? '',
    String(reads),
    stale === 0 ? '0' : formatStaleShare({ stale, reads }),
    ...late.map((cell) => (stale === 0 ? '-' : cell)),
  ];
}
