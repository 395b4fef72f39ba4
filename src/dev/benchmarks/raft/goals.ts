import { assertNever } from '../../../lib/assert.ts';
import type { OperationAndConnections, AggregatedMeasurements } from './figures.ts';
import { formatPercent } from '../../../lib/text.ts';

export interface BenchmarkGoalResult {
  readonly text: string;
  /** Whether missing the goal fails the benchmark. */
  readonly isRequired: boolean;
  readonly isMet: boolean;
}

interface GoalRatiosToEtcd {
  readonly throughput: number;
  readonly p99: number;
}

/** The targets for writes, as ratios to etcd, by number of connections. */
const WRITE_GOALS_VS_ETCD: Readonly<Record<number, GoalRatiosToEtcd>> = {
  1: { throughput: 2, p99: 0.6 },
  16: { throughput: 3.3, p99: 0.4 },
  64: { throughput: 3.8, p99: 0.35 },
  256: { throughput: 4, p99: 0.4 },
};
const LINEARIZABLE_READ_GOALS: Readonly<Record<number, GoalRatiosToEtcd>> = {
  1: { throughput: 3, p99: 0.3 },
  16: { throughput: 5.5, p99: 0.3 },
  64: { throughput: 5.5, p99: 0.3 },
  256: { throughput: 5, p99: 0.3 },
};
/**
 * Stale reads must reach this multiple of etcd's serializable reads, or this share of the ceiling.
 */
const STALE_READ_GOALS = { throughput: 4, ofCeiling: 0.7 };
const WRITE_BATCHING_GOAL = { connections: 64, writesPerSync: 25 };
/** The required throughput of linearizable reads, as a share of the bare server's throughput. */
const READ_RATIO_TO_BARE_SERVER_MIN = 0.75;
/** Two checkouts of the same commit may differ by this ratio. */
const BASELINE_THROUGHPUT_RATIO_MIN = 0.95;

/** Evaluates the goals that apply to this combination. */
export function evaluateGoals(figures: AggregatedMeasurements): readonly BenchmarkGoalResult[] {
  const { operation, connections } = figures.combination;
  return [...evaluateOperationGoals(figures), ...evaluateBaselineGoal(figures)].map((goal) => ({
    ...goal,
    text: `${operation}s at ${connections}: ${goal.text}`,
  }));
}

function evaluateOperationGoals(figures: AggregatedMeasurements): readonly BenchmarkGoalResult[] {
  const { operation, connections } = figures.combination;
  switch (operation) {
    case 'write':
      return [
        ...evaluateEtcdGoals(figures, WRITE_GOALS_VS_ETCD[connections]),
        ...evaluateBatchingGoal(figures),
      ];
    case 'linearizable read':
      return [
        ...evaluateEtcdGoals(figures, LINEARIZABLE_READ_GOALS[connections]),
        ...evaluateBareServerGoal(figures),
      ];
    case 'stale read':
      return evaluateStaleReadGoal(figures);
    default:
      return assertNever(operation);
  }
}

function evaluateEtcdGoals(
  figures: AggregatedMeasurements,
  wanted: GoalRatiosToEtcd | undefined,
): BenchmarkGoalResult[] {
  const { throughputToEtcd, p99ToEtcd } = figures;
  if (wanted === undefined || throughputToEtcd === undefined || p99ToEtcd === undefined) return [];
  const throughput = `${throughputToEtcd.median.toFixed(2)} of ${wanted.throughput} × etcd's throughput`;
  const p99 = `p99 ${p99ToEtcd.median.toFixed(2)} of etcd's, at most ${wanted.p99}`;
  return [
    { text: throughput, isRequired: false, isMet: throughputToEtcd.median >= wanted.throughput },
    { text: p99, isRequired: false, isMet: p99ToEtcd.median <= wanted.p99 },
  ];
}

export function isBatchingGoalApplicable({
  operation,
  connections,
}: OperationAndConnections): boolean {
  return operation === 'write' && connections === WRITE_BATCHING_GOAL.connections;
}

function evaluateBareServerGoal(figures: AggregatedMeasurements): BenchmarkGoalResult[] {
  const wanted = READ_RATIO_TO_BARE_SERVER_MIN;
  const { throughputToBare, combination } = figures;
  if (throughputToBare === undefined || combination.connections !== WRITE_BATCHING_GOAL.connections)
    return [];
  const share = throughputToBare.median;
  const text = `${formatPercent(share, 0)} of the ceiling, at least ${formatPercent(wanted, 0)}`;
  return [{ text, isRequired: true, isMet: share >= wanted }];
}

function evaluateBaselineGoal(figures: AggregatedMeasurements): BenchmarkGoalResult[] {
  const ratio = figures.throughputToOther?.median;
  if (ratio === undefined) return [];
  const text = `${ratio.toFixed(2)} of the other Gong's throughput, at least ${BASELINE_THROUGHPUT_RATIO_MIN}`;
  return [{ text, isRequired: true, isMet: ratio >= BASELINE_THROUGHPUT_RATIO_MIN }];
}

function evaluateBatchingGoal(figures: AggregatedMeasurements): BenchmarkGoalResult[] {
  if (!isBatchingGoalApplicable(figures.combination)) return [];
  const { requestsPerSync = 0 } = figures.gong;
  const text = `${requestsPerSync.toFixed(1)} writes per fsync, at least ${WRITE_BATCHING_GOAL.writesPerSync}`;
  return [{ text, isRequired: true, isMet: requestsPerSync >= WRITE_BATCHING_GOAL.writesPerSync }];
}

function evaluateStaleReadGoal(figures: AggregatedMeasurements): BenchmarkGoalResult[] {
  const { throughputToEtcd, throughputToBare } = figures;
  if (throughputToBare === undefined) return [];
  const ceiling = `${formatPercent(throughputToBare.median, 0)} of the ceiling`;
  const ratio =
    throughputToEtcd === undefined ? '' : `${throughputToEtcd.median.toFixed(2)} × etcd's and `;
  const { throughput, ofCeiling } = STALE_READ_GOALS;
  const text = `${ratio}${ceiling}; wanted ${throughput} × or ${100 * ofCeiling} %`;
  const isMet =
    (throughputToEtcd?.median ?? 0) >= throughput || throughputToBare.median >= ofCeiling;
  return [{ text, isRequired: false, isMet }];
}
