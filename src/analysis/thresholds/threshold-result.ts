import { assertNever } from '../../lib/assert.ts';
import { LatencyHistogram, type LatencySummary } from '../statistics/latency.ts';
import type { Phase } from '../statistics/phase.ts';
import type { StalenessReport } from '../staleness/report.ts';
import type { RunStatisticsSnapshot, ThresholdResult } from '../statistics/snapshot.ts';
import type { UnavailabilitySnapshot } from '../statistics/unavailability.ts';
import {
  ANY_OPERATION_WILDCARD,
  type LatencyStatistic,
  type Metric,
  type StalenessStatistic,
  type Threshold,
} from './threshold.ts';
import { plural } from '../../lib/text.ts';
import type { EventualResult } from '../../results/eventual.ts';
import { evaluateStaleness } from './staleness-threshold.ts';
import { buildThresholdResult, type MetricValueOrReason, withNote } from './threshold-value.ts';

/** Evaluates a threshold. A threshold with nothing to measure fails. */
export function evaluateThreshold(
  threshold: Threshold,
  statistics: RunStatisticsSnapshot,
  staleness?: StalenessReport,
  eventual?: EventualResult,
): ThresholdResult {
  const { metric } = threshold;
  if (metric.type === 'messages')
    return buildThresholdResult(threshold, 'messages', countMessagesPerOperation(statistics));
  if (metric.type === 'convergence') {
    const measured = measureConvergence(metric.statistic, eventual);
    return buildThresholdResult(threshold, `convergence(${metric.statistic})`, measured);
  }
  if (metric.type === 'staleness') return evaluateStaleness(threshold, metric, staleness);
  const measured = measureMetric(metric, statistics);
  const result = buildThresholdResult(threshold, formatMetricName(metric), measured);
  if (metric.type !== 'latency') return result;
  const timeouts = selectStatisticsRows(metric, statistics).reduce(
    (sum, row) => sum + (row.timeouts ?? 0),
    0,
  );
  const note = `${plural(timeouts, 'timeout')} not included`;
  return timeouts === 0 ? result : { ...withNote(result, note), timeouts };
}

function countMessagesPerOperation({ messages }: RunStatisticsSnapshot): MetricValueOrReason {
  const { operations = 0, betweenNodes = 0, withServices = 0, toSelf = 0 } = messages?.routed ?? {};
  if (operations === 0) return { why: 'no operation was sent' };
  return (betweenNodes + withServices + toSelf) / operations;
}

/** An update that never arrives is worse than any delay. */
function measureConvergence(
  statistic: StalenessStatistic,
  { anomalies = [], undecided, caveat, times }: Partial<EventualResult> = {},
): MetricValueOrReason {
  const why = anomalies[0]?.sentence ?? undecided ?? caveat;
  if (why !== undefined) return { why };
  return times?.[`${statistic}Ns`] ?? { why: 'no update could be measured' };
}

/** A metric that the clients measure during the run, without analyzing the history. */
export type ClientMetric = Extract<Metric, { readonly f: string }>;

/** Formats a metric in threshold syntax, such as `p99(read)`. */
export function formatMetricName(metric: ClientMetric): string {
  const name = metric.type === 'latency' ? metric.statistic : metric.type;
  const phase = metric.type === 'unavailable' ? undefined : metric.phase;
  if (phase !== undefined) return `${name}(${metric.f}, ${phase})`;
  return metric.f === ANY_OPERATION_WILDCARD ? name : `${name}(${metric.f})`;
}

