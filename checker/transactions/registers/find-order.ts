import type { CheckContext } from '../context.ts';
import { WRITE_WRITE } from '../edges.ts';
import { ISOLATION_LEVEL_RULES, type Level, needsRealTime } from '../levels.ts';
import { estimateTransactionTimes } from '../search/estimate-order.ts';
import {
  repairSchedule,
  type SearchStepBudget,
  searchWriteOrder,
  shortSearchStepsMax,
  type WriteOrderResult,
} from '../search/order-writes.ts';
import type { WriteOrderProblem } from '../search/problem.ts';
import { TopologicalSchedule } from '../search/schedule.ts';
import type { Task } from '../task.ts';
import { addRealTimeEdges } from '../time.ts';

/** The step limits of the attempts, as multiples of the short limit. The first mostly suffices. */
const ATTEMPT_LIMITS = { plain: 1 / 16, updatesInRealTime: 1 / 2, estimated: 4 };
const ESTIMATE_STEPS_MAX = 400_000_000;

/**
 * Like `searchWriteOrder`. If a long search does not end soon, two other starting points are tried
 * before the search gets its whole limit. They run one at a time, so that they share their memory.
 */
export function* findRegisterWriteOrder(
  context: CheckContext,
  problem: WriteOrderProblem,
  level: Level,
  limit: SearchStepBudget,
): Task<WriteOrderResult> {
  const { budget, findings, history } = context;
  const { meter } = limit;
  const shortStepsMax = shortSearchStepsMax(problem);
  if (limit.stepsMax <= shortStepsMax)
    return yield* searchWriteOrder(problem, level, limit, budget);

  const limitOf = (attempt: keyof typeof ATTEMPT_LIMITS): SearchStepBudget => ({
    meter,
    stepsMax: ATTEMPT_LIMITS[attempt] * shortStepsMax,
    mayEndEarly: attempt === 'plain',
  });
  const first = yield* searchWriteOrder(problem, level, limitOf('plain'), budget);
  if (first.type !== 'unknown' || first.reason === 'stopped') return first;

  if (history.lacksRealTime !== true && !needsRealTime(level)) {
    const result = yield* searchWithUpdatesInRealTime(
      context,
      problem,
      level,
      limitOf('updatesInRealTime'),
    );
    if (result !== undefined) return result;
  }
  const { edges, usesSnapshots: isSnapshotLevel = false } = ISOLATION_LEVEL_RULES[level];
  // A serial order also satisfies a snapshot level, and is easier to estimate.
  for (const usesSnapshots of new Set([false, isSnapshotLevel])) {
    if (!usesSnapshots && findings.verdict('serializable') === false) continue;
    const estimateLimit = { meter, stepsMax: meter.steps + ESTIMATE_STEPS_MAX };
    const times = yield* estimateTransactionTimes(problem, { edges, usesSnapshots }, estimateLimit);
    if (times === undefined) break;
    const result = yield* searchWriteOrder(
      { ...problem, ...times },
      level,
      limitOf('estimated'),
      budget,
    );
    if (result.type !== 'unknown') return result;
  }
  return yield* searchWriteOrder(problem, level, limit, budget);
}

/**
 * Assumes that the transactions with writes take effect in real-time order, as in a store that
 * serves only its read-only transactions from stale replicas. Far fewer orders then remain.
 *
 * @returns undefined unless it finds an order, because the level does not require the assumption
 */
function* searchWithUpdatesInRealTime(
  { budget, history }: CheckContext,
  known: WriteOrderProblem,
  level: Level,
  limit: SearchStepBudget,
): Task<WriteOrderResult | undefined> {
  const { meter } = limit;
  const isWriter = new Uint8Array(history.size);
  for (let key = 0; key < known.groups.count; key++) {
    const group = known.groups.list(key);
    for (const write of group) isWriter[known.writes.writer[write] as number] = 1;
    if (meter.chargeSteps(1 + group.length)) yield;
  }
  const problem = { ...known, edges: known.edges.copy() };
  yield* addRealTimeEdges(history, isWriter, problem.edges, meter, WRITE_WRITE);
  const schedule = yield* TopologicalSchedule.build(problem, level, meter);
  if (!schedule.isAcyclic) return undefined;
  const result = yield* repairSchedule(problem, schedule, limit, budget);
  return result.type === 'found' ? result : undefined;
}
