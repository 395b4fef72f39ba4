import {
  ABORTED,
  APPEND,
  COMMITTED,
  NO_PROCESS,
  type TransactionHistory,
  valueAt,
} from './history.ts';

/** Longer lists and longer transactions are cut in the middle. */
const ELEMENTS_MAX = 12;
const OPERATIONS_MAX = 40;

/** A transaction in one line, such as `line 7, process 2: r x [1 2], append x 3`. */
export function describeTransaction(history: TransactionHistory, row: number): string {
  const { begin, end, line, outcome, process } = history;
  const first = begin[row] as number;
  const steps = shortened((end[row] as number) - first, OPERATIONS_MAX, (i) =>
    describeOperation(history, first + i),
  );
  const its = process[row] as number;
  const by = its === NO_PROCESS ? '' : `, process ${history.nameOfProcess(its)}`;
  const fate = outcome[row] === ABORTED ? ' (aborted)' : ' (outcome unknown)';
  return `line ${line[row]}${by}: ${steps.join(', ')}${outcome[row] === COMMITTED ? '' : fate}`;
}

function describeOperation(history: TransactionHistory, row: number): string {
  const { hasRegisters = false, key, nameOfKey, version } = history;
  const name = nameOfKey(key[row] as number);
  if (version[row] !== APPEND) return `r ${name} ${describeRead(history, row)}`;
  return `${hasRegisters ? 'w' : 'append'} ${name} ${describeValue(history, row)}`;
}

/** The value that an operation wrote, or the last value that it read. */
export function describeValue(history: TransactionHistory, row: number): string {
  const value = valueAt(history, row);
  return value === undefined ? 'nil' : history.nameOfValue(value);
}

/** The result of a read: a list, the value of a register, or `?` when it is unknown. */
export function describeRead(history: TransactionHistory, row: number): string {
  const { detail, hasRegisters = false, nameOfValue, version, versions } = history;
  const values = versions[version[row] as number]?.values;
  if (values === undefined) return '?';
  if (hasRegisters) return describeValue(history, row);
  const length = detail[row] as number;
  return `[${shortened(length, ELEMENTS_MAX, (i) => nameOfValue(values[i] as number)).join(' ')}]`;
}

function shortened(count: number, max: number, describe: (index: number) => string): string[] {
  const range = (first: number, length: number): string[] =>
    Array.from({ length }, (_, i) => describe(first + i));
  if (count <= max) return range(0, count);
  return [...range(0, max / 2), '…', ...range(count - max / 2, max / 2)];
}
