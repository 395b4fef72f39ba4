import { violatesLevel } from './anomaly.ts';
import { IsolationBudget, type TransactionOptions } from './budget.ts';
import type { CheckContext } from './context.ts';
import { decideLevels } from './decide-levels.ts';
import { reportReadsBeforeRetries } from './early-reads.ts';
import { IsolationFindings } from './findings.ts';
import type { TransactionHistory } from './history.ts';
import { type Level, needsRealTime, reportedLevels, strongestLevels } from './levels.ts';
import { inferListDependencies } from './lists/check.ts';
import { mergeRangeVerdicts } from './merge-range-verdicts.ts';
import { inferRegisterDependencies } from './registers/check.ts';
import { WorkMeter, runTask, type Task } from './task.ts';
import { ToleranceProof } from './tolerance/prove.ts';
import type { TransactionVerdict } from './verdict.ts';
import { VisibilityChecker } from './visibility/check.ts';
import { type RepeatedValueError, WriteIndex } from './writes.ts';

export type { TransactionOptions, TransactionVerdict };

/**
 * Decides which isolation levels a transaction history satisfies. A level is reported as violated
 * iff its definition is (Adya 1999; Cerone and Gotsman 2018; see `ISOLATION_LEVEL_RULES`).
 *
 * @returns an error if two writes of one value to a key may have committed, because reads are then ambiguous
 */
export function checkTransactions(
  history: TransactionHistory,
  options: TransactionOptions = {},
): TransactionVerdict | RepeatedValueError {
  return runTask(checkTransactionsInSlices(history, new IsolationBudget(options), options));
}

/** Like `checkTransactions`, but yields regularly. */
export function* checkTransactionsInSlices(
  history: TransactionHistory,
  budget: IsolationBudget,
  options: Pick<TransactionOptions, 'wanted' | 'allow'>,
): Task<TransactionVerdict | RepeatedValueError> {
  const reported = reportedLevels(options.wanted);
  if (history.inRange === undefined) return yield* checkLevels(history, budget, reported, options);
  // Repeatable read has another dependency graph than the other levels, and so its own check.
  const lenient = { ...history, rangesMayMiss: true };
  const isLenientFirst = options.wanted === 'repeatable-read';
  const first = yield* checkLevels(isLenientFirst ? lenient : history, budget, reported, options);
  if ('message' in first) return first;
  const isSettled =
    first.levels['repeatable-read'] === true ||
    first.anomalies.some((anomaly) => violatesLevel(anomaly, 'repeatable-read'));
  if (isSettled && !isLenientFirst) return first;
  const second = yield* checkLevels(isLenientFirst ? history : lenient, budget, reported, {});
  if ('message' in second) return second;
  return isLenientFirst
    ? mergeRangeVerdicts({ lenient: first, strict: second }, options)
    : mergeRangeVerdicts({ lenient: second, strict: first }, options);
}

function* checkLevels(
  history: TransactionHistory,
  budget: IsolationBudget,
  reported: readonly Level[],
  { wanted, allow = [] }: Pick<TransactionOptions, 'wanted' | 'allow'>,
): Task<TransactionVerdict | RepeatedValueError> {
  const findings = new IsolationFindings(reported);
  const context = { history, meter: new WorkMeter(), budget, findings };
  let tolerance: ToleranceProof | undefined;
  for (const level of history.lacksRealTime === true ? reported.filter(needsRealTime) : []) {
    findings.leaveUndecided(level, 'no-real-time');
  }
  const writes = yield* budget.runWithinBudget(WriteIndex.build(history, context.meter));
  if (writes !== undefined) {
    if (!(writes instanceof WriteIndex)) return writes;
    if (wanted !== undefined && allow.length > 0)
      tolerance = new ToleranceProof(context, writes, wanted, allow);
    yield* budget.runWithinBudget(runIsolationCheck(context, writes, wanted, tolerance));
    if (writes.firstRetry !== undefined) {
      findings.excuseReadsOfAbortedAttempts();
      if (wanted === 'read-uncommitted' && findings.unknownReason(wanted) === 'retries')
        return writes.firstRetry;
    }
  }
  const levels = Object.fromEntries(reported.map((level) => [level, findings.verdict(level)]));
  const satisfied = reported.filter((level) => levels[level] === true);
  const reasons = reported
    .filter((level) => levels[level] === undefined)
    .map((level) => [level, findings.unknownReason(level)] as const);
  const counts = [0, 0, 0];
  history.outcome.forEach((outcome) => (counts[outcome] as number)++);
  const [committed = 0, crashed = 0, aborted = 0] = counts;
  return {
    levels: levels as TransactionVerdict['levels'],
    ...(reasons.length > 0 && { unknownReasons: Object.fromEntries(reasons) }),
    strongest: strongestLevels(satisfied),
    anomalies: tolerance?.anomalies ?? findings.bestAnomalyExamples,
    ...(tolerance?.isRefuted === false && { unproven: tolerance.unproven }),
    committed,
    crashed,
    aborted,
  };
}

function* runIsolationCheck(
  context: CheckContext,
  writes: WriteIndex,
  wanted: Level | undefined,
  tolerance: ToleranceProof | undefined,
): Task {
  yield* reportReadsBeforeRetries(context, writes);
  const { hasRegisters = false } = context.history;
  const infer = hasRegisters ? inferRegisterDependencies : inferListDependencies;
  const inference = yield* infer(context, writes);
  const visibility = new VisibilityChecker(context, writes, inference);
  yield* decideLevels(context, inference, visibility, wanted);
  yield* tolerance?.prove(inference, visibility) ?? [];
}
