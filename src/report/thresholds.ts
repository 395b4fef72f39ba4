import type { ThresholdResult } from '../analysis/statistics/snapshot.ts';
import type { ThresholdLine } from './browser/data.ts';
import type { RunResults } from './record.ts';
import { EXIT, type ExitCode } from '../lib/exit-codes.ts';

/** Returns the threshold results in command-line order. */
export function listThresholdResults({
  statistics,
  bench,
}: Pick<RunResults, 'statistics' | 'bench'>): readonly ThresholdResult[] {
  return bench?.thresholds ?? statistics?.thresholds ?? [];
}

/** Formats a result such as `passed  p99(read) < 50ms: p99(read) 41 ms`. */
export function describeThreshold(threshold: ThresholdResult): string {
  return `${describeThresholdStatus(threshold)}  ${threshold.text}: ${threshold.shown}`;
}

export function describeThresholdStatus({ kept, isUnproven }: ThresholdResult): string {
  if (kept) return 'passed';
  return isUnproven === true ? 'NOT PROVEN' : 'BROKEN';
}

export function exitCodeOfThreshold({ kept, isUnproven }: ThresholdResult): ExitCode {
  if (kept) return EXIT.pass;
  return isUnproven === true ? EXIT.provedNothing : EXIT.thresholdBroken;
}

/** Returns the thresholds on a quantity that a chart of a run shows. */
export function listThresholdLines(results: readonly ThresholdResult[]): readonly ThresholdLine[] {
  return results.flatMap(({ text, limit, kept }) => {
    const found = CHARTED_METRICS.find(([, pattern]) => pattern.test(text));
    return found === undefined || limit <= 0 ? [] : [{ chart: found[0], limit, text, kept }];
  });
}

/** The throughput chart has no line for a single type of operation. */
const CHARTED_METRICS = [
  ['latency', /^(?:p\d+|max|mean)\b/],
  ['throughput', /^rate\s*(?:[<>]|\(\s*\*)/],
  ['staleness', /^(?:staleness|visibility|convergence)\b/],
] as const;
