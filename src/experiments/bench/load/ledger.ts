import { assert } from '../../../lib/assert.ts';
import { SECOND } from '../../../lib/duration.ts';
import { LatencyHistogram } from '../../../analysis/statistics/latency.ts';
import {
  NEVER_SENT_ERROR_KIND,
  type OperationCounts,
  OperationCounter,
} from '../../../analysis/statistics/operation-counts.ts';

/** How long a load generator waits for the response to one operation. */
export const OPERATION_TIMEOUT_NS: number = 10 * SECOND;
/** An error that takes this long hides a stall from the latencies of the successful operations. */
export const SLOW_ERROR_THRESHOLD_NS: number = SECOND;

export interface LoadResult {
  /** The length of the measured interval. */
  readonly seconds: number;
  /** Operations that succeeded within the measured interval: the basis of the throughput. */
  readonly completed: number;
  /** Every operation that was due or in flight at some time of the measured interval. */
  readonly counts: OperationCounts;
  readonly latency: LatencyHistogram;
  /** The share of the clients' waiting time that went to errors of `SLOW_ERROR_THRESHOLD_NS` or longer. */
  readonly slowErrorTimeShare: number;
  /** Operations that ended before the measured interval. */
  readonly leadIn: OperationCounts;
}

/**
 * Accounts for every operation of one load. An operation belongs to the lead-in if it ends before the
 * measured interval, and otherwise to the measurement. A stall therefore counts even if it begins
 * before the interval or outlasts it.
 */
export class LoadOutcomeRecorder {
  readonly #latency = new LatencyHistogram();
  readonly #leadIn: OperationCounter;
  readonly #measured: OperationCounter;
  #phase: 'lead-in' | 'measuring' | 'draining' = 'lead-in';
  #sent = 0;
  #inFlight = 0;
  #completed = 0;
  #waitedNs = 0;
  #slowErrorNs = 0;

  constructor(timeoutNs: number) {
    this.#leadIn = new OperationCounter(timeoutNs);
    this.#measured = new OperationCounter(timeoutNs);
  }

  /** How many operations were sent, including those of the lead-in. */
  get sentCount(): number {
    return this.#sent;
  }

  /** Whether the measured interval is over, so that no further operation may start. */
  get isDraining(): boolean {
    return this.#phase === 'draining';
  }

  beginInterval(): void {
    this.#phase = 'measuring';
  }

  endInterval(): void {
    this.#phase = 'draining';
  }

  recordSent(): void {
    this.#sent += 1;
    this.#inFlight += 1;
  }

  /** @param latencyNs - in an open loop, since the operation was due */
  recordSuccess(latencyNs: number): void {
    this.#inFlight -= 1;
    if (this.#phase === 'lead-in') return this.#leadIn.recordSuccess();
    if (this.#phase === 'measuring') this.#completed += 1;
    this.#measured.recordSuccess();
    this.#latency.record(latencyNs);
    this.#waitedNs += latencyNs;
  }

  /** @param waitedNs - since the operation was sent */
  recordError(message: string, waitedNs: number): void {
    this.#inFlight -= 1;
    if (this.#phase === 'lead-in') return this.#leadIn.recordError(message, waitedNs);
    this.#measured.recordError(message, waitedNs);
    this.#waitedNs += waitedNs;
    if (waitedNs >= SLOW_ERROR_THRESHOLD_NS) this.#slowErrorNs += waitedNs;
  }

  /** Counts operations of an open loop that were due and that no client became free to send. */
  recordUnsent(count: number, maxNs: number): void {
    this.#measured.addErrorKind({
      outcome: 'unanswered',
      kind: NEVER_SENT_ERROR_KIND,
      count,
      maxNs: Math.round(maxNs),
    });
  }

  /** @throws InvariantError if an operation has no outcome */
  buildResult(seconds: number): LoadResult {
    assert(this.#inFlight === 0, 'an operation that was sent has no outcome, or has several');
    return {
      seconds,
      completed: this.#completed,
      counts: this.#measured.counts(),
      latency: this.#latency,
      slowErrorTimeShare: this.#waitedNs === 0 ? 0 : this.#slowErrorNs / this.#waitedNs,
      leadIn: this.#leadIn.counts(),
    };
  }
}
