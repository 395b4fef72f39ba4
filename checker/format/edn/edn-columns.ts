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

const NEWLINE = 0x0a;
const CARRIAGE_RETURN = 0x0d;
const SPACE = 0x20;
const ASCII_DOUBLE_QUOTE = 0x22;
const COMMA = 0x2c;
const MINUS = 0x2d;
const ASCII_ZERO = 0x30;
const COLON = 0x3a;
const OPEN_BRACKET = 0x5b;
const BACKSLASH = 0x5c;
const CLOSE_BRACKET = 0x5d;
const ASCII_LOWERCASE_N = 0x6e;
const OPEN_BRACE = 0x7b;
const CLOSE_BRACE = 0x7d;

/** Byte classes: 1 if allowed unescaped in a string, 2 if also allowed in a keyword. */
const BYTE_CLASS_TABLE = Uint8Array.from({ length: 256 }, (_, byte) => {
  if (byte < SPACE || byte > 0x7e || byte === ASCII_DOUBLE_QUOTE || byte === BACKSLASH) return 0;
  return /[\w.*+!?<>=/:-]/.test(String.fromCharCode(byte)) ? 2 : 1;
});

/** Integers up to this length are exact. Longer ones go to the general parser. */
const EXACT_DIGITS_MAX = 15;
/** Marks a value that the fast path cannot parse. It differs from every id. */
const UNPARSED_VALUE_ID = 0x7fff_ffff;

const EVENT_TYPE_BYTES = ['invoke', 'ok', 'fail', 'info'].map(encodeUtf8);
const [INVOKE, OK, FAIL, INFO] = [0, 1, 2, 3];
const READ_FUNCTION_BYTES = ['read', 'get'].map(encodeUtf8);
const FIELD_NAME_BYTES = ['type', 'process', 'f', 'value', 'key', 'time', 'index'].map(encodeUtf8);
const [TYPE, PROCESS, F, VALUE, KEY, TIME, INDEX] = [0, 1, 2, 3, 4, 5, 6];

