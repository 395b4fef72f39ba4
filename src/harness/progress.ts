import { LatencyHistogram } from '../analysis/statistics/latency.ts';
import type { OutcomeCounts, Phase } from '../analysis/statistics/run-statistics.ts';
import type { ActiveFault } from './faults/runner.ts';
import type { FinishedOperation } from './recorder.ts';

/** The data for the progress line on the terminal. Times are in nanoseconds. */
export interface RunProgress {
  /** The start of the workload on the clock of the run. */
  readonly beganNs?: number;
  /** The time since the workload started. */
  readonly elapsedNs: number;
  /** The planned duration. The run takes longer if a fault is extended. */
  readonly totalNs: number;
  /** The throughput and latencies of successful operations in the last interval; 0 without any. */
  readonly okPerSecond: number;
  readonly p50Ns: number;
  readonly p99Ns: number;
  /** The totals of ok, fail and info operations since the workload started. */
  readonly counts: OutcomeCounts;
  readonly phase: Phase;
  readonly activeFaults: readonly Pick<ActiveFault, 'kind' | 'shape' | 'victims'>[];
  readonly leader: string | undefined;
  /** The highest term seen in the cluster. */
  readonly term: number;
  /** How far the background checker has got, on the scale of `elapsedNs`. Absent without one. */
  readonly judgedNs?: number;
}

/** Measures the throughput and latencies of successful operations between two progress lines. */
export class ProgressMeter {
  readonly #interval = new LatencyHistogram();
  #intervalBeganNs: number;

  constructor(beganNs: number) {
    this.#intervalBeganNs = beganNs;
  }

  recordSuccessLatency({ completion, intendedNs, completedNs }: FinishedOperation): void {
    if (completion.type === 'ok') this.#interval.record(completedNs - intendedNs);
  }

  /** Returns the measurements of this interval and starts the next one. */
  finishInterval(nowNs: number): Pick<RunProgress, 'okPerSecond' | 'p50Ns' | 'p99Ns'> {
    const seconds = (nowNs - this.#intervalBeganNs) / 1e9;
    const measured = {
      okPerSecond: seconds > 0 ? this.#interval.count / seconds : 0,
      p50Ns: this.#interval.quantileNs(0.5),
      p99Ns: this.#interval.quantileNs(0.99),
    };
    this.#interval.reset();
    this.#intervalBeganNs = nowNs;
    return measured;
  }
}
