import { formatDuration } from '../../lib/duration.ts';
import type { MetricDefinition } from './metrics.ts';
import type { MetricComparison } from './comparison-report.ts';
import { formatPercent, plural } from '../../lib/text.ts';
import type { ValueEstimates } from './estimates.ts';

/** Longer estimates of the remaining time are not shown. */
const SHOWN_TIME_ESTIMATE_MINUTES_MAX = 120;
/** The bounds of a wider interval that includes 1 are not shown. */
const SHOWN_INTERVAL_FACTOR_MAX = 1000;

/** How the second variant compares with the first. These strings appear in the JSON output. */
export type ComparisonVerdict = 'better' | 'worse' | 'no difference' | 'cannot tell';

type RatioEstimate = Pick<MetricComparison['comparison'], 'ratio' | 'low' | 'high'>;

/** The difference between two variants in one metric. */
export type Change = RatioEstimate &
  ValueEstimates &
  Pick<MetricDefinition, 'title' | 'unit' | 'isLowerBetter'>;

export function toChange({ metric, comparison, estimates, isAbsolute }: MetricComparison): Change {
  return { ...metric, ...comparison, estimates, isAbsolute };
}

/** Like `describeRatio`, but returns `3.01 s higher` for values without a meaningful ratio. */
export function describeChange(change: Change, withoutInterval?: string): string {
  const [base = null, other = null] = change.estimates;
  if (!change.isAbsolute || base === null || other === null)
    return describeRatio(change, withoutInterval);
  if (base === other) return 'equal';
  return `${formatMetricValue(change, Math.abs(other - base))} ${other < base ? 'lower' : 'higher'}`;
}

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
  if (answer !== 'cannot tell') return `${answer}: ${title} ${describeChange(toChange(one))}`;
  // More pairs remove no doubt.
  const isRunning = pairNs !== undefined && one.doubt === undefined;
  if (comparison.ratio === null) return `cannot tell from ${title}: no pair was measured`;
  const caveat = comparison.low === null ? 'too few pairs; ' : '';
  const estimate = `cannot tell${isRunning ? ' yet' : ''} from ${title}: ${caveat}estimate ${describeChange(toChange(one), '')}`;
  const { pairsLeft } = comparison;
  if (!isRunning || pairsLeft === null) return estimate;
  const minutes = Math.ceil((pairsLeft * pairNs) / 60e9);
  return minutes > SHOWN_TIME_ESTIMATE_MINUTES_MAX
    ? `${estimate}; the runs vary too much`
    : `${estimate}; about ${plural(minutes, 'more minute')} needed`;
}

/** Formats a table cell: the estimate, and its interval if there is one. */
export function describeDifference(comparison: Change): string {
  const { ratio, low, high } = comparison;
  if (ratio === null) return 'not measured';
  const isOpen = low !== null && high !== null && low < 1 && high > 1;
  return `${describeChange(comparison)}${isOpen ? ', not significant' : ''}`;
}

/** Returns the largest distance of the confidence interval from 1, in whole percent. */
function largestPlausibleDifferencePercent({ low, high }: MetricComparison['comparison']): number {
  const share = Math.max(1 - (low ?? 1), (high ?? 1) - 1);
  return Math.max(1, Math.ceil(100 * share - 1e-9));
}

/** Returns `28 % lower (21 to 35 %)`, or `-` if the ratio is unknown. */
export function describeRatio(
  { ratio, low, high }: RatioEstimate,
  withoutInterval = ' (too few pairs for an interval)',
): string {
  if (ratio === null) return '-';
  const change = 100 * (ratio - 1);
  const estimate =
    change === 0
      ? 'equal'
      : `${formatRoundedPercent(Math.abs(change))} % ${change < 0 ? 'lower' : 'higher'}`;
  if (low === null || high === null) return `${estimate}${withoutInterval}`;
  if (low === high) return `${estimate} (without variation)`;
  if (high / low > SHOWN_INTERVAL_FACTOR_MAX && low < 1 && high > 1)
    return `${estimate} (very uncertain)`;
  const percents = [low, high].map((one) => 100 * (one - 1));
  const isOneSided = low >= 1 || high <= 1;
  const [from = 0, to = 0] = isOneSided
    ? percents.map(Math.abs).toSorted((a, b) => a - b)
    : percents;
  const interval = isOneSided
    ? `${formatRoundedPercent(from)} to ${formatRoundedPercent(to)} %`
    : `${formatSignedPercent(from)} to ${formatSignedPercent(to)} %`;
  return `${estimate} (${interval})`;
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
  { unit }: Pick<MetricDefinition, 'unit'>,
  value: number | null | undefined,
): string {
  if (value === null || value === undefined) return '-';
  if (unit === 'ns') return formatDuration(value);
  if (unit === 'ratio') return formatPercent(value, 1);
  if (unit === 'count') return Number.isInteger(value) ? String(value) : value.toFixed(1);
  return `${value.toFixed(value < 10 ? 1 : 0)}/s`;
}
