import { ColumnPairing, ACCEPTED, type PairingResult } from '../../history/column-pairing.ts';
import { NO_KEY_OR_NODE } from '../../history/table.ts';
import { NULL_VALUE_ID } from '../../history/values.ts';
import { BracketedEntryReader } from '../bracket-reader.ts';
import type { ColumnReader } from '../column-result.ts';
import { completionsOf } from '../completions.ts';
import { parseEdnOperation } from './edn-operation.ts';
import { HistoryReader } from '../history-reader.ts';
import { NEEDS_GENERAL_PARSER } from '../json/json-bytes.ts';
import { OperationInterpreter } from '../operations.ts';
import { FastPathLineReader } from '../fast-path-lines.ts';
import type { ReadOptions } from '../formats.ts';
import type { ScanOptions } from '../json/scan.ts';
import { UNSCANNED_VALUE_ID } from '../value-scanner.ts';
import {
  continuesToken,
  EdnValueScanner,
  keywordEnd,
  skipWhitespace,
} from './edn-value-scanner.ts';
import type { ObservedEntry } from '../entry-observer.ts';
import { EVENT_TYPE_NAMES } from '../json/json-fields.ts';

const NEWLINE = 0x0a;
const CARRIAGE_RETURN = 0x0d;
const ASCII_DOUBLE_QUOTE = 0x22;
const COLON = 0x3a;
const OPEN_BRACKET = 0x5b;
const CLOSE_BRACKET = 0x5d;
const OPEN_BRACE = 0x7b;
const CLOSE_BRACE = 0x7d;

const EVENT_TYPE_BYTES = EVENT_TYPE_NAMES.map(encodeUtf8);
const [INVOKE, OK, FAIL, INFO] = [0, 1, 2, 3];
const READ_FUNCTION_BYTES = ['read', 'get'].map(encodeUtf8);
const FIELD_NAME_BYTES = ['type', 'process', 'f', 'value', 'key', 'time', 'index'].map(encodeUtf8);
const [TYPE, PROCESS, F, VALUE, KEY, TIME, INDEX] = [0, 1, 2, 3, 4, 5, 6];

/** The fields of one line. `f`, `key` and `value` are value ids. */
interface ScannedEvent {
  readonly type: number;
  readonly process: number;
  readonly f: number;
  readonly isRead: boolean;
  readonly key: number;
  readonly isNumberKey: boolean;
  readonly value: number;
  /** In the unit of the file; NaN if the line has no time. */
  readonly time: number;
}

/**
 * Reads Jepsen's `history.edn` into columns. A line with one map of the usual fields is converted from
 * bytes to numbers without intermediate strings or objects. All other lines, including invalid
 * ones, go to the general reader.
 */
export class EdnFastPath {
  readonly columnReader: ColumnReader;
  readonly #pairing: ColumnPairing;
  readonly #reader: HistoryReader;
  readonly #operations: OperationInterpreter;
  readonly #isNilKnown: boolean;
  /** Whether an initial value must be written before the first operation on each key. */
  readonly #hasInitial: boolean;
  readonly #initializedKeys = new Set<number>();
  /** For each key id, whether the number (true) or the string (false) owns the unqualified name. */
  readonly #isNumber = new Map<number, boolean>();
  /** The bits of the fields that the general reader has seen. The first time fixes the kind of all times. */
  #knownFields = 0;
  /** The offset after the last parsed line. */
  #nextLine = 0;
  readonly #scanner: EdnValueScanner;

  constructor(options: ReadOptions, { isShared = false, observer }: ScanOptions) {
    const completions = completionsOf('edn', options);
    this.#pairing = new ColumnPairing(isShared, 0, completions);
    this.#scanner = new EdnValueScanner(this.#pairing.values);
    this.#operations = new OperationInterpreter(
      { nil: 'unknown', ...options },
      { fields: 'exact', isShared },
    );
    const entries = new BracketedEntryReader(parseEdnOperation);
    this.#reader = new HistoryReader(entries, this.#operations, this.#pairing);
    this.#reader.observer = observer;
    const finishing = { completions, order: options.order };
    this.columnReader = new FastPathLineReader(
      this.#reader,
      this.#pairing,
      finishing,
      (bytes, at) => (this.#parseLine(bytes, at) ? this.#nextLine : NEEDS_GENERAL_PARSER),
    );
    this.#isNilKnown = options.nil === 'absent';
    this.#hasInitial = (options.initial ?? null) !== null;
  }

