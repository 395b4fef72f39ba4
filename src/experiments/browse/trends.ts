import {
  type Estimate,
  estimateOverRepetitions,
  groupMeasurements,
  type MeasurementGroup,
} from '../../analysis/statistics/bench-summary.ts';
import { compareSamples, SIGNIFICANCE_LEVEL } from '../../analysis/statistics/comparison.ts';
import type { LoadMeasurement } from '../../analysis/statistics/load-measurement.ts';
import { type Manifest, readManifest } from '../../results/manifest.ts';
import { runPaths } from '../../results/paths.ts';
import { hasValidFigures, readBenchJson } from '../bench/document.ts';

/** The default of `gong compare --precision`. A change that is certainly smaller is not marked. */
const PRECISION = 0.05;

/** These settings only select the measurements, judge them, or differ between any two runs. */
const IGNORED_SETTINGS: ReadonlySet<string> = new Set([
  'operations',
  'connections',
  'thresholds',
  'maxErrorRate',
  'budget',
  'keyPrefix',
  'basePort',
  'maxDisk',
  // A trend marks the change of the load instead.
  'loadVersion',
]);

/** A benchmark that counts for a trend. */
export interface TrendBenchmark {
  readonly directory: string;
  readonly startedAt: string;
  readonly commit: string | null;
  /** The version that the servers reported. One commit may be measured with several versions. */
  readonly version?: string | null | undefined;
  /** See `LOAD_VERSION`; 1 if absent. */
  readonly loadVersion?: number | undefined;
  /** Everything that must be equal in the benchmarks of one trend, by name. */
  readonly setup: Readonly<Record<string, string>>;
  readonly groups: readonly MeasurementGroup[];
}

/** The benchmarks of one setup by commit, oldest first. */
export interface Trend {
  readonly setup: TrendBenchmark['setup'];
  readonly commits: readonly TrendCommit[];
  readonly series: readonly TrendSeries[];
}

/** The newest benchmark of a commit. */
export type TrendCommit = Pick<TrendBenchmark, 'commit' | 'startedAt' | 'directory'>;

export type TrendMetric = 'throughput' | 'median latency';

export interface TrendSeries {
  /** The name of the measurement, such as `write, connections 16`. */
  readonly name: string;
  /** As in `gong compare`: the median latency at a fixed rate, and otherwise the throughput. */
  readonly metric: TrendMetric;
  readonly points: readonly TrendPoint[];
}

export interface TrendPoint extends Estimate {
  /** The index in `Trend.commits`. */
  readonly at: number;
  readonly samples: readonly number[];
  readonly regression?: Regression;
  readonly loadVersion: number;
}

/** A significant change for the worse. The ratio and its bounds are new value / old value. */
export interface Regression {
  /** The index of the latest earlier commit that has an interval. */
  readonly since: number;
  readonly ratio: number;
  readonly low: number;
  readonly high: number;
}

/** Returns undefined for a corrupt or failed benchmark, and for one shard of a larger load. */
export async function readTrendBenchmark(directory: string): Promise<TrendBenchmark | undefined> {
  try {
    const paths = runPaths(directory);
    const json = await readBenchJson(paths);
    if (!hasValidFigures(json.exit) || (json.shard?.count ?? 1) > 1) return undefined;
    const manifest = await readManifest(paths.manifest);
    // Two merges of the same shards, or two copies, have the same start and are one sample.
    const startMs = json.figures[0]?.series?.startMs;
    return {
      directory,
      startedAt: new Date(startMs ?? manifest.startedAt).toISOString(),
      commit: typeof json.commit === 'string' && json.commit !== '' ? json.commit : null,
      version: manifest.program?.version,
      loadVersion: json.loadVersion,
      setup: describeSetup(manifest),
      groups: groupMeasurements(json),
    };
  } catch {
    return undefined;
  }
}

