import {
  type BenchMeasurements,
  estimateOverRepetitions,
  groupMeasurements,
  type MeasurementGroup,
  pooledErrorRate,
} from '../../analysis/statistics/bench-summary.ts';
import type { LoadMeasurement } from '../../analysis/statistics/load-measurement.ts';
import { sumCounts } from '../../analysis/statistics/operation-counts.ts';
import type { ThresholdResult } from '../../analysis/statistics/snapshot.ts';
import { buildThresholdResult, formatMetricName } from '../../harness/threshold-result.ts';
import {
  ANY_OPERATION_WILDCARD,
  type Metric,
  parseThreshold,
  type Threshold,
} from '../../harness/threshold.ts';
import { usageError } from '../../lib/failure-message.ts';
import { invalidThresholdError } from '../run/threshold-flags.ts';
import { findLongestErrorStallNs } from './text.ts';

/** The metrics that a benchmark measures. `f` is an entry of `--operations`. */
export type BenchMetric = Exclude<Metric, { readonly type: 'staleness' | 'unavailable' }>;

export function isBenchMetric(metric: Metric): metric is BenchMetric {
  return metric.type !== 'staleness' && metric.type !== 'unavailable' && metric.phase === undefined;
}

/** @throws UserError (`usage`): GONG-E171 to GONG-E173 (syntax), GONG-E318 (metric) */
export function parseBenchThresholds(
  texts: readonly string[],
  operations: readonly string[],
): readonly Threshold[] {
  return texts.map((text) => {
    const parsed = parseThreshold(text, operations);
    if (!parsed.ok)
      throw invalidThresholdError(text, parsed.problem, 'name an entry of --operations, or none');
    if (isBenchMetric(parsed.threshold.metric)) return parsed.threshold;
    throw usageError({
      code: 'GONG-E318',
      what: `--threshold '${text}' cannot be used with gong bench`,
      why: 'a benchmark has no faults or phases, and does not measure outages or staleness',
      fix: "for example --threshold 'p99(read) < 20ms', 'rate(write) > 1000/s' or 'errors < 0.1%'",
    });
  });
}

/** Returns the groups that a metric refers to. */
export function selectGroups(
  groups: readonly MeasurementGroup[],
  { f }: BenchMetric,
): readonly MeasurementGroup[] {
  return groups.filter(({ operation }) => f === ANY_OPERATION_WILDCARD || operation === f);
}

/** Evaluates each threshold on every measurement that it refers to, and reports the worst one. */
export function evaluateBenchThresholds(
  thresholds: readonly Threshold[],
  measured: BenchMeasurements,
): readonly ThresholdResult[] {
  const groups = groupMeasurements(measured);
  return thresholds.map((threshold) => {
    const { metric, comparator } = threshold;
    const nothing = buildThresholdResult(threshold, '', { why: 'nothing was measured' });
    if (!isBenchMetric(metric)) return nothing;
    const results = selectGroups(groups, metric).map((group) => {
      const why = group.repetitions.includes(undefined)
        ? 'no knee was found'
        : 'no operation succeeded';
      const value = measureGroup(metric, group) ?? { why };
      const result = buildThresholdResult(threshold, formatMetricName(metric), value);
      return { ...result, shown: `${result.shown} (${group.name})` };
    });
    const sign = comparator.startsWith('<') ? 1 : -1;
    const severity = ({ value }: ThresholdResult): number =>
      value === null ? Number.MAX_VALUE : sign * value;
    return results.toSorted((a, b) => severity(b) - severity(a))[0] ?? nothing;
  });
}

function measureGroup(metric: BenchMetric, group: MeasurementGroup): number | null {
  const known = group.repetitions.filter((one) => one !== undefined);
  if (known.length < group.repetitions.length) return null;
  if (metric.type === 'errors') return pooledErrorRate(group);
  if (metric.type === 'ok') {
    const { started, succeeded } = sumCounts(known);
    return started === 0 ? null : succeeded / started;
  }
  const valueOf = (one: LoadMeasurement): number => measureOnce(metric, one);
  const estimate = estimateOverRepetitions(group, valueOf);
  if (estimate === null) return null;
  const isMax = metric.type === 'latency' && metric.statistic === 'max';
  return isMax ? Math.max(...known.map(valueOf)) : estimate.value;
}

/** Returns the value of a metric in one measurement. A latency is 0 without a successful operation. */
export function measureOnce(metric: BenchMetric, one: LoadMeasurement): number {
  if (metric.type === 'rate') return one.perSecond;
  if (metric.type !== 'latency') return metric.type === 'ok' ? 1 - one.errorRate : one.errorRate;
  const stallNs = metric.statistic === 'max' ? findLongestErrorStallNs(one) : undefined;
  return stallNs ?? one.latency[`${metric.statistic}Ns`];
}
