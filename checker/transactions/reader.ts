import { Column } from './column.ts';
import { EventReader, type TransactionEvent } from './event-reader.ts';
import { CLOSE_LIST, Forms, Incomplete, Malformed, NIL, OPEN_LIST, OPEN_MAP } from './forms.ts';
import {
  ABORTED,
  APPEND,
  COMMITTED,
  CRASHED,
  NEVER,
  NO_PROCESS,
  UNREAD,
  type TransactionHistory,
} from './history.ts';
import { VersionStore } from './versions.ts';

/** Why a text is no history of transactions. */
export interface TransactionError {
  /** From 1. */
  readonly line: number;
  readonly message: string;
}

/** The longest event that is read. */
const EVENT_BYTES_MAX = 64 << 20;
const NEWLINE = 0x0a;
/**
 * Reads transactions on lists or on registers, piece by piece. It understands events as
 * JSON and as EDN: `{:type :ok, :process 1, :value [[:append :x 1] [:r :x [1]]]}`.
 */
export class TransactionReader {
  readonly #forms = new Forms();
  readonly #event = new EventReader(this.#forms);
  #buffer = new Uint8Array(0);
  /** The end of the buffer, which belongs to an event that goes on. */
  #rest = new Uint8Array(0);
  /** Less than this is not worth another try. */
  #needed = 0;
  /** The text ended within an event. */
  #isWithin = false;
  /** Where the last event begins. */
  #eventLine = 1;
  #events = 0;
  readonly #columns = {
    invoke: new Column(),
    complete: new Column(),
    outcome: new Column(),
    process: new Column(),
    line: new Column(),
    begin: new Column(),
    end: new Column(),
    version: new Column(),
    detail: new Column(),
    key: new Column(),
  };
  /** The values that were appended. */
  readonly appended: number[] = [];
  readonly #versions = new VersionStore();
  /** Keys and processes as atoms, and their numbers. */
  readonly #keys = new Map<number, number>();
  readonly #processes = new Map<number, number>();
  /** The transaction that each process has begun, by the number of the process. */
  readonly #pending = new Map<number, number>();

  /**
   * False when events have a `key` of their own, or times that run backwards. This reader ignores
   * both; `openColumns` and `transactionsOf` do not.
   */
  get isPlain(): boolean {
    return this.#event.isPlain;
  }

  /** @returns the error, after which nothing more may be pushed */
  push(piece: Uint8Array): TransactionError | undefined {
    const forms = this.#forms;
    const rest = this.#rest;
    const length = rest.length + piece.length;
    // One buffer for all pieces: new memory takes longer than copying.
    if (this.#buffer.length < length) {
      this.#buffer = new Uint8Array(2 * length);
      this.#buffer.set(rest);
    } else if (rest.length > 0) {
      this.#buffer.copyWithin(0, rest.byteOffset, rest.byteOffset + rest.length);
    }
    this.#buffer.set(piece, rest.length);
    const bytes = this.#buffer.subarray(0, length);
    forms.bytes = bytes;
    forms.at = 0;
    let begin = 0;
    let { line } = forms;
    try {
      while (bytes.length >= this.#needed) {
        this.#isWithin = false;
        begin = forms.at;
        ({ line } = forms);
        const byte = forms.peek();
        this.#isWithin = true;
        this.#eventLine = forms.line;
        forms.skipTag();
        // Events may stand in a list.
        if (byte === OPEN_LIST || byte === CLOSE_LIST) forms.at++;
        else if (forms.peek() === OPEN_MAP) {
          this.#take(this.#event.read());
          this.#events++;
        } else throw new Malformed('expected an event, such as {"type": "invoke", …}');
      }
    } catch (error) {
      if (error instanceof Malformed) return { line: forms.line, message: error.message };
      if (!(error instanceof Incomplete)) throw error;
      forms.line = line;
      this.#needed = 2 * (bytes.length - begin);
    }
    this.#rest = bytes.subarray(begin);
    if (this.#rest.length <= EVENT_BYTES_MAX) return undefined;
    return { line, message: 'an event is longer than 64 MiB, or a bracket is missing' };
  }

  /** Call it once, after the last piece. */
  finish():
    | { readonly ok: true; readonly history: TransactionHistory; readonly isTorn: boolean }
    | { readonly ok: false; readonly error: TransactionError } {
    this.#needed = 0;
    const isClosed = this.#rest.at(-1) === NEWLINE;
    const error = this.push(new Uint8Array([NEWLINE]));
    if (error !== undefined) return { ok: false, error };
    if (this.#isWithin && isClosed) {
      const line = this.#eventLine;
      return { ok: false, error: { line, message: 'the event that begins here does not end' } };
    }
    const { appended } = this;
    const columns = this.#columns;
    const keys = [...this.#keys.keys()];
    const processes = [...this.#processes.keys()];
    const nameOf = (atom: number): string => this.#forms.textOf(atom);
    const history: TransactionHistory = {
      hasRegisters: this.#event.objects === 'registers',
      size: columns.invoke.length,
      events: this.#events,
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
      appended,
      versions: this.#versions.all,
      keys: keys.length,
      nameOfKey: (key) => nameOf(keys[key] ?? NIL),
      nameOfValue: nameOf,
      nameOfProcess: (process) => nameOf(processes[process] ?? NIL),
    };
    return { ok: true, history, isTorn: this.#isWithin };
  }

  #take(event: TransactionEvent | undefined): void {
    if (event === undefined) return;
    const { type, hasValue, line } = event;
    const { words } = this.#event;
    const columns = this.#columns;
    const process = event.process === NIL ? NO_PROCESS : numberOf(this.#processes, event.process);
    if (type === words.invoke) {
      if (this.#pending.has(process)) {
        throw new Malformed('a process begins a transaction before its last one has ended');
      }
      if (!hasValue) throw new Malformed('a transaction has no list of operations');
      const transaction = columns.invoke.length;
      this.#pending.set(process, transaction);
      columns.invoke.push(this.#events);
      columns.complete.push(NEVER);
      columns.outcome.push(CRASHED);
      columns.process.push(process);
      columns.line.push(line);
      columns.begin.push(0);
      columns.end.push(0);
      this.#write(transaction, false);
      return;
    }
    const transaction = this.#pending.get(process);
    if (type !== words.ok && type !== words.fail && type !== words.info) {
      throw new Malformed('an event needs a type: invoke, ok, fail or info');
    }
    if (transaction === undefined) {
      // What the nemesis does may have any name.
      if (type === words.info) return;
      throw new Malformed('a transaction ends that has not begun');
    }
    this.#pending.delete(process);
    if (type === words.info) return;
    columns.outcome.set(transaction, type === words.ok ? COMMITTED : ABORTED);
    columns.complete.set(transaction, this.#events);
    if (type !== words.ok) return;
    if (hasValue && this.#event.steps.length > 0) this.#write(transaction, true);
    for (let row = columns.begin.get(transaction); row < columns.end.get(transaction); row++) {
      if (columns.version.get(row) !== UNREAD) continue;
      throw new Malformed('a committed transaction does not say what its reads returned');
    }
  }

  /** Writes the operations of a transaction, over those of its invocation where they are as many. */
  #write(transaction: number, isKnown: boolean): void {
    const { begin, end, version, detail, key } = this.#columns;
    const { steps, elements, objects } = this.#event;
    const count = steps.length / 3;
    if (end.get(transaction) - begin.get(transaction) !== count) {
      begin.set(transaction, key.length);
      end.set(transaction, key.length + count);
      for (let i = 0; i < count; i++) {
        version.push(UNREAD);
        detail.push(-1);
        key.push(0);
      }
    }
    let row = begin.get(transaction);
    for (let i = 0; i < steps.length; i += 3, row++) {
      const kind = steps[i] as number;
      const its = numberOf(this.#keys, steps[i + 1] as number);
      const value = steps[i + 2] as number;
      key.set(row, its);
      if (kind === APPEND) {
        version.set(row, APPEND);
        if (detail.get(row) < 0) {
          detail.set(row, this.appended.length);
          this.appended.push(value);
        } else this.appended[detail.get(row)] = value;
      } else if (isKnown) {
        const versions = this.#versions;
        version.set(
          row,
          objects === 'registers'
            ? versions.add(its, elements, kind, value)
            : versions.place(its, elements, kind, value),
        );
        detail.set(row, value);
      }
    }
  }
}

function numberOf(numbers: Map<number, number>, atom: number): number {
  const known = numbers.get(atom);
  if (known !== undefined) return known;
  numbers.set(atom, numbers.size);
  return numbers.size - 1;
}
