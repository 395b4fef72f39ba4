import { plural } from '../../lib/text.ts';
import { formatDuration, formatTimeSinceStart } from '../../lib/duration.ts';
import { describeStoredStaleness } from './staleness.ts';
import { formatErrorSummary } from '../../analysis/statistics/operation-counts.ts';
import { RUN_PHASES } from '../../analysis/statistics/phase.ts';
import type { RunStatisticsSnapshot } from '../../analysis/statistics/snapshot.ts';
import type {
  UnavailabilitySnapshot,
  UnavailabilityWindow,
} from '../../analysis/statistics/unavailability.ts';
import { describeOptionalCounts } from './messages.ts';
import { formatTable } from './table.ts';

const OUTAGES_SHOWN_MAX = 3;
/** Write outages are listed separately if they exceed overall outages by this factor. */
const WRITE_TO_ALL_OUTAGE_RATIO_MIN = 1.1;

/** Formats the client statistics: totals, latencies per function, and periods of unavailability. */
export function describeStatistics(statistics: RunStatisticsSnapshot): string[] {
  const { operations, okPerSecond, unavailabilityWindows } = statistics;
  const { all, mutations } = unavailabilityWindows;
  const errors = formatErrorSummary(statistics.counts);
  return [
    `operations  ${operations.ok} ok, ${operations.fail} fail, ${operations.info} info; ` +
      `${Math.round(okPerSecond)} ok/s`,
    ...formatLatencyTables(statistics),
    ...(errors === undefined ? [] : [`errors  ${errors}`]),
    ...describeOptionalCounts(statistics).map(({ label, text }) => `${label}  ${text}`),
    ...describeUnavailability('unavailable', all),
    // The overall figures hide a period in which only writes failed.
    ...(mutations === null ||
    mutations.longest.durationNs <= WRITE_TO_ALL_OUTAGE_RATIO_MIN * all.longest.durationNs
      ? []
      : describeUnavailability('  mutations', mutations)),
    ...describeStoredStaleness(statistics).flatMap(({ headline, header, rows }) => [
      `staleness  ${headline}`,
      ...formatIndentedTable(header, rows),
    ]),
  ];
}

/** Formats the latencies of ok operations. Phases need a second table to fit 80 columns. */
function formatLatencyTables(statistics: RunStatisticsSnapshot): string[] {
  const { functions, rows, phases, faultStretches } = statistics;
  const overall = functions.map(({ f, okPerSecond, okRatio }) => {
    const latency = rows.find((row) => row.f === f && row.outcome === 'ok')?.latency;
    const cells = latency && [latency.p50Ns, latency.p99Ns, latency.maxNs].map(formatDuration);
    const rate = okPerSecond.toFixed(okPerSecond < 10 ? 1 : 0);
    return [f, rate, `${((okRatio ?? 0) * 100).toFixed(1)} %`, ...(cells ?? ['-', '-', '-'])];
  });
  const lines = formatIndentedTable(['', 'ok/s', 'ok', 'p50', 'p99', 'max'], overall);
  if (faultStretches.length === 0) return lines;
  const byPhase = functions.map(({ f }) => {
    const cells = RUN_PHASES.map((phase) => {
      const row = phases.find((one) => one.phase === phase && one.f === f && one.outcome === 'ok');
      return row ? [row.latency.p50Ns, row.latency.p99Ns].map(formatDuration).join(', ') : '-';
    });
    return [f, ...cells];
  });
  const header = ['', ...RUN_PHASES.map((phase) => `${phase} p50, p99`)];
  return [...lines, ...formatIndentedTable(header, byPhase)];
}

/** Formats an indented table with right-aligned numbers; empty without rows. */
function formatIndentedTable(
  header: readonly string[],
  rows: readonly (readonly string[])[],
): string[] {
  if (rows.length === 0) return [];
  return formatTable([header, ...rows], { alignRight: (column) => column > 0, indent: '  ' });
}

function describeUnavailability(name: string, seen: UnavailabilitySnapshot): string[] {
  const { longest, thresholdNs, count, totalNs, windows } = seen;
  const most = `${name}  longest ${formatDuration(longest.durationNs)}, from ${formatTimeSinceStart(longest.startNs)}`;
  if (count === 0) return [most];
  const periods = `${plural(count, 'period')} of ${formatDuration(thresholdNs)} or more`;
  return [
    `${most}; ${periods}, ${formatDuration(totalNs)} in total`,
    ...windows.slice(0, OUTAGES_SHOWN_MAX).map(describeOutageWindow),
  ];
}

function describeOutageWindow({ startNs, endNs, durationNs, fault }: UnavailabilityWindow): string {
  const when = `  ${formatDuration(durationNs)}  ${formatTimeSinceStart(startNs)} to ${formatTimeSinceStart(endNs)}`;
  if (fault === null) return `${when}, no fault nearby`;
  const name = `fault ${fault.fault + 1}, ${fault.name}`;
  return `${when}, ${fault.when === 'during' ? 'in' : 'after'} ${name}`;
}
