import {
  type BenchMeasurements,
  groupMeasurements,
  type MeasurementGroup,
} from '../../analysis/statistics/bench-summary.ts';
import {
  describeLoad,
  type LoadMeasurement,
  splitByFunction,
} from '../../analysis/statistics/load-measurement.ts';
import { measureLatencyWithTimeouts } from '../../analysis/statistics/latency-with-timeouts.ts';
import type { ThresholdResult } from '../../analysis/statistics/snapshot.ts';
import { formatMetricName } from '../../analysis/thresholds/threshold-result.ts';
import { buildThresholdResult } from '../../analysis/thresholds/threshold-value.ts';
import {
  ANY_OPERATION_WILDCARD,
  type Metric,
  parseThreshold,
  type Threshold,
} from '../../analysis/thresholds/threshold.ts';
import { usageError } from '../../lib/failure-message.ts';
import { plural } from '../../lib/text.ts';
import { invalidThresholdError } from '../../plan/flags/threshold-flags.ts';
import { SLOW_ERROR_THRESHOLD_NS } from '../../analysis/statistics/operation-counts.ts';

/** The metrics that a benchmark measures. `f` is an entry of `--operations`, or one of its functions. */
export type BenchMetric = Exclude<
  Extract<Metric, { readonly f: string }>,
  { readonly type: 'unavailable' }
>;

export function isBenchMetric(metric: Metric): metric is BenchMetric {
  return 'f' in metric && metric.type !== 'unavailable' && metric.phase === undefined;
}

/** Returns the names that a metric accepts: `ycsb-b`, its function `read`, and `ycsb-b.read`. */
export function listMetricSubjects(
  operations: readonly (readonly [name: string, functions: readonly string[]])[],
): readonly string[] {
  const qualified = operations.flatMap(([name, all]) => all.map((f) => `${name}.${f}`));
  return [...new Set([...operations.flat(2), ...(operations.length > 1 ? qualified : [])])];
}

export function listSubjectsOfFigures(figures: readonly LoadMeasurement[]): readonly string[] {
  return listMetricSubjects(
    figures.map((one) => [one.operation, Object.keys(one.functions ?? {})]),
  );
}

/** Returns the part of a measurement that `f` names, with `f` as its operation. */
export function selectFunction(one: LoadMeasurement, f: string): LoadMeasurement | undefined {
  if (f === ANY_OPERATION_WILDCARD || f === one.operation) return one;
  const part = splitByFunction(one).find(
    ({ operation }) => operation === f || `${one.operation}.${operation}` === f,
  );
  return part && { ...part, operation: f };
}

/** @throws UserError (`usage`): GONG-E171 to GONG-E173 (syntax), GONG-E318 (metric) */
export function parseBenchThresholds(
  texts: readonly string[],
  operations: readonly string[],
): readonly Threshold[] {
  return texts.map((text) => {
    const parsed = parseThreshold(text, operations);
    if (!parsed.ok)
      throw invalidThresholdError(text, parsed.problem, 'name one of these operations, or none');
    if (isBenchMetric(parsed.threshold.metric)) return parsed.threshold;
    throw usageError({
      code: 'GONG-E318',
      what: `--threshold '${text}' cannot be used with the load of gong bench`,
      why: 'a benchmark has no faults or phases, and no limits on outages or staleness; gong stale has the latter',
      fix: "for example --threshold 'p99(read) < 20ms', 'rate(write) > 1000/s' or 'errors < 0.1%'",
    });
  });
}

/** Returns the groups that a metric refers to. */
export function selectGroups<Group extends Pick<MeasurementGroup, 'operation'>>(
  groups: readonly Group[],
  { f }: BenchMetric,
): readonly Group[] {
  return groups.filter(({ operation }) => f === ANY_OPERATION_WILDCARD || operation === f);
}

export interface ShardMeasurements {
  readonly index: number;
  readonly figures: readonly LoadMeasurement[];
}

interface NamedMeasurement extends Pick<MeasurementGroup, 'name' | 'operation'> {
  /** Undefined if a search found no knee. */
  readonly one: LoadMeasurement | undefined;
}

/**
 * Evaluates each threshold on every repetition of every load that it refers to, and reports the
 * worst one.
 *
 * @param shards - the parts of a merged benchmark, whose own figures cover only their common time
 */