export function measureMetric(
  metric: ClientMetric,
  statistics: RunStatisticsSnapshot,
): MetricValueOrReason {
  switch (metric.type) {
    case 'latency':
      return measureLatency(metric.statistic, metric, statistics);
    case 'unavailable':
      return measureLongestOutage(metric.f, statistics);
    case 'ok':
    case 'errors': {
      const { ok, all } = countOkAndTotal(metric, statistics);
      if (all === 0) return explainNoMeasurement('completed', metric, statistics);
      return (metric.type === 'ok' ? ok : all - ok) / all;
    }
    case 'rate': {
      const { ok, all } = countOkAndTotal(metric, statistics);
      const { steady, fault, recovery } = statistics.phaseNs;
      const { phase } = metric;
      const ns = phase === undefined ? steady + fault + recovery : statistics.phaseNs[phase];
      return all === 0 || ns <= 0
        ? explainNoMeasurement('completed', metric, statistics)
        : ok / (ns / 1e9);
    }
    default:
      return assertNever(metric);
  }
}

interface OperationAndPhaseFilter {
  readonly f: string;
  readonly phase?: Phase;
}

const LATENCY_FIELDS: Readonly<Record<LatencyStatistic, keyof LatencySummary>> = {
  p50: 'p50Ns',
  p90: 'p90Ns',
  p95: 'p95Ns',
  p99: 'p99Ns',
  p999: 'p999Ns',
  max: 'maxNs',
  mean: 'meanNs',
};

function measureLatency(
  statistic: LatencyStatistic,
  scope: OperationAndPhaseFilter,
  statistics: RunStatisticsSnapshot,
): MetricValueOrReason {
  const rows = selectStatisticsRows(scope, statistics).filter(({ outcome }) => outcome === 'ok');
  const [first, ...others] = rows;
  if (first === undefined) return explainNoMeasurement('succeeded', scope, statistics);
  if (others.length === 0) return first.latency[LATENCY_FIELDS[statistic]];
  // Quantiles cannot be averaged, so the histograms of all rows are merged first.
  const together = new LatencyHistogram();
  for (const { histogram } of rows) together.merge(LatencyHistogram.decode(histogram));
  // A stored histogram knows only the bucket of its maximum. The rows have the exact value.
  const maxNs = Math.max(...rows.map(({ latency }) => latency.maxNs));
  return statistic === 'max'
    ? maxNs
    : Math.min(together.summary()[LATENCY_FIELDS[statistic]], maxNs);
}

function measureLongestOutage(f: string, statistics: RunStatisticsSnapshot): MetricValueOrReason {
  const { functions, unavailabilityWindows: windows } = statistics;
  let seen: UnavailabilitySnapshot | null | undefined;
  if (f === ANY_OPERATION_WILDCARD) seen = functions.length === 0 ? undefined : windows.all;
  else seen = functions.find((one) => one.f === f)?.unavailability;
  if (f === 'mutations') seen ??= windows.mutations;
  return seen?.longest.durationNs ?? explainNoMeasurement('completed', { f }, statistics);
}

/** Returns the rows of one phase, or of the whole run if no phase is given. */
function selectStatisticsRows(
  { f, phase }: OperationAndPhaseFilter,
  { rows, phases }: RunStatisticsSnapshot,
) {
  const all = phase === undefined ? rows : phases.filter((row) => row.phase === phase);
  return all.filter((row) => f === ANY_OPERATION_WILDCARD || row.f === f);
}

function countOkAndTotal(scope: OperationAndPhaseFilter, statistics: RunStatisticsSnapshot) {
  let [ok, all] = [0, 0];
  for (const { outcome, latency } of selectStatisticsRows(scope, statistics)) {
    all += latency.count;
    if (outcome === 'ok') ok += latency.count;
  }
  return { ok, all };
}

function explainNoMeasurement(
  what: string,
  { f, phase }: OperationAndPhaseFilter,
  { phaseNs }: RunStatisticsSnapshot,
): MetricValueOrReason {
  if (phase !== undefined && phaseNs[phase] <= 0) {
    return { why: `the run spent no time in the ${phase} phase` };
  }
  const name = f === ANY_OPERATION_WILDCARD ? 'operation' : f;
  return { why: `no ${name} ${what}${phase === undefined ? '' : ` in the ${phase} phase`}` };
}
