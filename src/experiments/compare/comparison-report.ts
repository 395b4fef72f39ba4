import type { AnomalyKind } from '../../contracts/anomaly.ts';
import { median } from '../../analysis/statistics/center.ts';
import {
  type PairedComparisonResult,
  comparePairs,
  findOutlierPairs,
  type MeasurementPair,
  SIGNIFICANCE_LEVEL,
} from '../../analysis/statistics/comparison.ts';
import type { Durability } from '../outcome/durability.ts';
import type { OperationCounts } from '../../analysis/statistics/operation-counts.ts';
import { isKneeMetric, type MetricDefinition, metricFloor } from './metrics.ts';
import { estimateValues, type ValueEstimates } from './estimates.ts';
import type { Drift } from '../../analysis/statistics/drift.ts';
import type { Coverage } from './coverage.ts';
import type { RunPromise } from './promises.ts';
import type { KneeLimit, ThroughputLimit } from '../../analysis/statistics/load-measurement.ts';
import { listSubjectLines } from '../../report/subject-facts.ts';

/** One run of a comparison or sweep: a row of `runs.csv`. */
export interface MeasuredRun {
  /** 0 is the reference variant and 1 the candidate. In a sweep, the index of the combination. */
  readonly variant: number;
  /** The number of the pair, starting at 1. In a sweep, the repetition. */
  readonly pair: number;
  readonly seed: string;
  readonly directory: string | null;
  readonly startedAt: string | null;
  readonly exit: number;
  /** Whether the history satisfied the consistency that the store promises; null if unknown. */
  readonly kept: boolean | null;
  /** The value of each metric by name; null if the run had nothing to measure. */
  readonly values: Readonly<Record<string, number | null>>;
  /** Why the run did not pass. Baselines and sweeps of version 1 may lack this and the following fields. */
  readonly why?: string | null;
  /** Violations that `--expect` or the promise of the target excuses. */
  readonly excused?: readonly { readonly kind: AnomalyKind; readonly count: number }[];
  readonly durability?: Durability;
  readonly operations?: OperationCounts | null;
  readonly program?: string | null;
  /** Present only if the run had one. */
  readonly plantedBug?: string | undefined;
  /** Present for a simultaneous run: whether its throughput had settled when the warm-up ended. */
  readonly hasSettled?: boolean;
  readonly setup?: RunLoad | undefined;
  /** Only a run with the load of a benchmark has these four fields. */
  readonly emptyReadShare?: number | undefined;
  /** For each entry of an own load, its successful operations and the misses among them. */
  readonly entries?: Readonly<
    Record<string, { readonly succeeded: number; readonly misses: number }>
  >;
  readonly drift?: Drift | undefined;
  readonly limit?: ThroughputLimit | 'connections';
  /** Present if the knee is only a lower bound. */
  readonly kneeLimitedBy?: KneeLimit | undefined;
  readonly coverage?: Coverage | undefined;
  readonly promise?: RunPromise | undefined;
  /** Present if the time without a leader is only a lower bound. */
  readonly hasUnfinishedFailover?: true;
}

/** The conditions of a run, as text for the reports. */
export interface RunLoad extends Readonly<Record<'load' | 'data' | 'isolation', string>> {
  /** Whether a load phase wrote the keys before the measurement. */
  readonly hasDataSet: boolean;
}

export function runsOfVariant<Run extends MeasuredRun>(
  runs: readonly Run[],
  variant: number,
): Run[] {
  return runs.filter((run) => run.variant === variant);
}

/** Returns whether the run completed. Only completed runs have metric values. */
export function hasMetricValues({ values }: MeasuredRun): boolean {
  return Object.keys(values).length > 0;
}

export function listTestedPrograms(runs: readonly MeasuredRun[]): readonly string[] {
  return [...new Set(runs.flatMap(({ program }) => program ?? []))];
}

/** States what the runs have tested. Their round-trip times are part of the load. */
export function describeTestedSubjects(
  runs: readonly MeasuredRun[],
  seed?: string,
): readonly string[] {
  const lines = runs.flatMap(({ program, plantedBug }) =>
    typeof program === 'string'
      ? listSubjectLines({ target: program, program, plantedBug, seed })
      : [],
  );
  return [...new Set(lines)];
}

export interface MetricComparison extends ValueEstimates {
  readonly metric: MetricDefinition;
  /** The median over the runs of each variant; null if no run has a value. */
  readonly medians: readonly [number | null, number | null];
  readonly comparison: PairedComparisonResult;
  /** Present if the answer is `unknown` although the statistics gave another. */
  readonly doubt?: Doubt;
}

export type Doubt =
  /** The knee of this variant, which did not lead, is only a lower bound. */
  | { readonly type: 'lower-bound'; readonly variant: number; readonly limitedBy: KneeLimit }
  /** The long runs did not confirm the leader. */
  | { readonly type: 'unconfirmed' };

export function withDoubt(one: MetricComparison, doubt: Doubt): MetricComparison {
  return { ...one, comparison: { ...one.comparison, answer: 'unknown' }, doubt };
}

/** Returns why some knee of these runs is only a lower bound. Older runs record only `limit`. */
export function findKneeLimitOfRuns(runs: readonly MeasuredRun[]): KneeLimit | undefined {
  return runs
    .map(
      ({ kneeLimitedBy, limit }) => kneeLimitedBy ?? (limit === 'connections' ? limit : undefined),
    )
    .find((limit) => limit !== undefined);
}

/**
 * A variant whose knee is a lower bound can win, but it can neither lose nor tie.
 *
 * @param limits - why the knee of each variant is a lower bound
 */
