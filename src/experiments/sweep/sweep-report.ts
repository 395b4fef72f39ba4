import { estimateCenter, intervalHalfWidth, median } from '../../analysis/statistics/center.ts';
import {
  type PairedComparisonResult,
  SIGNIFICANCE_LEVEL,
} from '../../analysis/statistics/comparison.ts';
import type { OperationCounts } from '../../analysis/statistics/operation-counts.ts';
import { flagOfOption } from '../../lib/options/command-line.ts';
import { listOptionsAffecting } from '../../lib/options/values.ts';
import {
  hasMetricValues,
  type MeasuredRun,
  metricValues,
  runsOfVariant,
} from '../compare/comparison-report.ts';
import {
  type ViolationCounts,
  countViolations,
  findDisqualifyingReason,
} from '../compare/correctness.ts';
import { sumOperations } from '../compare/error-rate.ts';
import type { MetricDefinition } from '../compare/metrics.ts';
import { findPromise, listWeakerPromises, type RunPromise } from '../compare/promises.ts';
import type { KneeLimit } from '../../analysis/statistics/load-measurement.ts';
import type { NamedRunArgs } from '../compare/variants.ts';
import { CombinationComparer } from './differences.ts';
import { includeFailedReferences, type SweepRun } from './sweep-run.ts';

export interface MedianAndRange {
  /** The median, or the mean for counts, because most counts are 0. */
  readonly middle: number;
  readonly min: number;
  readonly max: number;
}

/** The value that all tables and charts show. See `estimateValues`. */
export interface CombinationEstimate {
  readonly value: number | null;
  readonly isAbsolute: boolean;
  /** For the result of a search: its 95 % confidence interval, including the resolution. */
  readonly interval?: readonly [number, number] | undefined;
  /** Present if that result is only a lower bound. It then has no interval. */
  readonly limitedBy?: KneeLimit | undefined;
}

/** One choice from each dimension of a sweep. */
export interface CombinationLabels {
  readonly name: string;
  /** The names of the choices that configure the store. */
  readonly settings: string;
  /** The names of the choices that change the workload or the faults; may be empty. */
  readonly load: string;
}

export interface CombinationReport extends CombinationLabels {
  readonly correctness: ViolationCounts;
  readonly failed: number;
  /** One entry per metric; null if the metric was not measured. */
  readonly spreads: readonly (MedianAndRange | null)[];
  readonly estimates: readonly CombinationEstimate[];
  /** The position by the estimate of the deciding metric, from 1; null if disqualified or unmeasured. */
  readonly rank: number | null;
  readonly operations: OperationCounts | null;
  readonly promise?: RunPromise | undefined;
  /** Why the combination cannot be Pareto-optimal; null if it can. */
  readonly disqualified: string | null;
  /** Whether the estimates are Pareto-optimal among the combinations with the same load. */
  readonly isBest: boolean;
  /** Whether the deciding metric is significantly better than that of each such combination. */
  readonly isWinner: boolean;
  /** The name of the first combination with the same load; null for that combination. */
  readonly reference: string | null;
  /** One entry per metric: the ratio to the reference, with its bounds. Empty for a reference. */
  readonly ratios: readonly Pick<PairedComparisonResult, 'pairs' | 'ratio' | 'low' | 'high'>[];
}

/** The flags of `gong run` that change the load or the faults rather than the store's configuration. */
const LOAD_FLAGS: ReadonlySet<string> = new Set(
  [...listOptionsAffecting('load', 'faults'), 'readFrom']
    // A timeout is a setting of the clients that users tune.
    .filter((name) => name !== 'operationTimeout')
    .map((name) => flagOfOption(name)),
);
const isLoadFlag = (word: string): boolean => LOAD_FLAGS.has(word.replace(/=.*/s, ''));

export function buildCombinationLabels(choices: readonly NamedRunArgs[]): CombinationLabels {
  const loads = choices.filter(({ words }) => words.some(isLoadFlag));
  const named = (some: readonly NamedRunArgs[]): string => some.map(({ name }) => name).join(' ');
  const settings = choices.filter((choice) => !loads.includes(choice));
  return { name: named(choices), settings: named(settings), load: named(loads) };
}

