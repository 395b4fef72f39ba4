import {
  type ClientMetric,
  measureMetric,
  formatMetricName,
} from '../../analysis/thresholds/threshold-result.ts';
import {
  ANY_OPERATION_WILDCARD,
  parseMetric,
  metricUnit,
} from '../../analysis/thresholds/threshold.ts';
import type { RunStatisticsSnapshot, ThresholdResult } from '../../analysis/statistics/snapshot.ts';
import type { LoadGenerationStats } from '../../analysis/statistics/load.ts';
import type { LeadershipMetrics } from './elections.ts';
import type { LatencySummary } from '../../analysis/statistics/latency.ts';
import type { LoadMeasurement } from '../../analysis/statistics/load-measurement.ts';
import { MILLISECOND } from '../../lib/duration.ts';

export interface RunMetricInputs {
  /** Undefined for a benchmark without canary clients. */
  readonly statistics: RunStatisticsSnapshot | undefined;
  readonly leadership: LeadershipMetrics;
  readonly load: LoadGenerationStats | undefined;
  /** For a benchmark: its measurement, in a search the one at the knee. */
  readonly figures?: LoadMeasurement | undefined;
  /** Present if a metric needs the staleness or the visibility. */
  readonly lag?: Pick<LoadMeasurement, 'visibility' | 'staleness'> | undefined;
}

export interface MetricDefinition {
  /** The name that `--metric` accepts, such as `p99(read)`. */
  readonly name: string;
  /** The label in reports, such as `median latency`. */
  readonly title: string;
  /** For a metric of a benchmark: its load, and its title without that load. */
  readonly ofLoad?: { readonly load: string; readonly title: string } | undefined;
  readonly unit: ThresholdResult['unit'];
  readonly isLowerBetter: boolean;
  /** A true value may exceed the measured one by this share. */
  readonly resolution?: number;
  /** Returns the value for one run, or null if the run has nothing to measure. */
  readonly of: (run: RunMetricInputs) => number | null;
}

const LEADERLESS_METRIC: MetricDefinition = {
  name: 'leaderless',
  title: 'time without a leader',
  unit: 'ns',
  isLowerBetter: true,
  of: ({ leadership }) => leadership.leaderlessNs,
};

export const ELECTIONS_METRIC: MetricDefinition = {
  name: 'elections',
  title: 'unnecessary elections',
  unit: 'count',
  isLowerBetter: true,
  of: ({ leadership }) => leadership.needlessElections,
};

export const CPU_METRIC: MetricDefinition = {
  name: 'cpu',
  title: 'cluster CPU time per operation',
  unit: 'ns',
  isLowerBetter: true,
  of({ statistics, load }) {
    const ok = statistics?.operations.ok ?? 0;
    return typeof load?.nodesCpuNs === 'number' && ok > 0 ? load.nodesCpuNs / ok : null;
  },
};

const METRIC_TITLES: Readonly<Record<string, string>> = {
  p50: 'median latency',
  p99: 'p99 latency',
  unavailable: 'longest outage',
  ok: 'success rate',
  errors: 'error rate',
  rate: 'throughput',
};

/**
 * Parses `--metric`: a threshold metric of the clients, or `cpu`, `leaderless` or `elections`.
 * Returns undefined for an unknown metric.
 *
 * @param functions - the operation names of the workload
 */
export function parseMetricName(
  text: string,
  functions: readonly string[],
): MetricDefinition | undefined {
  const nodeMetrics = [CPU_METRIC, LEADERLESS_METRIC, ELECTIONS_METRIC];
  const nodeMetric = nodeMetrics.find(({ name }) => name === text.trim());
  if (nodeMetric !== undefined) return nodeMetric;
  const metric = parseMetric(text, functions);
  return metric !== undefined && 'f' in metric ? toComparedMetric(metric) : undefined;
}

/** Returns whether a metric name such as `rate(read)` denotes a throughput. */
export function isThroughputMetric(name: string): boolean {
  return /^rate\b/.test(name);
}

/** Returns whether a metric is the rate that a search has found, or the part of one function in it. */
export function isKneeMetric({ resolution }: MetricDefinition): boolean {
  return resolution !== undefined;
}

/** Returns whether a metric name such as `visibility(p99)` denotes a replication lag. */
export function isLagMetric(name: string): boolean {
  return /^\s*(?:staleness|visibility)\b/.test(name);
}

export function toComparedMetric(metric: ClientMetric): MetricDefinition {
  const name = formatMetricName(metric);
  return {
    name,
    title: METRIC_TITLES[name] ?? name,
    unit: metricUnit(metric),
    isLowerBetter: metric.type !== 'ok' && metric.type !== 'rate',
    of: ({ statistics }) => {
      if (statistics === undefined) return null;
      // The operations per second of a fixed rate say nothing about the store.
      if (name === 'rate' && statistics.closedLoop) return statistics.closedLoop.okPerSecond;
      if (name === 'p50' && statistics.warmUp)
        return combineMedians(
          statistics.rows.flatMap((row) => (row.outcome === 'ok' ? row.latency : [])),
        );
      const measured = measureMetric(metric, statistics);
      return typeof measured === 'number' ? measured : null;
    },
  };
}

/** Returns the metric of one type of operation. */
export function medianLatencyOf(f: string): MetricDefinition {
  const metric = toComparedMetric({ type: 'latency', f, statistic: 'p50' });
  return { ...metric, title: `median ${f} latency` };
}

/** Returns whether a metric name such as `p50(read)` denotes the median of one type of operation. */
export function isMedianOfOneType(name: string): boolean {
  return name.startsWith('p50(');
}

/**
 * Returns the geometric mean of the median latencies of the operation types, weighted by their
 * counts. With half reads and half writes, the median of all operations lies in the gap between
 * the two distributions. It jumps from run to run, and barely responds to a change of either type.
 */
export function combineMedians(latencies: readonly LatencySummary[]): number | null {
  let [count, logSum] = [0, 0];
  for (const latency of latencies) {
    count += latency.count;
    logSum += latency.count * Math.log(Math.max(1, latency.p50Ns));
  }
  return count === 0 ? null : Math.round(Math.exp(logSum / count));
}

/** Smaller values are raised to this floor, so that a ratio with 0 is defined. */
export function metricFloor({ name, unit }: Pick<MetricDefinition, 'name' | 'unit'>): number {
  if (isLagMetric(name)) return MILLISECOND;
  return { ns: 1000, ratio: 0.001, perSecond: 0.1, count: 0.5 }[unit];
}

/** Returns the default metrics. The first one is the primary metric. */
export function defaultMetrics(
  hasFaults: boolean,
): readonly [MetricDefinition, ...MetricDefinition[]] {
  const f = ANY_OPERATION_WILDCARD;
  const p50 = toComparedMetric({ type: 'latency', f, statistic: 'p50' });
  const p99 = toComparedMetric({ type: 'latency', f, statistic: 'p99' });
  const rate = toComparedMetric({ type: 'rate', f });
  const unavailable = toComparedMetric({ type: 'unavailable', f });
  return hasFaults
    ? [unavailable, LEADERLESS_METRIC, ELECTIONS_METRIC, p50, p99, rate]
    : [p50, p99, CPU_METRIC, rate, ELECTIONS_METRIC];
}
