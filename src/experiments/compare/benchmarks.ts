import {
  groupMeasurements,
  type MeasurementGroup,
} from '../../analysis/statistics/bench-summary.ts';
import { compareSamples, SIGNIFICANCE_LEVEL } from '../../analysis/statistics/comparison.ts';
import { type OperationCounts, sumCounts } from '../../analysis/statistics/operation-counts.ts';
import { ANY_OPERATION_WILDCARD } from '../../analysis/thresholds/threshold.ts';
import { defined } from '../../lib/assert.ts';
import { EXIT } from '../../lib/exit-codes.ts';
import { usageError } from '../../lib/failure-message.ts';
import { shellQuote } from '../../lib/text.ts';
import { readRunRecord } from '../../report/index.ts';
import { runPaths } from '../../results/paths.ts';
import { formatProgram } from '../../results/program.ts';
import { type BenchJson, readBenchJson } from '../bench/document.ts';
import {
  type BenchMetric,
  listMetricSubjects,
  measureOnce,
  selectFunction,
} from '../bench/thresholds.ts';
import { summarizeRun } from '../outcome/summarize-run.ts';
import { classifyComparison, type ComparisonVerdict } from './answer.ts';
import {
  asSecondary,
  doubtLowerBounds,
  type MeasuredRun,
  type MetricComparison,
  type MetricComparisonSet,
  metricValues,
  runsOfVariant,
  summarizeMetric,
} from './comparison-report.ts';
import { failsMoreOften } from './error-rate.ts';
import type { StopReason } from './result.ts';
import { measureCoverage } from './coverage.ts';
import { parseBenchMetric } from './load-metrics.ts';
import { readPromise } from './promises.ts';
import {
  medianLatencyOf,
  type MetricDefinition,
  metricFloor,
  toComparedMetric,
} from './metrics.ts';
import { describeRunLoad } from './load-text.ts';

const f = ANY_OPERATION_WILDCARD;
const THROUGHPUT: BenchMetric = { type: 'rate', f };
const MEDIAN: BenchMetric = { type: 'latency', statistic: 'p50', f };
const P99: BenchMetric = { type: 'latency', statistic: 'p99', f };
/** Of several measurements, the one whose answer comes first decides. */
const ANSWERS_BY_PRECEDENCE: readonly ComparisonVerdict[] = [
  'worse',
  'cannot tell',
  'better',
  'no difference',
];

/** A histogram has three significant digits. */
const LATENCY_ROUNDING = 0.01;

const NO_INTERVAL = { low: null, high: null, answer: 'unknown', isDone: false } as const;

interface Repetition extends MeasuredRun {
  readonly countsByLoad: ReadonlyMap<string, OperationCounts | undefined>;
}

interface StoredBench {
  readonly directory: string;
  readonly json: BenchJson;
  readonly groups: readonly MeasurementGroup[];
}

/** One metric of one load. */
interface LoadMetric {
  readonly load: string;
  readonly metric: BenchMetric;
  readonly definition: MetricDefinition;
  readonly isDeciding: boolean;
}

export interface BenchmarkComparison {
  readonly runs: readonly MeasuredRun[];
  readonly report: MetricComparisonSet;
  readonly ending: StopReason;
  /** The commits of each side. */
  readonly commits: readonly (readonly string[])[];
}

/**
 * Compares two sets of benchmarks. Their repetitions are independent samples, not pairs. The loads
 * share the error rate (Bonferroni), and the worst of them decides.
 *
 * @param options.isForced - whether to skip the loads that only one side has
 */
