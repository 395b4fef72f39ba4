import {
  ABORTED,
  COMMITTED,
  NO_PROCESS,
  operationsIn,
  type TransactionHistory,
} from './history.ts';

/** Longer lists and longer transactions are cut in the middle. */
const ELEMENTS_MAX = 12;
const OPERATIONS_MAX = 40;

/** A transaction in one line, such as `line 7, process 2: r x [1 2], append x 3`. */
export function describeTransaction(history: TransactionHistory, row: number): string {
  const { line, outcome, process, hasRegisters = false } = history;
  const steps = shortened(
    operationsIn(history, row),
    OPERATIONS_MAX,
    ({ isWrite, key, value, seen }) => {
      const name = history.nameOfKey(key);
      const text = value === undefined ? 'nil' : history.nameOfValue(value);
      if (isWrite) return `${hasRegisters ? 'w' : 'append'} ${name} ${text}`;
      if (seen === undefined) return `r ${name} ?`;
      return `r ${name} ${hasRegisters ? text : describeList(history, seen)}`;
    },
  );
  const its = process[row] as number;
  const by = its === NO_PROCESS ? '' : `, process ${history.nameOfProcess(its)}`;
  const fate = outcome[row] === ABORTED ? ' (aborted)' : ' (outcome unknown)';
  return `line ${line[row]}${by}: ${steps.join(', ')}${outcome[row] === COMMITTED ? '' : fate}`;
}

export function describeList(
  { nameOfValue }: TransactionHistory,
  values: readonly number[],
): string {
  return `[${shortened(values, ELEMENTS_MAX, nameOfValue).join(' ')}]`;
}

function shortened<T>(all: readonly T[], max: number, tell: (its: T) => string): readonly string[] {
  if (all.length <= max) return all.map(tell);
  return [...all.slice(0, max / 2).map(tell), '…', ...all.slice(-max / 2).map(tell)];
}
