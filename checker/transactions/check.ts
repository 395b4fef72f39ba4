import type { Anomaly } from './anomaly.ts';
import { Budget, type TransactionOptions } from './budget.ts';
import type { Context } from './context.ts';
import { decideLevels } from './decide-levels.ts';
import { Findings, type UnknownReason } from './findings.ts';
import type { TransactionHistory } from './history.ts';
import { includes, type Level, LEVELS, needsRealTime } from './levels.ts';
import { inferLists } from './lists/check.ts';
import { inferRegisters } from './registers/check.ts';
import { Meter, runTask, type Task } from './task.ts';
import { type RepeatedValueError, WriteIndex } from './writes.ts';

export type { TransactionOptions };

/** What the transactions of a history allow. */
export interface TransactionVerdict {
  /** For each level: whether the history keeps it. Undefined: the level is undecided. */
  readonly levels: Readonly<Record<Level, boolean | undefined>>;
  /** For each undecided level: why it is undecided. Absent when all levels are decided. */
  readonly unknownReasons?: Readonly<Partial<Record<Level, UnknownReason>>>;
  /** The levels that the history keeps, without those that others of them include. */
  readonly strongest: readonly Level[];
  /** One example of each kind that was found, the worst first. */
  readonly anomalies: readonly Anomaly[];
  /** How many transactions were committed, and how many have an unknown outcome or were aborted. */
  readonly committed: number;
  readonly crashed: number;
  readonly aborted: number;
}

/**
 * Finds out which isolation levels a history of transactions keeps. A level counts as broken
 * exactly when its definition is (Adya 1999 and Cerone and Gotsman 2018; see `RULES`).
 *
 * @returns an error where a value was written twice to a key: nobody knows then what reads saw
 */
export function checkTransactions(
  history: TransactionHistory,
  options: TransactionOptions = {},
): TransactionVerdict | RepeatedValueError {
  return runTask(decideTransactions(history, new Budget(options), options.wanted));
}

/** `checkTransactions` as a task. */
export function* decideTransactions(
  history: TransactionHistory,
  budget: Budget,
  wanted: Level | undefined,
): Task<TransactionVerdict | RepeatedValueError> {
  const findings = new Findings();
  const error = yield* budget.run(check({ history, meter: new Meter(), budget, findings }, wanted));
  if (error !== undefined) return error;
  const levels = Object.fromEntries(LEVELS.map((level) => [level, findings.verdict(level)]));
  const kept = LEVELS.filter((level) => levels[level] === true);
  const reasons = LEVELS.filter((level) => levels[level] === undefined).map(
    (level) => [level, findings.unknownReason(level)] as const,
  );
  const counts = [0, 0, 0];
  for (const outcome of history.outcome) counts[outcome] = (counts[outcome] ?? 0) + 1;
  const [committed = 0, crashed = 0, aborted = 0] = counts;
  return {
    levels: levels as TransactionVerdict['levels'],
    ...(reasons.length > 0 && { unknownReasons: Object.fromEntries(reasons) }),
    strongest: kept.filter((level) => !kept.some((its) => its !== level && includes(its, level))),
    anomalies: findings.examples,
    committed,
    crashed,
    aborted,
  };
}

function* check(context: Context, wanted: Level | undefined): Task<RepeatedValueError | undefined> {
  const { findings, history, meter } = context;
  for (const level of history.lacksRealTime === true ? LEVELS.filter(needsRealTime) : []) {
    findings.leaveUndecided(level, 'no-real-time');
  }
  const writes = yield* WriteIndex.build(history, meter);
  if (!(writes instanceof WriteIndex)) return writes;
  const infer = history.hasRegisters === true ? inferRegisters : inferLists;
  yield* decideLevels(context, yield* infer(context, writes), wanted);
  return undefined;
}
