import { formatMeasuredValue } from '../../analysis/thresholds/threshold-value.ts';
import type { ThresholdResult } from '../../analysis/statistics/snapshot.ts';
import type { RunResults } from '../../report/index.ts';
import { describeThresholdStatus } from '../../report/thresholds.ts';

/** Formats each threshold with its measured value, or the reason why none was evaluated. */
export function describeThresholds(
  thresholds: readonly unknown[],
  { statistics, outcome }: Pick<RunResults, 'statistics' | 'outcome'>,
): string {
  if (thresholds.length === 0) return '';
  const { interrupted = false, endedEarly = null } = outcome ?? {};
  const results = statistics?.thresholds ?? [];
  if (results.length > 0)
    return results.map((one) => `threshold  ${formatThresholdResult(one)}\n`).join('');
  const ending = interrupted ? 'was interrupted' : endedEarly === null ? 'failed' : 'was stopped';
  return `thresholds  not evaluated: the run ${ending}\n`;
}

export function formatThresholdResult(result: ThresholdResult): string {
  const { text, value, shown, note } = result;
  const suffix = note === undefined ? '' : ` (${note})`;
  const measured = value === null ? shown : formatMeasuredValue({ ...result, value }) + suffix;
  return `${text}: ${measured}, ${describeThresholdStatus(result)}`;
}
