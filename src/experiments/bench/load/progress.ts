/** The figures of a load that is still running. They are only shown, and decide nothing. */
import {
  CoarseLatencyHistogram,
  mergeCounts,
  type SparseBucketCounts,
} from '../../../analysis/statistics/interval-histogram.ts';

export const PROGRESS_INTERVAL_MS = 1000;

/** The operations that have ended since the previous sample. It is plain data, for another process. */
export interface ProgressSample {
  /** The time since the start of the measured interval. */
  readonly elapsedMs: number;
  readonly durationMs: number;
  readonly succeeded: number;
  readonly errors: number;
  readonly latencies: SparseBucketCounts;
}

export interface ShownLoad {
  readonly operation: { readonly name: string };
  readonly connections: number;
  readonly measuredMs: number;
  readonly isWarmUp: boolean;
}

/** Shows the progress of one load, until its disposal. */
export interface LoadProgressView extends Disposable {
  show(sample: ProgressSample): void;
}

export class ProgressRecorder {
  readonly #latency = new CoarseLatencyHistogram();
  #succeeded = 0;
  #errors = 0;
  #sampledMs = 0;

  recordSuccess(latencyNs: number): void {
    this.#succeeded += 1;
    this.#latency.record(latencyNs);
  }

  recordError(): void {
    this.#errors += 1;
  }

  takeSample(elapsedMs: number): ProgressSample {
    const sample = {
      elapsedMs,
      durationMs: elapsedMs - this.#sampledMs,
      succeeded: this.#succeeded,
      errors: this.#errors,
      latencies: this.#latency.toSparseCounts(),
    };
    this.#latency.reset();
    [this.#succeeded, this.#errors, this.#sampledMs] = [0, 0, elapsedMs];
    return sample;
  }
}

/** Adds a sample and the next one of the same load. */
export function appendSample(
  first: ProgressSample | undefined,
  next: ProgressSample,
): ProgressSample {
  if (first === undefined) return next;
  return {
    elapsedMs: next.elapsedMs,
    durationMs: first.durationMs + next.durationMs,
    succeeded: first.succeeded + next.succeeded,
    errors: first.errors + next.errors,
    latencies: mergeCounts(first.latencies, next.latencies),
  };
}

/** Returns the listener of each worker. `onSum` is called whenever all workers have reported again. */
export function sumWorkerProgress(
  workers: number,
  onSum: (sample: ProgressSample) => void,
): (worker: number, sample: ProgressSample) => void {
  const waiting = new Map<number, ProgressSample>();
  return (worker, sample) => {
    waiting.set(worker, appendSample(waiting.get(worker), sample));
    if (waiting.size < workers) return;
    const sum = [...waiting.values()].reduce(appendSample);
    waiting.clear();
    onSum({ ...sum, elapsedMs: sample.elapsedMs, durationMs: sum.durationMs / workers });
  };
}
