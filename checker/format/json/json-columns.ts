import { ColumnPairing, ACCEPTED } from '../../history/column-pairing.ts';
import type { HistoryEvent } from '../../history/history.ts';
import { NULL_VALUE_ID } from '../../history/values.ts';
import type { ColumnReader } from '../column-result.ts';
import { completionsOf } from '../completions.ts';
import type { ReadOptions } from '../formats.ts';
import { HistoryReader, type EventSink } from '../history-reader.ts';
import { NEEDS_GENERAL_PARSER } from './json-bytes.ts';
import {
  FIELD_APPLIED,
  FIELD_FUNCTION,
  EVENT_TYPE_FAIL,
  FIELD_CODE_BY_NAME,
  EVENT_TYPE_INFO,
  EVENT_TYPE_INVOKE,
  EVENT_TYPE_OK,
  EVENT_TYPE_NAMES,
  FIELD_KEY,
  FIELD_NODE,
  FIELD_PRESENCE_MASK,
  FIELD_PROCESS,
  FIELD_TIME,
  FIELD_TYPE,
  FIELD_VALUE,
} from './json-fields.ts';
import { addScannedEvent, LineScanner } from './json-line.ts';
import { isExactAsDouble } from './json-value.ts';
import { READ_FUNCTIONS } from '../functions.ts';
import { OperationInterpreter } from '../operations.ts';
import { unknownFieldBit, UnknownFieldNames } from './unknown-field-names.ts';
import { FastPathLineReader } from '../fast-path-lines.ts';
import { BYTES_PER_OP_ESTIMATE, type ScanOptions } from './scan.ts';
import { JsonEntryReader } from './wrapper-reader.ts';
import { CAS_ARGUMENT_FIELDS, PLACEHOLDERS } from '../fields/joiner.ts';
import type { ObservedEntry } from '../entry-observer.ts';

const REQUIRED_FIELDS_MASK = (FIELD_TYPE | FIELD_PROCESS | FIELD_FUNCTION) & 0xffff;

/**
 * Reads JSON lines from other tools into columns, as `HistoryScanner` does for Gong's format. The
 * general reader interprets the first line of each kind and every complex line. Later lines that
 * differ only in their values take the fast path.
 */
export class JsonFastPath {
  readonly columnReader: ColumnReader;
  readonly #pairing: ColumnPairing;
  readonly #operations: OperationInterpreter;
  readonly #reader: HistoryReader;
  readonly #others = new UnknownFieldNames();
  readonly #line: LineScanner;
  readonly #isNilUnknown: boolean;
  /** Whether an initial value must be written before the first operation on each key. */
  readonly #hasInitial: boolean;
  /** The ids of the keys seen so far. */
  readonly #seenKeys = new Set<number>();
  /** The ids of `true` and `false`. */
  readonly #booleans: readonly number[];
  readonly #placeholders: readonly number[];
  /** The bits in `LineScanner.names` of fields that are canonical or ignored. */
  #plainNames = 0;
  /** Whether each function is a read, by name id. Holds only functions that need no translation. */
  readonly #functions = new Map<number, boolean>();
  /** Maps process name ids to process numbers, and back. */
  readonly #processes = new Map<number, number>();
  readonly #processNames = new Map<number, number>();
  /** Maps the id of each ambiguous key to the id of its assigned name. */
  readonly #keys = new Map<number, number>();
  /** A reference timestamp from the file, and its distance from the origin. */
  #referenceTime:
    | { readonly high: number; readonly low: number; readonly whole: number }
    | undefined;
  /** Whether the last scanned line went to the general reader, and the event that it produced. */
  #wasDeferred = false;
  #deferredEvent: HistoryEvent | undefined;

