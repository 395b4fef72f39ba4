import { LatencyHistogram } from './latency.ts';
import type { LoadMeasurement } from './load-measurement.ts';
import { SLOW_ERROR_THRESHOLD_NS } from './operation-counts.ts';

const QUANTILE_PER_MILLE = { p50: 500, p90: 900, p95: 950, p99: 990, p999: 999, max: 1000 };

export interface LatencyWithTimeouts {
  readonly valueNs: number;
  /** True if the quantile is an unanswered operation, which satisfies no upper limit. */
  readonly isLowerBound: boolean;
  /** The number of timeouts and slow errors that were counted. */
  readonly stalled: number;
}

/**
 * Returns the latency that a limit applies to. An unanswered operation ranks as slower than any
 * response. A slow error, such as a timeout of the store's own client, counts with the longest wait
 * of its kind. Quick errors are omitted, because they would improve the latency.
 */
export function measureLatencyWithTimeouts(
  { latency, histogram, errorKinds, unanswered }: LoadMeasurement,
  statistic: keyof typeof QUANTILE_PER_MILLE | 'mean',
): LatencyWithTimeouts {
  const slowErrors = errorKinds.filter(
    ({ outcome, maxNs }) => outcome === 'failed' && maxNs >= SLOW_ERROR_THRESHOLD_NS,
  );
  if (unanswered === 0 && slowErrors.length === 0)
    return { valueNs: latency[`${statistic}Ns`], isLowerBound: false, stalled: 0 };
  const all = LatencyHistogram.decode(histogram);
  // Older results have only the longest wait of each kind.
  for (const { maxNs, slowCount = 1 } of slowErrors) all.recordMany(maxNs, slowCount);
  const answered = all.count;
  const longestNs = Math.max(latency.maxNs, ...errorKinds.map(({ maxNs }) => maxNs));
  if (unanswered > 0) all.recordMany(longestNs, unanswered);
  const isLowerBound =
    statistic !== 'mean' && QUANTILE_PER_MILLE[statistic] * all.count > 1000 * answered;
  const valueNs = isLowerBound ? longestNs : all.summary()[`${statistic}Ns`];
  return { valueNs, isLowerBound, stalled: all.count - latency.count };
}
