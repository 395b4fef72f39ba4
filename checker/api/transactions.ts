// The public forms of the isolation checks, which validate their input.
import {
  checkTransactions as checkUnvalidated,
  type TransactionOptions,
  type TransactionVerdict,
} from '../transactions/check.ts';
import type { TransactionHistory } from '../transactions/history.ts';
import { type ByLevel, impliesLevel, type Level, LEVELS } from '../transactions/levels.ts';
import {
  type IsolationOptions,
  type IsolationResult,
  judgeIsolation as judgeUnvalidated,
} from '../transactions/result.ts';
import { measureSessionCoverage } from '../transactions/session-coverage.ts';
import { ANOMALY_NAMES } from '../transactions/tolerance/kinds.ts';
import type { RepeatedValueError } from '../transactions/writes.ts';
import type { DecodableTransactionHistory } from '../transactions/builder.ts';
import { type ConversionError, convertColumns } from '../transactions/from-columns.ts';
import { type HistoryWithVersionArray, withVersionArray } from '../transactions/versions.ts';

/**
 * Checks transactions on lists or on registers against one isolation level, and explains the
 * anomalies.
 *
 * @returns an error if two writes of one value to a key may have committed
 * @throws TypeError if the history, the level or `allow` is invalid, or if a session level would
 *   hold although no transaction has a session
 */
export function judgeIsolation(
  history: TransactionHistory,
  isolation: Level,
  options: IsolationOptions = {},
): IsolationResult | RepeatedValueError {
  requireLevel(isolation);
  requireValidArguments(history, options);
  const result = judgeUnvalidated(history, isolation, options);
  if ('valid' in result && result.valid !== true) requireKnownAnomalies(options);
  if ('valid' in result && result.valid === true)
    requireSessions(history, isolation, result.levels);
  return result;
}

/** Decides which isolation levels a history satisfies. Fails like `judgeIsolation`. */
export function checkTransactions(
  history: TransactionHistory,
  options: TransactionOptions = {},
): TransactionVerdict | RepeatedValueError {
  requireValidArguments(history, options);
  const verdict = checkUnvalidated(history, options);
  if ('levels' in verdict && options.wanted && verdict.unproven?.length !== 0)
    requireKnownAnomalies(options);
  if (
    'levels' in verdict &&
    options.wanted &&
    (verdict.levels[options.wanted] === true || verdict.unproven?.length === 0)
  )
    requireSessions(history, options.wanted, verdict.levels);
  return verdict;
}

/** Converts a history that `openColumns` has read, in any format, to transactions. */
export function transactionsOf(
  read: Parameters<typeof convertColumns>[0],
): (Omit<DecodableTransactionHistory, 'versions'> & HistoryWithVersionArray) | ConversionError {
  const history = convertColumns(read);
  return 'message' in history ? history : withVersionArray(history);
}

/** Returns true if `level` equals or includes `weaker`. Throws a TypeError for an unknown level. */
export function includesIsolation(level: Level, weaker: Level): boolean {
  requireLevel(level);
  requireLevel(weaker);
  return impliesLevel(level, weaker);
}

function requireValidArguments(
  history: TransactionHistory | undefined,
  { wanted, allow = [] }: TransactionOptions,
): void {
  if (typeof history?.nameOfKey !== 'function')
    throw new TypeError('expected a history from TransactionReader or transactionsOf');
  if (wanted !== undefined) requireLevel(wanted);
  if (!Array.isArray(allow)) throw new TypeError('allow must be an array of anomaly names');
}

function requireSessions(
  history: TransactionHistory,
  level: Level,
  levels: ByLevel<unknown>,
): void {
  if (measureSessionCoverage(history, level, levels)?.lacksSessions === true)
    throw new TypeError(
      `${level} depends on the order within each session, but no transaction has a process: record the process, or choose a level without sessions`,
    );
}

function requireLevel(level: Level): void {
  if (!LEVELS.includes(level))
    throw new TypeError(`unknown isolation level "${level}", expected one of ${LEVELS.join(', ')}`);
}

/** An unknown name tolerates nothing, so it matters only if the check does not pass. */
function requireKnownAnomalies({ allow = [] }: TransactionOptions): void {
  const unknown = allow.find((name) => !ANOMALY_NAMES.includes(name));
  if (unknown !== undefined)
    throw new TypeError(
      `unknown anomaly "${unknown}" in allow, expected one of ${ANOMALY_NAMES.join(', ')}`,
    );
}
