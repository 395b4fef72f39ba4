import { estimateCenter } from '../../../analysis/statistics/center.ts';
import type { SeededRandomGenerator } from '../../../lib/prng.ts';
import { formatPercent } from '../../../lib/text.ts';
import type { CalibrationCase, Machine, RecordedPair } from './cases.ts';
import { bootstrapComparisons, type ComparisonOutcomeShares } from './resample.ts';

/** The defaults of `--precision` and `--max-time`. */
const PRECISION = 0.05;
const COMPARE_BUDGET_SECONDS = 600;
const FALSE_POSITIVE_RATE_MAX = 0.06;
/** The smallest allowed share of series that reach the right answer in time. */
const SUCCESS_RATE_MIN = 0.8;
/** With fewer recorded pairs, the resampled series are too similar to be informative. */
export const RECORDED_PAIRS_MIN = 30;

/** The results of simulated comparisons for one case on one machine. */
export interface CalibrationResult {
  readonly planted: CalibrationCase;
  readonly machine: Machine;
  readonly metric: string;
  readonly pairs: number;
  /** The center of other / base in the recording, and the standard deviation of its logarithm. */
  readonly ratio: number;
  readonly deviation: number;
  readonly pairSeconds: number;
  /** The outcomes within the time limit of the case. */
  readonly inTime: ComparisonOutcomeShares;
  /** For identical variants: the share of series that report a difference within `--max-time`. */
  readonly falsePositives: number | undefined;
}

/** Replays comparisons on the recorded pairs. Returns undefined if the case has none. */
export function simulateComparisons(
  recording: readonly RecordedPair[],
  options: Pick<CalibrationResult, 'planted' | 'machine' | 'metric'> & {
    readonly series: number;
    readonly random: SeededRandomGenerator;
  },
): CalibrationResult | undefined {
  const { planted, machine, metric, series, random } = options;
  const recorded = recording
    .filter((pair) => pair.case === planted.name && pair.machine === machine)
    .map(({ base, other, seconds }) => ({
      base: base[metric] ?? NaN,
      other: other[metric] ?? NaN,
      seconds,
    }));
  const pairs = recorded.length;
  if (pairs === 0) return undefined;
  const logs = recorded.map(({ base, other }) => Math.log(other / base));
  const center = estimateCenter(logs).value;
  const isIdentical = planted.ratio === 1;
  // A difference that turned out larger than planned is reduced, so that it is no easier to detect.
  const isTooLarge = !isIdentical && center / Math.log(planted.ratio) > 1;
  const scale = isTooLarge ? planted.ratio / Math.exp(center) : 1;
  const replay = (budgetSeconds: number): ComparisonOutcomeShares =>
    bootstrapComparisons(
      recorded.map((pair) => ({ ...pair, other: scale * pair.other })),
      { series, random, isIdentical, precision: PRECISION, budgetSeconds },
    );
  const full = isIdentical ? replay(COMPARE_BUDGET_SECONDS) : undefined;
  return {
    planted,
    machine,
    metric,
    pairs,
    ratio: Math.exp(center),
    deviation: Math.sqrt(
      logs.reduce((sum, log) => sum + (log - center) ** 2, 0) / Math.max(1, pairs - 1),
    ),
    pairSeconds: recorded.reduce((sum, { seconds }) => sum + seconds, 0) / pairs,
    inTime: replay(planted.seconds),
    falsePositives: full && full.greater + full.less,
  };
}

export interface CalibrationGoalResult {
  readonly text: string;
  readonly isMet: boolean;
  /** A missed target does not fail the benchmark. */
  readonly isTarget: boolean;
}

export function evaluateGoals(result: CalibrationResult): readonly CalibrationGoalResult[] {
  const { planted, machine, metric, pairs, inTime, falsePositives } = result;
  const goal = (text: string, isMet: boolean, isTarget = false): CalibrationGoalResult => ({
    text: `${planted.name}, ${machine}, ${metric}: ${text}`,
    isMet,
    isTarget,
  });
  if (pairs < RECORDED_PAIRS_MIN)
    return [goal(`only ${pairs} of ${RECORDED_PAIRS_MIN} pairs are recorded`, false)];
  const right = inTime[planted.answer];
  const answer = planted.answer === 'same' ? 'no difference' : 'worse';
  const answered = goal(
    `${formatPercent(right, 1)} "${answer}" within ${planted.seconds} s, at least ${formatPercent(SUCCESS_RATE_MIN)}`,
    right >= SUCCESS_RATE_MIN,
    falsePositives !== undefined,
  );
  if (falsePositives === undefined) return [answered];
  const wrong = goal(
    `${formatPercent(falsePositives, 1)} called different, at most ${formatPercent(FALSE_POSITIVE_RATE_MAX)}`,
    falsePositives <= FALSE_POSITIVE_RATE_MAX,
  );
  return metric === planted.metric ? [wrong, answered] : [wrong];
}
