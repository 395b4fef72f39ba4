import { median } from './center.ts';
import type { LoadMeasurement } from './load-measurement.ts';

/** A lasting change within one measurement. At a fixed rate, only the latency can show it. */
export interface Drift {
  readonly of: 'throughput' | 'median latency';
  /** The value in the last third of the measurement, divided by that in the first. */
  readonly ratio: number;
}

/** Without a trend, four blocks all lie on one side of four others in 2 of 70 measurements. */
const BLOCKS_PER_THIRD = 4;
const DRIFT_FACTORS_MIN = { throughput: 1.15, 'median latency': 1.3 } as const;

/** Returns undefined for a steady measurement, for a single stall, and for one that is too short. */
export function findDrift({
  series,
  askedPerSecond,
}: Pick<LoadMeasurement, 'series' | 'askedPerSecond'>): Drift | undefined {
  const steps = series?.steps.filter(({ durationMs }) => durationMs === series.stepMs) ?? [];
  const size = Math.round(steps.length / (3 * BLOCKS_PER_THIRD));
  if (size === 0 || steps.length < 2 * BLOCKS_PER_THIRD * size) return undefined;
  const of = askedPerSecond === null ? 'throughput' : 'median latency';
  const measureBlocks = (from: number): readonly number[] =>
    Array.from({ length: BLOCKS_PER_THIRD }, (_, i) => {
      const block = steps.slice(from + i * size, from + (i + 1) * size);
      if (of === 'throughput') return block.reduce((sum, step) => sum + step.succeeded, 0);
      return median(block.flatMap((step) => (step.succeeded > 0 ? step.p50Ns : []))) ?? NaN;
    });
  const [first, last] = [measureBlocks(0), measureBlocks(steps.length - BLOCKS_PER_THIRD * size)];
  // A slow store has equal counts in single steps. In longer blocks, a tie means no change.
  const tie = size === 1 ? 0 : 1;
  const isSeparated =
    Math.min(...last) >= Math.max(...first) + tie || Math.max(...last) <= Math.min(...first) - tie;
  const ratio = (median(last) ?? 0) / Math.max(1, median(first) ?? 0);
  return isSeparated && Math.max(ratio, 1 / ratio) >= DRIFT_FACTORS_MIN[of]
    ? { of, ratio }
    : undefined;
}

export function describeDrift({ of, ratio }: Drift): string {
  const change = `${ratio > 1 ? 'rose' : 'fell'} by ${Math.round(100 * Math.abs(ratio - 1))} %`;
  return `the ${of} still drifted after the warm-up, and ${change} during the measurement; try a longer --warmup`;
}