  /** Parses one newline-terminated line. Returns false if it needs the general reader. */
  #parseLine(bytes: Uint8Array, start: number): boolean {
    const pairing = this.#pairing;
    const scanner = this.#scanner;
    const { processes, shape } = this.#operations;
    let at = skipWhitespace(bytes, start);
    if (bytes[at] !== OPEN_BRACE || processes.hasRenumbered || shape.isTransactional) return false;
    at = skipWhitespace(bytes, at + 1);
    let seen = 0;
    let type = NEEDS_GENERAL_PARSER;
    let process = 0;
    let time = Number.NaN;
    let index = Number.NaN;
    let f = NULL_VALUE_ID;
    let isRead = false;
    let key = NULL_VALUE_ID;
    let isNumberKey = false;
    let value = NULL_VALUE_ID;
    while (bytes[at] !== CLOSE_BRACE) {
      if (bytes[at] !== COLON) return false;
      const nameEnd = keywordEnd(bytes, at + 1);
      const field = matchToken(FIELD_NAME_BYTES, bytes, at + 1, nameEnd);
      if (field === NEEDS_GENERAL_PARSER || (seen & (1 << field)) !== 0) return false;
      seen |= 1 << field;
      at = skipWhitespace(bytes, nameEnd);
      const begin = at;
      if (field === TYPE || field === F) {
        if (bytes[at] !== COLON) return false;
        at = keywordEnd(bytes, begin + 1);
        if (at === begin + 1) return false;
        if (field === TYPE) type = matchToken(EVENT_TYPE_BYTES, bytes, begin + 1, at);
        else {
          isRead = matchToken(READ_FUNCTION_BYTES, bytes, begin + 1, at) !== NEEDS_GENERAL_PARSER;
          f = pairing.values.ascii(bytes, begin + 1, at);
        }
      } else if (field === VALUE && shape.isIndependent) {
        // The value is a pair whose key is a number, keyword or string.
        if (bytes[at] !== OPEN_BRACKET) return false;
        const first = skipWhitespace(bytes, at + 1);
        key = scanner.scanName(bytes, first);
        isNumberKey = isNumberAt(bytes, first);
        if (key === UNSCANNED_VALUE_ID || continuesToken(bytes, scanner.end)) return false;
        value = scanner.scan(bytes, skipWhitespace(bytes, scanner.end));
        at = skipWhitespace(bytes, scanner.end);
        if (value === UNSCANNED_VALUE_ID || bytes[at++] !== CLOSE_BRACKET) return false;
      } else if (field === KEY) {
        if (shape.isIndependent) return false;
        key = scanner.scanName(bytes, at);
        if (key === UNSCANNED_VALUE_ID) return false;
        isNumberKey = isNumberAt(bytes, at);
        at = scanner.end;
      } else {
        const its = field === VALUE ? scanner.scan(bytes, at) : scanner.scanInteger(bytes, at);
        if (its === UNSCANNED_VALUE_ID) return false;
        at = scanner.end;
        if (field === VALUE) value = its;
        else if (field === PROCESS) process = its;
        else if (field === TIME) time = its;
        else if (field === INDEX) index = its;
      }
      if (continuesToken(bytes, at)) return false;
      at = skipWhitespace(bytes, at);
    }
    at = skipWhitespace(bytes, at + 1);
    if (bytes[at] === CARRIAGE_RETURN) at++;
    const needed = (1 << TYPE) | (1 << PROCESS) | (1 << F);
    if (bytes[at] !== NEWLINE || (seen & needed) !== needed || process < 0 || time < 0)
      return false;
    // The general reader decides whether a missing value is an error.
    if ((seen & (1 << VALUE)) === 0) return false;
    if ((seen & ~this.#knownFields) !== 0) {
      this.#knownFields |= seen;
      return false;
    }
    const { hasFieldsToJoin, joiner } = this.#operations;
    if (hasFieldsToJoin && joiner.concerns(pairing.values.value(f) as string, true)) return false;
    if (key !== NULL_VALUE_ID && !this.#ownsPlainKeyName(key, isNumberKey)) return false;
    const keyNumber = key === NULL_VALUE_ID ? NO_KEY_OR_NODE : pairing.internKeyName(key);
    if (this.#hasInitial && !this.#initializedKeys.has(keyNumber)) {
      // The general reader now emits the initial write for this key.
      this.#initializedKeys.add(keyNumber);
      return false;
    }
    if ((seen & (1 << TIME)) !== 0) this.#operations.hasTimes = true;
    const event = { type, process, f, isRead, key, isNumberKey, value, time };
    if (!this.#addParsedEvent(event, keyNumber)) return false;
    this.#reader.observer?.observe(this.#summarizeEvent(event), this.#reader.line);
    this.#reader.skipLine();
    this.#operations.trackEventIndex(index);
    this.#nextLine = at + 1;
    return true;
  }

  /** Whether a key keeps its unqualified name. If both 7 and "7" occur, only one of them does. */
  #ownsPlainKeyName(key: number, isNumber: boolean): boolean {
    const owner = this.#isNumber.get(key);
    if (owner !== undefined) return owner === isNumber;
    const name = this.#pairing.values.value(key) as string;
    const isPlain =
      this.#operations.keys.assignUniqueKeyName(isNumber ? Number(name) : name) === name;
    this.#isNumber.set(key, isPlain === isNumber);
    return isPlain;
  }

  /** Decodes the fields that an `EntryObserver` needs. */
  #summarizeEvent(event: ScannedEvent): ObservedEntry {
    const { values } = this.#pairing;
    const { process } = event;
    const type = EVENT_TYPE_NAMES[event.type];
    const f = values.value(event.f);
    if (event.type === OK || (event.type === INVOKE && !event.isRead)) return { process, type, f };
    const time = Number.isNaN(event.time) ? undefined : event.time;
    const key = event.isNumberKey ? Number(values.value(event.key)) : values.value(event.key);
    const value = values.value(event.value);
    return this.#operations.shape.isIndependent
      ? { process, type, f, time, value: [key, value] }
      : { process, type, f, time, value, key };
  }

