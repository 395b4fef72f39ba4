import type { OperationCounts } from '../../analysis/statistics/operation-counts.ts';
import {
  isMeasured,
  type MeasuredRun,
  median,
  runsOfVariant,
} from '../compare/comparison-report.ts';
import { type Correctness, correctnessOf } from '../compare/correctness.ts';
import { findDisqualification } from '../compare/disqualify.ts';
import { sumOperations } from '../compare/error-rate.ts';
import { frontOf } from './pareto.ts';
import type { ComparedMetric } from '../compare/metrics.ts';
import type { Variant } from '../compare/variants.ts';

/** What the runs of one combination measured of one metric. */
export interface Spread {
  /** The median; of counts the mean, because most of them are 0. */
  readonly middle: number;
  readonly min: number;
  readonly max: number;
}

/** One choice of each dimension. */
export interface Combination {
  readonly name: string;
  /** Those that set the store. */
  readonly settings: string;
  /** The choices in it that change what the store has to bear; empty where none does. */
  readonly load: string;
}

/** All runs of one combination of choices. */
export interface CombinationReport extends Combination {
  readonly correctness: Correctness;
  readonly failed: number;
  /** In the order of the metrics; null where nothing was measured. */
  readonly spreads: readonly (Spread | null)[];
  readonly operations: OperationCounts | null;
  /** Why it is never best; null if nothing speaks against it. */
  readonly disqualified: string | null;
  /** Nothing else beats it in what is weighed, among those with the same load. */
  readonly isBest: boolean;
}

/** Options of `gong run` that say what the store has to bear, and not how it is set. */
const LOAD =
  /^--(nemesis|nemesis-interval|schedule|rate|duration|concurrency|workload|key-ops|values|read-from)\b/;

export function combinationOf(choices: readonly Variant[]): Combination {
  const loads = choices.filter(({ words }) => words.some((word) => LOAD.test(word)));
  const named = (some: readonly Variant[]): string => some.map(({ name }) => name).join(' ');
  const settings = choices.filter((choice) => !loads.includes(choice));
  return { name: named(choices), settings: named(settings), load: named(loads) };
}

/** @param runs - whose `variant` is the position of their combination */
export function reportSweep(
  combinations: readonly Combination[],
  runs: readonly MeasuredRun[],
  metrics: readonly ComparedMetric[],
): readonly CombinationReport[] {
  const runsOf = combinations.map((_, variant) => runsOfVariant(runs, variant));
  const all = combinations.map((one, variant) => {
    const its = runsOf[variant] ?? [];
    const rivals = runsOf.filter((_, i) => i !== variant && combinations[i]?.load === one.load);
    return {
      ...one,
      correctness: correctnessOf(its, variant),
      failed: its.filter((run) => !isMeasured(run)).length,
      spreads: metrics.map((metric) => spreadOf(its, metric)),
      operations: sumOperations(its),
      disqualified: findDisqualification(its, rivals.filter(isSound)) ?? null,
      isBest: false,
    };
  });
  const loads = new Set(all.map(({ load }) => load));
  const best = new Set(
    [...loads].flatMap((load) =>
      bestOf(
        all.filter((one) => one.load === load),
        metrics,
      ),
    ),
  );
  return all.map((one) => ({ ...one, isBest: best.has(one) }));
}

/** A store that acknowledges writes and drops them has few errors, and is no yardstick for others. */
function isSound(runs: readonly MeasuredRun[]): boolean {
  return runs.every(({ kept }) => kept !== false);
}

function bestOf(
  all: readonly CombinationReport[],
  metrics: readonly ComparedMetric[],
): readonly CombinationReport[] {
  const measured = all.filter(({ correctness, failed }) => correctness.runs > failed);
  // What has no rival yet is no best.
  if (measured.length < 2) return [];
  const places = weighedIn(metrics)
    .map((metric) => metrics.indexOf(metric))
    .filter((place) => measured.some(({ spreads }) => spreads[place] !== null));
  return frontOf(
    measured.filter(({ disqualified }) => disqualified === null),
    ({ spreads }) => places.map((place) => spreads[place]?.middle ?? null),
  );
}

/** What speaks against each other: with faults patience against speed, without them only speed. */
const WEIGHED = ['elections', 'leaderless', 'p99'] as const;

/** The metrics in which combinations compete: lower is better in each. */
export function weighedIn(metrics: readonly ComparedMetric[]): readonly ComparedMetric[] {
  return metrics.filter(({ name }) => WEIGHED.some((one) => one === name));
}

function spreadOf(runs: readonly MeasuredRun[], { name, unit }: ComparedMetric): Spread | null {
  const values = runs.flatMap((run) => run.values[name] ?? []);
  const sum = values.reduce((all, value) => all + value, 0);
  const middle = unit === 'count' && values.length > 0 ? sum / values.length : median(values);
  return middle === null ? null : { middle, min: Math.min(...values), max: Math.max(...values) };
}
