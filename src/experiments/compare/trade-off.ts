import { ROBUST_SAMPLES_MIN } from '../../analysis/statistics/center.ts';
import { classifyComparison, describeChange, toChange } from './answer.ts';
import type { MetricComparison, MetricComparisonSet } from './comparison-report.ts';
import { isMedianOfOneType } from './metrics.ts';

/** A headline names at most this many metrics in each direction. */
export const NAMED_METRICS_MAX = 4;
/** A smaller estimated change of one type of operation does not prolong a comparison. */
const SUSPECTED_FACTOR_MIN = 1.25;

/** The metrics in which the second variant differs significantly, largest difference first. */
export type TradeOff = Readonly<Record<'better' | 'worse', readonly MetricComparison[]>>;

export function findSignificantMetrics({ primary, others }: MetricComparisonSet): TradeOff {
  const significant = [primary, ...others.filter(({ isSignificant }) => isSignificant)].toSorted(
    (a, b) => Math.abs(logWorsening(b)) - Math.abs(logWorsening(a)),
  );
  return {
    better: significant.filter((one) => classifyComparison(one) === 'better'),
    worse: significant.filter((one) => classifyComparison(one) === 'worse'),
  };
}

/** Returns undefined unless one metric is significantly better and another significantly worse. */
export function findTradeOff(report: MetricComparisonSet): TradeOff | undefined {
  const sides = findSignificantMetrics(report);
  return sides.better.length > 0 && sides.worse.length > 0 ? sides : undefined;
}

/**
 * Returns `trade-off: median write latency 200 % higher`, to follow the answer of the primary
 * metric. If that metric is on neither side, both sides are named.
 */
export function describeTradeOff(tradeOff: TradeOff, primary: MetricComparison): string {
  const sides = [tradeOff.better, tradeOff.worse].filter((side) => !side.includes(primary));
  return `trade-off: ${sides.map((side) => listDifferences(side, primary)).join(', but ')}`;
}

/** Names the load of a stored benchmark only if it is not that of the primary metric. */
export function listDifferences(
  side: readonly MetricComparison[],
  primary: MetricComparison,
  countMax: number = NAMED_METRICS_MAX,
): string {
  const named = side.slice(0, countMax).map((one) => {
    const { ofLoad } = one.metric;
    const { title } =
      ofLoad !== undefined && ofLoad.load === primary.metric.ofLoad?.load ? ofLoad : one.metric;
    return `${title} ${describeChange({ ...toChange(one), low: null, high: null }, '')}`;
  });
  const more = side.length - named.length;
  return `${named.join(', ')}${more > 0 ? ` and ${more} more` : ''}`;
}

/**
 * Returns whether a few more pairs may reveal a trade-off. A large difference in the primary metric
 * is conclusive after three pairs, when the wider intervals of the other metrics exclude little.
 */
export function isTradeOffSuspected({ primary, others }: MetricComparisonSet): boolean {
  if (primary.comparison.pairs >= ROBUST_SAMPLES_MIN || primary.doubt !== undefined) return false;
  const answer = classifyComparison(primary);
  return others.some((one) => {
    const change = logWorsening(one);
    const isAligned = answer === (change > 0 ? 'worse' : 'better');
    const isLarge = Math.abs(change) > Math.log(SUSPECTED_FACTOR_MIN);
    return isMedianOfOneType(one.metric.name) && isLarge && !isAligned && !one.isSignificant;
  });
}

/** Returns the logarithm of the estimated ratio, signed so that a positive value is worse. */
function logWorsening({ metric, comparison }: MetricComparison): number {
  return Math.log(comparison.ratio ?? 1) * (metric.isLowerBetter ? 1 : -1);
}
