import { CUSTOM_FAULT_BAND } from '../../../nemesis/custom.ts';
import { nemeses } from '../../../nemesis/index.ts';
import type {
  ChartData,
  ChartFaultBand,
  LatencyQuantileSeries,
  OutageInterval,
} from '../browser/data.ts';
import { formatDuration, formatTimeSinceStart } from '../../lib/duration.ts';
import {
  decodeCounts,
  mergeCounts,
  EMPTY_BUCKET_COUNTS,
  quantileNs,
} from '../../analysis/statistics/interval-histogram.ts';
import type { RunStatisticsSnapshot } from '../../analysis/statistics/snapshot.ts';
import type { StalenessReport } from '../../analysis/staleness/report.ts';
import type { LoadedRunDirectory } from '../record.ts';
import { describeFault, formatVictims } from '../text/faults.ts';
import { listThresholdLines } from '../thresholds.ts';
import type { FaultSpan } from './fault-spans.ts';
import type { HistoryScanResult } from './history-pass.ts';
import { buildStalePoints, PLOTTED_READS_MAX } from './stale-reads.ts';
import { truncateAndSanitize } from './texts.ts';
import type { ClusterScanResult } from './cluster-pass.ts';

const CHARTED_FAULTS_MAX = 500;

/** Builds the data of all charts; null if there is nothing to draw. */
export function buildChartData(
  record: LoadedRunDirectory,
  { cells, faults }: Pick<HistoryScanResult, 'cells' | 'faults'>,
  { lanes, traffic }: Pick<ClusterScanResult, 'lanes' | 'traffic'>,
  staleness: StalenessReport | undefined,
): ChartData | null {
  const { statistics } = record;
  if (cells.isEmpty && lanes.length === 0) return null;
  const drawn = cells.toChartData();
  const { throughput } = drawn;
  const startNs = throughput.first * throughput.widthNs;
  const { endNs } = cells;
  const isCounted = statistics !== undefined && statistics.endNs > statistics.startNs;
  return {
    ...drawn,
    startNs: isCounted ? Math.min(startNs, statistics.startNs) : startNs,
    endNs: isCounted ? Math.max(endNs, statistics.endNs) : endNs,
    functions: drawn.functions.map((f) => truncateAndSanitize(f, 40)),
    // Fault records are written when a run ends. Until then, only the history has the times.
    faults:
      record.faults.length > 0
        ? toPageFaults(record)
        : faults.map((span) => spanToPageFault(span, endNs)),
    quantiles: statistics === undefined ? null : buildLatencyQuantiles(statistics),
    staleReads:
      staleness === undefined
        ? null
        : buildStalePoints(staleness.stale.listWorst(PLOTTED_READS_MAX), staleness.stale.length),
    lanes,
    ...(traffic && { traffic }),
    unavailable: statistics === undefined ? [] : listOutages(statistics),
    thresholds: listThresholdLines(statistics?.thresholds ?? []).map((line) => ({
      ...line,
      text: truncateAndSanitize(line.text, 80),
    })),
  };
}

function faultColours(kind: string): Pick<ChartFaultBand, 'light' | 'dark'> {
  const { light, dark } = nemeses.get(kind)?.band ?? CUSTOM_FAULT_BAND;
  return { light, dark };
}

function toPageFaults({ faults }: LoadedRunDirectory): readonly ChartFaultBand[] {
  return faults.slice(0, CHARTED_FAULTS_MAX).flatMap((fault) => {
    if (fault.outcome !== 'injected') return [];
    return {
      number: fault.fault + 1,
      name: truncateAndSanitize(`${fault.kind}:${fault.shape}`, 80),
      victims: fault.victims,
      startNs: fault.startedNs,
      healNs: fault.healedNs,
      evidence: truncateAndSanitize(describeFault(fault), 1_000),
      ...faultColours(fault.kind),
    };
  });
}

function spanToPageFault(span: FaultSpan, endNs: number): ChartFaultBand {
  const { fault = 0, kind, victims, beginNs, endNs: healNs } = span;
  const name = truncateAndSanitize(span.name, 80);
  const until = healNs === null ? 'still active' : `until ${formatTimeSinceStart(healNs)}`;
  return {
    number: fault + 1,
    name,
    victims,
    startNs: beginNs,
    healNs: healNs ?? Math.max(beginNs, endNs),
    evidence: `fault ${fault + 1} ${name}${formatVictims(victims)}, from ${formatTimeSinceStart(beginNs)}, ${until}`,
    ...faultColours(kind),
  };
}

/** Computes quantiles over all operations by merging the per-function series. */
function buildLatencyQuantiles({ series }: RunStatisticsSnapshot): LatencyQuantileSeries {
  const intervals = [...Map.groupBy(series.points, ({ startNs }) => startNs)];
  const latencies = intervals.map(([, points]) => ({
    counts: points
      .map(({ histogram }) => decodeCounts(histogram))
      .reduce(mergeCounts, EMPTY_BUCKET_COUNTS),
    maxNs: Math.max(...points.map(({ maxNs }) => maxNs)),
  }));
  const quantiles = (quantile: number): readonly (number | null)[] =>
    latencies.map(({ counts, maxNs }) => quantileNs(counts, quantile, maxNs) || null);
  return {
    timeNs: intervals.map(([startNs]) => startNs + series.intervalNs / 2),
    p50Ns: quantiles(0.5),
    p99Ns: quantiles(0.99),
  };
}

function listOutages(statistics: RunStatisticsSnapshot): readonly OutageInterval[] {
  // Runs of the first release did not record the windows.
  const windows = statistics.unavailabilityWindows?.all.windows ?? [];
  return windows.map(({ startNs, endNs, durationNs, fault }) => ({
    startNs,
    endNs,
    explanation:
      `unavailable for ${formatDuration(durationNs)}, from ${formatTimeSinceStart(startNs)}` +
      (fault === null
        ? ''
        : `, ${fault.when} fault ${fault.fault + 1}, ${truncateAndSanitize(fault.name, 80)}`),
  }));
}
