import { assert } from '../../../lib/assert.ts';
import type { LoadTiming, MeasuredInterval } from './load-timing.ts';
import { PROGRESS_INTERVAL_MS, ProgressRecorder, type ProgressSample } from './progress.ts';
import { SECOND } from '../../../lib/duration.ts';
import { LatencyHistogram } from '../../../analysis/statistics/latency.ts';
import {
  chooseSeriesStepMs,
  LoadSeriesRecorder,
  type LoadTimeSeries,
} from '../../../analysis/statistics/load-series.ts';
import {
  NEVER_SENT_ERROR_KIND,
  type OperationCounts,
  OperationCounter,
  SLOW_ERROR_THRESHOLD_NS,
  sumCounts,
} from '../../../analysis/statistics/operation-counts.ts';

/** How long a load generator waits for the response to one operation. */
export const OPERATION_TIMEOUT_NS: number = 10 * SECOND;

export interface LoadResult {
  /** The length of the measured interval. */
  readonly seconds: number;
  /** Operations that succeeded within the measured interval: the basis of the throughput. */
  readonly completed: number;
  /** Every operation that was due or in flight at some time of the measured interval. */
  readonly counts: OperationCounts;
  readonly latency: LatencyHistogram;
  readonly series: LoadTimeSeries;
  /** The share of the clients' waiting time that went to errors of `SLOW_ERROR_THRESHOLD_NS` or longer. */
  readonly slowErrorTimeShare: number;
  /** Operations that ended before the measured interval. */
  readonly leadIn: OperationCounts;
  /** In an open loop: how late the timers started the operations that had a free connection. */
  readonly startDelay?: LatencyHistogram;
}

/**
 * Accounts for every operation of one load. An operation belongs to the lead-in if it ends before the
 * measured interval, and otherwise to the measurement. A stall therefore counts even if it begins
 * before the interval or outlasts it.
 */
export class LoadOutcomeRecorder implements MeasuredInterval {
  readonly #latency = new LatencyHistogram();
  readonly #progress = new ProgressRecorder();
  readonly #leadIn: OperationCounter;
  readonly #series: LoadSeriesRecorder;
  /** The start of the measured interval, as a Unix time and on the clock of `performance.now`. */
  #startMs = 0;
  #beginMs = Infinity;
  #lengthMs = Infinity;
  #sent = 0;
  #inFlight = 0;
  #completed = 0;
  #waitedNs = 0;
  #slowErrorNs = 0;

  constructor({ measuredMs, timeoutNs = OPERATION_TIMEOUT_NS }: LoadTiming) {
    this.#series = new LoadSeriesRecorder(chooseSeriesStepMs(measuredMs), timeoutNs);
    this.#leadIn = new OperationCounter(timeoutNs);
  }

  /** Whether the lead-in is over. */
  get hasStarted(): boolean {
    return this.#elapsedMs() >= 0;
  }

  /** How many operations were sent, including those of the lead-in. */
  get sentCount(): number {
    return this.#sent;
  }

  /** Whether the measured interval is over, so that no further operation may start. */
  get isDraining(): boolean {
    return this.#elapsedMs() >= this.#lengthMs;
  }

  planInterval(startMs: number, lengthMs: number, delayMs: number): void {
    this.#startMs = startMs;
    this.#beginMs = performance.now() + delayMs;
    this.#lengthMs = lengthMs;
  }

  endInterval(isEarly: boolean): void {
    if (isEarly) this.#lengthMs = Math.max(0, Math.min(this.#lengthMs, this.#elapsedMs()));
  }

  takeProgressSample(): ProgressSample | undefined {
    const elapsedMs = this.#elapsedMs();
    const isEnding = elapsedMs > this.#lengthMs - PROGRESS_INTERVAL_MS / 2;
    return isEnding ? undefined : this.#progress.takeSample(elapsedMs);
  }

  recordSent(): void {
    this.#sent += 1;
    this.#inFlight += 1;
  }

  /** @param latencyNs - in an open loop, since the operation was due */
  recordSuccess(latencyNs: number): void {
    const elapsedMs = this.#recordCompletion();
    if (elapsedMs < 0) return this.#leadIn.recordSuccess();
    if (elapsedMs < this.#lengthMs) this.#completed += 1;
    this.#series.recordSuccess(latencyNs);
    this.#latency.record(latencyNs);
    this.#progress.recordSuccess(latencyNs);
    this.#waitedNs += latencyNs;
  }

  /** @param waitedNs - since the operation was sent */
  recordError(message: string, waitedNs: number): void {
    if (this.#recordCompletion() < 0) return this.#leadIn.recordError(message, waitedNs);
    this.#series.counter.recordError(message, waitedNs);
    this.#progress.recordError();
    this.#waitedNs += waitedNs;
    if (waitedNs >= SLOW_ERROR_THRESHOLD_NS) this.#slowErrorNs += waitedNs;
  }

  /** Counts operations of an open loop that were due and that no client became free to send. */
  recordUnsent(count: number, maxNs: number): void {
    const kind = NEVER_SENT_ERROR_KIND;
    this.#series.advanceTo(Infinity, this.#lengthMs);
    this.#series.counter.addErrorKind({
      outcome: 'unanswered',
      kind,
      count,
      maxNs: Math.round(maxNs),
    });
  }

  /** @throws InvariantError if an operation has no outcome */
  buildResult(): LoadResult {
    assert(this.#inFlight === 0, 'an operation that was sent has no outcome, or has several');
    const series = this.#series.finish(this.#startMs, this.#lengthMs);
    return {
      seconds: this.#lengthMs / 1000,
      series,
      completed: this.#completed,
      counts: sumCounts(series.steps),
      latency: this.#latency,
      slowErrorTimeShare: this.#waitedNs === 0 ? 0 : this.#slowErrorNs / this.#waitedNs,
      leadIn: this.#leadIn.counts(),
    };
  }

  /** Returns the time since the start of the measured interval, which is negative in the lead-in. */
  #elapsedMs(): number {
    return performance.now() - this.#beginMs;
  }

  #recordCompletion(): number {
    const elapsedMs = this.#elapsedMs();
    this.#inFlight -= 1;
    this.#series.advanceTo(elapsedMs, this.#lengthMs);
    return elapsedMs;
  }
}
