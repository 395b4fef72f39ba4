import type { SeededRandomGenerator } from '../../../lib/prng.ts';
import type { SlowdownLoadCombination, Metric, RecordedRun } from './recorded-run.ts';
import {
  type ComparisonOutcomeShares,
  bootstrapComparisons,
  type RunPairWithDuration,
} from './resample.ts';
import { formatPercent } from '../../../lib/text.ts';
import { median } from '../checker/measure.ts';

const COMPARE_BUDGET_SECONDS = 600;
const TARGET_HALF_WIDTH = 0.05;
/** The largest allowed share of identical variants that are reported as different. */
const FALSE_POSITIVE_RATE_MAX = 0.06;
/** The smallest allowed share of slowdowns that are detected. */
const DETECTION_RATE_MIN = 0.8;
/** With fewer recorded pairs, the resampled series are too similar to be informative. */
const RECORDED_PAIRS_MIN = 20;

/** The results of simulated comparisons for one metric under one condition. */
export interface CalibrationResult {
  readonly condition: SlowdownLoadCombination;
  readonly metric: Metric;
  readonly pairs: number;
  /** The median of other / base. */
  readonly ratio: number;
  /** The median relative distance of a pair's ratio from the median ratio. */
  readonly scatter: number;
  readonly outcomes: ComparisonOutcomeShares;
}

export interface CalibrationOptions {
  readonly condition: SlowdownLoadCombination;
  readonly metric: Metric;
  readonly series: number;
  readonly random: SeededRandomGenerator;
}

/** Simulates comparisons on the recorded runs. Returns undefined if the condition has none. */
export function simulateComparisons(
  runs: readonly RecordedRun[],
  options: CalibrationOptions,
): CalibrationResult | undefined {
  const { condition, metric, series, random } = options;
  const pairs = collectRunPairs(runs, condition, metric);
  if (pairs.length === 0) return undefined;
  const logs = pairs.map(({ base, other }) => Math.log(other / base));
  const middle = median(logs);
  const outcomes = bootstrapComparisons(pairs, {
    series,
    random,
    isIdentical: condition.planted === 'identical',
    precision: TARGET_HALF_WIDTH,
    budgetSeconds: COMPARE_BUDGET_SECONDS,
  });
  return {
    condition,
    metric,
    pairs: pairs.length,
    ratio: Math.exp(middle),
    scatter: Math.expm1(median(logs.map((log) => Math.abs(log - middle)))),
    outcomes,
  };
}

export interface CalibrationGoalResult {
  readonly text: string;
  readonly isMet: boolean;
}

/**
 * Checks the false-positive rate of every metric, and the detection rate of the CPU metric. The
 * planted slowdown affects latency only indirectly, so latency has no detection goal.
 */
export function evaluateGoals(judged: readonly CalibrationResult[]): CalibrationGoalResult[] {
  return judged.flatMap(({ condition: { planted, machine }, metric, pairs, outcomes }) => {
    const wrong = outcomes.greater + outcomes.less;
    const where = `${metric}, ${machine}`;
    if (pairs < RECORDED_PAIRS_MIN) {
      const text = `only ${pairs} ${planted} pairs: record at least ${RECORDED_PAIRS_MIN}`;
      return { text: `${where}: ${text}`, isMet: false };
    }
    if (planted === 'identical') {
      const text = `${formatPercent(wrong, 1)} of identical variants reported as different, at most ${formatPercent(FALSE_POSITIVE_RATE_MAX, 1)}`;
      return { text: `${where}: ${text}`, isMet: wrong <= FALSE_POSITIVE_RATE_MAX };
    }
    if (metric !== 'cpuMicroseconds') return [];
    const text = `${formatPercent(outcomes.greater, 1)} of slowdowns reported as worse, at least ${formatPercent(DETECTION_RATE_MIN, 1)}`;
    return { text: `${where}: ${text}`, isMet: outcomes.greater >= DETECTION_RATE_MIN };
  });
}

function collectRunPairs(
  runs: readonly RecordedRun[],
  { planted, machine }: SlowdownLoadCombination,
  metric: Metric,
): RunPairWithDuration[] {
  const those = runs.filter((run) => run.planted === planted && run.machine === machine);
  return those.flatMap((base) => {
    const other = those.find((run) => run.pair === base.pair && run.variant === 'other');
    if (base.variant !== 'base' || other === undefined) return [];
    return { base: base[metric], other: other[metric], seconds: base.seconds + other.seconds };
  });
}
