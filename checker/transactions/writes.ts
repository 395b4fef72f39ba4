import { describeKey, formatLocation } from './describe.ts';
import {
  ABORTED,
  WRITE_VERSION_MARKER,
  type TransactionHistory,
  writtenOrLastReadValue,
  type TransactionError,
} from './history.ts';
import { forEachOperation } from './operations.ts';
import { HEAVY_STEP_COST, WorkMeter, runTask, type Task } from './task.ts';

/**
 * Two writes of one value to a key may have committed, or a key's initial value was written and also read. A read then
 * does not identify the write that it saw.
 */
export interface RepeatedValueError extends TransactionError {
  readonly kind: 'repeated-value';
}

/** An index of all writes or appends in a history, by key and value. */
export class WriteIndex {
  /** The transaction of each operation, or -1 for an unused row. */
  readonly owner: Int32Array;
  /** The index in `rows` of the first write to each key, with a final sentinel entry. */
  readonly begin: Int32Array;
  /** The rows of the writes, sorted by key and then by transaction. */
  readonly rows: Int32Array;
  /** A hash table for each key, with two slots per write. A slot is a row plus one, or 0, and its value. */
  readonly #slots: Int32Array;
  readonly #history: TransactionHistory;
  readonly #meter: WorkMeter;
  /** Describes the first value that was written twice, if all but one of its writes aborted. */
  firstRetry: RepeatedValueError | undefined;
  /** For the row of each retry that may have committed: the row of its first aborted attempt. */
  readonly attempts: Map<number, number> = new Map();

  private constructor(
    history: TransactionHistory,
    meter: WorkMeter,
    owner: Int32Array,
    begin: Int32Array,
  ) {
    this.#history = history;
    this.#meter = meter;
    this.owner = owner;
    this.begin = begin;
    this.rows = new Int32Array(begin[history.keys] as number);
    this.#slots = new Int32Array(4 * this.rows.length);
  }

  static *build(
    history: TransactionHistory,
    meter: WorkMeter,
  ): Task<WriteIndex | RepeatedValueError> {
    const { key, keys, version } = history;
    const owner = new Int32Array(key.length).fill(-1);
    const begin = new Int32Array(keys + 1);
    yield* forEachOperation(history, meter, 1, (transaction, row) => {
      owner[row] = transaction;
      if (version[row] !== WRITE_VERSION_MARKER) return;
      const at = (key[row] as number) + 1;
      begin[at] = (begin[at] as number) + 1;
    });
    for (let i = 1; i <= keys; i++) begin[i] = (begin[i] as number) + (begin[i - 1] as number);
    const index = new WriteIndex(history, meter, owner, begin);
    const next = begin.slice();
    const isAborted = (row: number): boolean => history.outcome[owner[row] as number] === ABORTED;
    let error: RepeatedValueError | undefined;
    yield* forEachOperation(history, meter, 2, (_, row) => {
      if (version[row] !== WRITE_VERSION_MARKER || error !== undefined) return;
      const written = key[row] as number;
      const value = writtenOrLastReadValue(history, row) as number;
      const slot = index.#findHashSlot(written, value);
      index.#slots[slot + 1] = value;
      const other = (index.#slots[slot] as number) - 1;
      const isOtherPossible = other >= 0 && !isAborted(other);
      const isAmbiguous = isOtherPossible && !isAborted(row);
      if (isAmbiguous || (other >= 0 && index.firstRetry === undefined)) {
        const location = formatLocation(history, owner[other] as number);
        const repetition = index.#repeatedValueError(row, `again, as in ${location}`);
        if (isAmbiguous) error = repetition;
        else index.firstRetry = repetition;
      }
      if (other >= 0 && !isOtherPossible && !isAborted(row)) index.attempts.set(row, other);
      if (other < 0 || !isAborted(row)) index.#slots[slot] = row + 1;
      const at = next[written] as number;
      index.rows[at] = row;
      next[written] = at + 1;
    });
    return error ?? (yield* index.#findWriteOfInitialValue()) ?? index;
  }

  /** Returns the row that wrote a value to a key, or -1. A retry hides the aborted attempts. */
  findWriteRow(key: number, value: number): number {
    if (this.begin[key] === this.begin[key + 1]) return -1;
    return (this.#slots[this.#findHashSlot(key, value)] as number) - 1;
  }

  /** Returns the row of a transaction's last write to a key, or -1. */
  findLastWriteRow(transaction: number, key: number): number {
    const first = this.begin[key] as number;
    let [low, high] = [first, this.begin[key + 1] as number];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.owner[this.rows[middle] as number] as number) <= transaction) low = middle + 1;
      else high = middle;
    }
    const row = low > first ? (this.rows[low - 1] as number) : -1;
    return row >= 0 && this.owner[row] === transaction ? row : -1;
  }

  /** Returns the offset of the value's slot, or of the free slot for it. The key must have a write. */
  #findHashSlot(key: number, value: number): number {
    const slots = this.#slots;
    const first = 2 * (this.begin[key] as number);
    const end = 2 * (this.begin[key + 1] as number);
    let hash = Math.imul(value, 0x9e3779b1);
    hash = Math.imul(hash ^ (hash >>> 15), 0xc2b2ae35) >>> 1;
    for (let slot = first + (hash % (end - first)); ; slot = slot + 1 === end ? first : slot + 1) {
      if (slots[2 * slot] === 0 || slots[2 * slot + 1] === value) return 2 * slot;
      this.#meter.steps++;
    }
  }

  /** Finds a write of an initial value that some read returned. */
  *#findWriteOfInitialValue(): Task<RepeatedValueError | undefined> {
    const { initial = [] } = this.#history;
    const rewrites = new Set<number>();
    for (const [key, state] of initial) {
      for (const value of state === 'unknown' ? [] : state) {
        const row = this.findWriteRow(key, value);
        if (row >= 0) rewrites.add(row);
        if (this.#meter.chargeSteps(HEAVY_STEP_COST)) yield;
      }
    }
    for (const { key, values } of rewrites.size === 0 ? [] : this.#history.versions) {
      for (const value of values) {
        const row = this.findWriteRow(key, value);
        if (rewrites.has(row))
          return this.#repeatedValueError(row, 'although the initial state already contains it');
        if (this.#meter.chargeSteps(HEAVY_STEP_COST)) yield;
      }
    }
    return undefined;
  }

  #repeatedValueError(row: number, repetition: string): RepeatedValueError {
    const { fileOf, hasRegisters = false, key, line, nameOfValue } = this.#history;
    const transaction = this.owner[row] as number;
    const [written, write] = hasRegisters ? ['written', 'write'] : ['appended', 'append'];
    const value = nameOfValue(writtenOrLastReadValue(this.#history, row) as number);
    const message =
      `${value} is ${written} to ${describeKey(this.#history, key[row] as number)} ` +
      `${repetition}: each value may be ${written} to a key only once, so that a read ` +
      `identifies the ${write} that it saw`;
    const file = fileOf && { file: fileOf(transaction) };
    return { kind: 'repeated-value', ...file, line: line[transaction] as number, message };
  }
}

/** Describes a value that was written to a key twice, even if one write aborted. Takes linear time. */
export function findRepeatedWrite(history: TransactionHistory): RepeatedValueError | undefined {
  const index = runTask(WriteIndex.build(history, new WorkMeter()));
  return index instanceof WriteIndex ? index.firstRetry : index;
}
