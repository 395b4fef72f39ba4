import { FieldNameResolver, findSemanticField } from '../format/field-names.ts';
import type { Json } from '../history/history.ts';
import { asObjectOrEmpty, type JsonObject } from '../history/json.ts';
import { NULL_VALUE_ID, type Values } from '../history/values.ts';
import { RANGE_MARK } from '../steps.ts';
import { ByteCursor } from './byte-cursor.ts';
import { isRead, SCALAR_LENGTH_MARKER, MicroOpBuffer, MICRO_OP_NAMES } from './step-buffer.ts';
import { isSessionName } from '../format/fields/aliases.ts';
import { FieldLedger } from '../format/fields/ledger.ts';
import { guessFieldRole } from '../format/fields/roles.ts';
import { EVENT_TYPE_NAMES, FIELD_CODE_BY_NAME } from '../format/json/json-fields.ts';
import { LineLayouts, type VariableValue } from '../format/json/line-layouts.ts';
import { UNSCANNED_VALUE_ID } from '../format/value-scanner.ts';
import { describeStepSyntax, scanShortSteps, type StepSyntax } from './short-steps.ts';

/** Indexes into `EVENT_TYPE_NAMES`. */
export const EVENT_TYPE_INVOKE = 0;
export const EVENT_TYPE_OK = 1;
export const EVENT_TYPE_INFO = 3;

const EVENT_FIELD_NAMES = ['type', 'process', 'f', 'value', 'time', 'applied'];
const [TYPE, PROCESS, F, VALUE, TIME, APPLIED] = [0, 1, 2, 3, 4, 5];
/** EDN has no field aliases, but the general reader also interprets these names. */
const FALLBACK_EDN_FIELD_NAMES = ['key', 'input', 'output', 'start', 'end', 'found', 'absent'];
/** The maximum number of fields. Duplicates are detected with one bit per field. */
const EVENT_FIELDS_MAX = 30;

const [NEWLINE, OPEN_LIST, CLOSE_LIST, OPEN_MAP, CLOSE_MAP] = [0x0a, 0x5b, 0x5d, 0x7b, 0x7d];
const JEPSEN_OP_TAG_BYTES = new TextEncoder().encode('#jepsen.history.Op');

/**
 * Reads one transaction event from a line of JSON or EDN. `scanLine` reads the common spelling
 * directly from bytes, and `readParsedEvent` reads a parsed line. Both decline an event with a
 * field or value that the general reader might interpret differently.
 */
export class EventScanner {
  type: number = EVENT_TYPE_INVOKE;
  /** The value id of the process, or NULL if the event names none. */
  process: number = NULL_VALUE_ID;
  isApplied = true;
  /** The time as billions and remainder, exact even for Unix nanoseconds, or -1 if absent. */
  timeBillions = -1;
  timeRest = 0;
  steps: MicroOpBuffer = new MicroOpBuffer();
  readonly ledger: FieldLedger = new FieldLedger();
  readonly #aliases = new FieldNameResolver();
  /** The bits of the fields that the ledger knows. */
  #accounted = 0;
  /** For each field whose value may contradict the type `ok`, the ids of the values that do not. */
  readonly #skippable: (Set<number> | undefined)[] = [];
  #mayDenySuccess = false;
  readonly #values: Values;
  readonly #cursor: ByteCursor;
  readonly #isEdn: boolean;
  readonly #types: readonly Uint8Array[];
  readonly #verbs: readonly Uint8Array[];
  readonly #txn: Uint8Array;
  readonly #rangeMark: Uint8Array;
  readonly #false: number;
  readonly #true: number;
  /** `EVENT_FIELD_NAMES`, followed by the ignored fields seen so far. */
  readonly #names = [...EVENT_FIELD_NAMES];
  readonly #fields: Uint8Array[];
  /** The field order of the previous line, which most lines repeat. */
  readonly #order = new Int32Array(EVENT_FIELDS_MAX + 1);
  readonly #layouts = new LineLayouts();
  readonly #syntax: StepSyntax;
  #view: DataView = new DataView(new ArrayBuffer(0));

