import { assert } from '../assert.ts';
import type { Operation } from './history.ts';
import { NULL_VALUE_ID, Values, type ValuesSnapshot } from './values.ts';

/** The position of a missing completion. It is larger than any real position. */
export const NEVER = 0x7fff_ffff;
/** The number of a missing key or node. */
export const NO_KEY_OR_NODE = -1;

/**
 * Operations in a columnar layout, one row each, ordered by invocation. Large histories use it to
 * avoid an object per operation; `new Table(columns).operations()` converts it to objects.
 */
export interface Columns {
  /** The number of rows. */
  readonly size: number;
  /** The function names that `f` indexes. */
  readonly functions: readonly string[];
  readonly f: Uint16Array;
  /** Value ids in `values`. */
  readonly input: Int32Array;
  /** Value ids in `values`; NULL if the outcome is `info`. */
  readonly output: Int32Array;
  /** 0 only for an `ok` CAS that observed a different value. */
  readonly applied: Uint8Array;
  /** The position of the invocation in the event order, which is also the operation's id. */
  readonly invoke: Int32Array;
  /** The position of the completion; NEVER if the outcome is `info`. */
  readonly return: Int32Array;
  readonly process: Float64Array;
  /** Nanoseconds since the start of the run. */
  readonly invokeTime: Float64Array;
  /** Infinity if the outcome is `info`. */
  readonly returnTime: Float64Array;
  /** The key names that `key` indexes. An operation without a key has ABSENT. */
  readonly keys: readonly string[];
  readonly key: Int32Array;
  /** The node names that `node` and `servedBy` index. */
  readonly nodes: readonly string[];
  readonly node: Int32Array;
  readonly servedBy: Int32Array;
  /** 1 if the client had to send the request to another node than `node`. */
  readonly isRedirected: Uint8Array;
  readonly values: Values;
  /** The original names of processes that had to be renumbered. */
  readonly processNames?: ReadonlyMap<number, string>;
  readonly furtherProcesses?: FurtherProcesses;
  /** The line of each event, which reports show instead of times if the file has no timestamps. */
  readonly linesForTimes?: Int32Array;
  /** Replaces the word `line` in explanations of a history that is stored in no file. */
  readonly lineNoun?: string;
  /**
   * The failed operations other than reads, used only for explanations. They cover all keys, are
   * ordered by invocation within a key, have the outcome `info`, and share `keys` and `values`.
   */
  readonly refused?: Columns;
}

/**
 * The extra processes created for a client's overlapping operations. Each refers to the process
 * whose name it shares, because storing a string each could cost one per operation.
 */
export interface FurtherProcesses {
  /** The first extra process number. The others follow without gaps. */
  readonly from: number;
  /** For each extra process, the process whose name it shares, or its own number. */
  readonly of: Float64Array;
}

/** Converts operations (in invocation order) and failed operations (in any order) to columns. */
export function columnsOf(
  operations: readonly Operation[],
  refused: readonly Operation[] = [],
): Columns {
  const common = { keys: new NameTable(), nodes: new NameTable(), values: new Values() };
  const columns = buildColumns(operations, common);
  if (refused.length === 0) return columns;
  const sorted = refused.toSorted((a, b) => a.invoke - b.invoke);
  return { ...columns, refused: buildColumns(sorted, common) };
}

/** The dictionaries that the failed operations share with the others. */
export interface SharedDictionaries {
  readonly keys: NameTable;
  readonly nodes: NameTable;
  readonly values: Values;
}

function buildColumns(operations: readonly Operation[], shared: SharedDictionaries): Columns {
  const { keys, nodes, values } = shared;
  const size = operations.length;
  const functions = new NameTable();
  const name = (names: NameTable, text: string | undefined): number =>
    text === undefined ? NO_KEY_OR_NODE : names.internName(text);
  return {
    size,
    f: Uint16Array.from(operations, (each) => functions.internName(each.f)),
    functions: functions.texts,
    input: Int32Array.from(operations, (each) => values.id(each.input)),
    output: Int32Array.from(operations, (each) => values.id(each.output)),
    applied: Uint8Array.from(operations, (each) => (each.applied ? 1 : 0)),
    invoke: Int32Array.from(operations, (each) => each.invoke),
    return: Int32Array.from(operations, (each) => Math.min(each.return, NEVER)),
    process: Float64Array.from(operations, (each) => each.process),
    invokeTime: Float64Array.from(operations, (each) => each.invokeTime),
    returnTime: Float64Array.from(operations, (each) => each.returnTime),
    key: Int32Array.from(operations, (each) => name(keys, each.key)),
    keys: keys.texts,
    node: Int32Array.from(operations, (each) => name(nodes, each.node)),
    servedBy: Int32Array.from(operations, (each) => name(nodes, each.servedBy)),
    isRedirected: Uint8Array.from(operations, (each) => (each.isRedirected === true ? 1 : 0)),
    nodes: nodes.texts,
    values,
  };
}

