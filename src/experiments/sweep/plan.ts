import {
  chooseMethod,
  type MethodChoice,
  type MethodFlags,
  type ComparisonMethod,
} from '../compare/method.ts';
import type { MetricDefinition } from '../compare/metrics.ts';
import { buildCombinationLabels, findReferences } from './sweep-report.ts';
import {
  type PlannedSweepRun,
  selectShardRuns,
  planSweepRuns,
  listCombinations,
  countSweepRuns,
  type SweepDimension,
  dimensionOfSetting,
  type SweepMatrix,
} from './matrix.ts';
import { splitCommonAndVariedSettings } from '../compare/variants.ts';
import { formatDuration, MILLISECOND, SECOND } from '../../lib/duration.ts';
import { parseVariantOrThrow } from '../compare/plan.ts';
import { usageError } from '../../lib/failure-message.ts';
import { parseIntegerFlag, splitSetting } from '../../plan/flags/flag-values.ts';
import { digestInputs, type InputDigests } from './inputs.ts';
import {
  listSharedOptions,
  createRunTemplate,
  type VariantRunOptions,
  type SeriesCommandLine,
} from '../compare/series.ts';
import { optionsToArgs } from '../../lib/options/command-line.ts';
import { findMetricScope, type MetricScope, selectMetrics } from '../compare/select-metrics.ts';
import { loadFlagsToArgs } from '../compare/bench-load.ts';
import type { LoadFlags } from '../bench/load-flags.ts';
import { parseShardFlag, type Shard } from '../../lib/shard.ts';
import type { RunFlags } from '../../lib/options/values.ts';

/** A sweep with more runs is probably a mistake, or should be sharded. */
const SWEEP_RUNS_MAX = 1000;
/** The estimated time per run for starting the nodes and checking the history. */
const RUN_OVERHEAD_NS = 6 * SECOND;
/** A simultaneous run also includes a warm-up and a closed-loop turn. */
const SIMULTANEOUS_TIME_FACTOR = 1.3;
const KNEE_MEASUREMENTS_TYPICAL = 16;

/** The plan of a sweep. The same command line always yields the same plan. */
export interface SweepPlan
  extends
    SweepMatrix,
    MethodChoice,
    Pick<SweepDefinition, 'metric' | 'hasFaults' | 'pace' | 'showsLag'> {
  readonly sharedArgs: readonly string[];
  /** The run options of each combination, by its index. */
  readonly templates: readonly VariantRunOptions[];
  /** The index of the combination that each combination is compared with. */
  readonly references: readonly number[];
  readonly seed: string;
  readonly shard: Shard | undefined;
  /** The runs of this shard, in execution order. */
  readonly runs: readonly PlannedSweepRun[];
  readonly metrics: readonly MetricDefinition[];
  readonly runNs: number;
  readonly inputs: InputDigests;
}

/** The parsed options of `gong sweep`, including those inherited from `gong run`. */
export interface SweepFlags extends Omit<RunFlags, 'duration' | 'rate'>, MethodFlags, LoadFlags {
  readonly metric?: string;
  readonly variant: readonly string[];
  readonly repeat: string;
  readonly shard?: string;
  readonly force?: boolean;
  readonly fresh?: boolean;
}

/** @throws UserError (`usage`) if the sweep or the run options of any combination are invalid */
export async function planSweep(request: SeriesCommandLine<SweepFlags>): Promise<SweepPlan> {
  const { flags } = request;
  const repeat = parseIntegerFlag('--repeat', flags.repeat, { min: 1, max: 1000 });
  const shard = flags.shard === undefined ? undefined : parseShardFlag(flags.shard);
  const { common, dimensions } = parseSweepDimensions(flags);
  const matrix = { dimensions, repeat };
  const count = Math.ceil(countSweepRuns(matrix) / (shard?.count ?? 1));
  const shared = listSharedOptions(request, common);
  const sharedArgs = [...shared.flatMap(optionsToArgs), ...loadFlagsToArgs(flags)];
  if (count > SWEEP_RUNS_MAX && flags.force !== true) {
    const template = await createRunTemplate(request, shared);
    throw tooManyRunsError(count, count * (estimateLoadNs(template) + RUN_OVERHEAD_NS));
  }
  const templates: VariantRunOptions[] = [];
  for (const choices of listCombinations(dimensions)) {
    const args = choices.flatMap((choice) => choice.words);
    templates.push(await createRunTemplate(request, shared, args));
  }
  const references = findReferences(listCombinations(dimensions).map(buildCombinationLabels));
  const choice = chooseMethod(
    references.map((reference, i) => templates.filter((_, j) => j === reference || j === i)),
    flags,
  );
  const longestNs = templates.reduce((max, one) => Math.max(max, estimateLoadNs(one)), 0);
  const runNs =
    (choice.method === 'simultaneous' ? SIMULTANEOUS_TIME_FACTOR : 1) *
    (longestNs + RUN_OVERHEAD_NS);
  // A dry run needs no installed program.
  const inputs = await digestInputs(templates).catch((error: unknown) => {
    if (flags.dryRun === true) return {};
    throw error;
  });
  const seed = flags.seed ?? '1';
  const all = planSweepRuns(matrix, seed);
  const runs = shard === undefined ? all : selectShardRuns(all, shard);
  const scope = findMetricScope(templates, flags.metric);
  const { functions, ...stored } = scope;
  const metrics = selectMetrics(flags.metric, scope, scope.pace !== undefined);
  const metric =
    (flags.metric ?? scope.pace) === undefined ? undefined : { name: metrics[0].name, functions };
  return {
    ...matrix,
    ...choice,
    sharedArgs,
    templates,
    references,
    seed,
    shard,
    runs,
    ...stored,
    metric,
    metrics,
    runNs,
    inputs,
  };
}