export function doubtLowerBounds(
  one: MetricComparison,
  limits: readonly (KneeLimit | undefined)[],
): MetricComparison {
  const suspects = { greater: [0], less: [1], same: [0, 1], unknown: [] }[one.comparison.answer];
  for (const variant of suspects) {
    const limitedBy = limits[variant];
    if (limitedBy !== undefined) return withDoubt(one, { type: 'lower-bound', variant, limitedBy });
  }
  return one;
}

/** A throughput is a count, so each of two runs may be off by one operation. */
export function findCountRounding(
  runs: readonly MeasuredRun[],
  { name, unit }: MetricDefinition,
): number | undefined {
  if (unit !== 'perSecond') return undefined;
  const counts = runs.flatMap(({ values, coverage }) =>
    coverage === undefined ? [] : (values[name] ?? Infinity) * coverage.measuredSeconds,
  );
  return 2 / Math.max(1, Math.min(...counts));
}

/** The comparison of a secondary metric, which does not decide the result. */
export interface SecondaryMetricComparison extends MetricComparison {
  /** Whether the difference is significant after the correction for multiple metrics. */
  readonly isSignificant: boolean;
  /** False if no difference, however large, could have been significant with so few pairs. */
  readonly hasEnoughPairs: boolean;
}

export interface MetricComparisonSet {
  readonly primary: MetricComparison;
  readonly others: readonly SecondaryMetricComparison[];
  readonly disturbed: readonly DisturbedRun[];
}

/** A run whose value of the primary metric makes its pair an outlier. */
export interface DisturbedRun {
  readonly run: MeasuredRun;
  readonly value: number;
}

/**
 * Compares all metrics. The first one decides the result. The others share their error rate
 * (Bonferroni), because one of many metrics would otherwise differ by chance.
 */
export function compareRuns(
  runs: readonly MeasuredRun[],
  [metric, ...others]: readonly [MetricDefinition, ...MetricDefinition[]],
  precision: number,
): MetricComparisonSet {
  const primary = compareMetric(runs, metric, { precision, alpha: SIGNIFICANCE_LEVEL });
  const alpha = SIGNIFICANCE_LEVEL / others.length;
  return {
    primary,
    others: others.map((one) => asSecondary(compareMetric(runs, one, { precision, alpha }))),
    disturbed: findDisturbedRuns(runs, primary),
  };
}

export function asSecondary(one: MetricComparison): SecondaryMetricComparison {
  const { low, high } = one.comparison;
  const hasEnoughPairs = low !== null && high !== null;
  return {
    ...one,
    hasEnoughPairs,
    isSignificant: hasEnoughPairs && one.doubt === undefined && (low > 1 || high < 1),
  };
}

/** Returns the values of a metric in the runs that have one. */
export function metricValues(
  runs: readonly MeasuredRun[],
  { name }: MetricDefinition,
): readonly number[] {
  return runs.flatMap(({ values }) => values[name] ?? []);
}

function compareMetric(
  runs: readonly MeasuredRun[],
  metric: MetricDefinition,
  options: { readonly precision: number; readonly alpha: number },
): MetricComparison {
  const { resolution } = metric;
  const pairs = collectMetricPairs(runs, metric);
  const rounding = findCountRounding(runs, metric);
  const settings = { ...options, resolution, rounding, floor: metricFloor(metric) };
  const compared = summarizeMetric(runs, metric, comparePairs(pairs, settings));
  if (!isKneeMetric(metric)) return compared;
  return doubtLowerBounds(
    compared,
    [0, 1].map((i) => findKneeLimitOfRuns(runsOfVariant(runs, i))),
  );
}

export function summarizeMetric(
  runs: readonly MeasuredRun[],
  metric: MetricDefinition,
  comparison: PairedComparisonResult,
): MetricComparison {
  const [base = [], other = []] = [0, 1].map((i) => metricValues(runsOfVariant(runs, i), metric));
  return {
    metric,
    medians: [median(base), median(other)],
    ...estimateValues(metric, [{ values: base }, { values: other, ratio: comparison.ratio }]),
    comparison,
  };
}

/** In each outlier pair, blames the run that is further from the median of its variant. */
function findDisturbedRuns(
  runs: readonly MeasuredRun[],
  { metric, medians }: MetricComparison,
): readonly DisturbedRun[] {
  // Counts are small integers, whose ratios jump.
  if (metric.unit === 'count') return [];
  const floor = metricFloor(metric);
  const distance = (value: number, typical: number | null): number =>
    Math.abs(Math.log(Math.max(value, floor) / Math.max(typical ?? 0, floor)));
  return findOutlierPairs(collectMetricPairs(runs, metric), floor).map((pair) =>
    distance(pair.base, medians[0]) > distance(pair.other, medians[1])
      ? { run: pair.runs[0], value: pair.base }
      : { run: pair.runs[1], value: pair.other },
  );
}

function collectMetricPairs(
  runs: readonly MeasuredRun[],
  { name }: MetricDefinition,
): readonly (MeasurementPair & { readonly runs: readonly [MeasuredRun, MeasuredRun] })[] {
  return [...Map.groupBy(runs, ({ pair }) => pair).values()].flatMap((both) => {
    const [first, second] = [runsOfVariant(both, 0)[0], runsOfVariant(both, 1)[0]];
    if (first === undefined || second === undefined) return [];
    const [base, other] = [first.values[name], second.values[name]];
    return typeof base === 'number' && typeof other === 'number'
      ? [{ base, other, runs: [first, second] as const }]
      : [];
  });
}
