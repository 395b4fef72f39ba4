import { CheckerBug } from '../assert.ts';
import { type Anomaly, refutes, type Step } from './anomaly.ts';
import { Budget, type TransactionOptions } from './budget.ts';
import { decideTransactions } from './check.ts';
import { describedEdges } from './describe-cycle.ts';
import { describeTransaction } from './describe.ts';
import type { UnknownReason } from './findings.ts';
import type { TransactionHistory } from './history.ts';
import { type Level, LEVELS } from './levels.ts';
import { Meter, runTask, type Task } from './task.ts';
import { CycleVerifier } from './verify-cycle.ts';
import type { RepeatedValueError } from './writes.ts';

/** An edge of a cycle, for pictures. It leads to the `from` of the next edge. */
export interface ReportedEdge {
  /** An index into `transactions`: 0 is T1. */
  readonly from: number;
  readonly type: Step['type'];
  /** Null for edges by session and by real time. */
  readonly key: string | null;
}

/** One example of a kind of anomaly. */
export interface ReportedAnomaly {
  /** `G1a`, `G-single`, `lost-update` and so on, as Adya and Elle call it. */
  readonly name: string;
  /** The everyday name of this example, such as `read skew`, `write skew` or `long fork`. */
  readonly knownAs: string | null;
  /** The weakest levels that forbid it. */
  readonly breaks: readonly Level[];
  /** Whether the level that was asked for allows it. */
  readonly isAllowed: boolean;
  /** T1, T2 and so on of the sentences: where they stand, and what they did. */
  readonly transactions: readonly string[];
  /** For each of `transactions`: the line of its invocation, from 1. Older stored verdicts lack it. */
  readonly lines: readonly number[];
  /** What happened, in order. */
  readonly sentences: readonly string[];
  /** Why writes cannot have had another order, or what an unknown outcome means for the anomaly. */
  readonly reasons: readonly string[];
  /** One edge for each sentence; empty when the anomaly is no cycle. */
  readonly edges: readonly ReportedEdge[];
  /** For a very long cycle: how many edges are missing in the middle of `edges` and `sentences`. */
  readonly omittedEdges?: number;
  /** How many of this name were found; null for cycles, of which one of the shortest is told. */
  readonly count: number | null;
}

/** Whether a history keeps a level, with the evidence. It is plain JSON. */
export interface IsolationResult {
  /** Whether the history keeps `isolation`. */
  readonly valid: boolean | 'unknown';
  /** The level that was asked for. */
  readonly isolation: Level;
  /** Each level, and whether the history keeps it. */
  readonly levels: Readonly<Record<Level, boolean | 'unknown'>>;
  /** For each unknown level: why it is unknown. Absent when all levels are decided. */
  readonly unknownReasons?: Readonly<Partial<Record<Level, UnknownReason>>>;
  /** Those that it keeps, without the ones that others of them include. */
  readonly strongest: readonly Level[];
  /** Those that `isolation` forbids, then those that it allows; in both groups the worst first. */
  readonly anomalies: readonly ReportedAnomaly[];
  /** How many transactions were committed, have an unknown outcome, and were aborted. */
  readonly completed: number;
  readonly crashed: number;
  readonly failed: number;
  /** Why the levels say less than usual, as when a part was judged. Reports show it in their place. */
  readonly caveat?: string;
}

export interface IsolationOptions extends TransactionOptions {
  /** False: cycles are not replayed by `verifyCycle`. */
  readonly isVerified?: boolean;
  /** Called between the search and the replay, for callers that time them. */
  readonly onDecided?: () => void;
}

/**
 * Judges transactions on lists or on registers by one level, and puts the evidence into words.
 *
 * @returns an error when a value was written twice to a key
 * @throws CheckerBug when a cycle does not replay
 */
export function judgeIsolation(
  history: TransactionHistory,
  isolation: Level,
  options: IsolationOptions = {},
): IsolationResult | RepeatedValueError {
  return runTask(decideIsolation(history, isolation, options));
}

/**
 * `judgeIsolation` in slices of a few milliseconds, so that the caller can stay responsive.
 * `options.isOver` is polled after each slice. Once it returns true, the generator finishes within a
 * fixed number of slices, with the anomalies that it has found, and undecided levels are `unknown`.
 */
export function* decideIsolation(
  history: TransactionHistory,
  isolation: Level,
  options: IsolationOptions = {},
): Generator<void, IsolationResult | RepeatedValueError> {
  const { isVerified = true, onDecided, wanted = isolation } = options;
  const budget = new Budget(options);
  const verdict = yield* decideTransactions(history, budget, wanted);
  if ('message' in verdict) return verdict;
  onDecided?.();
  // The replay guards against bugs. When the budget cuts it short, the anomalies still count.
  if (isVerified) yield* budget.run(verifyAll(history, verdict.anomalies));
  const { unknownReasons } = verdict;
  const levels = Object.fromEntries(
    LEVELS.map((level) => [level, verdict.levels[level] ?? 'unknown']),
  ) as IsolationResult['levels'];
  return {
    valid: levels[isolation],
    isolation,
    levels,
    ...(unknownReasons && { unknownReasons }),
    strongest: verdict.strongest,
    anomalies: verdict.anomalies
      .map((anomaly) => reported(history, anomaly, isolation))
      .toSorted((a, b) => Number(a.isAllowed) - Number(b.isAllowed)),
    completed: verdict.committed,
    crashed: verdict.crashed,
    failed: verdict.aborted,
  };
}

function* verifyAll(history: TransactionHistory, anomalies: readonly Anomaly[]): Task {
  const verifier = new CycleVerifier(history, new Meter());
  for (const { name, cycle = [] } of anomalies) {
    if ((yield* verifier.verify(cycle)) === undefined) continue;
    throw new CheckerBug(`the history does not show the cycle of ${name}`);
  }
}

function reported(history: TransactionHistory, anomaly: Anomaly, level: Level): ReportedAnomaly {
  const { name, knownAs = null, transactions, sentences, reasons = [], cycle = [] } = anomaly;
  const places = new Map(transactions.map((row, i) => [row, i]));
  const edges = describedEdges(cycle);
  return {
    name,
    knownAs,
    breaks: anomaly.refutes,
    isAllowed: !refutes(anomaly, level),
    transactions: transactions.map((row) => describeTransaction(history, row)),
    lines: transactions.map((row) => history.line[row] as number),
    sentences,
    reasons,
    edges: edges.map((step) => ({
      from: places.get(step.from) ?? 0,
      type: step.type,
      key: 'key' in step ? history.nameOfKey(step.key) : null,
    })),
    ...(edges.length < cycle.length && { omittedEdges: cycle.length - edges.length }),
    count: anomaly.count ?? null,
  };
}
