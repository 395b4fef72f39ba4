/** The outcome of a transaction that committed. */
export const COMMITTED = 0;
/** The outcome of a transaction that may or may not have committed. */
export const CRASHED = 1;
/** The outcome of a transaction that certainly did not commit. */
export const ABORTED = 2;

/** The completion position of a transaction that never completed. */
export const NEVER_COMPLETED_POSITION = 0x7fff_ffff;
/** The version of a read whose result is unknown. */
export const UNKNOWN_READ_VERSION = -1;
/** The process number of a transaction that names no process. */
export const NO_PROCESS = -1;

/**
 * A version of a list that reads returned. Reads of a prefix of a version share its storage, so
 * that a million reads need little memory.
 */
export interface ListVersion {
  readonly key: number;
  readonly values: readonly number[];
}

/** The versions that were read. For registers, each access creates an object. */
export interface VersionList extends Iterable<ListVersion> {
  readonly length: number;
  /** @param number - from 0 and below `length` */
  at(number: number): ListVersion | undefined;
}

/**
 * A columnar history of transactions on lists or on registers, in invocation order. Each
 * transaction owns the operation rows in [begin, end).
 */
export interface TransactionHistory {
  /**
   * True if the keys are registers. A write is then stored like an append, and a read like a read
   * of a list with one element, or with none for nil.
   */
  readonly hasRegisters?: boolean;
  /**
   * True if the history has only completions. The transactions of each process are in order, but
   * the real-time order across processes is unknown.
   */
  readonly lacksRealTime?: boolean;
  /**
   * The initial state of the non-empty keys: the elements of a list, or the value of a register.
   * `unknown` stands for any state that no transaction in the history wrote.
   */
  readonly initial?: ReadonlyMap<number, readonly number[] | 'unknown'>;
  /** The number of transactions. */
  readonly size: number;
  /** The number of events. `invoke` and `complete` hold event positions. */
  readonly events: number;
  readonly invoke: Int32Array;
  /** The completion position of each transaction, or NEVER_COMPLETED_POSITION if it is unknown. */
  readonly complete: Int32Array;
  /** The outcome of each transaction: COMMITTED, CRASHED or ABORTED. */
  readonly outcome: Int32Array;
  /** The session of each transaction, or NO_PROCESS. A session's transactions ran in row order. */
  readonly process: Int32Array;
  /** The 1-based line of each transaction's invocation. */
  readonly line: Int32Array;
  readonly begin: Int32Array;
  readonly end: Int32Array;
  /** For each operation: the version that it read, UNKNOWN_READ_VERSION or APPEND. */
  readonly version: Int32Array;
  /** For each operation: an index into `appended` for a write, or the number of elements read. */
  readonly detail: Int32Array;
  readonly key: Int32Array;
  /** For each operation: 1 if it is part of a range read. Absent if the history has none. */
  readonly inRange?: Uint8Array;
  /** @internal If true, range reads cause no anti-dependencies, as at repeatable read. */
  readonly rangesMayMiss?: boolean;
  readonly appended: readonly number[];
  readonly versions: VersionList;
  /** @internal For registers: the value of each version. */
  readonly registerValues?: Int32Array;
  /** The number of keys. */
  readonly keys: number;
  /** Return the names that keys, values and processes have in the input file. */
  readonly nameOfKey: (key: number) => string;
  readonly nameOfValue: (value: number) => string;
  readonly nameOfProcess: (process: number) => string;
  /** For merged logs: returns the file that contains the invocation of a transaction. */
  readonly fileOf?: (transaction: number) => string;
}

/** The `version` of an operation that appends or writes. */
export const WRITE_VERSION_MARKER = -2;

/** The reason why an input is not a valid transaction history. */
export interface TransactionError {
  /** The 1-based line number. */
  readonly line: number;
  readonly message: string;
  /** For merged logs: the file that contains the line. */
  readonly file?: string;
}

/** Returns the value that an operation wrote, or the last value that it read, if any. */
export function writtenOrLastReadValue(
  history: TransactionHistory,
  row: number,
): number | undefined {
  const version = history.version[row] as number;
  const detail = history.detail[row] as number;
  if (version === WRITE_VERSION_MARKER) return history.appended[detail];
  return version === UNKNOWN_READ_VERSION || detail === 0
    ? undefined
    : (history.registerValues?.[version] ?? history.versions.at(version)?.values[detail - 1]);
}
