import type { ColumnPairing, PairingResult } from '../../history/column-pairing.ts';
import { NO_KEY_OR_NODE } from '../../history/table.ts';
import { NULL_VALUE_ID, type Values } from '../../history/values.ts';
import {
  skipSpaces,
  digitsEnd,
  UNESCAPED_BYTE_TABLE,
  literalEnd,
  parseDigits,
  NEEDS_GENERAL_PARSER,
  validateAndSkipValue,
} from './json-bytes.ts';
import {
  FIELD_APPLIED,
  FIELD_IS_REDIRECTED,
  FIELD_ERROR,
  FIELD_FUNCTION,
  EVENT_TYPE_FAIL,
  fieldCodeAt,
  INDEX_FIELD_CODE,
  EVENT_TYPE_INVOKE,
  isFieldIgnored,
  FIELD_KEY,
  NAME_LENGTH_SHIFT,
  FIELD_NODE,
  EVENT_TYPE_OK,
  FIELD_PROCESS,
  FIELD_PRESENCE_MASK,
  FIELD_SERVED_BY,
  FIELD_TIME,
  FIELD_TYPE,
  eventTypeAt,
  FIELD_VALUE,
} from './json-fields.ts';
import { LINE_BYTES_MAX } from './jsonl.ts';
import { LineLayouts, type VariableValue } from './line-layouts.ts';
import { unknownFieldBit, type UnknownFieldNames } from './unknown-field-names.ts';
import { SCANNED_DEPTH_MAX, UNSCANNED_VALUE_ID } from '../value-scanner.ts';
import { JsonValueScanner } from './json-value-scanner.ts';

const NEWLINE = 0x0a;
const CARRIAGE_RETURN = 0x0d;
const ASCII_DOUBLE_QUOTE = 0x22;
const COMMA = 0x2c;
const MINUS = 0x2d;
const ASCII_DECIMAL_POINT = 0x2e;
const ASCII_ZERO = 0x30;
const COLON = 0x3a;
const OPEN_BRACKET = 0x5b;
const ASCII_LOWERCASE_N = 0x6e;
const ASCII_LOWERCASE_T = 0x74;
const OPEN_BRACE = 0x7b;
const CLOSE_BRACE = 0x7d;

/** The number of digits that always fit in a 32-bit integer. */
const INT32_SAFE_DIGITS_MAX = 9;
/** Numbers up to this length are exact. Longer ones, except times, go to the general parser. */
const EXACT_DIGITS_MAX = 15;
const POWERS_OF_10 = Float64Array.from({ length: EXACT_DIGITS_MAX + 1 }, (_, i) => 10 ** i);
/** The limit for the digits above the last nine, so that their product with 10⁹ is exact. */
const TIMESTAMP_HIGH_PART_MAX = 2 ** 53 / 5 ** 9;

const UNKNOWN_LAYOUT = -2;

// V8 compiles a module's own constants into the code, but loads imported ones on every use.
const NO_VALUE = NULL_VALUE_ID;
const [INDEX, TIME, PROCESS] = [INDEX_FIELD_CODE, FIELD_TIME, FIELD_PROCESS];
const INTEGER_FIELDS_MASK = (INDEX | TIME | PROCESS | FIELD_VALUE) & FIELD_PRESENCE_MASK;

