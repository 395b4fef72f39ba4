import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Estimate, MeasurementSummary } from '../../analysis/statistics/bench-summary.ts';
import { LatencyHistogram } from '../../analysis/statistics/latency.ts';
import { describeLoad } from '../../analysis/statistics/load-measurement.ts';
import { writeAtomically, writeJson } from '../../results/atomic-file.ts';
import { makeDirectories } from '../../results/make-directories.ts';
import type { RunPaths } from '../../results/paths.ts';
import { makeFileWriteError } from '../../results/write-error.ts';
import { type BenchJson, formatBenchCsv, formatSeriesCsv, hasValidFigures } from './document.ts';

/** Writes `bench.json` and the files derived from it. @throws UserError (`infrastructure`, GONG-E041) */
export async function saveBenchResults(paths: RunPaths, json: BenchJson): Promise<void> {
  await writeJson(paths.benchJson, json);
  await writeAtomically(paths.benchCsv, formatBenchCsv(json));
  await writeAtomically(paths.benchSeriesCsv, formatSeriesCsv(json));
  await saveHistograms(paths.histogramsDir, json);
  // A trend must not record the figures of a store that was wrong, or of a part of the load.
  const isValid = hasValidFigures(json.exit) && !json.shard;
  if (!isValid) return;
  for (const [name, content] of Object.entries(buildExports(json)))
    await writeJson(join(paths.root, name), content);
}

/** Removes the files that state the result of a benchmark. This also works on a full disk. */
export async function removeBenchResults(paths: RunPaths): Promise<void> {
  const exports = Object.keys(buildExports({})).map((name) => join(paths.root, name));
  await Promise.allSettled([...exports, paths.benchPage, paths.benchJson].map((file) => rm(file)));
}

/** Writes one `.hgrm` file for each load, with the latencies of all its repetitions. */
async function saveHistograms(directory: string, { figures }: BenchJson): Promise<void> {
  try {
    await makeDirectories(directory);
  } catch (cause) {
    throw makeFileWriteError(directory, cause);
  }
  const loads = Map.groupBy(figures, describeLoad);
  for (const [name, repetitions] of loads) {
    const latency = new LatencyHistogram();
    for (const { histogram } of repetitions) latency.merge(LatencyHistogram.decode(histogram));
    const file = `${name.replace(/\/s$/, '-per-second').replaceAll(/[^\w.]+/g, '-')}.hgrm`;
    if (latency.count > 0) await writeAtomically(join(directory, file), latency.formatHgrm());
  }
}

/** Returns the content of each export file by its name. */
export function buildExports({
  summary = [],
}: Pick<BenchJson, 'summary'>): Readonly<Record<string, unknown>> {
  return {
    'bencher.json': Object.fromEntries(summary.map((one) => [one.name, toBencherMeasures(one)])),
    'github-throughput.json': summary.flatMap(({ name, perSecond, limit }) =>
      toGithubEntry({ name, limit }, 'ops/s', perSecond, 1),
    ),
    'github-latency.json': summary.flatMap(({ name, p50Ns, p99Ns, limit }) => [
      ...toGithubEntry({ name: `${name}, p50`, limit }, 'ms', p50Ns, 1e6),
      ...toGithubEntry({ name: `${name}, p99`, limit }, 'ms', p99Ns, 1e6),
    ]),
  };
}

/**
 * Bencher's built-in measures `throughput` and `latency` are in operations per second and nanoseconds.
 * The format has only numbers, so `generator-limited` is 1 or 0.
 */
function toBencherMeasures({ perSecond, p50Ns, p99Ns, limit }: MeasurementSummary): object {
  const limited = perSecond && { value: Number(limit === 'generator'), low: null, high: null };
  const measures = {
    throughput: perSecond,
    latency: p50Ns,
    'latency-p99': p99Ns,
    'generator-limited': limited,
  };
  return Object.fromEntries(
    Object.entries(measures).flatMap(([measure, estimate]) => {
      if (estimate === null) return [];
      const { value, low, high } = estimate;
      return [[measure, { value, ...(low !== null && { lower_value: low, upper_value: high }) }]];
    }),
  );
}

/** Returns an entry for the custom tools of github-action-benchmark, unless there is no value. */
function toGithubEntry(
  { name, limit = 'unknown' }: { name: string; limit: MeasurementSummary['limit'] },
  unit: string,
  estimate: Estimate | null,
  divisor: number,
): readonly object[] {
  if (estimate === null) return [];
  const scale = (value: number): number => Number((value / divisor).toFixed(3));
  const { value, low, high } = estimate;
  const range = low === null || high === null ? {} : { range: `${scale(low)} to ${scale(high)}` };
  return [{ name, unit, value: scale(value), ...range, extra: `limit: ${limit}` }];
}
