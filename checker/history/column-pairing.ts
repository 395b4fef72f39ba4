import {
  historyError,
  lineByPosition,
  type HistoryError,
  type LineOfEvent,
} from './history-error.ts';
import { assertNever, defined } from '../assert.ts';
import type { HistoryEvent, Json } from './history.ts';
import { FAILED_OPERATION_MARK, separateFailedOps } from './failed.ts';
import { resolveRequestedSteps } from '../steps.ts';
import { sliceColumns } from './by-key.ts';
import { NO_KEY_OR_NODE, allocateColumns, NEVER } from './table.ts';
import type { ArrayColumnName, ColumnArrays, Columns } from './table.ts';
import { NULL_VALUE_ID, Values } from './values.ts';

/** A history stored in columns. */
export interface ColumnHistory {
  /** May be empty. Such a history proves nothing, which the caller must handle. */
  readonly columns: Columns;
  /** The number of failed operations. They are stored only in `columns.refused`. */
  readonly failed: number;
  /** The nemesis events, in order. */
  readonly nemesis: readonly HistoryEvent[];
  /** The number of events read, including nemesis events. */
  readonly events: number;
}

/** The result of adding an event: ACCEPTED, or the reason for rejecting it. */
export type PairingResult = number;
export const ACCEPTED: PairingResult = 0;
const REJECTED_PROCESS_BUSY: PairingResult = 1;
const REJECTED_PROCESS_RETIRED: PairingResult = 2;
const REJECTED_NO_INVOCATION: PairingResult = 3;
const REJECTED_WRONG_FUNCTION: PairingResult = 4;
const REJECTED_WRONG_KEY: PairingResult = 5;

/** A process's state is one of these, or the row of its pending operation plus 1. */
const PROCESS_STATE_IDLE = 0;
const PROCESS_STATE_RETIRED = -1;

/** Processes below this number have their state in an array instead of a map. */
const DENSE_PROCESS_ID_LIMIT = 1 << 22;

const PREALLOCATED_ROWS_MAX = 1 << 22;

/** `Columns.f` holds 16 bits. */
export const DISTINCT_FUNCTIONS_MAX = 0x1_0000;

/** Format-specific rules for how a completion changes its operation; see `Completions`. */
export interface CompletionRules {
  concerns(f: string): boolean;
  settle(
    f: string,
    operation: { readonly input: Json; readonly output: Json },
    index: number,
  ): { readonly input: Json; readonly output: Json } | undefined;
}

/**
 * Pairs invocations with completions directly into columns. It behaves like `Pairing`, including
 * its errors, but allocates no object per event.
 */
export class ColumnPairing {
  readonly #isShared: boolean;
  readonly #rules: CompletionRules | undefined;
  /** Caches `concerns` by function number. */
  readonly #hasRules: boolean[] = [];
  readonly values: Values;
  readonly #functions = new NameIdTable();
  readonly #keys = new NameIdTable();
  readonly #nodes = new NameIdTable();
  readonly #nemesis: HistoryEvent[] = [];
  /** The position of each `info`, by the position of its invocation. The columns do not have it. */
  readonly infoPositions: Map<number, number> = new Map();
  #position = 0;
  #failed = 0;
  #dense = new Int32Array(256);
  readonly #sparse = new Map<number, number>();

  #size = 0;
  /** The first `#size` rows are in use. */
  #rows: ColumnArrays;

  /**
   * @param isShared - allocates the columns in shared memory, for use by other threads
   * @param expected - the approximate number of operations, used to preallocate
   * @param rules - needed if completions can change an operation's input
   */
  constructor(isShared: boolean, expected: number = 0, rules?: CompletionRules) {
    this.#isShared = isShared;
    this.#rules = rules;
    this.values = new Values(isShared);
    const capacity = Math.ceil(Math.max(1024, Math.min(expected, PREALLOCATED_ROWS_MAX)));
    this.#rows = allocateColumns(capacity, isShared);
  }

  /** The number of events added, which is the index of the next event. */
  get position(): number {
    return this.#position;
  }

