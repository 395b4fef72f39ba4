import type { AnomalyKind } from '../../contracts/anomaly.ts';
import {
  type PairedComparisonResult,
  comparePairs,
  type MeasurementPair,
  computePairedPValue,
  smallestPValue,
} from '../../analysis/statistics/comparison.ts';
import { adjustHolm } from '../../analysis/statistics/holm.ts';
import type { OperationCounts } from '../../analysis/statistics/operation-counts.ts';
import { type MetricDefinition, metricFloor } from './metrics.ts';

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
  readonly operations?: OperationCounts | null;
  readonly program?: string | null;
}

export function runsOfVariant(runs: readonly MeasuredRun[], variant: number): MeasuredRun[] {
  return runs.filter((run) => run.variant === variant);
}

/** Returns whether the run completed. Only completed runs have metric values. */
export function hasMetricValues({ values }: MeasuredRun): boolean {
  return Object.keys(values).length > 0;
}

export function listTestedPrograms(runs: readonly MeasuredRun[]): readonly string[] {
  return [...new Set(runs.flatMap(({ program }) => program ?? []))];
}

export interface MetricComparison {
  readonly metric: MetricDefinition;
  /** The median over the runs of each variant; null if no run has a value. */
  readonly medians: readonly [number | null, number | null];
  readonly comparison: PairedComparisonResult;
}

/** The comparison of a secondary metric, which does not decide the result. */
export interface SecondaryMetricComparison extends MetricComparison {
  /** Whether the difference is significant after the Holm correction for multiple metrics. */
  readonly isSignificant: boolean;
  /** False if no difference, however large, could have been significant with so few pairs. */
  readonly hasEnoughPairs: boolean;
}

export interface MetricComparisonSet {
  readonly primary: MetricComparison;
  readonly others: readonly SecondaryMetricComparison[];
}

const SIGNIFICANCE_LEVEL = 0.05;

/**
 * Compares all metrics. The first one decides the result. The others get a Holm correction, because
 * one of many metrics would otherwise differ by chance.
 */
export function compareRuns(
  runs: readonly MeasuredRun[],
  metrics: readonly [MetricDefinition, ...MetricDefinition[]],
  precision: number,
): MetricComparisonSet {
  const [primary, ...others] = metrics;
  const pairs = others.map((metric) => collectMetricPairs(runs, metric));
  const pValues = others.map((metric, i) =>
    computePairedPValue(pairs[i] ?? [], { floor: metricFloor(metric) }),
  );
  const isSignificant = (all: readonly number[], i: number): boolean =>
    (adjustHolm(all)[i] ?? 1) < SIGNIFICANCE_LEVEL;
  return {
    primary: compareMetric(runs, primary, precision),
    others: others.map((metric, i) => ({
      ...compareMetric(runs, metric, precision),
      isSignificant: isSignificant(pValues, i),
      hasEnoughPairs: isSignificant(pValues.with(i, smallestPValue(pairs[i]?.length ?? 0)), i),
    })),
  };
}

function compareMetric(
  runs: readonly MeasuredRun[],
  metric: MetricDefinition,
  precision: number,
): MetricComparison {
  const valuesOf = (variant: number): readonly number[] =>
    runsOfVariant(runs, variant).flatMap((run) => run.values[metric.name] ?? []);
  const options = { precision, alpha: SIGNIFICANCE_LEVEL, floor: metricFloor(metric) };
  return {
    metric,
    medians: [median(valuesOf(0)), median(valuesOf(1))],
    comparison: comparePairs(collectMetricPairs(runs, metric), options),
  };
}

function collectMetricPairs(
  runs: readonly MeasuredRun[],
  { name }: MetricDefinition,
): readonly MeasurementPair[] {
  const numbers = [...new Set(runs.map(({ pair }) => pair))];
  return numbers.flatMap((number) => {
    const [base, other] = [0, 1].map(
      (variant) =>
        runs.find((run) => run.pair === number && run.variant === variant)?.values[name] ?? null,
    );
    return typeof base === 'number' && typeof other === 'number' ? [{ base, other }] : [];
  });
}

export function median(values: readonly number[]): number | null {
  const sorted = values.toSorted((a, b) => a - b);
  const [low, high] = [sorted[(sorted.length - 1) >> 1], sorted[sorted.length >> 1]];
  return low === undefined || high === undefined ? null : (low + high) / 2;
}