/** 1 for each byte that can start a JSON value other than a string. */
const NON_STRING_START_BYTES = Uint8Array.from({ length: 256 }, (_, byte) =>
  /[-\d[{tfn]/.test(String.fromCharCode(byte)) ? 1 : 0,
);

/** The JSON types that the field checks distinguish. */
const JSON_TYPE_NUMBER = 0;
const JSON_TYPE_STRING = 1;
const JSON_TYPE_BOOLEAN = 2;
const JSON_TYPE_NULL = 3;

/**
 * Scans one JSON event from bytes without allocating. It accepts fields in any order, unknown
 * fields, and values that are integers, unescaped strings, booleans, null, arrays or objects. The
 * results stay in the scanner's fields until the next line.
 */
export class LineScanner {
  readonly #values: Values;
  readonly #others: UnknownFieldNames;
  readonly #isNativeFormat: boolean;
  /** The presence bits of the fields in the line. */
  seen = 0;
  /** The presence bits of the optional fields that are `null`. */
  nulls = 0;
  /** The bits of the names in the line: canonical names, and `unknownFieldBit` of unmapped ones. */
  names = 0;
  /** NaN if the line has no index. */
  index = 0;
  time = 0;
  /** A time that exceeds a double, split before its last nine digits; otherwise both are 0. */
  timeHigh = 0;
  timeLow = 0;
  /** The fractional part of the time. */
  timeRest = 0;
  /** The source text of a time with too many digits for `timeRest`; otherwise empty. */
  timeText = '';
  type = 0;
  process = 0;
  /** The string id of the process if it is a name; otherwise NULL. */
  processName: number = NULL_VALUE_ID;
  /** Value ids; NULL if the field is missing. */
  f: number = NULL_VALUE_ID;
  key: number = NULL_VALUE_ID;
  /** Whether the key is a number, or a string that could be mistaken for another JSON value. */
  isKeyAmbiguous = false;
  value: number = NULL_VALUE_ID;
  servedBy: number = NULL_VALUE_ID;
  /** The byte range of the node's name, interned only for invocations; completions repeat it. */
  node = 0;
  nodeEnd = 0;
  applied = 1;
  isRedirected = false;
  readonly #collections: JsonValueScanner;
  /** Whether a skipped value may contradict the type `ok`. */
  #mayDenySuccess = false;
  readonly #layouts = new LineLayouts();
  #viewedBytes: Uint8Array = new Uint8Array(0);
  #view: DataView = new DataView(this.#viewedBytes.buffer);

  /**
   * @param others - numbers the names of unknown fields
   * @param isNativeFormat - false for the lines of other tools: an optional field may be `null`, a process may
   *   have a name, and a comma may follow
   */
  constructor(values: Values, others: UnknownFieldNames, isNativeFormat: boolean) {
    this.#values = values;
    this.#collections = new JsonValueScanner(values);
    this.#others = others;
    this.#isNativeFormat = isNativeFormat;
  }

  /** Scans one line, never past its newline. Returns the start of the next line, or UNKNOWN. */
  scan(bytes: Uint8Array, start: number): number {
    let next = this.#scanKnownLayout(bytes, start);
    if (next === UNKNOWN_LAYOUT) next = this.#scanAnyLayout(bytes, start);
    const isDoubtful = this.#mayDenySuccess && this.type === EVENT_TYPE_OK;
    return isDoubtful || next - start > LINE_BYTES_MAX + 1 ? NEEDS_GENERAL_PARSER : next;
  }

  /** Must be called when an unknown name has become an alias. */
  forgetLayouts(): void {
    this.#layouts.clear();
  }

  #resetFields(): void {
    this.#mayDenySuccess = false;
    this.nulls = 0;
    this.index = Number.NaN;
    this.timeHigh = 0;
    this.timeLow = 0;
    this.timeRest = 0;
    this.timeText = '';
    this.processName = NO_VALUE;
    this.isKeyAmbiguous = false;
    this.node = 0;
    this.applied = 1;
    this.isRedirected = false;
    this.f = NO_VALUE;
    this.key = NO_VALUE;
    this.value = NO_VALUE;
    this.servedBy = NO_VALUE;
  }

  /** Like `#scanAnyLayout`, but returns UNKNOWN_LAYOUT unless the layout has occurred before. */
  #scanKnownLayout(bytes: Uint8Array, start: number): number {
    if (bytes !== this.#viewedBytes) {
      this.#viewedBytes = bytes;
      this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    }
    this.#resetFields();
    const view = this.#view;
    const { length } = bytes;
    let at = start;
    let step = this.#layouts.first;
    while (step !== undefined) {
      if (!step.isAt(view, at, length)) {
        step = step.alternative;
        continue;
      }
      at += step.length;
      const { constants, field } = step;
      if (constants !== undefined) {
        this.seen = constants.seen;
        this.names = constants.names;
        this.type = constants.type;
        this.f = constants.f;
        return at;
      }
      at =
        field < 0
          ? this.#skipValue(bytes, at, step.unknownName)
          : this.#scanLikelyInteger(bytes, at, field);
      if (at < 0) break;
      step = step.next;
    }
    return UNKNOWN_LAYOUT;
  }

  #scanAnyLayout(bytes: Uint8Array, start: number): number {
    const others = this.#others;
    const isNativeFormat = this.#isNativeFormat;
    let at = start;
    if (bytes[at] !== OPEN_BRACE) return NEEDS_GENERAL_PARSER;
    at = skipSpaces(bytes, at + 1);
    let seen = 0;
    let names = 0;
    const variables: VariableValue[] | undefined = this.#layouts.isLearning ? [] : undefined;
    this.#resetFields();
    for (;;) {
      let field = fieldCodeAt(bytes, at);
      let unknownName = -1;
      if (field === NEEDS_GENERAL_PARSER) {
        const begin = at + 1;
        if (bytes[at] !== ASCII_DOUBLE_QUOTE) return NEEDS_GENERAL_PARSER;
        do at++;
        while (UNESCAPED_BYTE_TABLE[bytes[at] as number] === 1);
        if (bytes[at] !== ASCII_DOUBLE_QUOTE) return NEEDS_GENERAL_PARSER;
        unknownName = others.internName(bytes, begin, at);
        if (unknownName < 0) return NEEDS_GENERAL_PARSER;
        const its = others.fields[unknownName] as number;
        if (its === 0) names |= unknownFieldBit(unknownName);
        else {
          if ((seen & its & FIELD_PRESENCE_MASK) !== 0) return NEEDS_GENERAL_PARSER;
          seen |= its & FIELD_PRESENCE_MASK;
          field = its;
        }
        at++;
      } else {
        if ((seen & field & FIELD_PRESENCE_MASK) !== 0) return NEEDS_GENERAL_PARSER;
        seen |= field & FIELD_PRESENCE_MASK;
        names |= field & FIELD_PRESENCE_MASK;
        at += field >>> NAME_LENGTH_SHIFT;
      }
      at = skipSpaces(bytes, at);
      if (bytes[at] !== COLON) return NEEDS_GENERAL_PARSER;
      const begin = skipSpaces(bytes, at + 1);

      if (!isNativeFormat && isFieldIgnored(field)) field = NEEDS_GENERAL_PARSER;
      at =
        field < 0
          ? this.#skipValue(bytes, begin, unknownName)
          : this.#scanValue(bytes, begin, field);
      if (at === NEEDS_GENERAL_PARSER) return NEEDS_GENERAL_PARSER;
      if (field !== FIELD_TYPE && field !== FIELD_FUNCTION)
        variables?.push({ begin, end: at, field, unknownName });

      at = skipSpaces(bytes, at);
      const after = bytes[at++];
      if (after === COMMA) at = skipSpaces(bytes, at);
      else if (after === CLOSE_BRACE) break;
      else return NEEDS_GENERAL_PARSER;
    }
    at = skipSpaces(bytes, at);
    if (!isNativeFormat && bytes[at] === COMMA) at = skipSpaces(bytes, at + 1);
    if (bytes[at] === CARRIAGE_RETURN) at++;
    if (bytes[at++] !== NEWLINE) return NEEDS_GENERAL_PARSER;
    this.seen = seen;
    this.names = names;
    if (variables !== undefined) {
      const constants = { seen, names, type: this.type, f: this.f };
      this.#layouts.learn(bytes, { start, end: at }, variables, constants);
    }
    return at;
  }

  /** Skips the value of an ignored field. Returns its end, or UNKNOWN. */
  #skipValue(bytes: Uint8Array, begin: number, unknownName: number): number {
    const end = validateAndSkipValue(bytes, begin, SCANNED_DEPTH_MAX, this.#isNativeFormat);
    if (end < 0 || unknownName < 0) return end;
    if (this.#others.skippable[unknownName]?.has(bytes, begin, end) === false)
      this.#mayDenySuccess = true;
    return end;
  }

  /** Like `#scanValue`, but small enough for V8 to inline. It handles only the most common values. */
  #scanLikelyInteger(bytes: Uint8Array, begin: number, field: number): number {
    let digit = (bytes[begin] as number) - ASCII_ZERO;
    if (digit >>> 0 > 9 || (field & INTEGER_FIELDS_MASK) === 0)
      return this.#scanValue(bytes, begin, field);
    let at = begin;
    let high = 0;
    let low = 0;
    for (; digit >>> 0 <= 9; digit = (bytes[++at] as number) - ASCII_ZERO) {
      if (at < begin + INT32_SAFE_DIGITS_MAX) high = (Math.imul(high, 10) + digit) | 0;
      else low = (Math.imul(low, 10) + digit) | 0;
    }
    const digits = at - begin;
    const hasLeadingZero = digits > 1 && bytes[begin] === ASCII_ZERO;
    if (hasLeadingZero || digits > EXACT_DIGITS_MAX || bytes[at] === ASCII_DECIMAL_POINT)
      return this.#scanValue(bytes, begin, field);
    const lowDigits = digits - INT32_SAFE_DIGITS_MAX;
    const number = lowDigits <= 0 ? high : high * (POWERS_OF_10[lowDigits] as number) + low;
    if (field === INDEX) this.index = number;
    else if (field === TIME) this.time = number;
    else if (field === PROCESS) this.process = number;
    else this.value = this.#values.number(number);
    return at;
  }

  /** Parses and stores the value of a field. Returns its end, or UNKNOWN. */
  #scanValue(bytes: Uint8Array, begin: number, field: number): number {
    const values = this.#values;
    const isNativeFormat = this.#isNativeFormat;
    // The value is parsed first and then checked against its field.
    let at = begin;
    const byte = bytes[at] as number;
    let kind = JSON_TYPE_NULL;
    let number = 0;
    if (byte === ASCII_DOUBLE_QUOTE) {
      kind = JSON_TYPE_STRING;
      do at++;
      while (UNESCAPED_BYTE_TABLE[bytes[at] as number] === 1);
      if (bytes[at++] !== ASCII_DOUBLE_QUOTE) return NEEDS_GENERAL_PARSER;
    } else if ((byte - ASCII_ZERO) >>> 0 <= 9 || byte === MINUS) {
      kind = JSON_TYPE_NUMBER;
      const first = byte === MINUS ? at + 1 : at;
      let digit = (bytes[first] as number) - ASCII_ZERO;
      at = first;
      while (digit >>> 0 <= 9 && at < first + INT32_SAFE_DIGITS_MAX) {
        number = (Math.imul(number, 10) + digit) | 0;
        digit = (bytes[++at] as number) - ASCII_ZERO;
      }
      if (at === first + INT32_SAFE_DIGITS_MAX) {
        let low = 0;
        while (digit >>> 0 <= 9 && at < first + EXACT_DIGITS_MAX) {
          low = (Math.imul(low, 10) + digit) | 0;
          digit = (bytes[++at] as number) - ASCII_ZERO;
        }
        number = number * (POWERS_OF_10[at - first - INT32_SAFE_DIGITS_MAX] as number) + low;
      }
      // The fast path rejects missing digits, a leading zero, and -0, which does not always
      // equal 0. Excess digits are rejected below, like any other unexpected byte.
      if (at === first) return NEEDS_GENERAL_PARSER;
      if (bytes[first] === ASCII_ZERO && (at > first + 1 || byte === MINUS))
        return NEEDS_GENERAL_PARSER;
      if (byte === MINUS) number = -number;
    } else if (byte === OPEN_BRACKET || byte === OPEN_BRACE) {
      if (field !== FIELD_VALUE) return NEEDS_GENERAL_PARSER;
      this.value = this.#collections.scan(bytes, at);
      return this.value === UNSCANNED_VALUE_ID ? NEEDS_GENERAL_PARSER : this.#collections.end;
    } else {
      at = literalEnd(bytes, at);
      if (at === NEEDS_GENERAL_PARSER) return NEEDS_GENERAL_PARSER;
      if (byte !== ASCII_LOWERCASE_N) kind = JSON_TYPE_BOOLEAN;
      else if (!isNativeFormat) this.nulls |= field & FIELD_PRESENCE_MASK;
    }

    switch (field) {
      case INDEX_FIELD_CODE:
        if (kind !== JSON_TYPE_NUMBER) return NEEDS_GENERAL_PARSER;
        this.index = number;
        break;
      case FIELD_TIME:
        if (kind !== JSON_TYPE_NUMBER) {
          if (isNativeFormat || kind !== JSON_TYPE_NULL) return NEEDS_GENERAL_PARSER;
          break;
        }
        this.time = number;
        if (bytes[at] === ASCII_DECIMAL_POINT || ((bytes[at] as number) - ASCII_ZERO) >>> 0 <= 9) {
          at = this.#parseLongTimestamp(bytes, begin);
          if (at === NEEDS_GENERAL_PARSER) return NEEDS_GENERAL_PARSER;
        }
        break;
      case FIELD_TYPE:
        if (kind !== JSON_TYPE_STRING) return NEEDS_GENERAL_PARSER;
        this.type = eventTypeAt(bytes, begin);
        if (this.type === NEEDS_GENERAL_PARSER) return NEEDS_GENERAL_PARSER;
        break;
      case FIELD_PROCESS:
        if (kind === JSON_TYPE_NUMBER) this.process = number;
        else if (kind === JSON_TYPE_STRING && !isNativeFormat) {
          this.processName = values.ascii(bytes, begin + 1, at - 1);
        } else return NEEDS_GENERAL_PARSER;
        break;
      case FIELD_FUNCTION:
        if (kind !== JSON_TYPE_STRING) return NEEDS_GENERAL_PARSER;
        this.f = values.ascii(bytes, begin + 1, at - 1);
        break;
      case FIELD_VALUE:
        if (kind === JSON_TYPE_NUMBER) this.value = values.number(number);
        else if (kind === JSON_TYPE_STRING) this.value = values.ascii(bytes, begin + 1, at - 1);
        else
          this.value =
            kind === JSON_TYPE_BOOLEAN ? values.boolean(byte === ASCII_LOWERCASE_T) : NO_VALUE;
        break;
      case FIELD_KEY:
        if (kind === JSON_TYPE_STRING) {
          this.key = values.ascii(bytes, begin + 1, at - 1);
          this.isKeyAmbiguous = NON_STRING_START_BYTES[bytes[begin + 1] as number] === 1;
        } else if (kind === JSON_TYPE_NUMBER && !isNativeFormat) {
          this.key = values.number(number);
          this.isKeyAmbiguous = true;
        } else if (isNativeFormat || kind !== JSON_TYPE_NULL) return NEEDS_GENERAL_PARSER;
        break;
      case FIELD_NODE:
        if (kind === JSON_TYPE_STRING) {
          this.node = begin + 1;
          this.nodeEnd = at - 1;
        } else if (isNativeFormat || kind !== JSON_TYPE_NULL) return NEEDS_GENERAL_PARSER;
        break;
      case FIELD_SERVED_BY:
        if (kind === JSON_TYPE_STRING) this.servedBy = values.ascii(bytes, begin + 1, at - 1);
        else if (isNativeFormat || kind !== JSON_TYPE_NULL) return NEEDS_GENERAL_PARSER;
        break;
      case FIELD_APPLIED:
        if (kind === JSON_TYPE_BOOLEAN) this.applied = byte === ASCII_LOWERCASE_T ? 1 : 0;
        else if (isNativeFormat || kind !== JSON_TYPE_NULL) return NEEDS_GENERAL_PARSER;
        break;
      case FIELD_IS_REDIRECTED:
        if (kind === JSON_TYPE_BOOLEAN) this.isRedirected = byte === ASCII_LOWERCASE_T;
        else if (isNativeFormat || kind !== JSON_TYPE_NULL) return NEEDS_GENERAL_PARSER;
        break;
      case FIELD_ERROR:
        if (kind !== JSON_TYPE_STRING) return NEEDS_GENERAL_PARSER;
        break;
      default:
        if (kind !== JSON_TYPE_NUMBER) return NEEDS_GENERAL_PARSER;
    }
    return at;
  }

  /** Parses a time with a fraction or more than 15 digits. Returns its end, or UNKNOWN. */
  #parseLongTimestamp(bytes: Uint8Array, start: number): number {
    const point = digitsEnd(bytes, start);
    if (point === start) return NEEDS_GENERAL_PARSER;
    if (bytes[point] !== ASCII_DECIMAL_POINT) {
      const high = parseDigits(bytes, start, point - INT32_SAFE_DIGITS_MAX);
      if (high >= TIMESTAMP_HIGH_PART_MAX) return NEEDS_GENERAL_PARSER;
      const low = parseDigits(bytes, point - INT32_SAFE_DIGITS_MAX, point);
      this.time = high * 1e9 + low;
      if (this.time > Number.MAX_SAFE_INTEGER) {
        this.timeHigh = high;
        this.timeLow = low;
      }
      return point;
    }
    const end = digitsEnd(bytes, point + 1);
    const decimals = end - point - 1;
    if (decimals === 0 || decimals > EXACT_DIGITS_MAX || point - start > EXACT_DIGITS_MAX)
      return NEEDS_GENERAL_PARSER;
    const unit = POWERS_OF_10[decimals] as number;
    const whole = parseDigits(bytes, start, point);
    const part = parseDigits(bytes, point + 1, end);
    if (end - start - 1 <= EXACT_DIGITS_MAX) {
      this.timeRest = part / unit;
      // Dividing two exact numbers rounds once, just as parsing does.
      this.time = (whole * unit + part) / unit;
      return end;
    }
    this.timeText = String.fromCharCode(...bytes.subarray(start, end));
    this.time = Number(this.timeText);
    return end;
  }
}

