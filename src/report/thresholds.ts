import type { ThresholdResult } from '../analysis/statistics/snapshot.ts';
import type { RunResults } from './record.ts';

/** Returns the threshold results in command-line order. */
export function listThresholdResults({
  statistics,
  bench,
}: Pick<RunResults, 'statistics' | 'bench'>): readonly ThresholdResult[] {
  return bench?.thresholds ?? statistics?.thresholds ?? [];
}

/** Formats a result such as `passed  p99(read) < 50ms: p99(read) 41 ms`. */
export function describeThreshold({ text, shown, kept }: ThresholdResult): string {
  return `${kept ? 'passed' : 'BROKEN'}  ${text}: ${shown}`;
}
