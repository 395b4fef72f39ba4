/** How a transaction ended. */
export const COMMITTED = 0;
/** Nobody knows whether it happened. */
export const CRASHED = 1;
/** It certainly did not happen. */
export const ABORTED = 2;

/** The position of a completion that never came. */
export const NEVER = 0x7fff_ffff;
/** A read whose result is unknown. */
export const UNREAD = -1;
/** The process of a transaction for which the history names none. */
export const NO_PROCESS = -1;

/**
 * A version of a list, as reads returned it. Reads that saw a beginning of the same version share
 * it, so that a million reads take little memory.
 */
export interface Version {
  readonly key: number;
  readonly values: readonly number[];
}

/**
 * Transactions on lists or on registers, as columns. Rows of transactions are ordered by
 * invocation. Each owns the operations from `begin` to `end`.
 */
export interface TransactionHistory {
  /**
   * True: keys are registers. A write is then stored like an append, and a read like that of a list
   * with one element, or with none for nil.
   */
  readonly hasRegisters?: boolean;
  /**
   * True: the history has completions only. The transactions of one process are in order, and
   * nothing is known about the real-time order of different processes.
   */
  readonly lacksRealTime?: boolean;
  /**
   * The initial state of keys that were not empty: the elements of a list, or the one value of a
   * register. `unknown` stands for any state that no transaction of the history wrote.
   */
  readonly initial?: ReadonlyMap<number, readonly number[] | 'unknown'>;
  /** Number of transactions. */
  readonly size: number;
  /** Number of events, which are the positions that `invoke` and `complete` count. */
  readonly events: number;
  readonly invoke: Int32Array;
  /** NEVER when nobody knows the end. */
  readonly complete: Int32Array;
  /** COMMITTED, CRASHED or ABORTED. */
  readonly outcome: Int32Array;
  /** Numbers of sessions, whose transactions ran in the order of their rows; NO_PROCESS for none. */
  readonly process: Int32Array;
  /** The line of the invocation, from 1. */
  readonly line: Int32Array;
  readonly begin: Int32Array;
  readonly end: Int32Array;
  /** Of operations: the number of a version for reads, UNREAD for reads without a result, APPEND. */
  readonly version: Int32Array;
  /** Of operations: what was appended (an index into `appended`), or how many elements were read. */
  readonly detail: Int32Array;
  readonly key: Int32Array;
  /** The values that were appended. */
  readonly appended: readonly number[];
  readonly versions: readonly Version[];
  /** Number of keys. */
  readonly keys: number;
  /** What a key, a value or a process is called in the history. */
  readonly nameOfKey: (key: number) => string;
  readonly nameOfValue: (value: number) => string;
  readonly nameOfProcess: (process: number) => string;
  /** For merged logs: the file that contains the invocation of a transaction. */
  readonly fileOf?: (transaction: number) => string;
}

/** In `version`: the operation is no read, but appends. */
export const APPEND = -2;

/** What an operation wrote, or the last value that it read. Undefined when it read nothing. */
export function valueAt(history: TransactionHistory, row: number): number | undefined {
  const [version, detail] = [history.version[row] as number, history.detail[row] as number];
  if (version === APPEND) return history.appended[detail];
  return version === UNREAD || detail === 0
    ? undefined
    : history.versions[version]?.values[detail - 1];
}