  constructor(
    format: 'json' | 'jsonl',
    options: ReadOptions,
    { isShared = false, bytesExpected = 0, observer }: ScanOptions,
  ) {
    const completions = completionsOf(format, options);
    const expected = bytesExpected / BYTES_PER_OP_ESTIMATE;
    const pairing = new ColumnPairing(isShared, expected, completions);
    this.#pairing = pairing;
    this.#operations = new OperationInterpreter(
      { nil: 'absent', ...options },
      { fields: format === 'json' ? 'fields' : 'own', isShared },
    );
    const add: EventSink['add'] = (event, lineOf) => {
      this.#deferredEvent = event;
      if (event.type === 'info' && event.process !== 'nemesis') this.#retireProcess(event.process);
      return pairing.add(event, lineOf);
    };
    const entries = new JsonEntryReader();
    this.#reader = new HistoryReader(entries, this.#operations, { add }, format === 'jsonl');
    this.#reader.observer = observer;
    const finishing = { completions, order: options.order };
    this.columnReader = new FastPathLineReader(this.#reader, pairing, finishing, (bytes, at) =>
      this.#tryParseLine(bytes, at),
    );
    this.#line = new LineScanner(pairing.values, this.#others, false);
    this.#booleans = [pairing.values.boolean(true), pairing.values.boolean(false)];
    this.#placeholders = PLACEHOLDERS.map((value) => pairing.values.id(value));
    this.#isNilUnknown = options.nil === 'unknown';
    this.#hasInitial = (options.initial ?? null) !== null;
  }

  #tryParseLine(bytes: Uint8Array, start: number): number {
    if (!this.#operations.hasUnwrappedValues) return NEEDS_GENERAL_PARSER;
    if (this.#wasDeferred) this.#cacheGeneralReaderResult();
    const line = this.#line;
    const next = line.scan(bytes, start);
    if (next === NEEDS_GENERAL_PARSER) return NEEDS_GENERAL_PARSER;
    const isRead = this.#functions.get(line.f);
    const isPlain = (line.names & ~this.#plainNames) === 0;
    if (isPlain && (line.seen & REQUIRED_FIELDS_MASK) !== REQUIRED_FIELDS_MASK)
      return NEEDS_GENERAL_PARSER;
    const { observer, line: lineNumber } = this.#reader;
    // The following steps change the scanned fields.
    const entry = observer && this.#summarizeLine(bytes, isRead === true);
    if (isRead === undefined || !isPlain || !this.#tryResolveFields(line)) {
      this.#wasDeferred = true;
      this.#deferredEvent = undefined;
      return NEEDS_GENERAL_PARSER;
    }
    if (!this.#tryAddEvent(isRead, bytes)) return NEEDS_GENERAL_PARSER;
    if (entry !== undefined) observer?.observe(entry, lineNumber);
    return next;
  }

  /** Decodes the fields that an `EntryObserver` needs, except those with an alias. */
  #summarizeLine(bytes: Uint8Array, isRead: boolean): ObservedEntry {
    const line = this.#line;
    const { values } = this.#pairing;
    const { type, processName } = line;
    const names = line.names & ~line.nulls & FIELD_PRESENCE_MASK;
    const details = isRead && type === EVENT_TYPE_INVOKE ? names : 0;
    const isUnsuccessful = type === EVENT_TYPE_FAIL || type === EVENT_TYPE_INFO;
    const process = processName === NULL_VALUE_ID ? line.process : values.value(processName);
    return {
      process: names & FIELD_PROCESS ? process : undefined,
      type: names & FIELD_TYPE ? EVENT_TYPE_NAMES[type] : undefined,
      f: names & FIELD_FUNCTION ? values.value(line.f) : undefined,
      value:
        (isUnsuccessful ? names : details) & FIELD_VALUE ? values.value(line.value) : undefined,
      time: details & FIELD_TIME ? line.time : undefined,
      key: details & FIELD_KEY ? values.value(line.key) : undefined,
      node:
        details & FIELD_NODE
          ? values.value(values.ascii(bytes, line.node, line.nodeEnd))
          : undefined,
    };
  }

  /** Resolves the process, key and time. Returns false if that needs the general reader. */
  #tryResolveFields(line: LineScanner): boolean {
    if (line.processName !== NULL_VALUE_ID) {
      const process = this.#processes.get(line.processName);
      if (process === undefined) return false;
      line.process = process;
    }
    if (line.isKeyAmbiguous) {
      const key = this.#keys.get(line.key);
      if (key === undefined) return false;
      line.key = key;
    }
    return !hasTime(line) || this.#tryConvertTime(line);
  }

  #tryConvertTime(line: LineScanner): boolean {
    if (this.#referenceTime === undefined || line.time < 0) return false;
    const { instants } = this.#operations;
    if (line.timeText !== '') {
      const { time, timeText } = line;
      const instant = instants.parse(isExactAsDouble(time, timeText) ? time : timeText);
      if (instant === undefined) return false;
      line.time = instants.toNs(instant);
      return true;
    }
    const { high, low, whole } = this.#referenceTime;
    const distance = (line.timeHigh - high) * 1e9 + (lowTimeDigitsOf(line) - low);
    const units = distance + whole;
    // Larger sums may have been rounded.
    if (Math.abs(distance) > 2 ** 52 || Math.abs(units) > 2 ** 52) return false;
    line.time = (units + line.timeRest) * instants.nsPerUnit;
    return true;
  }

  /** Returns false if the line needs the general reader. */
  #tryAddEvent(isRead: boolean, bytes: Uint8Array): boolean {
    const line = this.#line;
    const { processes, ledger, joiner } = this.#operations;
    const { values } = this.#pairing;
    const { type, seen } = line;
    if (this.#operations.hasFieldsToJoin) {
      const f = values.value(line.f) as string;
      if (line.applied === 0 || joiner.concerns(f, line.value !== NULL_VALUE_ID)) return false;
    }
    if (!hasTime(line)) line.time = this.#pairing.position;
    if (line.processName === NULL_VALUE_ID) {
      if (line.process < 0) return false;
      line.process = processes.assignProcessNumber(line.process);
    }
    let isUnknown = false;
    if (type === EVENT_TYPE_INVOKE) {
      if (this.#hasInitial && !this.#seenKeys.has(line.key)) {
        // The general reader now emits the initial write for this key.
        this.#seenKeys.add(line.key);
        return false;
      }
      if (isRead) line.value = NULL_VALUE_ID;
    } else if (type === EVENT_TYPE_OK) {
      // The general reader decides whether a missing value is an error.
      if (isRead && (seen & FIELD_VALUE & 0xffff) === 0) return false;
      // A boolean response may mean that the operation was not applied.
      if (this.#booleans.includes(line.value)) return false;
      if (ledger.isWatchingCas && values.value(line.f) === 'cas') return false;
      if (isRead && joiner.isWatchingPlaceholders && this.#placeholders.includes(line.value))
        return false;
      isUnknown = isRead && line.value === NULL_VALUE_ID && this.#isNilUnknown;
      if (isUnknown) line.type = EVENT_TYPE_FAIL;
    } else if ((seen & FIELD_APPLIED & 0xffff) !== 0) return false;
    if (addScannedEvent(this.#pairing, line, bytes) !== ACCEPTED) return false;
    this.#operations.trackEventIndex(line.index);
    if (type === EVENT_TYPE_INVOKE)
      this.#operations.counts.countInvocation(line.key !== NULL_VALUE_ID);
    if (isUnknown) this.#operations.counts.unknownReads++;
    if (hasTime(line)) this.#operations.hasTimes = true;
    if (type === EVENT_TYPE_INFO) {
      processes.markProcessCrashed(line.process);
      this.#retireProcess(line.process);
    }
    this.#reader.skipLine();
    return true;
  }

  /** Forgets the process's number, so that it gets a new one if it continues. */
  #retireProcess(process: number): void {
    const name = this.#processNames.get(process);
    if (name === undefined) return;
    this.#processNames.delete(process);
    this.#processes.delete(name);
  }

  /** Caches how the general reader interpreted the last scanned line. */
  #cacheGeneralReaderResult(): void {
    this.#wasDeferred = false;
    const line = this.#line;
    const event = this.#deferredEvent;
    if (event === undefined || event.process === 'nemesis') return;
    const { values } = this.#pairing;
    this.#cacheFieldAliases(line.names);
    // Functions that need translation always go to the general reader.
    if (event.f !== values.value(line.f) || (line.names & ~this.#plainNames) !== 0) return;
    this.#functions.set(line.f, READ_FUNCTIONS.includes(event.f));
    if (line.processName !== NULL_VALUE_ID && event.type !== 'info') {
      this.#processes.set(line.processName, event.process);
      this.#processNames.set(event.process, line.processName);
    }
    if (line.isKeyAmbiguous && event.key !== undefined) {
      this.#keys.set(line.key, values.id(event.key));
    }
    if (this.#referenceTime === undefined && hasTime(line) && line.time >= 0) {
      const [high, low] = [line.timeHigh, lowTimeDigitsOf(line)];
      const text = high === 0 ? String(low) : `${high}${String(low).padStart(9, '0')}`;
      const instant = this.#operations.instants.parse(text);
      if (instant !== undefined) this.#referenceTime = { high, low, whole: instant.whole };
    }
  }

  /** Looks up the meaning of the field names that the general reader has seen by now. */
  #cacheFieldAliases(names: number): void {
    const operations = this.#operations;
    const unknown = names & ~this.#plainNames;
    if (unknown === 0) return;
    for (const [name, field] of FIELD_CODE_BY_NAME) {
      const bit = field & 0xffff & unknown;
      if (bit !== 0 && (name === 'index' || operations.canonicalFieldName(name) === name)) {
        this.#plainNames |= bit;
      }
    }
    const { fields } = this.#others;
    for (let i = 0; i < fields.length; i++) {
      if ((unknown & unknownFieldBit(i)) === 0) continue;
      const name = this.#others.nameAt(i);
      if (this.#reader.observer?.fields.includes(name) === true) continue;
      const meaning = operations.canonicalFieldName(name);
      if (meaning !== undefined && !CAS_ARGUMENT_FIELDS.some((field) => field === meaning)) {
        fields[i] = FIELD_CODE_BY_NAME.get(meaning) ?? 0;
        if (fields[i] !== 0) this.#line.forgetLayouts();
      } else if (this.#others.tryIgnore(i, operations.ledger))
        this.#plainNames |= unknownFieldBit(i);
    }
  }
}

function hasTime({ seen, nulls }: LineScanner): boolean {
  return (seen & ~nulls & FIELD_TIME & 0xffff) !== 0;
}

/** Returns the last nine digits of a time that exceeds a double, or else its integer part. */
function lowTimeDigitsOf({ time, timeHigh, timeLow }: LineScanner): number {
  return timeHigh === 0 ? Math.trunc(time) : timeLow;
}
