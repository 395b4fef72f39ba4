import {
  bucketUpperBoundNs,
  CoarseLatencyHistogram,
  decodeCounts,
  EMPTY_BUCKET_COUNTS,
  encodeCounts,
  mergeCounts,
  quantileNs,
  type SparseBucketCounts,
} from './interval-histogram.ts';
import { LatencyHistogram } from './latency.ts';
import { type OperationCounts, OperationCounter, sumCounts } from './operation-counts.ts';

/** The operations of a measurement that ended within one step of its time series. */
export interface LoadSeriesStep extends OperationCounts {
  /** The start of the step, since the start of the measurement. */
  readonly atMs: number;
  /** 0 for the last entry, which has the operations that ended after the measured interval. */
  readonly durationMs: number;
  readonly p50Ns: number;
  readonly p99Ns: number;
  readonly maxNs: number;
  /** The latencies of the successful operations, from `encodeCounts`. */
  readonly histogram: string;
}

export interface LoadTimeSeries {
  /** The start of the measured interval, in milliseconds since the Unix epoch. */
  readonly startMs: number;
  readonly stepMs: number;
  readonly steps: readonly LoadSeriesStep[];
}

const SERIES_STEPS_MAX = 600;

/** Returns 100 ms, or the first power of ten above it that keeps the series short. */
export function chooseSeriesStepMs(measuredMs: number): number {
  return 10 ** Math.max(2, Math.ceil(Math.log10(measuredMs / SERIES_STEPS_MAX)));
}

/** Builds the time series of a measurement from completions in the order of their times. */
export class LoadSeriesRecorder {
  readonly #stepMs: number;
  readonly #timeoutNs: number;
  readonly #steps: LoadSeriesStep[] = [];
  readonly #latency = new CoarseLatencyHistogram();
  #counter: OperationCounter;
  #atMs = 0;
  #maxNs = 0;

  constructor(stepMs: number, timeoutNs: number) {
    this.#stepMs = stepMs;
    this.#timeoutNs = timeoutNs;
    this.#counter = new OperationCounter(timeoutNs);
  }

  /** Counts the errors of the current step. */
  get counter(): OperationCounter {
    return this.#counter;
  }

  /**
   * Closes the steps that have ended by `elapsedMs`.
   *
   * @param lengthMs - the length of the measured interval; Infinity if it is not known yet
   */
  advanceTo(elapsedMs: number, lengthMs: number): void {
    while (this.#atMs < lengthMs) {
      const endMs = Math.min(this.#atMs + this.#stepMs, lengthMs);
      if (elapsedMs < endMs) return;
      this.#closeStep(endMs);
    }
  }

  recordSuccess(latencyNs: number): void {
    this.#counter.recordSuccess();
    this.#latency.record(latencyNs);
    this.#maxNs = Math.max(this.#maxNs, Math.round(latencyNs));
  }

  finish(startMs: number, lengthMs: number): LoadTimeSeries {
    this.advanceTo(Infinity, lengthMs);
    this.#closeStep(lengthMs);
    return { startMs, stepMs: this.#stepMs, steps: this.#steps };
  }

  #closeStep(endMs: number): void {
    const time = { atMs: this.#atMs, durationMs: endMs - this.#atMs };
    const latencies = this.#latency.toSparseCounts();
    this.#steps.push(buildStep(time, this.#counter.counts(), latencies, this.#maxNs));
    this.#latency.reset();
    this.#counter = new OperationCounter(this.#timeoutNs);
    this.#atMs = endMs;
    this.#maxNs = 0;
  }
}

function buildStep(
  time: Pick<LoadSeriesStep, 'atMs' | 'durationMs'>,
  counts: OperationCounts,
  latencies: SparseBucketCounts,
  maxNs: number,
): LoadSeriesStep {
  return {
    ...time,
    ...counts,
    p50Ns: quantileNs(latencies, 0.5, maxNs),
    p99Ns: quantileNs(latencies, 0.99, maxNs),
    maxNs,
    histogram: encodeCounts(latencies),
  };
}

/** Adds time series that began together. After an interruption, their lengths may differ. */
export function addSimultaneousSeries(all: readonly LoadTimeSeries[]): LoadTimeSeries {
  const timed = all.flatMap(({ steps }) => steps.slice(0, -1));
  const late = all.flatMap(({ steps }) => steps.slice(-1));
  const steps = [...Map.groupBy(timed, ({ atMs }) => atMs).values(), late].map((parts) => {
    const max = (field: 'atMs' | 'durationMs' | 'maxNs'): number =>
      Math.max(...parts.map((part) => part[field]));
    const time = { atMs: max('atMs'), durationMs: max('durationMs') };
    return buildStep(time, sumCounts(parts), mergeLatencies(parts), max('maxNs'));
  });
  const startMs = Math.min(...all.map((one) => one.startMs));
  return { startMs, stepMs: all[0]?.stepMs ?? 0, steps };
}

function mergeLatencies(steps: readonly LoadSeriesStep[]): SparseBucketCounts {
  return steps
    .map(({ histogram }) => decodeCounts(histogram))
    .reduce(mergeCounts, EMPTY_BUCKET_COUNTS);
}

/** The sum of several time series over the time that all of them cover. */
export interface CommonTime {
  readonly series: LoadTimeSeries;
  readonly seconds: number;
  /** The successful operations, without those that ended after the measured interval. */
  readonly completed: number;
  readonly counts: OperationCounts;
  readonly latency: LatencyHistogram;
  /** The operations that ended before or after the common time. */
  readonly excluded: OperationCounts;
}

/** Adds time series with aligned steps. Returns undefined if they have no step in common. */
export function addCommonTime(all: readonly LoadTimeSeries[]): CommonTime | undefined {
  const entries = all.flatMap(({ startMs, steps }) =>
    steps.map((step) => ({ step, fromMs: startMs + step.atMs })),
  );
  const groups = [
    ...Map.groupBy(entries, ({ step, fromMs }) => `${fromMs} ${step.durationMs}`).values(),
  ];
  const common = groups.filter((group) => group.length === all.length);
  const startMs = Math.min(...common.map(([first]) => first?.fromMs ?? Infinity));
  const latency = new LatencyHistogram();
  const steps = common.map((group) => {
    const parts = group.map(({ step }) => step);
    const latencies = mergeLatencies(parts);
    const maxNs = Math.max(...parts.map((part) => part.maxNs));
    for (let i = 0; i < latencies.length; i += 2) {
      const latencyNs = Math.min(bucketUpperBoundNs(latencies[i] ?? 0), maxNs);
      latency.recordMany(latencyNs, latencies[i + 1] ?? 0);
    }
    const atMs = (group[0]?.fromMs ?? startMs) - startMs;
    const time = { atMs, durationMs: parts[0]?.durationMs ?? 0 };
    return buildStep(time, sumCounts(parts), latencies, maxNs);
  });
  const timed = steps.filter(({ durationMs }) => durationMs > 0);
  if (timed.length === 0) return undefined;
  const excluded = groups.filter((group) => group.length !== all.length).flat();
  return {
    series: { startMs, stepMs: all[0]?.stepMs ?? 0, steps },
    seconds: timed.reduce((sum, { durationMs }) => sum + durationMs, 0) / 1000,
    completed: sumCounts(timed).succeeded,
    counts: sumCounts(steps),
    latency,
    excluded: sumCounts(excluded.map(({ step }) => step)),
  };
}
