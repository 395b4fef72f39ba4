import { ColumnPairing, FOLLOWS } from '../../history/column-pairing.ts';
import type { HistoryEvent } from '../../history/history.ts';
import { NULL } from '../../history/values.ts';
import { BracketReader } from '../bracket-reader.ts';
import {
  finished,
  type ColumnError,
  type ColumnReader,
  type ColumnResult,
} from '../column-result.ts';
import { completionsOf, type Completions } from '../completions.ts';
import type { EventOrder } from '../event-order.ts';
import type { ReadOptions } from '../formats.ts';
import { HistoryReader, type EventSink } from '../history-reader.ts';
import { UNKNOWN } from './json-bytes.ts';
import {
  APPLIED,
  F,
  FAIL,
  FIELDS,
  INFO,
  INVOKE,
  OK,
  PROCESS,
  TIME,
  TYPE,
  VALUE,
} from './json-fields.ts';
import { addLine, LineScanner } from './json-line.ts';
import { isExact, parseJson } from './json-value.ts';
import { READS } from '../functions.ts';
import { Operations } from '../operations.ts';
import { bitOf, OtherNames } from './other-names.ts';
import { PlainLines } from '../plain-lines.ts';
import { OPERATION_BYTES, type ScanOptions } from './scan.ts';

const REQUIRED = (TYPE | PROCESS | F) & 0xffff;

/**
 * Reads lines of JSON that others wrote straight into columns, as `HistoryScanner` does with Gong's own. What a
 * line means is for the general reader to say. It reads the first line of each kind, and all that are not
 * plain; a line that differs from one of those in nothing but its values is taken at once.
 */
export class JsonColumns implements ColumnReader {
  readonly #completions: Completions | undefined;
  readonly #order: EventOrder | undefined;
  readonly #pairing: ColumnPairing;
  readonly #operations: Operations;
  readonly #reader: HistoryReader;
  readonly #lines: PlainLines;
  readonly #others = new OtherNames();
  readonly #line: LineScanner;
  readonly #isNilUnknown: boolean;
  /** Whether what an object held at first must be said before its first operation. */
  readonly #hasInitial: boolean;
  /** Ids of the keys of objects that have been met. */
  readonly #met = new Set<number>();
  /** The ids of `true` and `false`. */
  readonly #booleans: readonly number[];
  /** Names of fields that mean what they say, or nothing: `LineScanner.names`. */
  #plainNames = 0;
  /** Functions that are called here as in the file, by the ids of their names: whether they read. */
  readonly #functions = new Map<number, boolean>();
  /** Numbers of processes by the ids of their names, and those by the numbers. */
  readonly #processes = new Map<number, number>();
  readonly #processNames = new Map<number, number>();
  /** Of keys that may look like others: what they are called, by their ids. */
  readonly #keys = new Map<number, number>();
  /** A time of the file, and how many of its units after the origin that is. */
  #instant: { readonly high: number; readonly low: number; readonly whole: number } | undefined;
  /** Whether the general reader was given the line that was scanned last; and what it made of it. */
  #isAsked = false;
  #answer: HistoryEvent | undefined;

  constructor(
    format: 'json' | 'jsonl',
    options: ReadOptions,
    { isShared = false, bytesExpected = 0 }: ScanOptions,
  ) {
    this.#completions = completionsOf(format, options);
    this.#order = options.order;
    const pairing = new ColumnPairing(isShared, bytesExpected / OPERATION_BYTES, this.#completions);
    this.#pairing = pairing;
    this.#operations = new Operations(
      { nil: 'absent', ...options },
      { fields: format === 'json' ? 'fields' : 'own', isShared },
    );
    const add: EventSink['add'] = (event, lineOf) => {
      this.#answer = event;
      if (event.type === 'info' && event.process !== 'nemesis') this.#retire(event.process);
      return pairing.add(event, lineOf);
    };
    const entries = new BracketReader(parseJson);
    this.#reader = new HistoryReader(entries, this.#operations, { add }, format === 'jsonl');
    this.#lines = new PlainLines(this.#reader, (bytes, at) => this.#take(bytes, at));
    this.#line = new LineScanner(pairing.values, this.#others, false);
    this.#booleans = [pairing.values.boolean(true), pairing.values.boolean(false)];
    this.#isNilUnknown = options.nil === 'unknown';
    this.#hasInitial = (options.initial ?? null) !== null;
  }

  push(chunk: Uint8Array): ColumnError | undefined {
    return this.#lines.push(chunk);
  }

