import type { OperationCounts } from '../../../analysis/statistics/operation-counts.ts';
import { compareRuns, type MeasuredRun } from '../comparison-report.ts';
import { defaultMetrics } from '../metrics.ts';
import type { ComparisonResult } from '../result.ts';

const NS_PER_MS = 1e6;

/** Builds a comparison of noisy pairs in which the second variant has `times` the latency. */
export function sampleComparison(options: {
  readonly times: number;
  readonly pairs: number;
  /** Whether the second variant is free of violations. */
  readonly kept?: boolean;
  /** Overrides fields of each run. */
  readonly change?: (run: MeasuredRun) => Partial<MeasuredRun>;
  readonly names?: readonly [string, string];
}): ComparisonResult {
  const { times, pairs, kept = true, names = ['old', 'new'] } = options;
  const runs = Array.from({ length: pairs }, (_, i) =>
    [0, 1].map((variant): MeasuredRun => {
      const noise = 1 + 0.01 * Math.sin(7 * i + variant);
      const p50 = 10 * NS_PER_MS * (variant === 0 ? 1 : times) * noise;
      const known = { seed: '7', directory: null, startedAt: null, exit: 0 };
      const run = { variant, pair: i + 1, ...known, kept: kept || variant === 0, values: { p50 } };
      return { ...run, ...options.change?.(run) };
    }),
  ).flat();
  return {
    names,
    runs,
    report: compareRuns(runs, defaultMetrics(false), 0.05),
    precision: 0.05,
    ending: { type: 'time', maxTime: '10m' },
    pairNs: 20e9,
    method: 'simultaneous',
    unit: 'cluster',
  };
}

/** Returns the counts of a run in which `failed` of 1000 operations failed. */
export function makeCountsWithFailures(failed: number): { readonly operations: OperationCounts } {
  const refused = { outcome: 'failed', kind: 'overloaded', count: failed, maxNs: 0 } as const;
  const errorKinds = failed === 0 ? [] : [refused];
  return {
    operations: { started: 1000, succeeded: 1000 - failed, failed, unanswered: 0, errorKinds },
  };
}
