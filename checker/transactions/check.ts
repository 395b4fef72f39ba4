import { type Anomaly, byWorth, rankOf, refutes } from './anomaly.ts';
import type { TransactionHistory } from './history.ts';
import { includes, type Level, LEVELS } from './levels.ts';
import { checkLists } from './lists/check.ts';
import { mildnessOf } from './names.ts';
import type { TransactionError } from './reader.ts';
import { checkRegisters } from './registers/check.ts';
import type { TransactionOptions } from './search/levels.ts';

export type { TransactionOptions };

/** What the transactions of a history allow. */
export interface TransactionVerdict {
  /** For each level: whether the history keeps it. Undefined: the search for an order took too long. */
  readonly levels: Readonly<Record<Level, boolean | undefined>>;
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
): TransactionVerdict | TransactionError {
  const found = (history.hasRegisters === true ? checkRegisters : checkLists)(history, options);
  if ('message' in found) return found;
  const levels = levelsOf(found.anomalies, found.undecided);
  const kept = LEVELS.filter((level) => levels[level] === true);
  const counts = [0, 0, 0];
  for (const outcome of history.outcome) counts[outcome] = (counts[outcome] ?? 0) + 1;
  const [committed = 0, crashed = 0, aborted = 0] = counts;
  return {
    levels,
    strongest: kept.filter((level) => !kept.some((its) => its !== level && includes(its, level))),
    anomalies: bestOfEachName(found.anomalies).toSorted(
      (a, b) => rankOf(a) - rankOf(b) || mildnessOf(a.name) - mildnessOf(b.name),
    ),
    committed,
    crashed,
    aborted,
  };
}

function bestOfEachName(anomalies: readonly Anomaly[]): readonly Anomaly[] {
  const groups = Map.groupBy(anomalies, ({ name }) => name);
  return [...groups.values()].flatMap((same) => same.toSorted(byWorth).slice(0, 1));
}

function levelsOf(
  anomalies: readonly Anomaly[],
  undecided: readonly Level[],
): Record<Level, boolean | undefined> {
  const isBroken = (level: Level): boolean => anomalies.some((its) => refutes(its, level));
  // What keeps a stronger level keeps this one.
  const isOpen = (level: Level): boolean =>
    undecided.includes(level) &&
    !LEVELS.some((its) => includes(its, level) && !undecided.includes(its) && !isBroken(its));
  const entries = LEVELS.map((level) => [
    level,
    isBroken(level) ? false : isOpen(level) ? undefined : true,
  ]);
  return Object.fromEntries(entries) as Record<Level, boolean | undefined>;
}
