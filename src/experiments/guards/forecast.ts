import { diskReserveBytes } from '../../harness/disk-budget.ts';
import { SECOND } from '../../lib/duration.ts';
import { formatSize } from '../../lib/size.ts';
import { measureDiskUsage, readFileSystem } from '../../results/disk-use.ts';
import { needsOf } from '../../analysis/checks/table.ts';
import { type RunPlan, sumLoads } from '../../plan/run-plan.ts';
import type { WorkloadPlan } from '../../plan/workloads.ts';
import type { RunRules } from '../../plan/rules.ts';

/** The typical size of the two lines of an operation in the history. */
const HISTORY_BYTES_PER_OPERATION = { plain: 220, transaction: 390 };
/** The memory that a check of the whole history needs per byte of the file. */
const MEMORY_PER_HISTORY_BYTE = { permanentKeys: 1, balances: 3, keyGroups: 5 };
/** The assumed rate of a closed loop, until the run has measured it. */
const CLOSED_LOOP_RATE_PER_SECOND = 10_000;
/** A smaller prediction is reported only if it does not fit. */
const NOTABLE_DISK_BYTES = 1024 ** 3;
/** The growth is measured from here on, because nodes allocate files when they start. */
const FIRST_SAMPLE_NS = 4 * SECOND;
/** Each measurement of the growth takes this many times as long as the run before it. */
const SAMPLE_TIME_FACTOR = 3;

/** Returns the size of the longest history that `--budget` can check; Infinity if any can be. */
function checkableBytesMax({ budget }: RunRules, { workload, isolation }: WorkloadPlan): number {
  if (workload.hasPermanentKeys === true)
    return budget.memoryBytes / MEMORY_PER_HISTORY_BYTE.permanentKeys;
  // At the strictest level, key groups are checked one by one, and the plan has no level.
  if (isolation === undefined || needsOf(workload).spansKeys) return Infinity;
  const check = workload.check === 'balances' ? 'balances' : 'keyGroups';
  return budget.memoryBytes / MEMORY_PER_HISTORY_BYTE[check];
}

function estimateRate({ workloads }: RunPlan, { load }: WorkloadPlan): number {
  return load.ratePerSecond ?? Math.round(CLOSED_LOOP_RATE_PER_SECOND / workloads.length);
}

function estimateHistoryBytes(plan: RunPlan, own: WorkloadPlan): number {
  const kind = own.workload.functions.includes('txn') ? 'transaction' : 'plain';
  return (HISTORY_BYTES_PER_OPERATION[kind] * estimateRate(plan, own) * plan.durationNs) / SECOND;
}

/** Returns a warning if the checker cannot hold the history. By default, its size is estimated. */
export function warnOfUncheckableLength(
  plan: RunPlan,
  own: WorkloadPlan,
  historyBytes?: number,
): string | undefined {
  const [{ durationNs }, { workload }] = [plan, own];
  const rate = estimateRate(plan, own);
  const bytes = historyBytes ?? estimateHistoryBytes(plan, own);
  const share = checkableBytesMax(plan.rules, own) / bytes;
  if (share >= 1) return undefined;
  const pace = historyBytes === undefined ? `${rate} operations/s` : 'the current rate';
  return (
    `${workload.name} is checked as a whole, and at ${pace} its history exceeds the memory of ` +
    `--budget after about ${formatRoughly(share * durationNs)}. The verdict may then be unknown; ` +
    'reduce --duration or --rate, or increase --budget'
  );
}

/** Predicts the size of the history before the run. A closed loop has no known rate yet. */
export async function forecastHistorySize(plan: RunPlan): Promise<string | undefined> {
  if (sumLoads(plan).ratePerSecond === undefined) return undefined;
  const { resultsDir } = plan.inputs.flags;
  const bytes = plan.workloads.reduce((sum, one) => sum + estimateHistoryBytes(plan, one), 0);
  const { freeBytes = Infinity } = (await readFileSystem(resultsDir)) ?? {};
  const volume = { directory: resultsDir, freeBytes, usedBytes: 0, furtherBytes: bytes };
  const problem = describeShortage(plan, [volume], 0);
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
  { durationNs, rules: { maxDiskBytes = Infinity } }: RunPlan,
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
  readonly plan: RunPlan;
  /** The history of each workload. */
  readonly histories: readonly string[];
  /** The run directory, and the data directory of the nodes. */
  readonly directories: readonly string[];
  readonly note: (text: string) => void;
}

/** Extrapolates the measured growth of a run's files, and reports each kind of result once. */
export class GrowthForecast {
  readonly #options: GrowthForecastOptions;
  readonly #reported = new Set<'size' | 'shortage' | 'length'>();
  #dueNs = FIRST_SAMPLE_NS;
  /** The sizes of each history, and then of each directory. */
  #last: { readonly elapsedNs: number; readonly sizes: readonly number[] } | undefined;

  constructor(options: GrowthForecastOptions) {
    this.#options = options;
    const { plan } = options;
    if (plan.workloads.some((one) => warnOfUncheckableLength(plan, one) !== undefined))
      this.#reported.add('length');
  }

  /** Takes a measurement if one is due. Rejects if the files cannot be measured. */
  async observe(elapsedNs: number): Promise<void> {
    const { plan, histories, directories } = this.#options;
    const leftNs = plan.durationNs - elapsedNs;
    if (elapsedNs < this.#dueNs || leftNs <= 0) return;
    this.#dueNs = SAMPLE_TIME_FACTOR * elapsedNs;
    const sizes = await Promise.all(
      [...histories, ...directories].map((it) => measureDiskUsage([it])),
    );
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
      const own = { directory, freeBytes, ...predict(histories.length + i) };
      const both = [byDevice.get(device) ?? [], own].flat();
      const [usedBytes, furtherBytes] = [sumOf(both, 'usedBytes'), sumOf(both, 'furtherBytes')];
      byDevice.set(device, { ...(byDevice.get(device) ?? own), usedBytes, furtherBytes });
    }
    const volumes = [...byDevice.values()];
    const bytes = sumOf(volumes, 'usedBytes') + sumOf(volumes, 'furtherBytes');
    const size = `at the current rate, the run will write about ${formatSize(bytes)}`;
    const shortage = describeShortage(plan, volumes, elapsedNs);
    if (shortage !== undefined) this.#report('shortage', `${size}${shortage}`);
    else if (bytes >= NOTABLE_DISK_BYTES) this.#report('size', size);
    for (const [i, one] of plan.workloads.entries()) {
      const { usedBytes, furtherBytes } = predict(i);
      this.#report('length', warnOfUncheckableLength(plan, one, usedBytes + furtherBytes));
    }
  }

  #report(kind: 'size' | 'shortage' | 'length', text: string | undefined): void {
    if (text === undefined || this.#reported.has(kind)) return;
    this.#reported.add(kind);
    this.#options.note(text);
  }
}
