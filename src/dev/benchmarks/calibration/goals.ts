import type { Random } from '../../../lib/prng.ts';
import type { Condition, Metric, RecordedRun } from './recorded-run.ts';
import { type Endings, resample, type TimedPair } from './resample.ts';

const BUDGET_SECONDS = 600;
const PRECISION = 0.05;
/** Of identical variants, so many may be called different. */
const WRONG_MAX = 0.06;
/** Of slow-downs, so many must be found. */
const FOUND_MIN = 0.8;
/** Series that are drawn from fewer pairs resemble each other too much to show anything. */
const PAIRS_MIN = 20;

/** How comparisons in one metric under one condition ended. */
export interface Judged {
  readonly condition: Condition;
  readonly metric: Metric;
  readonly pairs: number;
  /** Of other / base, the median. */
  readonly ratio: number;
  /** Half of the pairs have a ratio that is no farther from the median, as a share. */
  readonly scatter: number;
  readonly endings: Endings;
}

export interface JudgeOptions {
  readonly condition: Condition;
  readonly metric: Metric;
  readonly series: number;
  readonly random: Random;
}

/** Undefined where nothing was recorded. */
export function judge(runs: readonly RecordedRun[], options: JudgeOptions): Judged | undefined {
  const { condition, metric, series, random } = options;
  const pairs = pairsOf(runs, condition, metric);
  if (pairs.length === 0) return undefined;
  const logs = pairs.map(({ base, other }) => Math.log(other / base));
  const middle = medianOf(logs);
  const endings = resample(pairs, {
    series,
    random,
    isIdentical: condition.planted === 'identical',
    precision: PRECISION,
    budgetSeconds: BUDGET_SECONDS,
  });
  return {
    condition,
    metric,
    pairs: pairs.length,
    ratio: Math.exp(middle),
    scatter: Math.expm1(medianOf(logs.map((log) => Math.abs(log - middle)))),
    endings,
  };
}

export interface Goal {
  readonly says: string;
  readonly isMet: boolean;
}

/**
 * No metric may see what is not there. The slow-down is one of CPU, and must be found there; how far it
 * reaches latencies is for the table to show.
 */
export function goalsOf(judged: readonly Judged[]): Goal[] {
  return judged.flatMap(({ condition: { planted, machine }, metric, pairs, endings }) => {
    const wrong = endings.greater + endings.less;
    const where = `${metric}, ${machine}`;
    if (pairs < PAIRS_MIN) {
      const says = `only ${pairs} ${planted} pairs, which show nothing: record ${PAIRS_MIN} or more`;
      return { says: `${where}: ${says}`, isMet: false };
    }
    if (planted === 'identical') {
      const says = `${percent(wrong)} of identical variants called different, at most ${percent(WRONG_MAX)}`;
      return { says: `${where}: ${says}`, isMet: wrong <= WRONG_MAX };
    }
    if (metric !== 'cpuMicroseconds') return [];
    const says = `${percent(endings.greater)} of slow-downs called worse, at least ${percent(FOUND_MIN)}`;
    return { says: `${where}: ${says}`, isMet: endings.greater >= FOUND_MIN };
  });
}

function percent(share: number): string {
  return `${(100 * share).toFixed(1)} %`;
}

function pairsOf(
  runs: readonly RecordedRun[],
  { planted, machine }: Condition,
  metric: Metric,
): TimedPair[] {
  const those = runs.filter((run) => run.planted === planted && run.machine === machine);
  return those.flatMap((base) => {
    const other = those.find((run) => run.pair === base.pair && run.variant === 'other');
    if (base.variant !== 'base' || other === undefined) return [];
    return { base: base[metric], other: other[metric], seconds: base.seconds + other.seconds };
  });
}

function medianOf(numbers: readonly number[]): number {
  return numbers.toSorted((a, b) => a - b)[numbers.length >> 1] ?? NaN;
}
