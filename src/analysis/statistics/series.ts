import {
  encodeCounts,
  CoarseLatencyHistogram,
  mergeCounts,
  EMPTY_BUCKET_COUNTS,
  quantileNs,
  type SparseBucketCounts,
} from './interval-histogram.ts';
import type { Outcome } from './outcome.ts';

/** The outcomes and latencies of one function's operations that completed in one interval. */
export interface SeriesPoint {
  /** The start of the interval since the run began; a multiple of the interval length. */
  readonly startNs: number;
  readonly f: string;
  readonly ok: number;
  readonly fail: number;
  readonly info: number;
  /** The latencies of the ok operations, or zero if there are none. Quantiles have two digits. */
  readonly p50Ns: number;
  readonly p99Ns: number;
  readonly maxNs: number;
  /** The latency histogram, encoded by `encodeCounts`, so that intervals can be merged. */
  readonly histogram: string;
}

/**
 * The time series of a run. Every function has a point for every interval that overlaps the run,
 * even if nothing completed. The first and last intervals may be partial.
 */
export interface SeriesSnapshot {
  /** One second, doubled as often as needed to stay within 3,600 intervals. */
  readonly intervalNs: number;
  /** The points, sorted by time and then by function. */
  readonly points: readonly SeriesPoint[];
}

type RunSpan = { readonly startNs: number; readonly endNs: number };

export interface SeriesResolutionLimits {
  /** The initial interval length. */
  readonly intervalNs: number;
  /** Beyond this many intervals, adjacent intervals are merged and the length doubles. */
  readonly intervalsMax: number;
}

export const DEFAULT_SERIES_RESOLUTION: SeriesResolutionLimits = {
  intervalNs: 1_000_000_000,
  intervalsMax: 3_600,
};

/** The counts and latencies of one function in one non-empty interval. */
export interface SeriesBucket {
  /** The start of the interval, in interval lengths since the run began. */
  readonly index: number;
  ok: number;
  fail: number;
  info: number;
  maxNs: number;
  latency: SparseBucketCounts;
}

/** Records one function's operations, in completion order, in bounded memory. */
export class OperationSeriesRecorder {
  readonly #intervalsMax: number;
  readonly #latencies = new CoarseLatencyHistogram();
  #intervalNs: number;
  /** The finished intervals in time order, omitting those without a completion. */
  #buckets: SeriesBucket[] = [];
  /** The current interval, whose latencies are still in `#latencies`. */
  #open: SeriesBucket = emptyBucket(0);
  #openEndNs: number;

  constructor({ intervalNs, intervalsMax }: SeriesResolutionLimits = DEFAULT_SERIES_RESOLUTION) {
    this.#intervalNs = intervalNs;
    this.#intervalsMax = intervalsMax;
    this.#openEndNs = intervalNs;
  }

  /** Counts an operation in the interval in which it completed. */
  record(outcome: Outcome, completedNs: number, latencyNs: number): void {
    if (completedNs >= this.#openEndNs) this.#openBucketAt(completedNs);
    const open = this.#open;
    open[outcome]++;
    if (outcome !== 'ok') return;
    this.#latencies.record(latencyNs);
    if (latencyNs > open.maxNs) open.maxNs = latencyNs;
  }

  /** Returns all intervals, merged to the length that `chooseIntervalNs` chose for the run. */
  resampleBuckets(intervalNs: number): SeriesBucket[] {
    const open = { ...this.#open, latency: this.#latencies.toSparseCounts() };
    return coarsenBuckets([...this.#buckets, open], intervalNs / this.#intervalNs);
  }

  #openBucketAt(timeNs: number): void {
    this.#open.latency = this.#latencies.toSparseCounts();
    this.#latencies.reset();
    appendBucket(this.#buckets, this.#open);
    if (this.#buckets.length > this.#intervalsMax) {
      this.#buckets = coarsenBuckets(this.#buckets, 2);
      this.#intervalNs *= 2;
    }
    const index = Math.floor(timeNs / this.#intervalNs);
    this.#open = emptyBucket(index);
    this.#openEndNs = (index + 1) * this.#intervalNs;
  }
}

function emptyBucket(index: number): SeriesBucket {
  return { index, ok: 0, fail: 0, info: 0, maxNs: 0, latency: EMPTY_BUCKET_COUNTS };
}

/** Appends a bucket, or adds it to the last one if they share an interval. Skips empty buckets. */
function appendBucket(cells: SeriesBucket[], bucket: SeriesBucket): void {
  if (bucket.ok + bucket.fail + bucket.info === 0) return;
  const last = cells.at(-1);
  if (last?.index === bucket.index) cells[cells.length - 1] = addBuckets(last, bucket);
  else cells.push(bucket);
}

function addBuckets(a: SeriesBucket, b: SeriesBucket): SeriesBucket {
  return {
    index: a.index,
    ok: a.ok + b.ok,
    fail: a.fail + b.fail,
    info: a.info + b.info,
    maxNs: Math.max(a.maxNs, b.maxNs),
    latency: mergeCounts(a.latency, b.latency),
  };
}

/** Merges buckets into intervals that are `factor` times as long. */
function coarsenBuckets(cells: readonly SeriesBucket[], factor: number): SeriesBucket[] {
  const all: SeriesBucket[] = [];
  for (const bucket of cells)
    appendBucket(all, { ...bucket, index: Math.floor(bucket.index / factor) });
  return all;
}

/** Returns the shortest interval length at which the run spans at most `intervalsMax` intervals. */
export function chooseIntervalNs(
  run: RunSpan,
  { intervalNs, intervalsMax }: SeriesResolutionLimits = DEFAULT_SERIES_RESOLUTION,
): number {
  let chosenNs = intervalNs;
  for (;;) {
    const { firstIndex, lastIndex } = findIntervalRange(run, chosenNs);
    if (lastIndex - firstIndex < intervalsMax) return chosenNs;
    chosenNs *= 2;
  }
}

/** Returns the first and last interval of a run. The last one includes a completion at `endNs`. */
function findIntervalRange(run: RunSpan, intervalNs: number) {
  const firstIndex = Math.floor(run.startNs / intervalNs);
  return { firstIndex, lastIndex: Math.max(firstIndex, Math.floor(run.endNs / intervalNs)) };
}

/** @param cells - the buckets of each function, all with the length `intervalNs` */
export function buildSeries(
  cells: ReadonlyMap<string, readonly SeriesBucket[]>,
  run: RunSpan,
  intervalNs: number,
): SeriesSnapshot {
  const { firstIndex, lastIndex } = findIntervalRange(run, intervalNs);
  const functions = [...cells.keys()].toSorted();
  const byIndex = new Map(
    functions.map((f) => [f, new Map(cells.get(f)?.map((bucket) => [bucket.index, bucket]))]),
  );
  const points: SeriesPoint[] = [];
  for (let index = firstIndex; index <= lastIndex; index++) {
    for (const f of functions) {
      points.push(toSeriesPoint(f, byIndex.get(f)?.get(index) ?? emptyBucket(index), intervalNs));
    }
  }
  return { intervalNs, points };
}

function toSeriesPoint(f: string, bucket: SeriesBucket, intervalNs: number): SeriesPoint {
  const { index, ok, fail, info, maxNs, latency } = bucket;
  return {
    startNs: index * intervalNs,
    f,
    ok,
    fail,
    info,
    p50Ns: quantileNs(latency, 0.5, maxNs),
    p99Ns: quantileNs(latency, 0.99, maxNs),
    maxNs,
    histogram: encodeCounts(latency),
  };
}
