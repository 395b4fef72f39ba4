import type { OperationCounts } from '../../analysis/statistics/operation-counts.ts';
import {
  hasMetricValues,
  type MeasuredRun,
  median,
  runsOfVariant,
} from '../compare/comparison-report.ts';
import {
  type ViolationCounts,
  countViolations,
  findDisqualifyingReason,
} from '../compare/correctness.ts';
import { sumOperations } from '../compare/error-rate.ts';
import type { MetricDefinition } from '../compare/metrics.ts';
import type { NamedRunArgs } from '../compare/variants.ts';

export interface MedianAndRange {
  /** The median, or the mean for counts, because most counts are 0. */
  readonly middle: number;
  readonly min: number;
  readonly max: number;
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
  readonly operations: OperationCounts | null;
  /** Why the combination cannot be Pareto-optimal; null if it can. */
  readonly disqualified: string | null;
  /** Whether the combination is Pareto-optimal among those with the same load. */
  readonly isBest: boolean;
}

/** Matches the options of `gong run` that change the load rather than the store's configuration. */
const LOAD_OPTION_PATTERN =
  /^--(nemesis|nemesis-interval|schedule|rate|duration|concurrency|workload|key-ops|values|read-from)\b/;

export function buildCombinationLabels(choices: readonly NamedRunArgs[]): CombinationLabels {
  const loads = choices.filter(({ words }) => words.some((arg) => LOAD_OPTION_PATTERN.test(arg)));
  const named = (some: readonly NamedRunArgs[]): string => some.map(({ name }) => name).join(' ');
  const settings = choices.filter((choice) => !loads.includes(choice));
  return { name: named(choices), settings: named(settings), load: named(loads) };
}

/** @param runs - the `variant` of each run is the index of its combination */
export function buildCombinationReports(
  combinations: readonly CombinationLabels[],
  runs: readonly MeasuredRun[],
  metrics: readonly MetricDefinition[],
): readonly CombinationReport[] {
  const runsOf = combinations.map((_, variant) => runsOfVariant(runs, variant));
  const all = combinations.map((one, variant) => {
    const combinationRuns = runsOf[variant] ?? [];
    const rivals = runsOf.filter((_, i) => i !== variant && combinations[i]?.load === one.load);
    return {
      ...one,
      correctness: countViolations(combinationRuns, variant),
      failed: combinationRuns.filter((run) => !hasMetricValues(run)).length,
      spreads: metrics.map((metric) => computeMedianAndRange(combinationRuns, metric)),
      operations: sumOperations(combinationRuns),
      disqualified: findDisqualifyingReason(combinationRuns, rivals.filter(hasNoViolation)) ?? null,
      isBest: false,
    };
  });
  const byLoad = Map.groupBy(all, ({ load }) => load);
  const best = new Set(byLoad.values().flatMap((alike) => findParetoOptimal(alike, metrics)));
  return all.map((one) => ({ ...one, isBest: best.has(one) }));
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
    ({ spreads }) => metricIndexes.map((metricIndex) => spreads[metricIndex]?.middle ?? null),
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
 */
export function findParetoFront<T>(
  items: readonly T[],
  getCosts: (item: T) => readonly (number | null)[],
): readonly T[] {
  const known = items.flatMap((item) => {
    const costs = getCosts(item);
    return costs.every((cost) => cost !== null) ? [{ item, costs }] : [];
  });
  return known
    .filter(({ costs }) => !known.some((other) => paretoDominates(other.costs, costs)))
    .map(({ item }) => item);
}

function paretoDominates(a: readonly number[], b: readonly number[]): boolean {
  const isNowhereWorse = a.every((figure, i) => figure <= (b[i] ?? Infinity));
  return isNowhereWorse && a.some((figure, i) => figure < (b[i] ?? -Infinity));
}
