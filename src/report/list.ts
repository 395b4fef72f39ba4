import { statSync } from 'node:fs';
import { open, readdir } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { ClusterEvent, RunOutcome } from '../results/cluster-log.ts';
import { type Manifest, readManifest } from '../results/manifest.ts';
import { type RunPaths, runPaths } from '../results/paths.ts';
import { SIM_SUITE_NAME } from '../results/run-dir.ts';
import { listWorkloadDirectories } from '../results/workloads.ts';
import { LatencyHistogram } from '../analysis/statistics/latency.ts';
import type { RunStatisticsSnapshot } from '../analysis/statistics/run-statistics.ts';
import { exitCodeName } from './text/exit.ts';
import { formatScheduledFaults, readRecordedOptions } from './command-line.ts';
import { BENCH_WORKLOAD_NAME, findFastestMeasurement, isUncheckedBench } from './bench.ts';
import { readBenchmark, readStatistics, readVerdict } from './documents.ts';
import { JSON_SCHEMA_VERSION, type ListedRun, type RunListJson } from './json.ts';
import type { RunResults } from './record.ts';
import { viewVerdict } from './verdicts/index.ts';
import { nameAppliedExcuse } from '../results/excuses.ts';

/** The outcome is the last line of the cluster log, so only its tail is read. */
const LOG_TAIL_BYTES = 256 * 1024;

/**
 * Lists the runs in a results directory, newest first. Other directories are skipped. A crashed or
 * corrupt run is listed with the fields that can be read.
 *
 * @param limit - the maximum number of runs to read
 */
export async function listRuns(resultsDir: string, limit: number): Promise<RunListJson> {
  const directories = await listRunDirectories(resultsDir);
  const runs: ListedRun[] = [];
  for (const directory of directories.slice(0, limit)) runs.push(await readListedRun(directory));
  return { schema: JSON_SCHEMA_VERSION, runs, total: directories.length };
}

/** Returns the `<suite>/<utc>-<seed>` directories of runs, newest first. */
export async function listRunDirectories(resultsDir: string): Promise<readonly string[]> {
  const all = await listResultDirectories(resultsDir);
  return all.filter((path) => basename(dirname(path)) !== SIM_SUITE_NAME && isRunDirectory(path));
}

/** Returns the directories that may hold a result of any kind, in descending order of their names. */
export async function listResultDirectories(resultsDir: string): Promise<readonly string[]> {
  const found: { readonly name: string; readonly path: string }[] = [];
  for (const suite of await listSubdirectories(resultsDir)) {
    for (const name of await listSubdirectories(join(resultsDir, suite))) {
      found.push({ name, path: join(resultsDir, suite, name) });
    }
  }
  const newest = found.toSorted((a, b) => (a.name < b.name ? 1 : a.name > b.name ? -1 : 0));
  return newest.map(({ path }) => path);
}

/** Lists subdirectories without links such as `latest`. An unreadable directory is empty. */
export async function listSubdirectories(path: string): Promise<readonly string[]> {
  const entries = await readdir(path, { withFileTypes: true }).catch(() => []);
  return entries.filter((entry) => entry.isDirectory()).map(({ name }) => name);
}

/** Every run directory contains at least one of these files. */
const RUN_MARKER_FILES = ((): readonly string[] => {
  const { manifest, history, cluster } = runPaths('');
  return [manifest, history, cluster];
})();

/**
 * The check is synchronous, because tens of thousands of promises would take seconds.
 *
 * @param markers - the files of which the caller needs at least one
 */
export function isRunDirectory(
  directory: string,
  markers: readonly string[] = RUN_MARKER_FILES,
): boolean {
  try {
    return markers.some(
      (name) => statSync(join(directory, name), { throwIfNoEntry: false })?.isFile() === true,
    );
  } catch {
    // The directory is not readable.
    return false;
  }
}

/** A listed run, with the documents from which it was made. */
export interface RunListing extends Pick<RunResults, 'verdict' | 'statistics' | 'outcome'> {
  readonly run: ListedRun;
  readonly manifest: Manifest | undefined;
}

export async function readListedRun(directory: string): Promise<ListedRun> {
  return (await readRunListing(directory)).run;
}

export async function readRunListing(directory: string): Promise<RunListing> {
  const paths = runPaths(directory);
  const manifest: Manifest | undefined = await readManifest(paths.manifest).catch(() => undefined);
  const verdict = (await readVerdict(paths)).document;
  const statistics = (await readStatistics(paths)).document;
  const outcome = await readRunOutcome(paths.cluster);
  const nemesis = manifest && (formatScheduledFaults(manifest) ?? manifest.config?.['nemesis']);
  const run: ListedRun = {
    directory,
    startedAt: manifest?.startedAt ?? null,
    valid: verdict?.valid ?? null,
    ...(verdict && viewVerdict(verdict).listed),
    completed: verdict?.completed ?? null,
    exit: outcome?.exit ?? null,
    meaning: formatRunOutcomeLabel(outcome),
    workload: manifest?.workload ?? null,
    target: manifest?.target ?? null,
    plantedBug: manifest?.plantedBug ?? null,
    nodes: manifest?.nodes ?? null,
    nemesis: typeof nemesis === 'string' ? nemesis : null,
    set: (manifest && readRecordedOptions(manifest).set) ?? [],
    ...(await readPerformance(paths, manifest, statistics)),
    durationNs: statistics === undefined ? null : statistics.endNs - statistics.startNs,
    seed: manifest?.seed ?? null,
    ...(manifest?.workloads && (await sumWorkloads(directory))),
  };
  return { run, manifest, verdict, statistics, outcome };
}

