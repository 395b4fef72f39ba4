import { plural } from '../../lib/text.ts';
import { formatDuration, formatTimestamp } from '../../lib/duration.ts';
import { describeStaleness } from '../index.ts';
import { summarizeErrors } from '../../analysis/statistics/operation-counts.ts';
import { RUN_PHASES, type Phase } from '../../analysis/statistics/phase.ts';
import type { FunctionSummary, RunStatisticsSnapshot } from '../../analysis/statistics/snapshot.ts';
import type {
  UnavailabilitySnapshot,
  UnavailabilityWindow,
} from '../../analysis/statistics/unavailability.ts';
import { formatTable } from './table.ts';

const OUTAGES_SHOWN_MAX = 3;
/** Write outages are listed separately if they exceed overall outages by this factor. */
const MUTATION_OUTAGE_FACTOR = 1.1;

/** Formats the client statistics: totals, latencies per function, and periods of unavailability. */
export function describeStatistics(statistics: RunStatisticsSnapshot): string[] {
  const { operations, okPerSecond, unavailabilityWindows, staleness = [] } = statistics;
  const { all, mutations } = unavailabilityWindows;
  const errors = summarizeErrors(statistics.counts);
  return [
    `operations  ${operations.ok} ok, ${operations.fail} fail, ${operations.info} info; ` +
      `${Math.round(okPerSecond)} ok/s`,
    ...latencyTable(statistics),
    ...(errors === undefined ? [] : [`errors  ${errors}`]),
    ...describeUnavailability('unavailable', all),
    // The overall figures hide a period in which only writes failed.
    ...(mutations === null ||
    mutations.longest.durationNs <= MUTATION_OUTAGE_FACTOR * all.longest.durationNs
      ? []
      : describeUnavailability('  mutations', mutations)),
    ...describeStaleness(staleness).flatMap(({ headline, header, rows }) => [
      `staleness  ${headline}`,
      ...formatIndentedTable(header, rows),
    ]),
  ];
}

/** Formats the latencies of ok operations. Phases need a second table to fit 80 columns. */
function latencyTable(statistics: RunStatisticsSnapshot): string[] {
  const phases = statistics.faultStretches.length === 0 ? [] : RUN_PHASES;
  const rows = statistics.functions.map((of) => [
    of.f,
    of.okPerSecond < 10 ? of.okPerSecond.toFixed(1) : of.okPerSecond.toFixed(0),
    `${((of.okRatio ?? 0) * 100).toFixed(1)} %`,
    ...formatLatencies(of, statistics),
  ]);
  const inPhases = statistics.functions.map((of) => [
    of.f,
    ...phases.map((phase) => formatPhaseLatencies(phase, of, statistics)),
  ]);
  return [
    ...formatIndentedTable(['', 'ok/s', 'ok', 'p50', 'p99', 'max'], rows),
    ...(phases.length === 0
      ? []
      : formatIndentedTable(['', ...phases.map((phase) => `${phase} p50, p99`)], inPhases)),
  ];
}

/** Formats an indented table with right-aligned numbers; empty without rows. */
function formatIndentedTable(
  header: readonly string[],
  rows: readonly (readonly string[])[],
): string[] {
  if (rows.length === 0) return [];
  return formatTable([header, ...rows], { alignRight: (column) => column > 0, indent: '  ' });
}

function formatLatencies({ f }: FunctionSummary, { rows }: RunStatisticsSnapshot): string[] {
  const latency = rows.find((row) => row.f === f && row.outcome === 'ok')?.latency;
  return latency === undefined
    ? ['-', '-', '-']
    : [latency.p50Ns, latency.p99Ns, latency.maxNs].map(formatDuration);
}

function formatPhaseLatencies(
  phase: Phase,
  { f }: FunctionSummary,
  { phases }: RunStatisticsSnapshot,
): string {
  const of = phases.find((row) => row.phase === phase && row.f === f && row.outcome === 'ok');
  if (of === undefined) return '-';
  return `${formatDuration(of.latency.p50Ns)}, ${formatDuration(of.latency.p99Ns)}`;
}

function describeUnavailability(name: string, seen: UnavailabilitySnapshot): string[] {
  const { longest, thresholdNs, count, totalNs, windows } = seen;
  const most = `${name}  longest ${formatDuration(longest.durationNs)}, from ${formatTimestamp(longest.startNs)}`;
  if (count === 0) return [most];
  const periods = `${plural(count, 'period')} of ${formatDuration(thresholdNs)} or more`;
  return [
    `${most}; ${periods}, ${formatDuration(totalNs)} in total`,
    ...windows.slice(0, OUTAGES_SHOWN_MAX).map(describeOutageWindow),
  ];
}

function describeOutageWindow({ startNs, endNs, durationNs, fault }: UnavailabilityWindow): string {
  const when = `  ${formatDuration(durationNs)}  ${formatTimestamp(startNs)} to ${formatTimestamp(endNs)}`;
  if (fault === null) return `${when}, no fault nearby`;
  const name = `fault ${fault.fault + 1}, ${fault.name}`;
  return `${when}, ${fault.when === 'during' ? 'in' : 'after'} ${name}`;
}
