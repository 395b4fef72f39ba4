import { CheckerBug } from '../assert.ts';
import type { Anomaly } from './anomaly.ts';
import { assessAnomalies, type UnassessedAnomaly, type ReportedAnomaly } from './assess.ts';
import { IsolationBudget, type TransactionOptions } from './budget.ts';
import { checkTransactionsInSlices } from './check.ts';
import { selectDescribedEdges } from './describe-cycle.ts';
import { describeTransaction } from './describe.ts';
import type { UnknownReason } from './findings.ts';
import type { TransactionHistory } from './history.ts';
import { type ByLevel, type Level, reportedLevels } from './levels.ts';
import { WorkMeter, runTask, type Task } from './task.ts';
import { CycleVerifier } from './verify-cycle.ts';
import type { RepeatedValueError } from './writes.ts';

/** The verdict for one isolation level, with its evidence. It is plain JSON. */
export interface IsolationResult {
  /** Whether the history satisfies `isolation`, apart from the anomalies in `allow`. */
  readonly valid: boolean | 'unknown';
  /** The requested level. */
  readonly isolation: Level;
  /** The names of the tolerated anomalies. Absent if there are none. */
  readonly allow?: readonly string[];
  /** If `valid` is unknown with `allow`: the other forbidden anomalies that may be present. */
  readonly unproven?: readonly string[];
  /** Whether the history satisfies each level. The optional levels need such an `isolation`. */
  readonly levels: ByLevel<boolean | 'unknown'>;
  /** The reason for each unknown level. Absent if all levels are decided. */
  readonly unknownReasons?: Readonly<Partial<Record<Level, UnknownReason>>>;
  /** The satisfied levels that no other satisfied level implies. */
  readonly strongest: readonly Level[];
  /** The violations, the tolerated anomalies and the allowed ones, each most severe first. */
  readonly anomalies: readonly ReportedAnomaly[];
  /** The numbers of transactions that committed, have an unknown outcome, and aborted. */
  readonly completed: number;
  readonly crashed: number;
  readonly failed: number;
  /** A limitation, such as a partial check, that reports show instead of the levels. */
  readonly caveat?: string;
}

export interface IsolationOptions extends TransactionOptions {
  /** Whether cycles are replayed by `verifyCycle`. Defaults to true. */
  readonly isVerified?: boolean;
  /** Called between the search and the replay, for callers that time them. */
  readonly onDecided?: () => void;
}

/**
 * Checks transactions on lists or on registers against one isolation level, and explains the
 * anomalies.
 *
 * @returns an error if two writes of one value to a key may have committed
 * @throws CheckerBug if a cycle fails verification
 */
export function judgeIsolation(
  history: TransactionHistory,
  isolation: Level,
  options: IsolationOptions = {},
): IsolationResult | RepeatedValueError {
  return runTask(judgeIsolationInSlices(history, isolation, options));
}

/**
 * Like `judgeIsolation`, but yields every few milliseconds so that the caller stays responsive.
 * `options.isOver` is polled after each slice. Once it returns true, the generator finishes within
 * a fixed number of slices, with the anomalies found so far and with undecided levels `unknown`.
 */
export function* judgeIsolationInSlices(
  history: TransactionHistory,
  isolation: Level,
  options: IsolationOptions = {},
): Generator<void, IsolationResult | RepeatedValueError> {
  const { isVerified = true, onDecided, allow = [] } = options;
  // Only the level of the result can have optional levels and tolerated anomalies.
  const isPlain =
    allow.length === 0 && reportedLevels(isolation) === reportedLevels(options.wanted);
  const wanted = isPlain ? (options.wanted ?? isolation) : isolation;
  const budget = new IsolationBudget(options);
  const verdict = yield* checkTransactionsInSlices(history, budget, { wanted, allow });
  if ('message' in verdict) return verdict;
  onDecided?.();
  // The replay only guards against checker bugs, so the anomalies stand if the budget cuts it
  // short.
  if (isVerified) yield* budget.runWithinBudget(verifyAnomalyCycles(history, verdict.anomalies));
  const { unknownReasons, unproven } = verdict;
  const levels = Object.fromEntries(
    Object.entries(verdict.levels).map(([level, valid]) => [level, valid ?? 'unknown']),
  ) as IsolationResult['levels'];
  const validIfTolerant = unproven !== undefined && (unproven.length === 0 || 'unknown');
  const valid = allow.length === 0 ? (levels[isolation] ?? 'unknown') : validIfTolerant;
  return {
    valid,
    isolation,
    ...(allow.length > 0 && { allow }),
    ...(unproven !== undefined && unproven.length > 0 && { unproven }),
    levels,
    ...(unknownReasons && { unknownReasons }),
    strongest: verdict.strongest,
    anomalies: assessAnomalies(
      verdict.anomalies.map((anomaly) => toReportedAnomaly(history, anomaly)),
      isolation,
      allow,
    ),
    completed: verdict.committed,
    crashed: verdict.crashed,
    failed: verdict.aborted,
  };
}

function* verifyAnomalyCycles(history: TransactionHistory, anomalies: readonly Anomaly[]): Task {
  const verifier = new CycleVerifier(history, new WorkMeter());
  for (const { name, cycle = [] } of anomalies) {
    if ((yield* verifier.findInvalidEdge(cycle)) === undefined) continue;
    throw new CheckerBug(`the reported ${name} cycle failed verification against the history`);
  }
}

function toReportedAnomaly(history: TransactionHistory, anomaly: Anomaly): UnassessedAnomaly {
  const { name, knownAs = null, transactions, sentences, reasons = [], cycle = [] } = anomaly;
  const indexes = new Map(transactions.map((row, i) => [row, i]));
  const edges = selectDescribedEdges(cycle);
  return {
    name,
    knownAs,
    breaks: anomaly.refutes,
    ...(anomaly.toleratedAs !== undefined && { toleratedAs: anomaly.toleratedAs }),
    transactions: transactions.map((row) => describeTransaction(history, row)),
    lines: transactions.map((row) => history.line[row] as number),
    sentences,
    reasons,
    edges: edges.map((step) => ({
      from: indexes.get(step.from) ?? 0,
      type: step.type,
      key: 'key' in step ? history.nameOfKey(step.key) : null,
    })),
    ...(edges.length < cycle.length && { omittedEdges: cycle.length - edges.length }),
    count: anomaly.count ?? null,
  };
}