  #addParsedEvent(event: ScannedEvent, keyNumber: number): boolean {
    const { type, process, isRead, value } = event;
    const pairing = this.#pairing;
    const time = Number.isNaN(event.time)
      ? pairing.position
      : event.time * this.#operations.instants.nsPerUnit;
    const f = pairing.internFunctionName(event.f);
    const isUnknown = type === OK && isRead && value === NULL_VALUE_ID && !this.#isNilKnown;
    let step: PairingResult;
    if (type === INVOKE) {
      // The argument of a read may reveal the shape of the history.
      if (isRead && value !== NULL_VALUE_ID) return false;
      step = pairing.addInvokeEvent(process, f, keyNumber, value, NO_KEY_OR_NODE, time);
    } else if (type === FAIL || isUnknown) {
      step = pairing.fail(process, f, keyNumber, value);
    } else if (type === OK) {
      step = pairing.ok(process, f, keyNumber, value, 1, NO_KEY_OR_NODE, time);
    } else if (type === NEEDS_GENERAL_PARSER) {
      return false;
    } else {
      step = pairing.addInfoEvent(process, f, keyNumber, value);
    }
    if (step !== ACCEPTED) return false;
    if (type === INVOKE) this.#operations.counts.countInvocation(keyNumber !== NO_KEY_OR_NODE);
    if (isUnknown) this.#operations.counts.unknownReads++;
    this.#operations.processes.reserve(process);
    if (type === INFO) this.#operations.processes.markProcessCrashed(process);
    return true;
  }
}

function encodeUtf8(word: string): Uint8Array {
  return new TextEncoder().encode(word);
}

function isNumberAt(bytes: Uint8Array, at: number): boolean {
  return bytes[at] !== ASCII_DOUBLE_QUOTE && bytes[at] !== COLON;
}

/** Returns the index of the word that equals the byte range, or UNKNOWN. */
function matchToken(
  words: readonly Uint8Array[],
  bytes: Uint8Array,
  start: number,
  end: number,
): number {
  for (let i = 0; i < words.length; i++) {
    const word = words[i] as Uint8Array;
    if (word.length !== end - start) continue;
    let at = 0;
    while (at < word.length && word[at] === bytes[start + at]) at++;
    if (at === word.length) return i;
  }
  return NEEDS_GENERAL_PARSER;
}
