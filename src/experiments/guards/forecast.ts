import { diskReserveBytes } from '../../harness/disk-budget.ts';
import { SECOND } from '../../lib/duration.ts';
import { formatSize } from '../../lib/size.ts';
import { measureDiskUsage, readFileSystem } from '../../results/disk-use.ts';
import type { RunConfig } from '../../plan/run-config.ts';
import { needsOf } from '../../analysis/checks/table.ts';

/** The typical size of the two lines of an operation in the history. */
const HISTORY_BYTES_PER_OPERATION = { plain: 220, transaction: 390 };
/** The memory that a check of the whole history needs per byte of the file. */
const MEMORY_PER_HISTORY_BYTE = { permanentKeys: 1, balances: 3 };
/** The assumed rate of a closed loop, until the run has measured it. */
const CLOSED_LOOP_RATE_PER_SECOND = 10_000;
/** A smaller prediction is reported only if it does not fit. */
const NOTABLE_DISK_BYTES = 1024 ** 3;
/** The growth is measured from here on, because nodes allocate files when they start. */
const FIRST_SAMPLE_NS = 4 * SECOND;
/** Each measurement of the growth takes this many times as long as the run before it. */
const SAMPLE_TIME_FACTOR = 3;

type ForecastConfig = Pick<
  RunConfig,
  'budget' | 'durationNs' | 'isolation' | 'load' | 'maxDiskBytes' | 'workload'
>;

/** Returns the size of the longest history that `--budget` can check; Infinity if any can be. */
function checkableBytesMax({ workload, isolation, budget }: ForecastConfig): number {
  if (workload.hasPermanentKeys === true)
    return budget.memoryBytes / MEMORY_PER_HISTORY_BYTE.permanentKeys;
  // At the strictest level, a bank is checked key by key.
  const { hasLevels, spansKeys } = needsOf(workload);
  const hasBalances = hasLevels && !spansKeys && isolation !== 'strict-serializable';
  return hasBalances && isolation !== undefined
    ? budget.memoryBytes / MEMORY_PER_HISTORY_BYTE.balances
    : Infinity;
}

function estimateHistoryBytes({ workload, durationNs }: ForecastConfig, perSecond: number): number {
  const kind = workload.functions.includes('txn') ? 'transaction' : 'plain';
  return (HISTORY_BYTES_PER_OPERATION[kind] * perSecond * durationNs) / SECOND;
}

/** Returns a warning if the checker cannot hold the history. By default, its size is estimated. */
export function warnOfUncheckableLength(
  config: ForecastConfig,
  historyBytes?: number,
): string | undefined {
  const { workload, load, durationNs } = config;
  const rate = load.ratePerSecond ?? CLOSED_LOOP_RATE_PER_SECOND;
  const bytes = historyBytes ?? estimateHistoryBytes(config, rate);
  const share = checkableBytesMax(config) / bytes;
  if (share >= 1) return undefined;
  const pace = historyBytes === undefined ? `${rate} operations/s` : 'the current rate';
  return (
    `${workload.name} is checked as a whole, and at ${pace} its history exceeds the memory of ` +
    `--budget after about ${formatRoughly(share * durationNs)}. The verdict may then be unknown; ` +
    'reduce --duration or --rate, or increase --budget'
  );
}

/** Predicts the size of the history before the run. A closed loop has no known rate yet. */
export async function forecastHistorySize(
  config: ForecastConfig,
  resultsDir: string,
): Promise<string | undefined> {
  const { ratePerSecond } = config.load;
  if (ratePerSecond === undefined) return undefined;
  const bytes = estimateHistoryBytes(config, ratePerSecond);
  const { freeBytes = Infinity } = (await readFileSystem(resultsDir)) ?? {};
  const volume = { directory: resultsDir, freeBytes, usedBytes: 0, furtherBytes: bytes };
  const problem = describeShortage(config, [volume], 0);
  if (problem === undefined && bytes < NOTABLE_DISK_BYTES) return undefined;
  return `the history will take about ${formatSize(bytes)}${problem ?? ''}`;
}

/** The files of the run on one file system. */
interface VolumeForecast {
  readonly directory: string;
  readonly freeBytes: number;
  readonly usedBytes: number;
  /** The predicted growth in the rest of the run. */
  readonly furtherBytes: number;
}

