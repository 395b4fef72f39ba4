import { formatMeasuredValue } from '../../harness/threshold-result.ts';
import type { RunStatisticsSnapshot, ThresholdResult } from '../../analysis/statistics/snapshot.ts';

interface RunStatisticsAndEnding {
  readonly statistics: RunStatisticsSnapshot | undefined;
  readonly interrupted: boolean;
  readonly endedEarly?: unknown;
}

/** Formats each threshold with its measured value, or the reason why none was evaluated. */
export function describeThresholds(
  thresholds: readonly unknown[],
  run: RunStatisticsAndEnding | undefined,
): string {
  if (thresholds.length === 0) return '';
  const { statistics, interrupted = false, endedEarly = null } = run ?? {};
  const results = statistics?.thresholds ?? [];
  if (results.length > 0) return results.map(describeThreshold).join('');
  const ending = interrupted ? 'was interrupted' : endedEarly === null ? 'failed' : 'was stopped';
  return `thresholds  not evaluated: the run ${ending}\n`;
}

function describeThreshold(result: ThresholdResult): string {
  const { text, value, shown, kept } = result;
  const measured = value === null ? shown : formatMeasuredValue({ ...result, value });
  return `threshold  ${text}: ${measured}, ${kept ? 'passed' : 'BROKEN'}\n`;
}