/** Returns, for each combination, the index of the first combination with the same load. */
export function findReferences(combinations: readonly CombinationLabels[]): readonly number[] {
  return combinations.map((one) => combinations.findIndex(({ load }) => load === one.load));
}

/**
 * @param runs - the `variant` of each run is the index of its combination
 * @param metrics - the first one decides the winner
 */
export function buildCombinationReports(
  combinations: readonly CombinationLabels[],
  runs: readonly SweepRun[],
  metrics: readonly MetricDefinition[],
): readonly CombinationReport[] {
  const counted = includeFailedReferences(runs);
  const runsOf = combinations.map((_, variant) => runsOfVariant(counted, variant));
  const references = findReferences(combinations);
  const comparisons = references.filter((reference, i) => reference !== i).length;
  const listRivals = (variant: number): readonly number[] =>
    references.flatMap((reference, i) =>
      i !== variant && reference === references[variant] ? [i] : [],
    );
  const disqualifications = runsOf.map((own, variant) => {
    const rivals = listRivals(variant).map((i) => runsOf[i] ?? []);
    return findDisqualifyingReason(own, rivals.filter(hasNoViolation)) ?? null;
  });
  const isQualified = (variant: number): boolean => disqualifications[variant] === null;
  const estimates = estimateCombinations(references, runs, metrics);
  const costOf = (variant: number): number =>
    (estimates[variant]?.[0]?.value ?? NaN) * (metrics[0]?.isLowerBetter === true ? 1 : -1);
  const all = combinations.map((one, variant): CombinationReport => {
    const combinationRuns = runsOf[variant] ?? [];
    const reference = references[variant] ?? variant;
    const comparer = new CombinationComparer(runs, reference, comparisons);
    const rivals = listRivals(variant).filter(isQualified);
    return {
      ...one,
      correctness: countViolations(combinationRuns, variant),
      failed: combinationRuns.filter((run) => !hasMetricValues(run)).length,
      spreads: metrics.map((metric) => computeMedianAndRange(combinationRuns, metric)),
      estimates: estimates[variant] ?? [],
      rank:
        isQualified(variant) && !Number.isNaN(costOf(variant))
          ? 1 + rivals.filter((rival) => costOf(rival) < costOf(variant)).length
          : null,
      operations: sumOperations(combinationRuns),
      promise: findPromise(combinationRuns),
      disqualified: disqualifications[variant] ?? null,
      isBest: false,
      isWinner:
        metrics[0] !== undefined &&
        isQualified(variant) &&
        comparer.beatsAll(variant, rivals, metrics[0]),
      reference: reference === variant ? null : (combinations[reference]?.name ?? null),
      ratios: (reference === variant ? [] : metrics).map((metric) => {
        const { pairs, ratio, low, high } = comparer.compare(reference, variant, metric);
        return { pairs, ratio, low, high };
      }),
    };
  });
  const byLoad = Map.groupBy(all, ({ load }) => load);
  const best = new Set(byLoad.values().flatMap((alike) => findParetoOptimal(alike, metrics)));
  return all.map((one) => ({ ...one, isBest: best.has(one) }));
}

/** Returns the estimates by combination and metric. */
function estimateCombinations(
  references: readonly number[],
  runs: readonly SweepRun[],
  metrics: readonly MetricDefinition[],
): readonly (readonly CombinationEstimate[])[] {
  const all = references.map((): CombinationEstimate[] => []);
  for (const [reference, alike] of Map.groupBy(references.keys(), (i) => references[i] ?? i)) {
    const comparer = new CombinationComparer(runs, reference, 1);
    for (const metric of metrics) {
      const { estimates, isAbsolute } = comparer.estimate(alike, metric);
      for (const [i, variant] of alike.entries()) {
        const value = estimates[i] ?? null;
        const limitedBy = comparer.findLowerBoundCause(variant, metric);
        all[variant]?.push({
          value,
          isAbsolute,
          ...(limitedBy === undefined
            ? { interval: findSearchInterval(value, runsOfVariant(runs, variant), metric) }
            : { limitedBy }),
        });
      }
    }
  }
  return all;
}