export async function compareBenchmarks(
  directories: readonly [readonly string[], readonly string[]],
  options: {
    readonly metric: string | undefined;
    readonly precision: number;
    readonly isForced: boolean;
  },
): Promise<BenchmarkComparison> {
  const sides = await Promise.all(directories.map(readSide));
  const [base = [], other = []] = sides.map((side) => side.flatMap(({ groups }) => groups));
  const isIn = (groups: readonly MeasurementGroup[]) => (one: MeasurementGroup) =>
    groups.some(({ name }) => name === one.name);
  const all = options.isForced ? base.filter(isIn(other)) : [...base, ...other];
  const metrics = selectLoadMetrics(
    [...new Map(all.map((one) => [one.name, one])).values()],
    options.metric,
  );
  const repetitions: Repetition[] = [];
  for (const [variant, side] of sides.entries()) {
    const rows = (await Promise.all(side.map((bench) => listRepetitions(bench, metrics)))).flat();
    repetitions.push(...rows.map((row, i) => ({ ...row, variant, pair: i + 1 })));
  }
  // The many operations of a fast load must not dilute the errors of a slow one.
  const errorsOf = metrics
    .map(({ load }) => load)
    .find((load) => {
      const counted = withCountsOf(repetitions, load);
      return failsMoreOften(runsOfVariant(counted, 1), runsOfVariant(counted, 0));
    });
  const runs = withCountsOf(repetitions, errorsOf);
  const loads = metrics.filter(({ isDeciding }) => isDeciding).length;
  const compared = metrics.map((ofLoad) => {
    const { definition: metric, isDeciding } = ofLoad;
    const groups = [base, other].map((side) => side.filter(({ name }) => name === ofLoad.load));
    const [first = [], second = []] = [0, 1].map((i) =>
      metricValues(runsOfVariant(runs, i), metric),
    );
    const alpha = SIGNIFICANCE_LEVEL / (isDeciding ? loads : metrics.length - loads);
    const rounding = findRounding(ofLoad.metric, groups.flat());
    const settings = { precision: options.precision, alpha, rounding, floor: metricFloor(metric) };
    const comparison = compareSamples(first, second, settings);
    // A repetition lacks a value because it failed, so the others are not a random sample.
    const isComplete = first.length + second.length === runs.length;
    const one = summarizeMetric(
      runs,
      metric,
      isComplete ? comparison : { ...comparison, ...NO_INTERVAL },
    );
    const limits = groups.map(
      (side) => side.flatMap(({ knees }) => knees.flatMap(({ limitedBy }) => limitedBy ?? []))[0],
    );
    return ofLoad.metric.type === 'rate' ? doubtLowerBounds(one, limits) : one;
  });
  const deciding = compared.filter((_, i) => metrics[i]?.isDeciding);
  const primary = defined(deciding.toSorted(compareSeverity)[0], 'no metric decides');
  const others = compared.filter((one) => one !== primary).map(asSecondary);
  const commits = sides.map((side) => [...new Set(side.flatMap(({ json }) => json.commit ?? []))]);
  const limited = [...base, ...other].filter((group) =>
    group.repetitions.some((one) => one?.limit.type === 'generator'),
  );
  const generatorLimited = [...new Set(limited.map(({ name }) => name))];
  return {
    runs,
    report: { primary, others, disturbed: [] },
    ending: {
      type: 'benchmarks',
      loads,
      errorsOf,
      ...(limited.length > 0 && { generatorLimited }),
    },
    commits,
  };
}

/** Returns the share by which two equal values may differ; undefined for a share of the operations. */
function findRounding(
  metric: BenchMetric,
  groups: readonly MeasurementGroup[],
): number | undefined {
  if (metric.type !== 'rate') return metric.type === 'latency' ? LATENCY_ROUNDING : undefined;
  const steps = groups.flatMap(({ knees }) =>
    knees.map(({ keptPerSecond: kept, brokenPerSecond: broken }) =>
      kept && broken ? broken / kept - 1 : 0,
    ),
  );
  const counts = groups
    .flatMap(({ repetitions }) =>
      repetitions.flatMap((one) => (one && selectFunction(one, metric.f)) ?? []),
    )
    .map(({ perSecond, seconds }) => perSecond * seconds);
  // Each side may be off by one operation.
  return Math.max(2 / Math.max(1, Math.min(...counts)), ...steps);
}

function compareSeverity(a: MetricComparison, b: MetricComparison): number {
  const rank = (one: MetricComparison): number =>
    ANSWERS_BY_PRECEDENCE.indexOf(classifyComparison(one));
  const size = ({ comparison }: MetricComparison): number =>
    Math.abs(Math.log(comparison.ratio ?? 1));
  return rank(a) - rank(b) || size(b) - size(a);
}

/** Counts the operations of one load, or by default those of all loads. */
function withCountsOf(
  repetitions: readonly Repetition[],
  load: string | undefined,
): readonly MeasuredRun[] {
  return repetitions.map(({ countsByLoad, ...run }) => ({
    ...run,
    operations: sumCounts(
      [...countsByLoad].flatMap(([name, counts]) => (name === (load ?? name) && counts) || []),
    ),
  }));
}

/** Reads each benchmark once. Two merges of the same shards, or two copies, are one sample. */
async function readSide(directories: readonly string[]): Promise<readonly StoredBench[]> {
  const byStart = new Map<number | string, StoredBench>();
  for (const directory of directories) {
    const json = await readBenchJson(runPaths(directory));
    if (json.shard && json.shard.count > 1) {
      throw usageError({
        code: 'GONG-E350',
        what: `${directory} is only one shard of a benchmark`,
        why: 'the shards of a benchmark are parts of one load, not repetitions',
        fix: 'add the shards with gong merge, and compare the merged results',
      });
    }
    const start = json.figures[0]?.series?.startMs ?? directory;
    byStart.set(start, { directory, json, groups: groupMeasurements(json) });
  }
  return [...byStart.values()];
}