/** Adds the scanned event to the pairing. Any result but ACCEPTED leaves the pairing unchanged. */
export function addScannedEvent(
  pairing: ColumnPairing,
  line: LineScanner,
  bytes: Uint8Array,
): PairingResult {
  const { type, process, value, time, node, servedBy } = line;
  // Names are numbered only now that the line is known to be an operation.
  const f = pairing.internFunctionName(line.f);
  const key = line.key === NULL_VALUE_ID ? NO_KEY_OR_NODE : pairing.internKeyName(line.key);
  if (type === EVENT_TYPE_INVOKE) {
    const name = node === 0 ? NULL_VALUE_ID : pairing.values.ascii(bytes, node, line.nodeEnd);
    const on = name === NULL_VALUE_ID ? NO_KEY_OR_NODE : pairing.internNodeName(name);
    return pairing.addInvokeEvent(process, f, key, value, on, time);
  }
  if (type === EVENT_TYPE_OK) {
    const by = servedBy === NULL_VALUE_ID ? NO_KEY_OR_NODE : pairing.internNodeName(servedBy);
    return pairing.ok(process, f, key, value, line.applied, by, time, line.isRedirected);
  }
  return type === EVENT_TYPE_FAIL
    ? pairing.fail(process, f, key, value)
    : pairing.addInfoEvent(process, f, key, value);
}