/** Columns in a form that can be posted to another thread. Shared memory is not copied. */
export interface ColumnsSnapshot extends Omit<Columns, 'values' | 'refused'> {
  readonly values: ValuesSnapshot;
  readonly refused?: Omit<Columns, 'values' | 'refused'>;
}

/** Prepares columns for another thread. Value ids are preserved; later additions are not shared. */
export function snapshotOf(columns: Columns): ColumnsSnapshot {
  const { refused, values, ...own } = columns;
  const snapshot = { ...own, values: values.snapshot() };
  if (refused === undefined) return snapshot;
  const { values: _, ...its } = refused;
  return { ...snapshot, refused: its };
}

/** Restores columns from a snapshot in the receiving thread. */
export function columnsFrom(snapshot: ColumnsSnapshot): Columns {
  const { refused, ...own } = snapshot;
  const values = Values.from(snapshot.values);
  return { ...own, values, ...(refused === undefined ? {} : { refused: { ...refused, values } }) };
}

/** Numbers strings from 0 in insertion order. */
export class NameTable {
  readonly #numbers = new Map<string, number>();
  readonly texts: string[] = [];

  internName(text: string): number {
    const known = this.#numbers.get(text);
    if (known !== undefined) return known;
    this.#numbers.set(text, this.texts.length);
    return this.texts.push(text) - 1;
  }
}

/**
 * The operations of one key, as columns plus their event order: the input of the engines. Events
 * (all invocations and the `ok` completions) have *ranks*, which count from 0 without gaps.
 */
export class Table {
  readonly columns: Columns;
  readonly size: number;
  /** The number of `ok` operations. */
  readonly completed: number;
  /** The events by rank: 2·row for an invocation, 2·row+1 for a completion. */
  readonly events: Int32Array;
  /** The rank of each row's invocation. */
  readonly invoke: Int32Array;
  /** The rank of each row's completion; NEVER if the outcome is `info`. */
  readonly return: Int32Array;
  /** The operations that `of` received. The public checks validate their values. */
  readonly source: readonly Operation[] | undefined;

  /**
   * @param columns - the operations of one key, or of keys that count as one object
   * @param ranks - the event order of the columns, if it is already known
   */
  constructor(
    columns: Columns,
    source?: readonly Operation[],
    ranks: EventRanks = rankEvents(columns),
  ) {
    this.source = source;
    this.columns = columns;
    this.size = columns.size;
    this.invoke = ranks.invoke;
    this.return = ranks.return;
    this.events = ranks.events;
    this.completed = this.events.length - this.size;
  }

  /** Builds a table from operation objects and, optionally, the failed operations. */
  static of(operations: readonly Operation[], refused?: readonly Operation[]): Table {
    return new Table(columnsOf(operations, refused), operations);
  }

  get key(): string | undefined {
    return lookUpName(this.columns.keys, this.columns.key[0]);
  }

  /** Whether the row's operation completed (`ok`). */
  isCompleted(row: number): boolean {
    return this.return[row] !== NEVER;
  }

  /** Returns the operation's id, which is the event index of its invocation. */
  id(row: number): number {
    return this.columns.invoke[row] as number;
  }

