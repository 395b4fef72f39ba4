import type { NonCycleAnomalyEvidence } from './anomaly.ts';
import {
  ABORTED,
  WRITE_VERSION_MARKER,
  COMMITTED,
  NO_PROCESS,
  type TransactionHistory,
  writtenOrLastReadValue,
} from './history.ts';
import { isRangeRead } from './ranges.ts';

/** Longer lists and transactions are abbreviated in the middle. */
const SHOWN_ELEMENTS_MAX = 12;
const SHOWN_OPERATIONS_MAX = 40;

/** Formats a transaction on one line, such as `line 7, process 2: r x [1 2], append x 3`. */
export function describeTransaction(history: TransactionHistory, row: number): string {
  const { begin, end, outcome, process } = history;
  const first = begin[row] as number;
  const steps = abbreviateList((end[row] as number) - first, SHOWN_OPERATIONS_MAX, (i) =>
    describeOperation(history, first + i),
  );
  const session = process[row] as number;
  const by = session === NO_PROCESS ? '' : `, process ${history.nameOfProcess(session)}`;
  const outcomeNote = outcome[row] === ABORTED ? ' (aborted)' : ' (outcome unknown)';
  return `${formatLocation(history, row)}${by}: ${steps.join(', ')}${outcome[row] === COMMITTED ? '' : outcomeNote}`;
}

/** Returns the location of a transaction: `line 7`, or `client-1.jsonl:7` in merged logs. */
export function formatLocation({ fileOf, line }: TransactionHistory, transaction: number): string {
  return `${fileOf === undefined ? 'line ' : `${fileOf(transaction)}:`}${line[transaction]}`;
}

/** Formats a key, with the prefix "key" if its name looks like a value or a transaction. */
export function describeKey({ nameOfKey }: TransactionHistory, key: number): string {
  const name = nameOfKey(key);
  return /^[-+\d"[({]|^(?:T\d+|nil)$/.test(name) ? `key ${name}` : name;
}

function describeOperation(history: TransactionHistory, row: number): string {
  const { hasRegisters = false, key, nameOfKey, version } = history;
  const name = nameOfKey(key[row] as number);
  if (version[row] !== WRITE_VERSION_MARKER)
    return `${isRangeRead(history, row) ? 'range-read' : 'r'} ${name} ${describeRead(history, row)}`;
  return `${hasRegisters ? 'w' : 'append'} ${name} ${formatWrittenOrReadValue(history, row)}`;
}

/** Formats the value that an operation wrote, or the last value that it read. */
export function formatWrittenOrReadValue(history: TransactionHistory, row: number): string {
  const value = writtenOrLastReadValue(history, row);
  return value === undefined ? 'nil' : history.nameOfValue(value);
}

/** Formats the result of a read: a list, a register value, or `?` if it is unknown. */
export function describeRead(history: TransactionHistory, row: number): string {
  const { detail, hasRegisters = false } = history;
  const version = history.version[row] as number;
  if (version < 0) return '?';
  return hasRegisters
    ? formatWrittenOrReadValue(history, row)
    : describeList(history, history.versions.at(version)?.values ?? [], detail[row]);
}

/** Returns the words that follow the description of a read, if it is part of a range read. */
function describeRangeOf(history: TransactionHistory, row: number): string {
  return isRangeRead(history, row) ? ' in a range' : '';
}

/** Describes two reads of a key by T1 that differ, of which at least one is part of a range read. */
export function describeChangedRange(
  history: TransactionHistory,
  rows: readonly [number, number],
): string {
  const [first, second] = rows.map(
    (row) => describeRead(history, row) + describeRangeOf(history, row),
  );
  return `T1 read ${describeKey(history, history.key[rows[0]] as number)} as ${first}, and then as ${second}`;
}

export function describeList(
  { nameOfValue }: TransactionHistory,
  values: readonly number[],
  length: number = values.length,
): string {
  return `[${abbreviateList(length, SHOWN_ELEMENTS_MAX, (i) => nameOfValue(values[i] as number)).join(' ')}]`;
}

/**
 * Describes two contradictory reads of one key, by two transactions or by one.
 *
 * @param owner - the transaction of each operation
 */
export function describeConflictingReads(
  history: TransactionHistory,
  owner: Int32Array,
  [first, second]: readonly [number, number],
  why: string,
): NonCycleAnomalyEvidence {
  const transactions = [...new Set([owner[first] as number, owner[second] as number])];
  const key = describeKey(history, history.key[first] as number);
  const [one, other] = [first, second].map((row) => describeRead(history, row));
  const reader = transactions.length === 1 ? 'also' : 'T2';
  return {
    transactions,
    sentences: [`T1 read ${key} as ${one} and ${reader} as ${other}: ${why}`],
  };
}

/**
 * Explains why an anomaly in the append order does not violate read uncommitted.
 *
 * @param subject - the name of a crashed transaction whose append was read
 */
export function describeCrashedWriterCaveat(subject: string): string {
  return (
    `the outcome of ${subject} is unknown. If it aborted, a transaction read aborted data (G1a), ` +
    'which also violates read-committed'
  );
}

function abbreviateList(count: number, max: number, describe: (index: number) => string): string[] {
  const range = (first: number, length: number): string[] =>
    Array.from({ length }, (_, i) => describe(first + i));
  if (count <= max) return range(0, count);
  return [...range(0, max / 2), '…', ...range(count - max / 2, max / 2)];
}