/**
 * Reads Jepsen's `history.edn` into columns. A line with one map of simple values is converted from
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
  #end = 0;

  constructor(options: ReadOptions, { isShared = false }: ScanOptions) {
    const completions = completionsOf('edn', options);
    this.#pairing = new ColumnPairing(isShared, 0, completions);
    this.#operations = new OperationInterpreter(
      { nil: 'unknown', ...options },
      { fields: 'exact', isShared },
    );
    const entries = new BracketedEntryReader(parseEdnOperation);
    this.#reader = new HistoryReader(entries, this.#operations, this.#pairing);
    const finishing = { completions, order: options.order };
    this.columnReader = new FastPathLineReader(
      this.#reader,
      this.#pairing,
      finishing,
      (bytes, at) =>
        this.#parseLine(bytes, at) ? bytes.indexOf(NEWLINE, at) + 1 : NEEDS_GENERAL_PARSER,
    );
    this.#isNilKnown = options.nil === 'absent';
    this.#hasInitial = (options.initial ?? null) !== null;
  }

  /** Parses one newline-terminated line. Returns false if it needs the general reader. */
  #parseLine(bytes: Uint8Array, start: number): boolean {
    const pairing = this.#pairing;
    const { processes, shape } = this.#operations;
    let at = skipWhitespace(bytes, start);
    if (bytes[at] !== OPEN_BRACE || processes.hasRenumbered || shape.isTransactional) return false;
    at = skipWhitespace(bytes, at + 1);
    let seen = 0;
    let type = NEEDS_GENERAL_PARSER;
    let process = 0;
    let time = pairing.position;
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
        if (field === TYPE) type = matchToken(EVENT_TYPE_BYTES, bytes, begin + 1, at);
        else {
          isRead = matchToken(READ_FUNCTION_BYTES, bytes, begin + 1, at) !== NEEDS_GENERAL_PARSER;
          f = pairing.values.ascii(bytes, begin + 1, at);
        }
      } else if (field === VALUE && shape.isIndependent) {
        // The value is a pair whose key is a number, keyword or string.
        if (bytes[at] !== OPEN_BRACKET) return false;
        const first = skipWhitespace(bytes, at + 1);
        key = this.#parseNameId(bytes, first);
        isNumberKey = isNumberAt(bytes, first);
        if (key === UNPARSED_VALUE_ID || BYTE_CLASS_TABLE[bytes[this.#end] as number] === 2)
          return false;
        value = this.#parseSimpleValue(bytes, skipWhitespace(bytes, this.#end));
        at = skipWhitespace(bytes, this.#end);
        if (value === UNPARSED_VALUE_ID || bytes[at++] !== CLOSE_BRACKET) return false;
      } else if (field === KEY) {
        if (shape.isIndependent) return false;
        key = this.#parseNameId(bytes, at);
        if (key === UNPARSED_VALUE_ID) return false;
        isNumberKey = isNumberAt(bytes, at);
        at = this.#end;
      } else {
        const its =
          field === VALUE ? this.#parseSimpleValue(bytes, at) : this.#parseInteger(bytes, at);
        if (its === UNPARSED_VALUE_ID) return false;
        at = this.#end;
        if (field === VALUE) value = its;
        else if (field === PROCESS) process = its;
        else if (field === TIME) time = its * this.#operations.instants.nsPerUnit;
        else if (field === INDEX) index = its;
      }
      if (BYTE_CLASS_TABLE[bytes[at] as number] === 2) return false;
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
    if (!this.#addParsedEvent({ type, process, f, isRead, keyNumber, value, time })) return false;
    this.#operations.trackEventIndex(index);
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

  #addParsedEvent(operation: {
    readonly type: number;
    readonly process: number;
    /** A string id. */
    readonly f: number;
    readonly isRead: boolean;
    readonly keyNumber: number;
    /** A value id. */
    readonly value: number;
    readonly time: number;
  }): boolean {
    const { type, process, isRead, keyNumber, value, time } = operation;
    const pairing = this.#pairing;
    const f = pairing.internFunctionName(operation.f);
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
    this.#reader.skipLine();
    return true;
  }

  /** Returns the string id of a keyword, string or integer, or UNPARSED_VALUE_ID for anything else. */
  #parseNameId(bytes: Uint8Array, start: number): number {
    const byte = bytes[start] as number;
    if (byte === ASCII_DOUBLE_QUOTE) return this.#parseString(bytes, start);
    const begin = byte === COLON ? start + 1 : start;
    this.#end = keywordEnd(bytes, begin);
    if (byte !== COLON && this.#parseInteger(bytes, start) === UNPARSED_VALUE_ID)
      return UNPARSED_VALUE_ID;
    return this.#end === begin
      ? UNPARSED_VALUE_ID
      : this.#pairing.values.ascii(bytes, begin, this.#end);
  }

  #parseString(bytes: Uint8Array, start: number): number {
    let at = start + 1;
    while (BYTE_CLASS_TABLE[bytes[at] as number] !== 0) at++;
    if (bytes[at] !== ASCII_DOUBLE_QUOTE) return UNPARSED_VALUE_ID;
    this.#end = at + 1;
    return this.#pairing.values.ascii(bytes, start + 1, at);
  }

  /** Parses an integer and stores its end offset in `#end`. */
  #parseInteger(bytes: Uint8Array, start: number): number {
    const first = bytes[start] === MINUS ? start + 1 : start;
    let at = first;
    let number = 0;
    for (let digit = (bytes[at] as number) - ASCII_ZERO; digit >>> 0 <= 9;) {
      number = 10 * number + digit;
      digit = (bytes[++at] as number) - ASCII_ZERO;
    }
    this.#end = at;
    const hasZero = bytes[first] === ASCII_ZERO && (at > first + 1 || first > start);
    if (at === first || at > first + EXACT_DIGITS_MAX || hasZero) return UNPARSED_VALUE_ID;
    return first === start ? number : -number;
  }

  /** Returns the id of a simple value and stores its end offset in `#end`. */
  #parseSimpleValue(bytes: Uint8Array, start: number): number {
    const { values } = this.#pairing;
    const byte = bytes[start] as number;
    if (byte === ASCII_DOUBLE_QUOTE) return this.#parseString(bytes, start);
    if (byte === COLON) return this.#parseNameId(bytes, start);
    if (byte === OPEN_BRACKET) return this.#parseArray(bytes, start);
    if (byte === ASCII_LOWERCASE_N) {
      this.#end = start + 3;
      const isNil = bytes[start + 1] === 0x69 && bytes[start + 2] === 0x6c;
      return isNil && BYTE_CLASS_TABLE[bytes[start + 3] as number] !== 2
        ? NULL_VALUE_ID
        : UNPARSED_VALUE_ID;
    }
    const number = this.#parseInteger(bytes, start);
    return number === UNPARSED_VALUE_ID ? UNPARSED_VALUE_ID : values.number(number);
  }

  #parseArray(bytes: Uint8Array, start: number): number {
    const { values } = this.#pairing;
    const array = values.beginArray();
    let at = skipWhitespace(bytes, start + 1);
    while (bytes[at] !== CLOSE_BRACKET) {
      // Nested arrays and syntax errors go to the general parser.
      const element =
        bytes[at] === OPEN_BRACKET ? UNPARSED_VALUE_ID : this.#parseSimpleValue(bytes, at);
      if (element === UNPARSED_VALUE_ID || BYTE_CLASS_TABLE[bytes[this.#end] as number] === 2) {
        values.abandonArrays();
        return UNPARSED_VALUE_ID;
      }
      values.element(element);
      at = skipWhitespace(bytes, this.#end);
    }
    this.#end = at + 1;
    return values.endArray(array);
  }
}

function encodeUtf8(word: string): Uint8Array {
  return new TextEncoder().encode(word);
}

function isNumberAt(bytes: Uint8Array, at: number): boolean {
  return bytes[at] !== ASCII_DOUBLE_QUOTE && bytes[at] !== COLON;
}

/** In EDN, commas are whitespace. */
function skipWhitespace(bytes: Uint8Array, start: number): number {
  let at = start;
  while (bytes[at] === SPACE || bytes[at] === COMMA) at++;
  return at;
}

function keywordEnd(bytes: Uint8Array, start: number): number {
  let at = start;
  while (BYTE_CLASS_TABLE[bytes[at] as number] === 2) at++;
  return at;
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