/** Returns the worst verdict and the total load of several workloads. */
async function sumWorkloads(root: string): Promise<Partial<ListedRun>> {
  const directories = (listWorkloadDirectories(root) ?? []).map(({ directory }) => directory);
  const runs = await Promise.all(directories.map(readListedRun));
  const stored = await Promise.all(directories.map((one) => readStatistics(runPaths(one))));
  const worst = ([false, null, 'unknown'] as const).flatMap((valid) =>
    runs.filter((one) => one.valid === valid),
  );
  // A verdict names one guarantee, so a pass names a weaker one if any workload has one.
  const shown =
    worst[0] ??
    runs.find(({ completed }) => completed === 0) ??
    runs.find((one) => one.isolation !== undefined) ??
    runs[0];
  if (shown === undefined) return {};
  const { valid, isolation, allow, completed, durationNs } = shown;
  const sum = (field: 'completed' | 'okPerSecond'): number =>
    runs.reduce((total, one) => total + (one[field] ?? 0), 0);
  return {
    valid,
    ...(isolation !== undefined && { isolation }),
    ...(allow && { allow }),
    completed: completed && sum('completed'),
    okPerSecond: durationNs && sum('okPerSecond'),
    p99Ns: okLatencyP99Ns({ rows: stored.flatMap(({ document }) => document?.rows ?? []) }),
    durationNs,
  };
}

/** The statistics of a benchmark describe its canary clients, so its fastest measurement is listed. */
async function readPerformance(
  paths: RunPaths,
  manifest: Manifest | undefined,
  statistics: RunStatisticsSnapshot | undefined,
): Promise<Pick<ListedRun, 'okPerSecond' | 'p99Ns'>> {
  if (manifest?.workload !== BENCH_WORKLOAD_NAME && !isUncheckedBench(manifest)) {
    const p99Ns = statistics === undefined ? null : okLatencyP99Ns(statistics);
    return { okPerSecond: statistics?.okPerSecond ?? null, p99Ns };
  }
  const { document } = await readBenchmark(paths);
  const fastest = document && findFastestMeasurement(document);
  return { okPerSecond: fastest?.perSecond?.value ?? null, p99Ns: fastest?.p99Ns?.value ?? null };
}

/** The `meaning` of an unfinished result in JSON output. */
export const UNFINISHED_MEANING = 'no end';

/** Formats the exit code of a listed result, as in `0 pass` or `unfinished`. */
export function formatListedExit({
  exit,
  meaning,
  valid,
}: Pick<ListedRun, 'exit' | 'meaning'> & Partial<Pick<ListedRun, 'valid'>>): string {
  if (valid === false && meaning === 'pass') return `${exit} documented`;
  if (exit !== null) return `${exit} ${meaning}`;
  return meaning === UNFINISHED_MEANING ? 'unfinished' : meaning;
}

function formatRunOutcomeLabel(outcome: RunOutcome | undefined): string {
  if (outcome === undefined) return UNFINISHED_MEANING;
  if (outcome.exit === 0 && nameAppliedExcuse(outcome) === 'known') return 'known';
  return exitCodeName(outcome.exit);
}

/** Merges the histograms, because quantiles cannot be averaged. */
export function okLatencyP99Ns({ rows }: Pick<RunStatisticsSnapshot, 'rows'>): number | null {
  const merged = new LatencyHistogram();
  try {
    for (const { outcome, histogram } of rows) {
      if (outcome === 'ok') merged.merge(LatencyHistogram.decode(histogram));
    }
  } catch {
    // A corrupt stats.json must not break the whole listing.
    return null;
  }
  return merged.count === 0 ? null : merged.quantileNs(0.99);
}

/** Returns the outcome in the last complete line of the cluster log, if there is one. */
async function readRunOutcome(path: string): Promise<RunOutcome | undefined> {
  try {
    await using file = await open(path);
    const { size } = await file.stat();
    const length = Math.min(size, LOG_TAIL_BYTES);
    const { buffer } = await file.read(Buffer.alloc(length), 0, length, size - length);
    const last = buffer.toString('utf8').split('\n').at(-2) ?? '';
    const event = JSON.parse(last) as ClusterEvent;
    return event.type === 'outcome' ? event : undefined;
  } catch {
    return undefined;
  }
}