  finish(isWhole?: boolean): ColumnResult {
    const error = this.#lines.end();
    if (error !== undefined) return { ok: false, error };
    return finished(this.#reader, this.#pairing, {
      isWhole,
      completions: this.#completions,
      order: this.#order,
    });
  }

  #take(bytes: Uint8Array, start: number): number {
    if (!this.#operations.hasPlainValues) return UNKNOWN;
    if (this.#isAsked) this.#learn();
    const line = this.#line;
    const next = line.scan(bytes, start);
    if (next === UNKNOWN) {
      // It may have left in the middle of an array.
      this.#pairing.values.abandonArrays();
      return UNKNOWN;
    }
    const isRead = this.#functions.get(line.f);
    const isPlain = (line.names & ~this.#plainNames) === 0;
    if (isPlain && (line.seen & REQUIRED) !== REQUIRED) return UNKNOWN;
    if (isRead === undefined || !isPlain || !this.#isResolved(line)) {
      this.#isAsked = true;
      this.#answer = undefined;
      return UNKNOWN;
    }
    return this.#add(isRead, bytes) ? next : UNKNOWN;
  }

  /** Finds what the process, the key and the time are called here. @returns false: the general reader knows */
  #isResolved(line: LineScanner): boolean {
    if (line.processName !== NULL) {
      const process = this.#processes.get(line.processName);
      if (process === undefined) return false;
      line.process = process;
    }
    if (line.isKeyAmbiguous) {
      const key = this.#keys.get(line.key);
      if (key === undefined) return false;
      line.key = key;
    }
    return !hasTime(line) || this.#hasKnownTime(line);
  }

  #hasKnownTime(line: LineScanner): boolean {
    if (this.#instant === undefined || line.time < 0) return false;
    const { instants } = this.#operations;
    if (line.timeText !== '') {
      const { time, timeText } = line;
      const instant = instants.of(isExact(time, timeText) ? time : timeText);
      if (instant === undefined) return false;
      line.time = instants.ns(instant);
      return true;
    }
    const { high, low, whole } = this.#instant;
    const distance = (line.timeHigh - high) * 1e9 + (timeLowOf(line) - low);
    const units = distance + whole;
    // Beyond that the sums may have been rounded.
    if (Math.abs(distance) > 2 ** 52 || Math.abs(units) > 2 ** 52) return false;
    line.time = (units + line.timeRest) * instants.nsPerUnit;
    return true;
  }

  /** @returns false: nothing has changed */
  #add(isRead: boolean, bytes: Uint8Array): boolean {
    const line = this.#line;
    const { processes } = this.#operations;
    const { type, seen } = line;
    if (!hasTime(line)) line.time = this.#pairing.position;
    if (line.processName === NULL) {
      if (line.process < 0) return false;
      line.process = processes.of(line.process);
    }
    let isUnknown = false;
    if (type === INVOKE) {
      if (this.#hasInitial && !this.#met.has(line.key)) {
        // From here on it is: the general reader says it now.
        this.#met.add(line.key);
        return false;
      }
      if (isRead) line.value = NULL;
    } else if (type === OK) {
      // Whether it had to be there is for the general reader.
      if (isRead && (seen & VALUE & 0xffff) === 0) return false;
      // An answer may say that nothing was done.
      if (this.#booleans.includes(line.value)) return false;
      isUnknown = isRead && line.value === NULL && this.#isNilUnknown;
      if (isUnknown) line.type = FAIL;
    } else if ((seen & APPLIED & 0xffff) !== 0) return false;
    if (addLine(this.#pairing, line, bytes) !== FOLLOWS) return false;
    this.#operations.number(line.index);
    if (type === INVOKE) this.#operations.count(line.key !== NULL);
    if (isUnknown) this.#operations.unknownReads++;
    if (hasTime(line)) this.#operations.hasTimes = true;
    if (type === INFO) {
      processes.retire(line.process);
      this.#retire(line.process);
    }
    this.#reader.skipLine();
    return true;
  }

  /** Should the process go on, it gets another number. */
  #retire(process: number): void {
    const name = this.#processNames.get(process);
    if (name === undefined) return;
    this.#processNames.delete(process);
    this.#processes.delete(name);
  }

  /** The line that was scanned last went to the general reader: what it made of it holds for others, too. */
  #learn(): void {
    this.#isAsked = false;
    const line = this.#line;
    const event = this.#answer;
    if (event === undefined || event.process === 'nemesis') return;
    const { values } = this.#pairing;
    this.#learnNames(line.names);
    // Functions that have another name here are its own affair.
    if (event.f !== values.value(line.f) || (line.names & ~this.#plainNames) !== 0) return;
    this.#functions.set(line.f, READS.includes(event.f));
    if (line.processName !== NULL && event.type !== 'info') {
      this.#processes.set(line.processName, event.process);
      this.#processNames.set(event.process, line.processName);
    }
    if (line.isKeyAmbiguous && event.key !== undefined) {
      this.#keys.set(line.key, values.id(event.key));
    }
    if (this.#instant === undefined && hasTime(line) && line.time >= 0) {
      const [high, low] = [line.timeHigh, timeLowOf(line)];
      const text = high === 0 ? String(low) : `${high}${String(low).padStart(9, '0')}`;
      const instant = this.#operations.instants.of(text);
      if (instant !== undefined) this.#instant = { high, low, whole: instant.whole };
    }
  }

  /** Asks what fields mean that the general reader has met by now. */
  #learnNames(names: number): void {
    const operations = this.#operations;
    const unknown = names & ~this.#plainNames;
    if (unknown === 0) return;
    for (const [name, field] of FIELDS) {
      const bit = field & 0xffff & unknown;
      if (bit !== 0 && (name === 'index' || operations.meaningOf(name) === name)) {
        this.#plainNames |= bit;
      }
    }
    const { fields } = this.#others;
    for (let i = 0; i < fields.length; i++) {
      if ((unknown & bitOf(i)) === 0) continue;
      const meaning = operations.meaningOf(this.#others.name(i));
      if (meaning === undefined) this.#plainNames |= bitOf(i);
      else fields[i] = FIELDS.get(meaning) ?? 0;
    }
  }
}

function hasTime({ seen, nulls }: LineScanner): boolean {
  return (seen & ~nulls & TIME & 0xffff) !== 0;
}

/** The last nine digits of a time that no double holds; else all of it, but for its fraction. */
function timeLowOf({ time, timeHigh, timeLow }: LineScanner): number {
  return timeHigh === 0 ? Math.trunc(time) : timeLow;
}