  /** Returns the row of an operation id, if any. `near` is a hint that speeds up the search. */
  rowOf(id: number, near: number = 0): number | undefined {
    const { invoke } = this.columns;
    // An exponential search brackets the row, and a binary search then finds it.
    let low = 0;
    let high = this.size;
    let at = Math.min(near, high - 1);
    let step = 1;
    if (at >= 0 && (invoke[at] as number) < id) {
      for (; at < this.size && (invoke[at] as number) < id; step *= 2) {
        low = at + 1;
        at += step;
      }
      if (at < high) high = at;
    } else {
      for (; at >= 0 && (invoke[at] as number) >= id; step *= 2) {
        high = at;
        at -= step;
      }
      if (at >= 0) low = at + 1;
    }
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((invoke[middle] as number) < id) low = middle + 1;
      else high = middle;
    }
    return low < this.size && invoke[low] === id ? low : undefined;
  }

  /** Returns the row as a new Operation object. */
  operation(row: number): Operation {
    return new Cursor(this.columns).at(row).copy();
  }

  /** Returns all rows as new Operation objects. */
  operations(): Operation[] {
    const cursor = new Cursor(this.columns);
    const operations: Operation[] = [];
    for (let row = 0; row < this.size; row++) operations.push(cursor.at(row).copy());
    return operations;
  }

  /**
   * Returns a new table with some of the rows. Ids are preserved.
   *
   * @param rows - ascending
   * @param isWeak - selects the rows to weaken, that is, to give the outcome `info`
   */
  select(rows: ArrayLike<number>, isWeak?: (row: number) => boolean): Table {
    const picked = pickColumns(this.columns, rows);
    if (isWeak !== undefined) {
      for (let i = 0; i < rows.length; i++) if (isWeak(rows[i] as number)) eraseOutcome(picked, i);
    }
    return new Table(picked);
  }
}

type EventRanks = Pick<Table, 'events' | 'invoke' | 'return'>;

function rankEvents(columns: Columns): EventRanks {
  return adoptPositionsAsRanks(columns) ?? computeRanks(columns);
}

/** In a whole history with one key and no failure, the positions of the events are their ranks. */
function adoptPositionsAsRanks({ size, invoke, return: returns }: Columns): EventRanks | undefined {
  if (size <= INSERTION_SORT_ROWS_MAX || invoke[0] !== 0) return undefined;
  if ((invoke[size - 1] as number) >= 2 * size || invoke.length !== size) return undefined;
  const events = new Int32Array(2 * size);
  let [count, greatest] = [size, invoke[size - 1] as number];
  for (let row = 0, previous = -1; row < size; row++) {
    const begin = invoke[row] as number;
    const end = returns[row] as number;
    // Only the first invocation is event 0, so any other value marks a position that is taken.
    if (begin <= previous || end <= begin || events[begin] !== 0) return undefined;
    events[begin] = 2 * row;
    previous = begin;
    if (end === NEVER) continue;
    if (end >= events.length || events[end] !== 0) return undefined;
    events[end] = 2 * row + 1;
    if (end > greatest) greatest = end;
    count++;
  }
  if (greatest >= count) return undefined;
  return { events: events.subarray(0, count), invoke, return: returns };
}

function computeRanks(columns: Columns): EventRanks {
  const events = eventsInOrder(columns);
  const invoke = new Int32Array(columns.size);
  const returns = new Int32Array(columns.size).fill(NEVER);
  let invoked = 0;
  for (let rank = 0; rank < events.length; rank++) {
    const event = events[rank] as number;
    const row = event >>> 1;
    if ((event & 1) === 0) {
      assert(row === invoked, 'the rows are not ordered by invocation');
      invoke[row] = rank;
      invoked++;
    } else {
      assert(row < invoked, 'an operation completes before its invocation');
      returns[row] = rank;
    }
  }
  return { events, invoke, return: returns };
}

/** Gives a row the outcome `info`, in place. */
export function eraseOutcome(columns: Columns, row: number): void {
  columns.return[row] = NEVER;
  columns.returnTime[row] = Infinity;
  columns.output[row] = NULL_VALUE_ID;
  columns.applied[row] = 1;
  columns.servedBy[row] = NO_KEY_OR_NODE;
  columns.isRedirected[row] = 0;
}

/** Copies the given rows, which must be ascending, into new columns. */
export function pickColumns(columns: Columns, rows: ArrayLike<number>): Columns {
  // There is one function per array type, so that each loop stays monomorphic.
  const its = rows instanceof Int32Array ? rows : Int32Array.from(rows);
  return {
    ...columns,
    size: its.length,
    f: pickUint16Rows(columns.f, its),
    input: pickInt32Rows(columns.input, its),
    output: pickInt32Rows(columns.output, its),
    applied: pickUint8Rows(columns.applied, its),
    invoke: pickInt32Rows(columns.invoke, its),
    return: pickInt32Rows(columns.return, its),
    process: pickFloat64Rows(columns.process, its),
    invokeTime: pickFloat64Rows(columns.invokeTime, its),
    returnTime: pickFloat64Rows(columns.returnTime, its),
    key: pickInt32Rows(columns.key, its),
    node: pickInt32Rows(columns.node, its),
    servedBy: pickInt32Rows(columns.servedBy, its),
    isRedirected: pickUint8Rows(columns.isRedirected, its),
  };
}

