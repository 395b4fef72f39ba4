import type { Json } from '../history/history.ts';
import { canonicalJson } from '../history/json.ts';
import { NULL_VALUE_ID, type Values } from '../history/values.ts';
import {
  WRITE_VERSION_MARKER,
  COMMITTED,
  CRASHED,
  NEVER_COMPLETED_POSITION,
  UNKNOWN_READ_VERSION,
  type TransactionHistory,
} from './history.ts';
import {
  MICRO_OP_APPEND_INDEX,
  MICRO_OP_RANGE_INDEX,
  isRead,
  SCALAR_LENGTH_MARKER,
  type MicroOpBuffer,
  MICRO_OP_W_INDEX,
} from './step-buffer.ts';
import { GrowableInt32Array } from './growable-array.ts';
import { RegisterVersionStore, VersionStore } from './versions.ts';

/** A transaction history that can also decode its original keys and values. */
export interface DecodableTransactionHistory extends TransactionHistory {
  /** Decodes the value ids of the history, and encodes further values. */
  readonly values: Values;
  readonly keyAt: (key: number) => Json;
  /** Whether a write is spelled `w` or `append`, as in Elle. Knossos spells it `write`. */
  readonly hasElleWrites: boolean;
}

const RECENT_KEY_SLOTS = 1 << 12;

