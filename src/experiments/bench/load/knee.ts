import {
  fellBehindTargetRate,
  type LoadMeasurement,
  hasTooManyErrors,
  type OverloadReason,
  type ThroughputKnee,
} from '../../../analysis/statistics/load-measurement.ts';
import { measureLatencyWithTimeouts } from '../../../analysis/statistics/latency-with-timeouts.ts';

export const LATENCY_QUANTILES = ['p50', 'p90', 'p95', 'p99', 'p999', 'max'] as const;
export type Quantile = (typeof LATENCY_QUANTILES)[number];

export interface LatencyBound {
  /** The bound as the user wrote it, such as `p99 < 20ms`. */
  readonly text: string;
  readonly quantile: Quantile;
  readonly limitNs: number;
  /** The highest error rate that still satisfies the bound, from 0 to 1. */
  readonly maxErrorRate: number;
}

/** The number of bisections between the last good and first bad rate, which leave a 9% gap. */
const BISECTION_STEP_COUNT = 3;
/** An upper limit for the search, above what Gong's clients can generate. */
const REQUEST_RATE_MAX = 1_000_000;

/** Searches for the knee: doubles the rate until the bound is violated, then bisects. */
export class KneeSearch {
  readonly #bound: LatencyBound;
  #highestGoodRate: number | undefined;
  #lowestBadRate: number | undefined;
  #brokenBy: readonly OverloadReason[] = [];
  #halvings = 0;
  #next: number;

  constructor(bound: LatencyBound, firstPerSecond: number) {
    this.#bound = bound;
    this.#next = firstPerSecond;
  }

  /** The next rate to measure; undefined once the search has ended. */
  get nextRate(): number | undefined {
    const isOver = this.#halvings > BISECTION_STEP_COUNT || this.#next > REQUEST_RATE_MAX;
    return isOver || (this.#lowestBadRate !== undefined && this.#highestGoodRate === undefined)
      ? undefined
      : this.#next;
  }

  /** Records the measurement at the rate `nextRate`. */
  recordMeasurement(figures: LoadMeasurement): void {
    const reasons = findOverloadReasons(this.#bound, figures);
    if (reasons.length === 0) this.#highestGoodRate = this.#next;
    else {
      this.#lowestBadRate = this.#next;
      this.#brokenBy = reasons;
    }
    if (this.#lowestBadRate === undefined) {
      this.#next *= 2;
      return;
    }
    this.#halvings += 1;
    // The geometric mean bisects the ratio between the rates.
    this.#next = Math.round(Math.sqrt((this.#highestGoodRate ?? 0) * this.#lowestBadRate));
  }

  get result(): Omit<ThroughputKnee, 'operation' | 'connections'> {
    return {
      bound: this.#bound.text,
      keptPerSecond: this.#highestGoodRate ?? null,
      brokenPerSecond: this.#lowestBadRate ?? null,
      brokenBy: this.#brokenBy,
    };
  }
}

function findOverloadReasons(
  bound: LatencyBound,
  figures: LoadMeasurement,
): readonly OverloadReason[] {
  const { latency } = figures;
  const reasons: OverloadReason[] = [];
  if (hasTooManyErrors(figures, bound.maxErrorRate)) reasons.push('errors');
  const { valueNs, isLowerBound } = measureLatencyWithTimeouts(figures, bound.quantile);
  if (isLowerBound || valueNs >= bound.limitNs) reasons.push('latency');
  // No rate satisfies a bound without a successful operation.
  if (fellBehindTargetRate(figures) || (latency.count === 0 && reasons.length === 0))
    reasons.push('backlog');
  return reasons;
}