function pickInt32Rows(from: Int32Array, rows: Int32Array): Int32Array {
  const picked = new Int32Array(rows.length);
  for (let i = 0; i < rows.length; i++) picked[i] = from[rows[i] as number] as number;
  return picked;
}

function pickFloat64Rows(from: Float64Array, rows: Int32Array): Float64Array {
  const picked = new Float64Array(rows.length);
  for (let i = 0; i < rows.length; i++) picked[i] = from[rows[i] as number] as number;
  return picked;
}

function pickUint16Rows(from: Uint16Array, rows: Int32Array): Uint16Array {
  const picked = new Uint16Array(rows.length);
  for (let i = 0; i < rows.length; i++) picked[i] = from[rows[i] as number] as number;
  return picked;
}

function pickUint8Rows(from: Uint8Array, rows: Int32Array): Uint8Array {
  const picked = new Uint8Array(rows.length);
  for (let i = 0; i < rows.length; i++) picked[i] = from[rows[i] as number] as number;
  return picked;
}

/** A reusable view of one row as an Operation. `at` repositions it, so it must not be retained. */
export class Cursor implements Operation {
  readonly #columns: Columns;
  #row = 0;

  constructor(columns: Columns) {
    this.#columns = columns;
  }

  at(row: number): this {
    this.#row = row;
    return this;
  }