function findSearchInterval(
  value: number | null,
  runs: readonly MeasuredRun[],
  metric: MetricDefinition,
): CombinationEstimate['interval'] {
  const values = metricValues(runs, metric);
  if (metric.resolution === undefined || value === null || values.includes(0)) return undefined;
  const width = intervalHalfWidth(estimateCenter(values.map(Math.log), true), SIGNIFICANCE_LEVEL);
  if (width === undefined) return undefined;
  return [value / Math.exp(width), value * Math.exp(width) * (1 + metric.resolution)];
}

/** A store that drops acknowledged writes has few errors, so it is no reference for error rates. */
function hasNoViolation(runs: readonly MeasuredRun[]): boolean {
  return runs.every(({ kept }) => kept !== false);
}

function findParetoOptimal(
  all: readonly CombinationReport[],
  metrics: readonly MetricDefinition[],
): readonly CombinationReport[] {
  const measured = all.filter(({ correctness, failed }) => correctness.runs > failed);
  // A single combination is not called optimal.
  if (measured.length < 2) return [];
  const metricIndexes = selectParetoMetrics(metrics)
    .map((metric) => metrics.indexOf(metric))
    .filter((metricIndex) => measured.some(({ spreads }) => spreads[metricIndex] !== null));
  return findParetoFront(
    measured.filter(({ disqualified }) => disqualified === null),
    ({ estimates }) => metricIndexes.map((metricIndex) => estimates[metricIndex]?.value ?? null),
    canDominate,
  );
}

/** Better figures outweigh neither a weaker promise nor a rate that is only a lower bound. */
export function canDominate(one: CombinationReport, other: CombinationReport): boolean {
  return (
    listWeakerPromises(one.promise, other.promise).length === 0 &&
    other.estimates[0]?.limitedBy === undefined
  );
}

/** With faults, unnecessary elections trade off against failover time and tail latency. */
const PARETO_METRICS = ['elections', 'leaderless', 'p99'] as const;

/** Returns the metrics that define the Pareto front. Lower is better in each. */
export function selectParetoMetrics(
  metrics: readonly MetricDefinition[],
): readonly MetricDefinition[] {
  return metrics.filter(({ name }) => PARETO_METRICS.some((one) => one === name));
}

function computeMedianAndRange(
  runs: readonly MeasuredRun[],
  { name, unit }: MetricDefinition,
): MedianAndRange | null {
  const values = runs.flatMap((run) => run.values[name] ?? []);
  const sum = values.reduce((all, value) => all + value, 0);
  const middle = unit === 'count' && values.length > 0 ? sum / values.length : median(values);
  return middle === null ? null : { middle, min: Math.min(...values), max: Math.max(...values) };
}

/**
 * Returns the Pareto front: the items that no other item dominates.
 *
 * @param getCosts - lower is better in each cost. An item with a null cost is excluded
 * @param isEligible - whether lower costs suffice for one item to dominate another
 */
export function findParetoFront<T>(
  items: readonly T[],
  getCosts: (item: T) => readonly (number | null)[],
  isEligible: (one: T, other: T) => boolean = () => true,
): readonly T[] {
  const known = items.flatMap((item) => {
    const costs = getCosts(item);
    return costs.every((cost) => cost !== null) ? [{ item, costs }] : [];
  });
  return known
    .filter(
      ({ item, costs }) =>
        !known.some((other) => paretoDominates(other.costs, costs) && isEligible(other.item, item)),
    )
    .map(({ item }) => item);
}

function paretoDominates(a: readonly number[], b: readonly number[]): boolean {
  const isNowhereWorse = a.every((figure, i) => figure <= (b[i] ?? Infinity));
  return isNowhereWorse && a.some((figure, i) => figure < (b[i] ?? -Infinity));
}