/** By default, the median latency decides at a fixed rate, and the throughput otherwise. */
function selectLoadMetrics(
  groups: readonly MeasurementGroup[],
  named: string | undefined,
): readonly LoadMetric[] {
  if (groups.length === 0) {
    throw usageError({
      code: 'GONG-E350',
      what: 'these benchmarks are not comparable',
      why: 'they have no measurement in common',
      fix: 'repeat both with the same --operations, --connections and --rate',
    });
  }
  const chosen = named === undefined ? undefined : requireBenchMetric(named, groups);
  // As in a threshold, the name of an operation does not also select the functions of that name.
  const isWhole = chosen?.f === f || groups.some(({ operation }) => operation === chosen?.f);
  return groups.flatMap((group) => {
    const standard = group.hasFixedRate ? MEDIAN : THROUGHPUT;
    const functions = listFunctions(group);
    const deciding = (chosen === undefined ? [standard] : [chosen]).flatMap((metric) => {
      if (metric.f === f || metric.f === group.operation) return { ...metric, f };
      const own = functions.find((one) => [one, `${group.operation}.${one}`].includes(metric.f));
      return isWhole || own === undefined ? [] : { ...metric, f: own };
    });
    const medians = (functions.length > 1 ? functions : []).map((one): BenchMetric => ({
      ...MEDIAN,
      f: one,
    }));
    const byName = Map.groupBy(
      [...deciding, THROUGHPUT, MEDIAN, P99, ...medians],
      (one) => toComparedMetric(one).name,
    );
    return Array.from(byName.values(), ([metric = standard]) => {
      const { name, title, ...rest } = medians.includes(metric)
        ? medianLatencyOf(metric.f)
        : toComparedMetric(metric);
      const definition = {
        ...rest,
        name: `${name}: ${group.name}`,
        title: `${title} (${group.name})`,
        ofLoad: { load: group.name, title },
      };
      return { load: group.name, metric, definition, isDeciding: deciding.includes(metric) };
    });
  });
}

function listFunctions({ repetitions }: MeasurementGroup): readonly string[] {
  return [...new Set(repetitions.flatMap((one) => Object.keys(one?.functions ?? {})))];
}

function requireBenchMetric(text: string, groups: readonly MeasurementGroup[]): BenchMetric {
  const subjects = listMetricSubjects(groups.map((one) => [one.operation, listFunctions(one)]));
  const metric = parseBenchMetric(text, subjects);
  if (metric !== undefined) return metric;
  const [example] = [...groups.flatMap(listFunctions), ...subjects];
  throw usageError({
    code: 'GONG-E344',
    what: `unknown --metric ${text}`,
    why: `benchmarks have the latency metrics, rate, ok and errors; the operations are ${subjects.join(', ')}`,
    fix: `for example --metric p99, --metric ${shellQuote(`p50(${example})`)} or --metric rate`,
  });
}

/** Returns one run for each repetition. The earlier ones have passed, or there would be no later one. */
async function listRepetitions(
  { directory, json, groups }: StoredBench,
  metrics: readonly LoadMetric[],
): Promise<readonly Omit<Repetition, 'variant' | 'pair'>[]> {
  const record = await readRunRecord(directory);
  // A broken threshold judges the figures of a benchmark, but does not make them invalid.
  const exit = json.exit === EXIT.thresholdBroken ? EXIT.pass : json.exit;
  const { why = null } = await summarizeRun(record, {
    honorsPromise: exit !== EXIT.violation,
    exit,
  });
  const count = Math.max(1, ...groups.map(({ repetitions }) => repetitions.length));
  return Array.from({ length: count }, (_, i) => {
    const isLast = i === count - 1;
    const values = metrics.flatMap(({ load, metric, definition }) => {
      const whole = groups.find(({ name }) => name === load)?.repetitions[i];
      const one = whole && selectFunction(whole, metric.f);
      const hasValue = one !== undefined && (metric.type !== 'latency' || one.latency.count > 0);
      return hasValue ? [[definition.name, measureOnce(metric, one)] as const] : [];
    });
    const valid = isLast ? json.verdict?.valid : true;
    return {
      seed: json.seed,
      directory,
      startedAt: record.manifest?.startedAt ?? null,
      exit: isLast ? exit : EXIT.pass,
      kept: typeof valid === 'boolean' ? valid || exit !== EXIT.violation : null,
      values: Object.fromEntries(values),
      why: isLast && exit !== EXIT.pass ? why : null,
      countsByLoad: new Map(groups.map(({ name, repetitions }) => [name, repetitions[i]])),
      setup: record.manifest && describeRunLoad(record.manifest),
      kneeLimitedBy: groups.flatMap(({ knees }) => knees[i]?.limitedBy ?? [])[0],
      promise: readPromise(record.manifest),
      coverage: measureCoverage(record.manifest, {
        figures: json.figures.filter(({ repetition = 1 }) => repetition === i + 1),
        knees: json.knees,
      }),
      program: formatProgram({ target: json.target, program: json.program ?? null }),
      ...(json.plantedBug !== null && { plantedBug: json.plantedBug }),
    };
  });
}
