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
  /**
   * Set by comparisons, which need a rate from every run. The search then has the resolution
   * `COMPARED_KNEE_RESOLUTION`, also descends from its first rate, and confirms a narrow miss.
   */
  readonly isThorough?: boolean | undefined;
}

/** The number of bisections between the last good and first bad rate, which leave a 9% gap. */
const BISECTION_STEP_COUNT = 3;
/** A thorough search ends when the lowest bad rate is at most this much above the highest good one. */
export const COMPARED_KNEE_RESOLUTION = 0.03;
/** A thorough search descends no further, because a measurement would have too few operations. */
const REQUEST_RATE_MIN = 5;
/** A store that completes less than this share of the rate is overloaded beyond doubt. */
const OVERLOAD_SHARE = 0.8;
/** An upper limit for the search, above what Gong's clients can generate. */
const REQUEST_RATE_MAX = 1_000_000;

/** Searches for the knee: doubles the rate until the bound is violated, then bisects. */
export class KneeSearch {
  readonly #bound: LatencyBound;
  #highestGoodRate: number | undefined;
  #lowestBadRate: number | undefined;
  #brokenBy: readonly OverloadReason[] = [];
  #halvings = 0;
  #repeatedRate: number | undefined;
  #next: number;

  constructor(bound: LatencyBound, firstPerSecond: number) {
    this.#bound = bound;
    this.#next = firstPerSecond;
  }

  /** The next rate to measure; undefined once the search has ended. */
  get nextRate(): number | undefined {
    const [good, bad, next] = [this.#highestGoodRate, this.#lowestBadRate, this.#next];
    if (bad === undefined) return next > REQUEST_RATE_MAX ? undefined : next;
    if (this.#bound.isThorough !== true)
      return good === undefined || this.#halvings > BISECTION_STEP_COUNT ? undefined : next;
    const isOver =
      good === undefined ? next < REQUEST_RATE_MIN : bad / good <= 1 + COMPARED_KNEE_RESOLUTION;
    return isOver ? undefined : next;
  }

  /** Records the measurement at the rate `nextRate`. */
  recordMeasurement(figures: LoadMeasurement): void {
    const reasons = findOverloadReasons(this.#bound, figures);
    const { isThorough = false } = this.#bound;
    const isNarrowMiss = reasons.length > 0 && figures.perSecond >= OVERLOAD_SHARE * this.#next;
    // One pause of the machine would otherwise end the search far below the knee.
    if (isThorough && isNarrowMiss && this.#repeatedRate !== this.#next) {
      this.#repeatedRate = this.#next;
      return;
    }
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
    const [good, bad] = [this.#highestGoodRate, this.#lowestBadRate];
    const next = good === undefined ? bad / 2 : Math.sqrt(good * bad);
    this.#next = isThorough && next < 100 ? Number(next.toPrecision(3)) : Math.round(next);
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