/** The time of a load phase is unknown before the first run. */
function estimateLoadNs({ config, bench }: VariantRunOptions): number {
  if (bench === undefined) return config.durationNs;
  const { warmUpMs, measuredMs, knee } = bench.config;
  return (
    (warmUpMs + measuredMs * (knee === undefined ? 1 : KNEE_MEASUREMENTS_TYPICAL)) * MILLISECOND
  );
}

function parseSweepDimensions({ set, variant }: SweepFlags): {
  readonly common: readonly string[];
  readonly dimensions: readonly SweepDimension[];
} {
  const { common, varied } = splitCommonAndVariedSettings(set);
  const isVaried = (pair: string): boolean => pair.includes(',');
  const lists = common.filter(isVaried).map(splitSetting);
  const settings = [
    ...[...varied].map(([name, values]) => dimensionOfSetting(name, values)),
    ...lists.map(([name, values]) => dimensionOfSetting(name, [values])),
  ];
  const named = variant.map(parseVariantOrThrow);
  const dimensions = [
    ...settings,
    ...(named.length === 0 ? [] : [{ name: 'variant', choices: named }]),
  ];
  const single = dimensions.find(
    ({ choices }) => new Set(choices.map(({ name }) => name)).size < 2,
  );
  if (dimensions.length > 0 && single === undefined) {
    return { common: common.filter((pair) => !isVaried(pair)), dimensions };
  }
  throw usageError({
    code: 'GONG-E360',
    what:
      single === undefined ? 'gong sweep has nothing to vary' : `${single.name} has only one value`,
    why: 'a sweep needs at least two values in each dimension',
    fix: 'for example gong sweep --set raft.fsync=always,interval --set raft.batchDelay=0ms,2ms',
  });
}

function tooManyRunsError(count: number, ns: number): Error {
  const days = ns / (86_400 * SECOND);
  const time = days >= 1 ? `${days.toFixed(1)} days` : formatDuration(ns);
  return usageError({
    code: 'GONG-E362',
    what: `this sweep has ${count} runs and would take ${time}`,
    why: `a sweep runs every combination, and more than ${SWEEP_RUNS_MAX} runs are usually a mistake`,
    fix: 'use fewer values, split the sweep with --shard 1/N, or pass --force',
  });
}

export const SWEEP_SCHEMA_VERSION = 1;

/** The format of `sweep.json`. Shards of one sweep differ only in `shard` and `machine`. */
export interface SweepDefinition extends Omit<MetricScope, 'functions'> {
  readonly schema: typeof SWEEP_SCHEMA_VERSION;
  /** A hash of the arguments, dimensions, repetitions, seed and metric. */
  readonly id: string;
  readonly words: readonly string[];
  readonly dimensions: readonly SweepDimension[];
  readonly repeat: number;
  readonly seed: string;
  /** The value of `--metric`, and the operations of the workload that it may name. */
  readonly metric?: { readonly name: string; readonly functions: readonly string[] } | undefined;
  /** Absent in older sweeps, which are sequential. */
  readonly method?: ComparisonMethod | undefined;
  readonly shard: Shard | null;
  readonly machine: string;
  /** Absent if any stored run comes from a version of Gong that did not record its inputs. */
  readonly inputs?: InputDigests | undefined;
}
