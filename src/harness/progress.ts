import type { Clock } from '../contracts/clock.ts';
import { LatencyHistogram } from '../analysis/statistics/latency.ts';
import type { OutcomeCounts, Phase } from '../analysis/statistics/run-statistics.ts';
import type { ActiveFault } from './faults/runner.ts';
import type { Observer } from './observer.ts';
import type { FinishedOperation } from './recorder.ts';

/** How the run is going, for the progress line on the terminal. Times are in nanoseconds. */
export interface RunProgress {
  /** Time since the clients began. */
  readonly elapsedNs: number;
  /** Planned length of the run. It lasts longer when a fault is held longer than planned. */
  readonly totalNs: number;
  /**
   * Ok operations per second in the last interval. The latencies below belong to the same
   * operations. All are 0 when there were none.
   */
  readonly okPerSecond: number;
  readonly p50Ns: number;
  readonly p99Ns: number;
  /** How many operations have ended ok, fail and info since the clients began. */
  readonly counts: OutcomeCounts;
  /** Whether the cluster is undisturbed, in a fault, or recovering from one. */
  readonly phase: Phase;
  readonly activeFault: ActiveFault | undefined;
  readonly leader: string | undefined;
  /** Highest term seen in the cluster. */
  readonly term: number;
  /**
   * How much of the run has been judged in the background, as time since the clients began. Absent
   * when nothing is judged during the run.
   */
  readonly judgedNs?: number;
}

export interface ProgressParts {
  readonly clock: Clock;
  readonly beganNs: number;
  readonly totalNs: number;
  readonly counts: () => OutcomeCounts;
  readonly phase: () => Phase;
  readonly activeFault: () => ActiveFault | undefined;
  readonly observer: Observer;
}

/** Measures the progress of a run, one interval after the other. */
export class ProgressMeter {
  readonly #parts: ProgressParts;
  readonly #interval = new LatencyHistogram();
  #intervalBeganNs: number;

  constructor(parts: ProgressParts) {
    this.#parts = parts;
    this.#intervalBeganNs = parts.beganNs;
  }

  record({ completion, intendedNs, completedNs }: FinishedOperation): void {
    if (completion.type === 'ok') this.#interval.record(completedNs - intendedNs);
  }

  /** Returns the progress of this interval and starts the next one. */
  take(): RunProgress {
    const { clock, beganNs, totalNs, counts, phase, activeFault, observer } = this.#parts;
    const nowNs = clock.now();
    const seconds = (nowNs - this.#intervalBeganNs) / 1e9;
    const progress: RunProgress = {
      elapsedNs: nowNs - beganNs,
      totalNs,
      okPerSecond: seconds > 0 ? this.#interval.count / seconds : 0,
      p50Ns: this.#interval.quantileNs(0.5),
      p99Ns: this.#interval.quantileNs(0.99),
      counts: counts(),
      phase: phase(),
      activeFault: activeFault(),
      leader: observer.view().leader,
      term: observer.termMax,
    };
    this.#interval.reset();
    this.#intervalBeganNs = nowNs;
    return progress;
  }
}