/** The versions of the program and of Gong are left out, because a trend follows their changes. */
function describeSetup(manifest: Manifest): TrendBenchmark['setup'] {
  const { target, nodes, cluster, machine = null, platform, plantedBug = null, config } = manifest;
  const program = manifest.program?.name === target ? null : (manifest.program?.name ?? null);
  const all = Object.entries({
    ...config,
    // Older benchmarks have no such setting, and one worker.
    workers: config['workers'] === 1 ? null : (config['workers'] ?? null),
    target,
    program,
    nodes,
    cluster,
    machine,
    platform,
    plantedBug,
  });
  return Object.fromEntries(
    all
      .filter(([name, value]) => !IGNORED_SETTINGS.has(name) && value !== null)
      .map(
        ([name, value]) =>
          [name, typeof value === 'string' ? value : JSON.stringify(value)] as const,
      )
      .toSorted(([a], [b]) => a.localeCompare(b)),
  );
}

/** Returns the trend of each setup that has two or more commits, the most recently run first. */
export function buildTrends(benchmarks: readonly TrendBenchmark[]): readonly Trend[] {
  const newestFirst = benchmarks.toSorted((a, b) => b.startedAt.localeCompare(a.startedAt));
  const bySetup = Map.groupBy(newestFirst, ({ setup }) => JSON.stringify(setup));
  return Array.from(bySetup.values(), (own) => buildTrend(own.toReversed())).filter(
    ({ commits }) => commits.length > 1,
  );
}

function buildTrend(benchmarks: readonly TrendBenchmark[]): Trend {
  const distinct = new Map(benchmarks.map((one) => [one.startedAt, one])).values();
  // Without a clean commit, two benchmarks may have measured different code.
  const byCommit = Map.groupBy(distinct, (one) =>
    one.commit === null || one.commit.endsWith('-dirty')
      ? one
      : `${one.commit} ${one.version} ${one.loadVersion}`,
  );
  const pooled = [...byCommit.values()];
  const loads = new Map(benchmarks.flatMap(({ groups }) => groups).map((one) => [one.name, one]));
  const series = Array.from(loads.values(), (load): TrendSeries => {
    const metric = load.hasFixedRate ? 'median latency' : 'throughput';
    const points = pooled.flatMap((own, at) => {
      const groups = own.flatMap((one) => one.groups).filter(({ name }) => name === load.name);
      const repetitions = groups.flatMap((group) => group.repetitions);
      const valueOf = METRIC_VALUES[metric];
      const estimate =
        groups.length === 0 ? null : estimateOverRepetitions({ ...load, repetitions }, valueOf);
      const samples = repetitions.flatMap((one) => (one === undefined ? [] : [valueOf(one)]));
      const loadVersion = own[0]?.loadVersion ?? 1;
      return estimate === null ? [] : [{ ...estimate, at, samples, loadVersion }];
    });
    // The measurements of one commit share the error rate (Bonferroni).
    const alpha = SIGNIFICANCE_LEVEL / loads.size;
    return { name: load.name, metric, points: markRegressions(points, metric, alpha) };
  });
  return {
    setup: benchmarks[0]?.setup ?? {},
    commits: pooled.flatMap((own) => own.slice(-1)),
    series,
  };
}

const METRIC_VALUES: Readonly<Record<TrendMetric, (one: LoadMeasurement) => number>> = {
  throughput: ({ perSecond }) => perSecond,
  'median latency': ({ latency }) => latency.p50Ns,
};

function markRegressions(
  points: readonly TrendPoint[],
  metric: TrendMetric,
  alpha: number,
): readonly TrendPoint[] {
  return points.map((point, i) => {
    const base = points
      .slice(0, i)
      .findLast(({ low, loadVersion }) => low !== null && loadVersion === point.loadVersion);
    if (base === undefined || point.low === null) return point;
    const options = { precision: PRECISION, alpha };
    const { answer, ratio, low, high } = compareSamples(base.samples, point.samples, options);
    const isWorse = answer === (metric === 'throughput' ? 'less' : 'greater');
    if (!isWorse || ratio === null || low === null || high === null) return point;
    return { ...point, regression: { since: base.at, ratio, low, high } };
  });
}