  /** @param text - the string id of the function's name */
  internFunctionName(text: number): number {
    // No model has this many functions, so an earlier one is already reported as unknown.
    return Math.min(this.#functions.internNameById(text, this.values), DISTINCT_FUNCTIONS_MAX - 1);
  }

  internKeyName(text: number): number {
    return this.#keys.internNameById(text, this.values);
  }

  internNodeName(text: number): number {
    return this.#nodes.internNameById(text, this.values);
  }

  /**
   * Adds an invocation. Any result but ACCEPTED leaves the pairing unchanged.
   *
   * @param process - a safe integer
   * @param f - from `internFunctionName`; `key` and `node` are numbered likewise, or ABSENT
   * @param input - a value id
   */
  addInvokeEvent(
    process: number,
    f: number,
    key: number,
    input: number,
    node: number,
    time: number,
  ): PairingResult {
    const state = this.#getProcessState(process);
    if (state !== PROCESS_STATE_IDLE)
      return state === PROCESS_STATE_RETIRED ? REJECTED_PROCESS_RETIRED : REJECTED_PROCESS_BUSY;
    const row = this.#size++;
    if (row === this.#rows.size) this.#growColumns();
    const rows = this.#rows;
    rows.f[row] = f;
    rows.input[row] = input;
    rows.output[row] = NULL_VALUE_ID;
    rows.applied[row] = 1;
    rows.invoke[row] = this.#position++;
    rows.return[row] = NEVER;
    rows.process[row] = process;
    rows.invokeTime[row] = time;
    rows.returnTime[row] = Infinity;
    rows.key[row] = key;
    rows.node[row] = node;
    rows.servedBy[row] = NO_KEY_OR_NODE;
    this.#setProcessState(process, row + 1);
    return ACCEPTED;
  }

  /** Adds an `ok`. An ABSENT key matches the key of the invocation. */
  ok(
    process: number,
    f: number,
    key: number,
    output: number,
    applied: number,
    servedBy: number,
    time: number,
    isRedirected = false,
  ): PairingResult {
    const result = this.#checkCompletionMatch(process, f, key);
    if (result !== ACCEPTED) return result;
    const row = this.#getProcessState(process) - 1;
    const rows = this.#rows;
    rows.output[row] = output;
    rows.applied[row] = applied;
    this.#copyTxnStepsToInput(row, output, true);
    if (this.#rules !== undefined && applied === 1) this.#applyCompletionRules(row, this.#rules);
    rows.return[row] = this.#position++;
    rows.returnTime[row] = time;
    rows.servedBy[row] = servedBy;
    if (isRedirected) rows.isRedirected[row] = 1;
    this.#setProcessState(process, PROCESS_STATE_IDLE);
    return ACCEPTED;
  }

  /** Adds a `fail`. `value` is a value id. */
  fail(process: number, f: number, key: number, value: number): PairingResult {
    const result = this.#checkCompletionMatch(process, f, key);
    if (result !== ACCEPTED) return result;
    const row = this.#getProcessState(process) - 1;
    this.#copyTxnStepsToInput(row, value, false);
    this.#position++;
    this.#failed++;
    this.#rows.return[row] = FAILED_OPERATION_MARK;
    this.#setProcessState(process, PROCESS_STATE_IDLE);
    return ACCEPTED;
  }

  /** Adds an `info`, which leaves the operation open and retires the process. */
  addInfoEvent(process: number, f: number, key: number, value: number): PairingResult {
    const result = this.#checkCompletionMatch(process, f, key);
    if (result !== ACCEPTED) return result;
    const row = this.#getProcessState(process) - 1;
    this.#copyTxnStepsToInput(row, value, false);
    this.infoPositions.set(this.#rows.invoke[row] as number, this.#position++);
    this.#setProcessState(process, PROCESS_STATE_RETIRED);
    return ACCEPTED;
  }

  /** Adds an event of any type. After an error, nothing more may be added. */
  add(event: HistoryEvent, lineOf: LineOfEvent = lineByPosition): HistoryError | undefined {
    const position = this.#position;
    if (event.index !== position) return historyError('index-mismatch', position, event);
    if (event.process === 'nemesis') {
      if (event.type !== 'info') return historyError('nemesis-type', position, event);
      this.#nemesis.push(event);
      this.#position++;
      return undefined;
    }
    const result = this.#addOperation(event, event.process);
    return result === ACCEPTED
      ? undefined
      : this.#buildHistoryError(result, event, event.process, lineOf);
  }

  /** Ends the history. Pending operations become `info`, because they may have taken effect. */
  finish(): ColumnHistory {
    const allocated: Columns = {
      ...this.#rows,
      functions: this.#functions.texts,
      keys: this.#keys.texts,
      nodes: this.#nodes.texts,
      values: this.values,
    };
    const columns = sliceColumns(allocated, 0, this.#size);
    return {
      columns: this.#failed === 0 ? columns : separateFailedOps(columns),
      failed: this.#failed,
      nemesis: this.#nemesis,
      events: this.#position,
    };
  }

  #addOperation(event: HistoryEvent, process: number): PairingResult {
    const { type, time } = event;
    const applied = event.applied === false ? 0 : 1;
    const f = this.internFunctionName(this.values.id(event.f));
    const key =
      event.key === undefined ? NO_KEY_OR_NODE : this.internKeyName(this.values.id(event.key));
    const node = (name: string | undefined): number =>
      name === undefined ? NO_KEY_OR_NODE : this.internNodeName(this.values.id(name));
    switch (type) {
      case 'invoke':
        return this.addInvokeEvent(
          process,
          f,
          key,
          this.values.id(event.value),
          node(event.node),
          time,
        );
      case 'ok': {
        const output = this.values.id(event.value);
        return this.ok(
          process,
          f,
          key,
          output,
          applied,
          node(event.servedBy),
          time,
          event.isRedirected,
        );
      }
      case 'fail':
        return this.fail(process, f, key, this.#internTxnSteps(event));
      case 'info':
        return this.addInfoEvent(process, f, key, this.#internTxnSteps(event));
      default:
        return assertNever(type);
    }
  }

  /** Only a transaction needs the value of a `fail` or an `info`. */
  #internTxnSteps({ f, value }: HistoryEvent): number {
    return f === 'txn' ? this.values.id(value) : NULL_VALUE_ID;
  }

  /** See `resolveRequestedSteps`. @param value - the id of the value of the completion */
  #copyTxnStepsToInput(row: number, value: number, isCommitted: boolean): void {
    if (value >= NULL_VALUE_ID || this.#functions.texts[this.#rows.f[row] as number] !== 'txn')
      return;
    const { values } = this;
    const input = this.#rows.input[row] as number;
    if (value === input || (isCommitted && (values.elements(input)?.length ?? 0) > 0)) return;
    this.#rows.input[row] = values.id(
      resolveRequestedSteps(values.value(input), values.value(value), isCommitted),
    );
  }

  #applyCompletionRules(row: number, rules: CompletionRules): void {
    const number = this.#rows.f[row] as number;
    const f = this.#functions.texts[number] as string;
    if (!(this.#hasRules[number] ??= rules.concerns(f))) return;
    // A completion that repeats its argument changes nothing, unless it holds reads of nil.
    if (this.#rows.input[row] === this.#rows.output[row] && f !== 'txn') return;
    const input = this.values.value(this.#rows.input[row] as number);
    const output = this.values.value(this.#rows.output[row] as number);
    const settled = rules.settle(f, { input, output }, this.#position);
    if (settled === undefined) return;
    this.#rows.input[row] = this.values.id(settled.input);
    this.#rows.output[row] = this.values.id(settled.output);
  }

  /** Whether the process has an operation pending that such a completion can end. */
  #checkCompletionMatch(process: number, f: number, key: number): PairingResult {
    const state = this.#getProcessState(process);
    if (state <= PROCESS_STATE_IDLE) return REJECTED_NO_INVOCATION;
    if (this.#rows.f[state - 1] !== f) return REJECTED_WRONG_FUNCTION;
    return key === NO_KEY_OR_NODE || this.#rows.key[state - 1] === key
      ? ACCEPTED
      : REJECTED_WRONG_KEY;
  }

  #buildHistoryError(
    result: PairingResult,
    event: HistoryEvent,
    process: number,
    lineOf: LineOfEvent,
  ): HistoryError {
    const position = this.#position;
    if (result === REJECTED_PROCESS_RETIRED)
      return historyError('process-retired', position, event);
    if (result === REJECTED_NO_INVOCATION)
      return historyError('completion-without-invoke', position, event);
    const row = this.#getProcessState(process) - 1;
    const key = this.#keys.texts[this.#rows.key[row] as number];
    const pending = {
      line: lineOf(this.#rows.invoke[row] as number),
      f: defined(this.#functions.texts[this.#rows.f[row] as number], 'a row has no function name'),
      ...(key === undefined ? undefined : { key }),
    };
    if (result === REJECTED_PROCESS_BUSY)
      return historyError('process-busy', position, event, pending);
    const code = result === REJECTED_WRONG_FUNCTION ? 'wrong-function' : 'wrong-key';
    return historyError(code, position, event, pending);
  }

  #getProcessState(process: number): number {
    if (process >= 0 && process < this.#dense.length) return this.#dense[process] as number;
    return this.#sparse.get(process) ?? PROCESS_STATE_IDLE;
  }

  #setProcessState(process: number, state: number): void {
    if (process >= this.#dense.length && process < DENSE_PROCESS_ID_LIMIT)
      this.#growProcessStates(process);
    if (process >= 0 && process < this.#dense.length) this.#dense[process] = state;
    else this.#sparse.set(process, state);
  }

  #growProcessStates(process: number): void {
    const dense = new Int32Array(Math.min(DENSE_PROCESS_ID_LIMIT, 2 * (process + 1)));
    dense.set(this.#dense);
    this.#dense = dense;
  }

  #growColumns(): void {
    const { size, ...arrays } = this.#rows;
    this.#rows = allocateColumns(2 * size, this.#isShared);
    for (const name of Object.keys(arrays) as ArrayColumnName[]) this.#rows[name].set(arrays[name]);
  }
}

/** Numbers names from 0 in insertion order, by their string ids in one `Values`. */
export class NameIdTable {
  readonly texts: string[] = [];
  /** Indexed by -2 - id. Holds the number plus 1, or 0 for a new name. */
  #known = new Int32Array(64);

  internNameById(text: number, values: Values): number {
    const at = -2 - text;
    const known = at < this.#known.length ? (this.#known[at] as number) : 0;
    return known > 0 ? known - 1 : this.#registerName(at, values.value(text) as string);
  }

  #registerName(at: number, text: string): number {
    if (at >= this.#known.length) {
      const known = new Int32Array(2 * (at + 1));
      known.set(this.#known);
      this.#known = known;
    }
    const number = this.texts.push(text) - 1;
    this.#known[at] = number + 1;
    return number;
  }
}
