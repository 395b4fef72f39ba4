/**
 * A range read is recorded as a read of each key that it covers. Repeatable read (Adya's PL-2.99)
 * and monotonic atomic view let such a read miss a committed write. It must still return committed
 * data, and the writes of its own transaction.
 */
import type { Anomaly, Step } from './anomaly.ts';
import { type TransactionHistory, writtenOrLastReadValue } from './history.ts';
import { type Level, STABLE_READ_LEVELS } from './levels.ts';

export function isRangeRead({ inRange }: TransactionHistory, row: number): boolean {
  return inRange?.[row] === 1;
}

/** Returns true for a read that causes no anti-dependency in this check. */
export function mayMissWrites(history: TransactionHistory, row: number): boolean {
  return history.rangesMayMiss === true && isRangeRead(history, row);
}

/** Returns the weakest levels that still forbid an anomaly if it arises only from a range read. */
export function levelsRefutedThroughRange(levels: readonly Level[]): readonly Level[] {
  if (!levels.includes('repeatable-read')) return levels;
  const others = levels.filter((level) => level !== 'repeatable-read');
  return others.length > 0 ? others : ['serializable'];
}

/** Classifies two reads of one key, by one transaction, that returned different results. */
export function classifyChangedRead(
  history: TransactionHistory,
  rows: readonly [number, number],
): Pick<Anomaly, 'name' | 'refutes'> {
  if (!rows.some((row) => isRangeRead(history, row)))
    return { name: 'internal', refutes: STABLE_READ_LEVELS };
  const isAbsentOnce = rows.some((row) => history.detail[row] === 0);
  return {
    name: isAbsentOnce ? 'phantom' : 'internal',
    refutes: levelsRefutedThroughRange(STABLE_READ_LEVELS),
  };
}

/** Returns true for an anti-dependency whose transaction missed the write only in range reads. */
export function arisesFromRange(history: TransactionHistory, step: Step): boolean {
  if (step.type !== 'read-write' || history.inRange === undefined) return false;
  const { begin, end, detail, key, version, versions } = history;
  const hasMissed = (row: number): boolean => {
    if (history.hasRegisters === true) return writtenOrLastReadValue(history, row) === step.before;
    const at = versions.at(version[row] as number)?.values.indexOf(step.after) ?? -1;
    return at < 0 || at >= (detail[row] as number);
  };
  let hasRange = false;
  for (let row = begin[step.from] as number; row < (end[step.from] as number); row++) {
    if (key[row] !== step.key || (version[row] as number) < 0 || !hasMissed(row)) continue;
    if (!isRangeRead(history, row)) return false;
    hasRange = true;
  }
  return hasRange;
}
