import { occupiesConnections } from '../../../analysis/statistics/bench-summary.ts';
import { median } from '../../../analysis/statistics/center.ts';
import {
  fellBehindTargetRate,
  type KneeLimit,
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
  /** The search may add connections up to this number. By default, it adds none. */
  readonly connectionsMax?: number | undefined;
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

/** Twice the connections are kept if they raise the throughput by this factor. Less may be noise. */
const CONNECTION_GAIN_MIN = 1.2;
/** A backlog that grows by this share of the rate shows that the store cannot sustain the rate. */
const BACKLOG_GROWTH_MIN = 0.01;

export interface KneeSearchOptions {
  readonly bound: LatencyBound;
  readonly firstPerSecond: number;
  readonly connections: number;
  /** Returns undefined after an interruption. */
  readonly measure: (
    ratePerSecond: number,
    connections: number,
  ) => Promise<LoadMeasurement | undefined>;
}

/**
 * Searches for the knee. If a rate fails while all connections are busy, it is measured again with
 * twice as many. Either that helps, or it shows that the store is the limit.
 *
 * @returns undefined after an interruption
 */
export async function findKnee(
  options: KneeSearchOptions,
): Promise<Omit<ThroughputKnee, 'operation'> | undefined> {
  const { bound, firstPerSecond, connections: first } = options;
  const { connectionsMax = first } = bound;
  const search = new KneeSearch(bound, firstPerSecond);
  const all: LoadMeasurement[] = [];
  const measure = async (rate: number, count: number): Promise<LoadMeasurement | undefined> => {
    const figures = await options.measure(rate, count);
    if (figures !== undefined) all.push(figures);
    return figures;
  };
  const limits = new Map<number, KneeLimit | null>();
  let connections = first;
  // Up to this rate, more connections are known not to help.
  let sufficientPerSecond = 0;
  const mayLackConnections = (rate: number, figures: LoadMeasurement, canAdd: boolean): boolean => {
    const reasons = findOverloadReasons(bound, figures);
    if (reasons.length === 0 || rate <= sufficientPerSecond) return false;
    // Any backlog occupies all connections, so it is evidence only if more can be tried, or have helped.
    if (canAdd && figures.succeeded > 0 && reasons.includes('backlog')) return true;
    return occupiesConnections(all, Math.min(rate, figures.perSecond), connections);
  };
  for (let rate = search.nextRate; rate !== undefined; rate = search.nextRate) {
    let figures = await measure(rate, connections);
    if (figures === undefined) return undefined;
    let canAdd = connectionsMax > first;
    while (canAdd && connections < connectionsMax && mayLackConnections(rate, figures, canAdd)) {
      const more = Math.min(2 * connections, connectionsMax);
      const trial = await measure(rate, more);
      if (trial === undefined) return undefined;
      // A server that refuses the connections shows nothing about its capacity.
      if (hasTooManyErrors(trial, Math.max(bound.maxErrorRate, 2 * figures.errorRate)))
        canAdd = false;
      else if (isImprovement(bound, figures, trial)) [figures, connections] = [trial, more];
      else sufficientPerSecond = rate;
    }
    const ofGenerator = figures.limit.type === 'generator' ? 'generator' : null;
    limits.set(rate, mayLackConnections(rate, figures, canAdd) ? 'connections' : ofGenerator);
    search.recordMeasurement(figures);
  }
  const { result } = search;
  return {
    connections: first,
    ...result,
    limitedBy:
      result.brokenPerSecond === null ? 'generator' : (limits.get(result.brokenPerSecond) ?? null),
    finalConnections: connections,
    coveredSeconds: all.reduce((sum, { seconds }) => sum + seconds, 0),
  };
}

function isImprovement(
  bound: LatencyBound,
  before: LoadMeasurement,
  after: LoadMeasurement,
): boolean {
  return (
    findOverloadReasons(bound, after).length === 0 ||
    (hasBacklog(before) && !hasBacklog(after)) ||
    after.perSecond >= CONNECTION_GAIN_MIN * before.perSecond
  );
}

/** Chooses the rates of a search: doubles the rate until the bound is violated, then bisects. */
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
  if (hasBacklog(figures) || (latency.count === 0 && reasons.length === 0)) reasons.push('backlog');
  return reasons;
}

/**
 * A small shortfall of the throughput may be one pause at the end of the measurement. It is a backlog
 * only if the latency also rises from each third of the measurement to the next.
 */
function hasBacklog(figures: LoadMeasurement): boolean {
  if (fellBehindTargetRate(figures)) return true;
  const { perSecond, askedPerSecond, seconds, series } = figures;
  if (perSecond >= (1 - BACKLOG_GROWTH_MIN) * (askedPerSecond ?? 0)) return false;
  const steps = (series?.steps ?? []).filter((step) => step.durationMs > 0 && step.succeeded > 0);
  const thirds = Map.groupBy(steps, (_, i) => Math.floor((3 * i) / steps.length));
  const [early = NaN, middle = NaN, late = NaN] = Array.from(
    thirds.values(),
    (part) => median(part.map(({ p50Ns }) => p50Ns)) ?? NaN,
  );
  // Half of the expected rise allows for the resolution of the series.
  const riseNs = (BACKLOG_GROWTH_MIN * seconds * 1e9) / 3 / 2;
  return middle - early > riseNs && late - middle > riseNs;
}
