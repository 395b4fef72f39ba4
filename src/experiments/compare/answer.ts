import { formatDuration } from '../../lib/duration.ts';
import type { MetricDefinition } from './metrics.ts';
import type { MetricComparison, SecondaryMetricComparison } from './comparison-report.ts';
import { formatPercent, plural } from '../../lib/text.ts';

/** Longer estimates of the remaining time are not shown. */
const SHOWN_TIME_ESTIMATE_MINUTES_MAX = 120;

/** How the second variant compares with the first. These strings appear in the JSON output. */
export type ComparisonVerdict = 'better' | 'worse' | 'no difference' | 'cannot tell';

export function classifyComparison({ metric, comparison }: MetricComparison): ComparisonVerdict {
  const { answer } = comparison;
  if (answer === 'same') return 'no difference';
  if (answer === 'unknown') return 'cannot tell';
  return (answer === 'less') === metric.isLowerBetter ? 'better' : 'worse';
}

/**
 * Formats the answer: `better: median latency 28 % lower (21 to 35 %)`.
 *
 * @param pairNs - the duration of one pair of runs; undefined if no more pairs will run
 */
export function describeMetricComparison(one: MetricComparison, pairNs?: number): string {
  const { metric, comparison } = one;
  const answer = classifyComparison(one);
  const { title } = metric;
  if (answer === 'no difference')
    return `no difference above ${largestPlausibleDifferencePercent(comparison)} % in ${title}`;
  if (answer !== 'cannot tell') return `${answer}: ${title} ${describeRatio(comparison)}`;
  const { pairsLeft } = comparison;
  if (comparison.ratio === null) {
    return `cannot tell${pairNs === undefined ? '' : ' yet'} from ${title}: too few pairs`;
  }
  if (pairNs === undefined || pairsLeft === null) return `cannot tell from ${title}`;
  const minutes = Math.ceil((pairsLeft * pairNs) / 60e9);
  if (minutes > SHOWN_TIME_ESTIMATE_MINUTES_MAX)
    return `cannot tell from ${title}: the runs vary too much`;
  return `cannot tell yet from ${title}: about ${plural(minutes, 'more minute')} needed`;
}

/** Formats a table cell. "Not significant" requires enough pairs to detect a difference. */
export function describeDifference(one: MetricComparison | SecondaryMetricComparison): string {
  const { comparison } = one;
  if (comparison.pairs === 0) return 'not measured';
  const { low, high } = comparison;
  if (low === null || high === null) return 'too few pairs';
  if (!('isSignificant' in one) || one.isSignificant) return describeRatio(comparison);
  if (!one.hasEnoughPairs) return 'too few pairs';
  return `not significant (${formatSignedPercent(100 * (low - 1))} to ${formatSignedPercent(100 * (high - 1))} %)`;
}

/** Returns the largest distance of the confidence interval from 1, in whole percent. */
function largestPlausibleDifferencePercent({ low, high }: MetricComparison['comparison']): number {
  const share = Math.max(1 - (low ?? 1), (high ?? 1) - 1);
  return Math.max(1, Math.ceil(100 * share - 1e-9));
}

/** Returns `28 % lower (21 to 35 %)`, or `-` if the ratio is unknown. */
function describeRatio({ ratio, low, high }: MetricComparison['comparison']): string {
  if (ratio === null || low === null || high === null) return '-';
  const percents = [low, high].map((one) => 100 * (one - 1));
  const isOneSided = low >= 1 || high <= 1;
  const [from = 0, to = 0] = isOneSided
    ? percents.map(Math.abs).toSorted((a, b) => a - b)
    : percents;
  const interval = isOneSided
    ? `${formatRoundedPercent(from)} to ${formatRoundedPercent(to)} %`
    : `${formatSignedPercent(from)} to ${formatSignedPercent(to)} %`;
  const change = 100 * (ratio - 1);
  return `${formatRoundedPercent(Math.abs(change))} % ${change < 0 ? 'lower' : 'higher'} (${interval})`;
}

function formatRoundedPercent(percent: number): string {
  return Math.abs(percent) < 10 ? percent.toFixed(1) : percent.toFixed(0);
}

function formatSignedPercent(percent: number): string {
  return percent > 0
    ? `+${formatRoundedPercent(percent)}`
    : formatRoundedPercent(percent).replace('-', '−');
}

export function formatMetricValue(
  { unit }: MetricDefinition,
  value: number | null | undefined,
): string {
  if (value === null || value === undefined) return '-';
  if (unit === 'ns') return formatDuration(value);
  if (unit === 'ratio') return formatPercent(value, 1);
  if (unit === 'count') return Number.isInteger(value) ? String(value) : value.toFixed(1);
  return `${value.toFixed(value < 10 ? 1 : 0)}/s`;
}