export function evaluateBenchThresholds(
  thresholds: readonly Threshold[],
  measured: BenchMeasurements,
  shards: readonly ShardMeasurements[] = [],
): readonly ThresholdResult[] {
  const own = groupMeasurements(measured).flatMap(({ name, operation, repetitions }) =>
    repetitions.map((one, i) => ({
      name: repetitions.length === 1 ? name : `${name}, repetition ${i + 1}`,
      operation,
      one,
    })),
  );
  return thresholds.map((threshold) => {
    const { metric, comparator } = threshold;
    const nothing = buildThresholdResult(threshold, '', { why: 'nothing was measured' });
    if (!isBenchMetric(metric)) return nothing;
    const isFunction =
      own.every(({ operation }) => operation !== metric.f) && metric.f !== ANY_OPERATION_WILDCARD;
    const parts = shards.map(({ index, figures }) => ({
      index,
      figures: isFunction ? figures.flatMap((one) => selectFunction(one, metric.f) ?? []) : figures,
    }));
    const all = [
      ...(isFunction ? own.map((load) => narrowToFunction(load, metric.f)) : own),
      ...(metric.type === 'rate' ? sumShardRates(parts) : listShards(parts)),
    ];
    const results = selectGroups(all, metric).map(({ name, one }) => {
      const result = evaluateOnce(threshold, metric, one);
      return { ...result, shown: `${result.shown} (${name})` };
    });
    const sign = comparator.startsWith('<') ? 1 : -1;
    const severity = ({ value }: ThresholdResult): number =>
      value === null ? Number.MAX_VALUE : sign * value;
    const worstFirst = results.toSorted((a, b) => severity(b) - severity(a));
    return worstFirst.find(({ kept }) => !kept) ?? worstFirst[0] ?? nothing;
  });
}

function narrowToFunction({ name, one }: NamedMeasurement, f: string): NamedMeasurement {
  const part = one && selectFunction(one, f);
  // The sum of several shards has no figures by function, and is not selected.
  return { name, operation: one === undefined || part !== undefined ? f : '', one: part };
}

function listShards(shards: readonly ShardMeasurements[]): readonly NamedMeasurement[] {
  return shards.flatMap(({ index, figures }) =>
    figures.map((one) => ({
      name: `${describeLoad(one)}, shard ${index}`,
      operation: one.operation,
      one,
    })),
  );
}

/** A threshold on the rate refers to the total load, so no single shard has to satisfy it. */
function sumShardRates(shards: readonly ShardMeasurements[]): readonly NamedMeasurement[] {
  const all = shards.flatMap(({ figures }) => figures);
  return Array.from(Map.groupBy(all, describeLoad), ([load, parts]) => {
    const one = parts.reduce((a, b) => ({ ...a, perSecond: a.perSecond + b.perSecond }));
    return { name: `${load} on each shard, over its whole time`, operation: one.operation, one };
  });
}

function evaluateOnce(
  threshold: Threshold,
  metric: BenchMetric,
  one: LoadMeasurement | undefined,
): ThresholdResult {
  const name = formatMetricName(metric);
  if (one === undefined) return buildThresholdResult(threshold, name, { why: 'no knee was found' });
  const { started, perSecond, latency } = one;
  const basis = { errors: started, ok: started, rate: perSecond, latency: latency.count };
  if (basis[metric.type] === 0)
    return buildThresholdResult(threshold, name, { why: 'no operation succeeded' });
  if (metric.type !== 'latency') {
    const value = metric.type === 'ok' ? one.succeeded / started : measureOnce(metric, one);
    return buildThresholdResult(threshold, name, value);
  }
  const { valueNs, isLowerBound, stalled } = measureLatencyWithTimeouts(one, metric.statistic);
  const result = buildThresholdResult(threshold, isLowerBound ? `${name} over` : name, valueNs);
  if (stalled === 0) return result;
  return {
    ...result,
    kept: result.kept && !(isLowerBound && threshold.comparator.startsWith('<')),
    shown: `${result.shown}, counting ${plural(stalled, 'timeout or slow error', 'timeouts or slow errors')}`,
  };
}

/** Returns the value of a metric in one measurement. A latency is 0 without a successful operation. */
export function measureOnce(metric: BenchMetric, one: LoadMeasurement): number {
  if (metric.type === 'rate') return one.perSecond;
  if (metric.type !== 'latency') return metric.type === 'ok' ? 1 - one.errorRate : one.errorRate;
  const stallNs = metric.statistic === 'max' ? findLongestErrorStallNs(one) : undefined;
  return stallNs ?? one.latency[`${metric.statistic}Ns`];
}

/** The longest wait for an error, if it shows a stall that no successful operation shows. */
export function findLongestErrorStallNs({
  errorKinds,
  latency,
}: LoadMeasurement): number | undefined {
  const longestNs = Math.max(0, ...errorKinds.map(({ maxNs }) => maxNs));
  return longestNs >= SLOW_ERROR_THRESHOLD_NS && longestNs > latency.maxNs ? longestNs : undefined;
}
