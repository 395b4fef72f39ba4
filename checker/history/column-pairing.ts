import {
  historyError,
  lineByPosition,
  type HistoryError,
  type LineOfEvent,
} from './history-error.ts';
import { assertNever, defined } from '../assert.ts';
import type { HistoryEvent, Json } from './history.ts';
import { separateFailedOps } from './failed.ts';
import { resolveRequestedSteps } from '../steps.ts';
import { ABSENT, allocateBuffer, NameTable, NEVER, type Columns } from './table.ts';
import { NULL, Values } from './values.ts';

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

/** Marks a failed operation in the `return` column. */
export const FAILED_OPERATION_MARK: number = -1;

/** The limit on the number of rows to preallocate. */
const PREALLOCATED_ROWS_MAX = 1 << 22;

const DISTINCT_FUNCTIONS_MAX = 0x1_0000;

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
  readonly #settling: CompletionRules | undefined;
  /** Caches `concerns` by function number. */
  readonly #isSettled: boolean[] = [];
  readonly values: Values;
  readonly #functions = new NameTable();
  readonly #keys = new NameTable();
  readonly #nodes = new NameTable();
  readonly #functionOf = new NameNumberCache(this.#functions);
  readonly #keyOf = new NameNumberCache(this.#keys);
  readonly #nodeOf = new NameNumberCache(this.#nodes);
  readonly #nemesis: HistoryEvent[] = [];
  /** The position of each `info`, by the position of its invocation. The columns do not have it. */
  readonly infoPositions: Map<number, number> = new Map();
  #position = 0;
  #failed = 0;
  #dense = new Int32Array(256);
  readonly #sparse = new Map<number, number>();

  #size = 0;
  #capacity: number;
  #f: Uint16Array;
  #input: Int32Array;
  #output: Int32Array;
  #applied: Uint8Array;
  #invoke: Int32Array;
  #return: Int32Array;
  #processes: Float64Array;
  #invokeTime: Float64Array;
  #returnTime: Float64Array;
  #key: Int32Array;
  #node: Int32Array;
  #servedBy: Int32Array;

  /**
   * @param isShared - allocates the columns in shared memory, for use by other threads
   * @param expected - the approximate number of operations, used to preallocate
   * @param settling - needed if completions can change an operation's input
   */
  constructor(isShared: boolean, expected: number = 0, settling?: CompletionRules) {
    this.#isShared = isShared;
    this.#settling = settling;
    this.#capacity = Math.ceil(Math.max(1024, Math.min(expected, PREALLOCATED_ROWS_MAX)));
    this.values = new Values(isShared);
    const empty = new Int32Array(0);
    const capacity = this.#capacity;
    this.#f = new Uint16Array(this.#allocateBuffer(2 * capacity));
    this.#applied = new Uint8Array(this.#allocateBuffer(capacity));
    this.#input = this.#growIntegers(empty);
    this.#output = this.#growIntegers(empty);
    this.#invoke = this.#growIntegers(empty);
    this.#return = this.#growIntegers(empty);
    this.#key = this.#growIntegers(empty);
    this.#node = this.#growIntegers(empty);
    this.#servedBy = this.#growIntegers(empty);
    this.#processes = new Float64Array(this.#allocateBuffer(8 * capacity));
    this.#invokeTime = new Float64Array(this.#allocateBuffer(8 * capacity));
    this.#returnTime = new Float64Array(this.#allocateBuffer(8 * capacity));
  }

  /** The number of events added, which is the index of the next event. */
  get position(): number {
    return this.#position;
  }

  /** @param text - the string id of the function's name */
  functionNumber(text: number): number {
    // No model has this many functions, so an earlier one is already reported as unknown.
    return Math.min(this.#functionOf.number(text, this.values), DISTINCT_FUNCTIONS_MAX - 1);
  }

  keyNumber(text: number): number {
    return this.#keyOf.number(text, this.values);
  }

  nodeNumber(text: number): number {
    return this.#nodeOf.number(text, this.values);
  }

  /**
   * Adds an invocation. Any result but ACCEPTED leaves the pairing unchanged.
   *
   * @param process - a safe integer
   * @param f - from `functionNumber`; `key` and `node` are numbered likewise, or ABSENT
   * @param input - a value id
   */
  invoke(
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
    if (row === this.#capacity) this.#growColumns();
    this.#f[row] = f;
    this.#input[row] = input;
    this.#output[row] = NULL;
    this.#applied[row] = 1;
    this.#invoke[row] = this.#position++;
    this.#return[row] = NEVER;
    this.#processes[row] = process;
    this.#invokeTime[row] = time;
    this.#returnTime[row] = Infinity;
    this.#key[row] = key;
    this.#node[row] = node;
    this.#servedBy[row] = ABSENT;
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
  ): PairingResult {
    const step = this.#checkCompletionMatch(process, f, key);
    if (step !== ACCEPTED) return step;
    const row = this.#getProcessState(process) - 1;
    this.#output[row] = output;
    this.#applied[row] = applied;
    this.#adoptCompletionSteps(row, output, true);
    if (this.#settling !== undefined && applied === 1)
      this.#applyCompletionRules(row, this.#settling);
    this.#return[row] = this.#position++;
    this.#returnTime[row] = time;
    this.#servedBy[row] = servedBy;
    this.#setProcessState(process, PROCESS_STATE_IDLE);
    return ACCEPTED;
  }

  /** Adds a `fail`. `value` is a value id. */
  fail(process: number, f: number, key: number, value: number): PairingResult {
    const step = this.#checkCompletionMatch(process, f, key);
    if (step !== ACCEPTED) return step;
    this.#adoptCompletionSteps(this.#getProcessState(process) - 1, value, false);
    this.#position++;
    this.#failed++;
    this.#return[this.#getProcessState(process) - 1] = FAILED_OPERATION_MARK;
    this.#setProcessState(process, PROCESS_STATE_IDLE);
    return ACCEPTED;
  }

  /** Adds an `info`, which leaves the operation open and retires the process. */
  info(process: number, f: number, key: number, value: number): PairingResult {
    const step = this.#checkCompletionMatch(process, f, key);
    if (step !== ACCEPTED) return step;
    const row = this.#getProcessState(process) - 1;
    this.#adoptCompletionSteps(row, value, false);
    this.infoPositions.set(this.#invoke[row] as number, this.#position++);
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
    const step = this.#addOperation(event, event.process);
    return step === ACCEPTED
      ? undefined
      : this.#buildHistoryError(step, event, event.process, lineOf);
  }

  /** Ends the history. Pending operations become `info`, because they may have taken effect. */
  finish(): ColumnHistory {
    const size = this.#size;
    const columns: Columns = {
      size,
      functions: this.#functions.texts,
      f: this.#f.subarray(0, size),
      input: this.#input.subarray(0, size),
      output: this.#output.subarray(0, size),
      applied: this.#applied.subarray(0, size),
      invoke: this.#invoke.subarray(0, size),
      return: this.#return.subarray(0, size),
      process: this.#processes.subarray(0, size),
      invokeTime: this.#invokeTime.subarray(0, size),
      returnTime: this.#returnTime.subarray(0, size),
      keys: this.#keys.texts,
      key: this.#key.subarray(0, size),
      nodes: this.#nodes.texts,
      node: this.#node.subarray(0, size),
      servedBy: this.#servedBy.subarray(0, size),
      values: this.values,
    };
    return {
      columns: this.#failed === 0 ? columns : separateFailedOps(columns, FAILED_OPERATION_MARK),
      failed: this.#failed,
      nemesis: this.#nemesis,
      events: this.#position,
    };
  }

  #addOperation(event: HistoryEvent, process: number): PairingResult {
    const { type, time, applied } = event;
    const f = this.functionNumber(this.values.id(event.f));
    const key = event.key === undefined ? ABSENT : this.keyNumber(this.values.id(event.key));
    const node = (name: string | undefined): number =>
      name === undefined ? ABSENT : this.nodeNumber(this.values.id(name));
    switch (type) {
      case 'invoke':
        return this.invoke(process, f, key, this.values.id(event.value), node(event.node), time);
      case 'ok': {
        const output = this.values.id(event.value);
        return this.ok(
          process,
          f,
          key,
          output,
          applied === false ? 0 : 1,
          node(event.servedBy),
          time,
        );
      }
      case 'fail':
        return this.fail(process, f, key, this.#internTxnSteps(event));
      case 'info':
        return this.info(process, f, key, this.#internTxnSteps(event));
      default:
        return assertNever(type);
    }
  }

  /** Only a transaction needs the value of a `fail` or an `info`. */
  #internTxnSteps({ f, value }: HistoryEvent): number {
    return f === 'txn' ? this.values.id(value) : NULL;
  }

  /** See `resolveRequestedSteps`. @param value - the id of the value of the completion */
  #adoptCompletionSteps(row: number, value: number, isCommitted: boolean): void {
    if (value >= NULL || this.#functions.texts[this.#f[row] as number] !== 'txn') return;
    const { values } = this;
    const input = this.#input[row] as number;
    if (value === input || (isCommitted && (values.elements(input)?.length ?? 0) > 0)) return;
    this.#input[row] = values.id(
      resolveRequestedSteps(values.value(input), values.value(value), isCommitted),
    );
  }

  #applyCompletionRules(row: number, settling: CompletionRules): void {
    const number = this.#f[row] as number;
    const f = this.#functions.texts[number] as string;
    if (!(this.#isSettled[number] ??= settling.concerns(f))) return;
    const input = this.values.value(this.#input[row] as number);
    const output = this.values.value(this.#output[row] as number);
    const settled = settling.settle(f, { input, output }, this.#position);
    if (settled === undefined) return;
    this.#input[row] = this.values.id(settled.input);
    this.#output[row] = this.values.id(settled.output);
  }

  /** Whether the process has an operation pending that such a completion can end. */
  #checkCompletionMatch(process: number, f: number, key: number): PairingResult {
    const state = this.#getProcessState(process);
    if (state <= PROCESS_STATE_IDLE) return REJECTED_NO_INVOCATION;
    if (this.#f[state - 1] !== f) return REJECTED_WRONG_FUNCTION;
    return key === ABSENT || this.#key[state - 1] === key ? ACCEPTED : REJECTED_WRONG_KEY;
  }

  #buildHistoryError(
    step: PairingResult,
    event: HistoryEvent,
    process: number,
    lineOf: LineOfEvent,
  ): HistoryError {
    const position = this.#position;
    if (step === REJECTED_PROCESS_RETIRED) return historyError('process-retired', position, event);
    if (step === REJECTED_NO_INVOCATION)
      return historyError('completion-without-invoke', position, event);
    const row = this.#getProcessState(process) - 1;
    const key = this.#keys.texts[this.#key[row] as number];
    const pending = {
      line: lineOf(this.#invoke[row] as number),
      f: defined(this.#functions.texts[this.#f[row] as number], 'a function'),
      ...(key === undefined ? undefined : { key }),
    };
    if (step === REJECTED_PROCESS_BUSY)
      return historyError('process-busy', position, event, pending);
    const code = step === REJECTED_WRONG_FUNCTION ? 'wrong-function' : 'wrong-key';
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

  #allocateBuffer(bytes: number): ArrayBufferLike {
    return allocateBuffer(bytes, this.#isShared);
  }

  #growIntegers(column: Int32Array): Int32Array {
    const grown = new Int32Array(this.#allocateBuffer(4 * this.#capacity));
    grown.set(column);
    return grown;
  }

  #growDoubles(column: Float64Array): Float64Array {
    const grown = new Float64Array(this.#allocateBuffer(8 * this.#capacity));
    grown.set(column);
    return grown;
  }

  #growColumns(): void {
    this.#capacity *= 2;
    const f = new Uint16Array(this.#allocateBuffer(2 * this.#capacity));
    f.set(this.#f);
    this.#f = f;
    const applied = new Uint8Array(this.#allocateBuffer(this.#capacity));
    applied.set(this.#applied);
    this.#applied = applied;
    this.#input = this.#growIntegers(this.#input);
    this.#output = this.#growIntegers(this.#output);
    this.#invoke = this.#growIntegers(this.#invoke);
    this.#return = this.#growIntegers(this.#return);
    this.#processes = this.#growDoubles(this.#processes);
    this.#invokeTime = this.#growDoubles(this.#invokeTime);
    this.#returnTime = this.#growDoubles(this.#returnTime);
    this.#key = this.#growIntegers(this.#key);
    this.#node = this.#growIntegers(this.#node);
    this.#servedBy = this.#growIntegers(this.#servedBy);
  }
}

/** Caches the numbers of names by their string ids. */
export class NameNumberCache {
  readonly #names: NameTable;
  /** Indexed by -2 - id. Holds the number plus 1, or 0 if it is not cached. */
  #known = new Int32Array(64);

  constructor(names: NameTable) {
    this.#names = names;
  }

  number(text: number, values: Values): number {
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
    const number = this.#names.number(text);
    this.#known[at] = number + 1;
    return number;
  }
}
