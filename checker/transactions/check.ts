import type { Anomaly } from './anomaly.ts';
import { IsolationBudget, type TransactionOptions } from './budget.ts';
import type { CheckContext } from './context.ts';
import { decideLevels } from './decide-levels.ts';
import { reportReadsBeforeRetries } from './early-reads.ts';
import { IsolationFindings, type UnknownReason } from './findings.ts';
import type { TransactionHistory } from './history.ts';
import { impliesLevel, type Level, LEVELS, needsRealTime } from './levels.ts';
import { inferListDependencies } from './lists/check.ts';
import { inferRegisterDependencies } from './registers/check.ts';
import { WorkMeter, runTask, type Task } from './task.ts';
import { type RepeatedValueError, WriteIndex } from './writes.ts';

export type { TransactionOptions };

/** The isolation levels that a transaction history satisfies, and its anomalies. */
export interface TransactionVerdict {
  /** Whether the history satisfies each level, or undefined if the level is undecided. */
  readonly levels: Readonly<Record<Level, boolean | undefined>>;
  /** The reason for each undecided level. Absent if all levels are decided. */
  readonly unknownReasons?: Readonly<Partial<Record<Level, UnknownReason>>>;
  /** The satisfied levels that no other satisfied level implies. */
  readonly strongest: readonly Level[];
  /** One example of each kind of anomaly found, the most severe first. */
  readonly anomalies: readonly Anomaly[];
  /** The numbers of transactions that committed, have an unknown outcome, and aborted. */
  readonly committed: number;
  readonly crashed: number;
  readonly aborted: number;
}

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
  return runTask(checkTransactionsInSlices(history, new IsolationBudget(options), options.wanted));
}

/** Like `checkTransactions`, but yields regularly. */
export function* checkTransactionsInSlices(
  history: TransactionHistory,
  budget: IsolationBudget,
  wanted: Level | undefined,
): Task<TransactionVerdict | RepeatedValueError> {
  const findings = new IsolationFindings();
  const error = yield* budget.runWithinBudget(
    runIsolationCheck({ history, meter: new WorkMeter(), budget, findings }, wanted),
  );
  if (error !== undefined) return error;
  if (findings.firstRetry !== undefined) {
    findings.excuseReadsOfAbortedAttempts();
    if (wanted === 'read-uncommitted' && findings.unknownReason(wanted) === 'retries')
      return findings.firstRetry;
  }
  const levels = Object.fromEntries(LEVELS.map((level) => [level, findings.verdict(level)]));
  const satisfied = LEVELS.filter((level) => levels[level] === true);
  const reasons = LEVELS.filter((level) => levels[level] === undefined).map(
    (level) => [level, findings.unknownReason(level)] as const,
  );
  const counts = [0, 0, 0];
  for (const outcome of history.outcome) counts[outcome] = (counts[outcome] ?? 0) + 1;
  const [committed = 0, crashed = 0, aborted = 0] = counts;
  return {
    levels: levels as TransactionVerdict['levels'],
    ...(reasons.length > 0 && { unknownReasons: Object.fromEntries(reasons) }),
    strongest: satisfied.filter(
      (level) => !satisfied.some((other) => other !== level && impliesLevel(other, level)),
    ),
    anomalies: findings.bestAnomalyExamples,
    committed,
    crashed,
    aborted,
  };
}

function* runIsolationCheck(
  context: CheckContext,
  wanted: Level | undefined,
): Task<RepeatedValueError | undefined> {
  const { findings, history, meter } = context;
  for (const level of history.lacksRealTime === true ? LEVELS.filter(needsRealTime) : []) {
    findings.leaveUndecided(level, 'no-real-time');
  }
  const writes = yield* WriteIndex.build(history, meter);
  if (!(writes instanceof WriteIndex)) return writes;
  findings.firstRetry = writes.firstRetry;
  yield* reportReadsBeforeRetries(context, writes);
  const infer = history.hasRegisters === true ? inferRegisterDependencies : inferListDependencies;
  yield* decideLevels(context, yield* infer(context, writes), wanted);
  return undefined;
}