  constructor(values: Values, isEdn: boolean) {
    const cursor = new ByteCursor(values, isEdn);
    this.#values = values;
    this.#cursor = cursor;
    this.#isEdn = isEdn;
    this.#syntax = describeStepSyntax(isEdn);
    this.#types = EVENT_TYPE_NAMES.map((name) => cursor.encodeToken(name));
    this.#rangeMark = cursor.encodeToken(RANGE_MARK);
    this.#verbs = MICRO_OP_NAMES.map((name) => cursor.encodeToken(name));
    this.#fields = EVENT_FIELD_NAMES.map((name) => cursor.encodeToken(name));
    this.#txn = cursor.encodeToken('txn');
    [this.#false, this.#true] = [values.boolean(false), values.boolean(true)];
  }

  /** Scans a newline-terminated line. Returns the start of the next, or -1 if it needs a parser. */
  scanLine(bytes: Uint8Array, start: number): number {
    const cursor = this.#cursor;
    if (cursor.bytes !== bytes) {
      cursor.bytes = bytes;
      this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    }
    let next = this.#scanKnownLayout(start);
    if (next < 0) next = this.#scanAnyLayout(start);
    return this.#mayDenySuccess && this.type === EVENT_TYPE_OK ? -1 : next;
  }

  #scanKnownLayout(start: number): number {
    const cursor = this.#cursor;
    const { length } = cursor.bytes;
    cursor.at = start;
    this.#resetEventFields();
    for (let step = this.#layouts.first; step !== undefined;) {
      if (!step.isAt(this.#view, cursor.at, length)) {
        step = step.alternative;
        continue;
      }
      cursor.at += step.length;
      if (step.constants !== undefined) {
        this.type = step.constants.type;
        return cursor.at;
      }
      step = this.#scanField(step.field) ? step.next : undefined;
    }
    return -1;
  }

  #scanAnyLayout(start: number): number {
    const cursor = this.#cursor;
    const variables: VariableValue[] | undefined = this.#layouts.isLearning ? [] : undefined;
    cursor.at = start;
    if (this.#isEdn) cursor.skipPrefix(JEPSEN_OP_TAG_BYTES);
    if (!cursor.consumeOpeningBracket(OPEN_MAP)) return -1;
    this.#resetEventFields();
    let seen = 0;
    for (let i = 0; ; i++) {
      const expected = this.#order[i] as number;
      const field = cursor.consumeToken(this.#fields[expected] as Uint8Array)
        ? expected
        : cursor.consumeOneOf(this.#fields);
      if (field < 0 || (seen & (1 << field)) !== 0 || !cursor.consumeColon()) return -1;
      this.#order[i] = field;
      seen |= 1 << field;
      const begin = cursor.at;
      if (!this.#scanField(field)) return -1;
      if (field !== TYPE && field !== F)
        variables?.push({ begin, end: cursor.at, field, unknownName: -1 });
      if (cursor.consumeClosingBracket(CLOSE_MAP)) break;
      if (!cursor.consumeSeparator()) return -1;
    }
    if ((seen & ~this.#accounted) !== 0) return -1;
    cursor.skipLineEnd();
    if (this.type < 0 || cursor.bytes[cursor.at] !== NEWLINE) return -1;
    const end = cursor.at + 1;
    if (variables !== undefined) {
      const constants = { seen, names: seen, type: this.type, f: NULL_VALUE_ID };
      this.#layouts.learn(cursor.bytes, { start, end }, variables, constants);
    }
    return end;
  }

  /** Returns false if the event needs the general reader. */
  readParsedEvent(event: Json): boolean {
    const fields = asObjectOrEmpty(event);
    const { type, process = null, f = 'txn', value = null, time = null, applied = true } = fields;
    if (!Object.keys(fields).every((name) => this.#registerField(name))) return false;
    this.#resetEventFields();
    this.type = EVENT_TYPE_NAMES.findIndex((name) => name === type);
    this.process = this.#values.id(process);
    this.isApplied = applied === true;
    if (this.type < 0 || typeof applied !== 'boolean' || !this.#parseEventTime(time)) return false;
    if (process === 'nemesis') return true;
    if (!this.#accountForFields(fields)) return false;
    const { steps } = this;
    return f === 'txn' && steps.decode(this.#values, this.#values.id(value), false) === undefined;
  }

  /** Returns false if an ignored field contradicts the event, which the general reader reports. */
  #accountForFields(fields: JsonObject): boolean {
    const success = { f: 'txn', result: fields['value'] ?? null, isOutcomeStated: true, line: 0 };
    for (const name in fields) {
      const field = this.#names.indexOf(name);
      const isNew = field >= 0 && (this.#accounted & (1 << field)) === 0;
      if (isNew) this.#accounted |= 1 << field;
      const ours = this.#isEdn ? name : this.#aliases.canonicalName(name);
      if (ours !== undefined && ours !== 'index' && FIELD_CODE_BY_NAME.has(ours)) {
        this.ledger.markUsed(name, ours);
        continue;
      }
      // The general reader compares the sessions with the processes.
      if (isSessionName(name)) return false;
      this.ledger.markIgnored(
        name,
        fields[name],
        this.type === EVENT_TYPE_OK ? success : undefined,
      );
      if (isNew && guessFieldRole(name) !== undefined) this.#skippable[field] = new Set();
    }
    return !this.ledger.hasConflict;
  }

  #scanIgnoredField(field: number): boolean {
    const skippable = this.#skippable[field];
    if (skippable === undefined && this.#cursor.skipLongInteger()) return true;
    const id = this.#cursor.readScalar();
    if (id === UNSCANNED_VALUE_ID) return false;
    if (skippable === undefined || skippable.has(id)) return true;
    if (this.ledger.canSkipValue(this.#names[field] ?? '', this.#values.value(id), true))
      skippable.add(id);
    else this.#mayDenySuccess = true;
    return true;
  }

  #resetEventFields(): void {
    this.#mayDenySuccess = false;
    this.type = -1;
    this.process = NULL_VALUE_ID;
    this.isApplied = true;
    this.timeBillions = -1;
    this.timeRest = 0;
    this.steps.clear();
  }

  /** Registers a field name. Returns false if the field may change the meaning of the event. */
  #registerField(name: string): boolean {
    if (this.#names.includes(name)) return true;
    if (
      this.#isEdn ? FALLBACK_EDN_FIELD_NAMES.includes(name) : findSemanticField(name) !== undefined
    ) {
      return false;
    }
    if (this.#names.length < EVENT_FIELDS_MAX && /^[a-z][\w-]*$/i.test(name)) {
      this.#names.push(name);
      this.#fields.push(this.#cursor.encodeToken(name));
    }
    return true;
  }

  /** The parsers return an integer above 2^53 as a string of digits. */
  #parseEventTime(time: Json): boolean {
    if (time === null) return true;
    const digits = typeof time === 'number' || typeof time === 'string' ? String(time) : '';
    if (!/^\d{1,19}$/.test(digits)) return false;
    this.timeBillions = Number(digits.slice(0, -9));
    this.timeRest = Number(digits.slice(-9));
    return true;
  }

  #scanField(field: number): boolean {
    const cursor = this.#cursor;
    switch (field) {
      case TYPE:
        this.type = cursor.consumeOneOf(this.#types);
        return this.type >= 0;
      case PROCESS:
        this.process = cursor.readScalar();
        return this.process !== UNSCANNED_VALUE_ID;
      case F:
        return cursor.consumeToken(this.#txn);
      case VALUE:
        return cursor.consumeOpeningBracket(OPEN_LIST)
          ? this.#scanMicroOperations()
          : cursor.readScalar() === NULL_VALUE_ID;
      case TIME:
        if (!cursor.readLongInteger()) return false;
        this.timeBillions = cursor.billions;
        this.timeRest = cursor.rest;
        return true;
      case APPLIED: {
        const applied = cursor.readScalar();
        this.isApplied = applied === this.#true;
        return this.isApplied || applied === this.#false;
      }
      default:
        return this.#scanIgnoredField(field);
    }
  }

  #scanMicroOperations(): boolean {
    const cursor = this.#cursor;
    const { steps } = this;
    if (cursor.consumeClosingBracket(CLOSE_LIST)) return true;
    do {
      const end = scanShortSteps(cursor.bytes, this.#view, cursor.at, this.#syntax, steps);
      if (end > cursor.at) cursor.at = end;
      else if (!this.#scanMicroOperation()) return false;
      if (cursor.consumeClosingBracket(CLOSE_LIST)) return true;
    } while (cursor.consumeSeparator());
    return false;
  }

  #scanMicroOperation(): boolean {
    const cursor = this.#cursor;
    const { steps } = this;
    const verb = cursor.consumeOpeningBracket(OPEN_LIST) ? cursor.consumeOneOf(this.#verbs) : -1;
    if (verb < 0 || !cursor.consumeSeparator()) return false;
    const key = cursor.readScalar();
    if (key === UNSCANNED_VALUE_ID || !cursor.consumeSeparator()) return false;
    if (isRead(verb) && cursor.consumeOpeningBracket(OPEN_LIST)) {
      const offset = steps.elementsUsed;
      steps.elementsUsed = cursor.readElements(steps.elements, offset);
      if (steps.elementsUsed < 0) return false;
      steps.add(verb, key, offset, steps.elementsUsed - offset);
    } else {
      const value = cursor.readElement();
      if (value === UNSCANNED_VALUE_ID) return false;
      steps.add(verb, key, value, SCALAR_LENGTH_MARKER);
    }
    if (cursor.consumeClosingBracket(CLOSE_LIST)) return true;
    if (!isRead(verb) || !cursor.consumeSeparator() || !cursor.consumeToken(this.#rangeMark))
      return false;
    steps.markRangeRead();
    return cursor.consumeClosingBracket(CLOSE_LIST);
  }
}