/** Returns the end of a sentence that names the first limit that the run will reach, if any. */
function describeShortage(
  { durationNs, maxDiskBytes = Infinity }: ForecastConfig,
  volumes: readonly VolumeForecast[],
  elapsedNs: number,
): string | undefined {
  const after = (share: number): string =>
    formatRoughly(elapsedNs + Math.max(0, share) * (durationNs - elapsedNs));
  const furtherBytes = sumOf(volumes, 'furtherBytes');
  const reserveBytes = diskReserveBytes((furtherBytes * SECOND) / (durationNs - elapsedNs));
  const share = (maxDiskBytes - reserveBytes - sumOf(volumes, 'usedBytes')) / furtherBytes;
  const full = volumes.find((one) => one.freeBytes < Math.min(1, share) * one.furtherBytes);
  if (full !== undefined) {
    return (
      `, but ${full.directory} has ${formatSize(full.freeBytes)} free and will be full after about ` +
      `${after(full.freeBytes / full.furtherBytes)}; reduce --duration or --rate, or set --max-disk`
    );
  }
  return share < 1 ? `, so --max-disk will stop the run after about ${after(share)}` : undefined;
}

function sumOf(volumes: readonly VolumeForecast[], field: 'usedBytes' | 'furtherBytes'): number {
  return volumes.reduce((sum, volume) => sum + volume[field], 0);
}

function formatRoughly(ns: number): string {
  const seconds = ns / SECOND;
  if (seconds < 120) return `${Math.ceil(seconds)} s`;
  return seconds < 7200 ? `${Math.round(seconds / 60)} min` : `${(seconds / 3600).toFixed(1)} h`;
}

export interface GrowthForecastOptions {
  readonly config: ForecastConfig;
  readonly history: string;
  /** The run directory, and the data directory of the nodes. */
  readonly directories: readonly string[];
  readonly note: (text: string) => void;
}

/** Extrapolates the measured growth of a run's files, and reports each kind of result once. */
export class GrowthForecast {
  readonly #options: GrowthForecastOptions;
  readonly #reported = new Set<'size' | 'shortage' | 'length'>();
  #dueNs = FIRST_SAMPLE_NS;
  /** The sizes of the history and of each directory. */
  #last: { readonly elapsedNs: number; readonly sizes: readonly number[] } | undefined;

  constructor(options: GrowthForecastOptions) {
    this.#options = options;
    if (warnOfUncheckableLength(options.config) !== undefined) this.#reported.add('length');
  }

  /** Takes a measurement if one is due. Rejects if the files cannot be measured. */
  async observe(elapsedNs: number): Promise<void> {
    const { config, history, directories } = this.#options;
    const leftNs = config.durationNs - elapsedNs;
    if (elapsedNs < this.#dueNs || leftNs <= 0) return;
    this.#dueNs = SAMPLE_TIME_FACTOR * elapsedNs;
    const sizes = await Promise.all([history, ...directories].map((it) => measureDiskUsage([it])));
    const last = this.#last;
    this.#last = { elapsedNs, sizes };
    if (last === undefined) return;
    const predict = (i: number): Pick<VolumeForecast, 'usedBytes' | 'furtherBytes'> => {
      const usedBytes = sizes[i] ?? 0;
      const grownBytes = Math.max(0, usedBytes - (last.sizes[i] ?? 0));
      return { usedBytes, furtherBytes: (grownBytes * leftNs) / (elapsedNs - last.elapsedNs) };
    };
    const byDevice = new Map<number | undefined, VolumeForecast>();
    for (const [i, directory] of directories.entries()) {
      const { device, freeBytes = Infinity } = (await readFileSystem(directory)) ?? {};
      const own = { directory, freeBytes, ...predict(i + 1) };
      const both = [byDevice.get(device) ?? [], own].flat();
      const [usedBytes, furtherBytes] = [sumOf(both, 'usedBytes'), sumOf(both, 'furtherBytes')];
      byDevice.set(device, { ...(byDevice.get(device) ?? own), usedBytes, furtherBytes });
    }
    const volumes = [...byDevice.values()];
    const bytes = sumOf(volumes, 'usedBytes') + sumOf(volumes, 'furtherBytes');
    const size = `at the current rate, the run will write about ${formatSize(bytes)}`;
    const shortage = describeShortage(config, volumes, elapsedNs);
    if (shortage !== undefined) this.#report('shortage', `${size}${shortage}`);
    else if (bytes >= NOTABLE_DISK_BYTES) this.#report('size', size);
    const { usedBytes, furtherBytes } = predict(0);
    this.#report('length', warnOfUncheckableLength(config, usedBytes + furtherBytes));
  }

  #report(kind: 'size' | 'shortage' | 'length', text: string | undefined): void {
    if (text === undefined || this.#reported.has(kind)) return;
    this.#reported.add(kind);
    this.#options.note(text);
  }
}