/** Builds a columnar transaction history for both readers, so that they agree on its meaning. */
export class TransactionHistoryBuilder {
  readonly #values: Values;
  readonly #columns = {
    invoke: new GrowableInt32Array(),
    complete: new GrowableInt32Array(),
    outcome: new GrowableInt32Array(),
    process: new GrowableInt32Array(),
    line: new GrowableInt32Array(),
    begin: new GrowableInt32Array(),
    end: new GrowableInt32Array(),
    version: new GrowableInt32Array(),
    detail: new GrowableInt32Array(),
    key: new GrowableInt32Array(),
  };
  readonly #appended: number[] = [];
  /** The rows of the operations that are part of a range read. */
  readonly #rangeRows = new GrowableInt32Array();
  readonly #versions = new VersionStore();
  readonly #registerVersions = new RegisterVersionStore();
  /** Maps the value id of each key to its key number. */
  readonly #keys = new Map<number, number>();
  /** A direct-mapped cache of `#keys`: pairs of an id and its number plus 1. */
  readonly #recentKeys = new Int32Array(2 * RECENT_KEY_SLOTS);
  #hasElleWrites = false;
  /** Undefined until an operation reveals whether the keys are registers or lists. */
  hasRegisters: boolean | undefined;

  constructor(values: Values) {
    this.#values = values;
  }

  /** Adds a transaction, in invocation order. Returns its row, to be passed to `complete`. */
  addInvocation(position: number, process: number, line: number): number {
    const columns = this.#columns;
    columns.invoke.push(position);
    columns.complete.push(NEVER_COMPLETED_POSITION);
    columns.outcome.push(CRASHED);
    columns.process.push(process);
    columns.line.push(line);
    columns.begin.push(0);
    columns.end.push(0);
    return columns.invoke.length - 1;
  }

  /**
   * Sets the outcome and the operations of a transaction. Read results and the position are used
   * only if it committed. Returns an error message if the operations are invalid.
   */
  recordCompletion(
    row: number,
    outcome: number,
    position: number,
    steps: MicroOpBuffer,
  ): string | undefined {
    const { begin, complete, detail, end, key, version } = this.#columns;
    this.#columns.outcome.set(row, outcome);
    if (outcome === COMMITTED) complete.set(row, position);
    begin.set(row, key.length);
    const { numbers, used } = steps;
    for (let i = 0; i < used; i += 4) {
      const verb = numbers[i] as number;
      const value = numbers[i + 2] as number;
      const number = this.#internKey(numbers[i + 1] as number);
      if (verb === MICRO_OP_RANGE_INDEX) this.#rangeRows.push(key.length);
      key.push(number);
      if (!isRead(verb)) {
        const error = this.#addWrite(verb, value);
        if (error !== undefined) return error;
      } else if (outcome === COMMITTED) {
        const length = numbers[i + 3] as number;
        const error = this.#addRead(number, value, length, steps.elements);
        if (error !== undefined) return error;
      } else {
        version.push(UNKNOWN_READ_VERSION);
        detail.push(-1);
      }
    }
    end.set(row, key.length);
    return undefined;
  }

  /** Returns the history. Call it once, after `complete` was called for every transaction. */
  finish(events: number, nameOfProcess: (process: number) => string): DecodableTransactionHistory {
    const columns = this.#columns;
    const values = this.#values;
    const keys = [...this.#keys.keys()];
    const keyAt = (key: number): Json => values.value(keys[key] ?? NULL_VALUE_ID);
    return {
      hasRegisters: this.hasRegisters === true,
      size: columns.invoke.length,
      events,
      invoke: columns.invoke.view(),
      complete: columns.complete.view(),
      outcome: columns.outcome.view(),
      process: columns.process.view(),
      line: columns.line.view(),
      begin: columns.begin.view(),
      end: columns.end.view(),
      version: columns.version.view(),
      detail: columns.detail.view(),
      key: columns.key.view(),
      ...(this.#rangeRows.length > 0 && { inRange: this.#flagRangeRows() }),
      appended: this.#appended,
      ...(this.hasRegisters === true
        ? this.#registerVersions.finish()
        : { versions: this.#versions.all }),
      keys: keys.length,
      nameOfKey: (key) => formatValue(keyAt(key)),
      nameOfValue: (value) => formatValue(values.value(value)),
      nameOfProcess,
      values,
      keyAt,
      hasElleWrites: this.#hasElleWrites,
    };
  }

  #flagRangeRows(): Uint8Array {
    const flags = new Uint8Array(this.#columns.key.length);
    for (const row of this.#rangeRows.view()) flags[row] = 1;
    return flags;
  }

  #addWrite(verb: number, value: number): string | undefined {
    const isAppend = verb === MICRO_OP_APPEND_INDEX;
    if ((this.hasRegisters ??= !isAppend) === isAppend) return MIXED_LIST_REGISTER_MESSAGE;
    if (!isAppend && value === NULL_VALUE_ID)
      return 'a write has no value (nil is reserved for absent keys)';
    this.#hasElleWrites ||= isAppend || verb === MICRO_OP_W_INDEX;
    this.#columns.version.push(WRITE_VERSION_MARKER);
    this.#columns.detail.push(this.#appended.push(value) - 1);
    return undefined;
  }

  #addRead(key: number, value: number, length: number, elements: number[]): string | undefined {
    const { detail, version } = this.#columns;
    if (length !== SCALAR_LENGTH_MARKER) {
      if ((this.hasRegisters ??= false)) return MIXED_LIST_REGISTER_MESSAGE;
      version.push(this.#versions.internListVersion(key, elements, value, length));
      detail.push(length);
    } else if (value === NULL_VALUE_ID) {
      version.push(this.#internNil(key));
      detail.push(0);
    } else if ((this.hasRegisters ??= true)) {
      version.push(this.#registerVersions.add(key, value));
      detail.push(1);
    } else return `a read returned ${formatValue(this.#values.value(value))}, expected a list`;
    return undefined;
  }

  /** While the kind of the keys is unknown, both stores get the version, under the same number. */
  #internNil(key: number): number {
    if (this.hasRegisters === true) return this.#registerVersions.internNil(key);
    if (this.hasRegisters === undefined) this.#registerVersions.internNil(key);
    return this.#versions.internListVersion(key, [], 0, 0);
  }

  #internKey(id: number): number {
    const recent = this.#recentKeys;
    const slot = 2 * (id & (RECENT_KEY_SLOTS - 1));
    if (recent[slot] !== id || recent[slot + 1] === 0) {
      const number = this.#keys.get(id) ?? this.#keys.set(id, this.#keys.size).size - 1;
      recent[slot] = id;
      recent[slot + 1] = number + 1;
    }
    return (recent[slot + 1] as number) - 1;
  }
}

const MIXED_LIST_REGISTER_MESSAGE = 'the history mixes lists and registers';

/** Formats a value. A string is quoted only if it would otherwise look like another value. */
function formatValue(value: Json): string {
  if (value === null) return 'nil';
  const isBare = typeof value === 'string' && !/^(?:-?\d|["[{]|(?:true|false|nil|)$)/.test(value);
  return isBare ? value : canonicalJson(value);
}