  /** Returns an independent copy of the current row. */
  copy(): Operation {
    return {
      id: this.id,
      process: this.process,
      f: this.f,
      key: this.key,
      input: this.input,
      output: this.output,
      outcome: this.outcome,
      applied: this.applied,
      invoke: this.invoke,
      return: this.return,
      invokeTime: this.invokeTime,
      returnTime: this.returnTime,
      node: this.node,
      servedBy: this.servedBy,
      ...(this.#columns.isRedirected[this.#row] === 1 && { isRedirected: true }),
    };
  }

  get id(): number {
    return this.#columns.invoke[this.#row] as number;
  }
  get process(): number {
    return this.#columns.process[this.#row] as number;
  }
  get f(): string {
    return this.#columns.functions[this.#columns.f[this.#row] as number] as string;
  }
  get key(): string | undefined {
    return lookUpName(this.#columns.keys, this.#columns.key[this.#row]);
  }
  get input(): Operation['input'] {
    return this.#columns.values.value(this.#columns.input[this.#row] as number);
  }
  get output(): Operation['output'] {
    return this.#columns.values.value(this.#columns.output[this.#row] as number);
  }
  get outcome(): 'ok' | 'info' {
    return this.#columns.return[this.#row] === NEVER ? 'info' : 'ok';
  }
  get applied(): boolean {
    return this.#columns.applied[this.#row] === 1;
  }
  get invoke(): number {
    return this.#columns.invoke[this.#row] as number;
  }
  get return(): number {
    const position = this.#columns.return[this.#row] as number;
    return position === NEVER ? Infinity : position;
  }
  get invokeTime(): number {
    return this.#columns.invokeTime[this.#row] as number;
  }
  get returnTime(): number {
    return this.#columns.returnTime[this.#row] as number;
  }
  get node(): string | undefined {
    return lookUpName(this.#columns.nodes, this.#columns.node[this.#row]);
  }
  get servedBy(): string | undefined {
    return lookUpName(this.#columns.nodes, this.#columns.servedBy[this.#row]);
  }
}

function lookUpName(names: readonly string[], number: number | undefined): string | undefined {
  return number === undefined || number === NO_KEY_OR_NODE ? undefined : names[number];
}

/** Returns the events sorted by position: 2·row for an invocation, 2·row+1 for a completion. */
function eventsInOrder({ size, invoke, return: returns }: Columns): Int32Array {
  let completed = 0;
  let greatest = size === 0 ? 0 : (invoke[size - 1] as number);
  for (let row = 0; row < size; row++) {
    const position = returns[row] as number;
    if (position === NEVER) continue;
    completed++;
    if (position > greatest) greatest = position;
  }
  const least = size === 0 ? 0 : (invoke[0] as number);
  if (size <= INSERTION_SORT_ROWS_MAX)
    return sortFewEvents(allocateFewEvents(size + completed), invoke, returns);
  const events = new Int32Array(size + completed);
  const span = greatest - least + 1;
  let next = 0;
  if (span > 4 * events.length) {
    const byReturn = rowsByReturn(returns, completed, least);
    let row = 0;
    for (let i = 0; i <= completed; i++) {
      const returning = byReturn[i] ?? size;
      const end = i === completed ? NEVER : (returns[returning] as number);
      for (; row < size && (invoke[row] as number) < end; row++) events[next++] = 2 * row;
      if (i < completed) events[next++] = 2 * returning + 1;
    }
    return events;
  }
  // The positions are nearly dense, so each gets a slot. 0 marks an empty slot.
  const slots = span === events.length ? events : new Int32Array(span);
  for (let row = 0; row < size; row++) {
    slots[(invoke[row] as number) - least] = 2 * row + 1;
    const position = returns[row] as number;
    if (position !== NEVER) slots[position - least] = 2 * row + 2;
  }
  for (let i = 0; i < span; i++) {
    const slot = slots[i] as number;
    if (slot !== 0) events[next++] = slot - 1;
  }
  assert(next === events.length, 'two events have the same position');
  return events;
}

/** Up to this size, the allocations of the other methods cost more than an insertion sort. */
const INSERTION_SORT_ROWS_MAX = 32;

const EVENT_POOL_LENGTH = 2048;
let eventPool = new Int32Array(0);
let eventPoolUsed = 0;

/** V8 allocates arrays above 64 bytes outside its heap, which costs more than their sort. */
function allocateFewEvents(length: number): Int32Array {
  if (eventPoolUsed + length > eventPool.length) {
    eventPool = new Int32Array(EVENT_POOL_LENGTH);
    eventPoolUsed = 0;
  }
  return eventPool.subarray(eventPoolUsed, (eventPoolUsed += length));
}

function sortFewEvents(events: Int32Array, invoke: Int32Array, returns: Int32Array): Int32Array {
  const positionOf = (event: number): number =>
    ((event & 1) === 0 ? invoke : returns)[event >>> 1] as number;
  for (let event = 0, count = 0; count < events.length; event++) {
    const position = positionOf(event);
    if (position === NEVER) continue;
    let at = count++;
    for (; at > 0 && positionOf(events[at - 1] as number) >= position; at--) {
      assert(positionOf(events[at - 1] as number) > position, 'two events have the same position');
      events[at] = events[at - 1] as number;
    }
    events[at] = event;
  }
  return events;
}

/** Returns the rows of completed operations, sorted by completion. */
function rowsByReturn(returns: Int32Array, completed: number, least: number): Int32Array {
  // Position and row are packed into one exact double, so the sort needs no comparator. Positions
  // are shifted to start at 0, because synthetic operations have negative ones.
  const rows = new Int32Array(completed);
  const packed = new Float64Array(completed);
  const scale = returns.length;
  let next = 0;
  for (let row = 0; row < returns.length; row++) {
    const position = returns[row] as number;
    if (position !== NEVER) packed[next++] = (position - least) * scale + row;
  }
  packed.sort();
  for (let i = 0; i < completed; i++) rows[i] = (packed[i] as number) % scale;
  return rows;
}

/** Allocates zeroed memory. Untouched pages cost nothing, so a generous size is free. */
export function allocateBuffer(bytes: number, isShared: boolean): ArrayBufferLike {
  return isShared ? new SharedArrayBuffer(bytes) : new ArrayBuffer(bytes);
}

/** The names of the columns that are typed arrays with one element per row. */
export type ArrayColumnName = Exclude<keyof Operation, 'id' | 'outcome'>;
export type ColumnArrays = Pick<Columns, 'size' | ArrayColumnName>;

/** Allocates the zeroed arrays for `size` rows. */
export function allocateColumns(size: number, isShared: boolean): ColumnArrays {
  const integers = (): Int32Array => new Int32Array(allocateBuffer(4 * size, isShared));
  const doubles = (): Float64Array => new Float64Array(allocateBuffer(8 * size, isShared));
  return {
    size,
    f: new Uint16Array(allocateBuffer(2 * size, isShared)),
    input: integers(),
    output: integers(),
    applied: new Uint8Array(allocateBuffer(size, isShared)),
    invoke: integers(),
    return: integers(),
    process: doubles(),
    invokeTime: doubles(),
    returnTime: doubles(),
    key: integers(),
    node: integers(),
    servedBy: integers(),
    isRedirected: new Uint8Array(allocateBuffer(size, isShared)),
  };
}
