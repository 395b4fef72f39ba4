import { ACCEPTED, type ColumnPairing, type PairingResult } from '../../history/column-pairing.ts';
import { IntegerColumn } from '../../history/growable-columns.ts';
import type { Json } from '../../history/history.ts';
import { NO_KEY_OR_NODE } from '../../history/table.ts';
import { NULL_VALUE_ID, type Values } from '../../history/values.ts';
import { parseNameCell, parseCellValue } from './cells.ts';
import type { TableLayout } from './csv-reader.ts';
import type { FieldName } from '../field-names.ts';
import type { CsvPipeline } from '../formats.ts';
import { NULLARY_FUNCTIONS, CONDITIONAL_FUNCTIONS, READ_FUNCTIONS } from '../functions.ts';
import { lacksEndTime } from '../timestamps.ts';
import { NEEDS_GENERAL_PARSER } from '../json/json-bytes.ts';
import { parseProcessName } from '../entry-fields.ts';
import { FastPathTimestampParser, decodeAsciiRange } from './fast-path-times.ts';
import { RowCellLocator } from './row-cells.ts';
import { parseBoolean } from './booleans.ts';
import { SideColumns } from './side-columns.ts';
import { statesSuccess } from '../event-type-aliases.ts';
import type { ObservedEntry } from '../entry-observer.ts';

const ASCII_MINUS = 0x2d;
const ASCII_ZERO = 0x30;
/** Marks a cell that only the general reader can interpret. It is larger than any id. */
const NEEDS_GENERAL_READER = 0x7fff_ffff;
const NOT_CACHED = 0x7fff_fffe;
/** Integers up to this length are exact. Longer ones go to the general reader. */
const EXACT_DIGITS_MAX = 15;

const EVENT_TYPE_NAMES: readonly (Json | undefined)[] = ['invoke', 'ok', 'fail', 'info'];
const [INVOKE, OK, FAIL, INFO] = [0, 1, 2, 3];
/** A type such as `return`, which counts as `ok` unless another cell says otherwise. */
const RETURNED = 4;

interface OperationFunctionTraits {
  readonly name: string;
  /** The string id of the name. */
  readonly id: number;
  readonly isRead: boolean;
  /** Whether the function takes no argument and returns its value in the response. */
  readonly isNullary: boolean;
  /** Whether a boolean response may indicate if the operation was applied. */
  readonly isConditional: boolean;
}

/**
 * The fast path for CSV rows with simple cells. It asks the general reader once for the meaning of
 * each distinct name, and accepts a row only if the general reader would give the same result.
 */
export class FastPathRowParser {
  readonly #pipeline: CsvPipeline;
  readonly #pairing: ColumnPairing;
  readonly #isNilKnown: boolean;
  readonly #values: Values;
  readonly #cells: RowCellLocator;
  readonly #times: FastPathTimestampParser;
  readonly #columns: ReturnType<typeof findColumnIndexes>;
  readonly #functions: OperationFunctionTraits[] = [];
  /** Maps cells to indexes into `#functions`. */
  readonly #f: CellCache;
  /** Maps cells to indexes into `EVENT_TYPE_NAMES`. */
  readonly #type: CellCache;
  readonly #key: CellCache;
  readonly #value: CellCache;
  readonly #name: CellCache;
  /** Maps cells to the value id of the process's number or name. */
  readonly #process: CellCache;
  /** Caches process numbers by name id. Cleared when a process is retired. */
  readonly #processes = new Map<number, number>();
  readonly #booleans: readonly number[];
  readonly #side: SideColumns;
  /** Gives 1 for a cell that is true. */
  readonly #isTrue: CellCache;
  /** The ids of the results that the mapping declares to be failures. */
  readonly #failures: readonly number[];

  /** @param isNilKnown - whether a read of nil means that the key was absent */
  constructor(
    layout: TableLayout,
    pipeline: CsvPipeline,
    pairing: ColumnPairing,
    isNilKnown: boolean,
  ) {
    const { separator, columns, decimal } = layout;
    const { operations, table } = pipeline;
    this.#pipeline = pipeline;
    this.#pairing = pairing;
    this.#isNilKnown = isNilKnown;
    this.#cells = new RowCellLocator(separator, columns.length);
    this.#times = new FastPathTimestampParser(operations.instants, decimal);
    this.#columns = findColumnIndexes(columns);
    const values = this.#columns.start < 0 ? pairing.values : operations.intervals.values;
    this.#values = values;
    this.#booleans = [values.boolean(false), values.boolean(true)];
    const named = (meaningOf: (name: string) => number): CellCache =>
      new CellCache(values, (text) => {
        const name = parseNameCell(text);
        return name === undefined ? NULL_VALUE_ID : meaningOf(name);
      });
    this.#f = named((name) => this.#registerFunction(operations.translateNames({ f: name })['f']));
    this.#type = named((name) => {
      const type = EVENT_TYPE_NAMES.indexOf(operations.translateNames({ type: name })['type']);
      if (type === OK && !statesSuccess(name)) return RETURNED;
      return type < 0 ? NEEDS_GENERAL_READER : type;
    });
    this.#key = named((name) => values.id(operations.keys.assignUniqueKeyName(name)));
    this.#name = named((name) => values.id(name));
    this.#process = named((name) => values.id(parseProcessName(name)));
    this.#side = new SideColumns(layout, this.#cells, operations);
    this.#isTrue = named((name) => Number(parseBoolean(name) === true));
    this.#failures = operations.failureResults.map((word) => values.id(word));
    this.#value = new CellCache(values, (text) => {
      const value = parseCellValue(text, decimal);
      table.spellings.observe(text, value, decimal);
      return values.id(value);
    });
  }

  /** Parses one row. Returns the start of the next, or UNKNOWN without side effects. */
  parseRow(bytes: Uint8Array, start: number): number {
    const next = this.#cells.locateCells(bytes, start);
    if (next === NEEDS_GENERAL_PARSER || !this.#isCellEmpty(this.#columns.applied))
      return NEEDS_GENERAL_PARSER;
    if (!this.#isCellEmpty(this.#columns.isRedirected)) return NEEDS_GENERAL_PARSER;
    if (this.#side.hasFirstValue(bytes)) return NEEDS_GENERAL_PARSER;
    const f = this.#functions[this.#lookUpCell(this.#f, this.#columns.f, bytes)];
    const recorded = this.#lookUpCell(this.#type, this.#columns.type, bytes);
    const type = recorded === RETURNED ? OK : recorded;
    if (f === undefined || this.#needsJoining(f, type, bytes)) return NEEDS_GENERAL_PARSER;
    if (
      (type === OK || type === NULL_VALUE_ID) &&
      (this.#side.mayDenySuccess(bytes, recorded === OK) ||
        (f.name === 'cas' && this.#pipeline.operations.ledger.isWatchingCas))
    )
      return NEEDS_GENERAL_PARSER;
    if (this.#lacksOutcome(f, recorded, bytes)) return NEEDS_GENERAL_PARSER;
    const { observer, line } = this.#pipeline.reader;
    if (observer !== undefined && (type === FAIL || type === INFO)) return NEEDS_GENERAL_PARSER;
    const isTaken =
      this.#columns.start < 0
        ? this.#readEventRow(bytes, f, type)
        : this.#readIntervalRow(bytes, f, type);
    if (!isTaken) return NEEDS_GENERAL_PARSER;
    observer?.observe(this.#summarizeRow(bytes), line);
    return next;
  }

  /** Decodes the cells that an `EntryObserver` needs. */
  #summarizeRow(bytes: Uint8Array): ObservedEntry {
    const { process, type, f } = this.#columns;
    const nameIn = (column: number) =>
      this.#values.value(this.#lookUpCell(this.#name, column, bytes));
    return { process: nameIn(process), type: nameIn(type), f: nameIn(f) };
  }

  #lacksOutcome({ name }: OperationFunctionTraits, type: number, bytes: Uint8Array): boolean {
    const { start, success, outcome } = this.#columns;
    return (
      type === (start < 0 ? RETURNED : NULL_VALUE_ID) &&
      this.#pipeline.operations.joiner.expectsOutcome(name) &&
      this.#lookUpCell(this.#isTrue, success, bytes) === NULL_VALUE_ID &&
      this.#lookUpCell(this.#isTrue, outcome, bytes) === NULL_VALUE_ID
    );
  }

  #needsJoining(
    { name, isNullary }: OperationFunctionTraits,
    type: number,
    bytes: Uint8Array,
  ): boolean {
    const { hasFieldsToJoin, joiner } = this.#pipeline.operations;
    if (!hasFieldsToJoin || (isNullary && type === INVOKE)) return false;
    const { value, input, output, found, absent } = this.#columns;
    const hasValue =
      this.#cellValueId(value, bytes) !== NULL_VALUE_ID ||
      this.#cellValueId(isNullary ? output : input, bytes) !== NULL_VALUE_ID;
    const isFound =
      isNullary && hasValue && absent < 0 && this.#lookUpCell(this.#isTrue, found, bytes) === 1;
    return !isFound && joiner.concerns(name, hasValue);
  }

  #readIntervalRow(bytes: Uint8Array, f: OperationFunctionTraits, type: number): boolean {
    const { operations, reader } = this.#pipeline;
    const columns = this.#columns;
    if (operations.hasEvents) return false;
    if (type === NEEDS_GENERAL_READER || type === INVOKE || !this.#readTime(columns.start, bytes))
      return false;
    const { whole: start, rest: startRest } = this.#times;
    let end = Infinity;
    let endRest = 0;
    if (type !== INFO) {
      if (!this.#readTime(columns.end, bytes)) return false;
      ({ whole: end, rest: endRest } = this.#times);
      if (end < start || (end === start && endRest < startRest)) return false;
      // A placeholder end time makes the outcome indeterminate.
      if (type === NULL_VALUE_ID && lacksEndTime(undefined, this.#cellText(columns.end, bytes)))
        return false;
    }
    const key = this.#lookUpCell(this.#key, columns.key, bytes);
    const value = this.#cellValueId(columns.value, bytes);
    const input = this.#cellValueId(columns.input, bytes);
    const answer = this.#cellValueId(columns.output, bytes);
    const output = answer === NULL_VALUE_ID ? value : answer;
    const isOk = type === OK || type === NULL_VALUE_ID;
    if (
      isOk &&
      (this.#isAmbiguousResult(f, output) || (f.isConditional && answer !== NULL_VALUE_ID))
    )
      return false;
    operations.intervals.addFastPath({
      start,
      startRest,
      end,
      endRest,
      outcome: isOk ? 0 : type === FAIL ? 1 : 2,
      process: this.#processValueId(bytes),
      f: f.id,
      key,
      input: input === NULL_VALUE_ID && !f.isNullary ? value : input,
      output,
      node: this.#lookUpCell(this.#name, columns.node, bytes),
      servedBy: this.#lookUpCell(this.#name, columns.servedBy, bytes),
      line: reader.line,
    });
    operations.counts.countInvocation(key !== NULL_VALUE_ID);
    if (isOk && answer !== NULL_VALUE_ID && !f.isNullary) operations.counts.countOutput(f.name);
    operations.hasTimes = true;
    reader.skipLine(false);
    return true;
  }

  #readEventRow(bytes: Uint8Array, its: OperationFunctionTraits, type: number): boolean {
    const { operations, reader } = this.#pipeline;
    const pairing = this.#pairing;
    const columns = this.#columns;
    if (type === NEEDS_GENERAL_READER || type === NULL_VALUE_ID) return false;
    const hasTime = columns.time >= 0;
    if (hasTime && !this.#readTime(columns.time, bytes)) return false;
    const time = hasTime ? operations.instants.toNs(this.#times) : pairing.position;
    // The general reader remarks on the spelling of a number even in a cell that it does not use.
    const common = this.#cellValueId(columns.value, bytes);
    const input = this.#cellValueId(columns.input, bytes);
    const output = this.#cellValueId(columns.output, bytes);
    const own = type === INVOKE ? input : type === OK ? output : NULL_VALUE_ID;
    const value = own === NULL_VALUE_ID ? common : own;
    // The argument of a read may reveal the shape of the history.
    if (type === INVOKE && its.isRead && value < NULL_VALUE_ID) return false;
    if (
      type === OK &&
      (this.#isAmbiguousResult(its, value) || (its.isConditional && own !== NULL_VALUE_ID))
    )
      return false;
    const process = this.#processNumber(bytes);
    if (process === NEEDS_GENERAL_READER) return false;
    const named = this.#lookUpCell(this.#key, columns.key, bytes);
    const key = named === NULL_VALUE_ID ? NO_KEY_OR_NODE : pairing.internKeyName(named);
    const f = pairing.internFunctionName(its.id);
    let step: PairingResult;
    if (type === INVOKE) {
      const node = this.#nodeNumber(columns.node, bytes);
      step = pairing.addInvokeEvent(
        process,
        f,
        key,
        its.isRead ? NULL_VALUE_ID : value,
        node,
        time,
      );
    } else if (type === OK) {
      const servedBy = this.#nodeNumber(columns.servedBy, bytes);
      step = pairing.ok(process, f, key, value, 1, servedBy, time);
    } else {
      step =
        type === FAIL
          ? pairing.fail(process, f, key, value)
          : pairing.addInfoEvent(process, f, key, value);
    }
    if (step !== ACCEPTED) return false;
    if (type === INVOKE) operations.counts.countInvocation(key !== NO_KEY_OR_NODE);
    if (type === OK && own !== NULL_VALUE_ID && !its.isNullary)
      operations.counts.countOutput(its.name);
    if (type === INFO) {
      operations.processes.markProcessCrashed(process);
      this.#processes.clear();
    }
    operations.hasEvents = true;
    operations.hasTimes ||= hasTime;
    reader.skipLine();
    return true;
  }

  #isAmbiguousResult({ isRead, isConditional }: OperationFunctionTraits, answer: number): boolean {
    const isNil =
      isRead && answer === NULL_VALUE_ID && !(this.#isNilKnown && this.#columns.value >= 0);
    if (this.#failures.length > 0 && this.#failures.includes(answer)) return true;
    return isNil || (isConditional && this.#booleans.includes(answer));
  }

  #registerFunction(name: Json | undefined): number {
    if (typeof name !== 'string') return NEEDS_GENERAL_READER;
    return (
      this.#functions.push({
        name,
        id: this.#values.id(name),
        isRead: READ_FUNCTIONS.includes(name),
        isNullary: NULLARY_FUNCTIONS.includes(name),
        isConditional: CONDITIONAL_FUNCTIONS.includes(name),
      }) - 1
    );
  }

  #isCellEmpty(column: number): boolean {
    return column < 0 || this.#cells.begins[column] === this.#cells.ends[column];
  }

  /** Returns NULL for an empty cell or a missing column. */
  #lookUpCell(meanings: CellCache, column: number, bytes: Uint8Array): number {
    if (this.#isCellEmpty(column)) return NULL_VALUE_ID;
    const { begins, ends } = this.#cells;
    return meanings.interpretCellCached(bytes, begins[column] as number, ends[column] as number);
  }

  #cellText(column: number, bytes: Uint8Array): string {
    const { begins, ends } = this.#cells;
    return decodeAsciiRange(bytes, begins[column] as number, ends[column] as number);
  }

  #readTime(column: number, bytes: Uint8Array): boolean {
    if (this.#isCellEmpty(column)) return false;
    const { begins, ends } = this.#cells;
    return this.#times.parseTimestamp(bytes, begins[column] as number, ends[column] as number);
  }

  /** Returns the value id of a cell, with shortcuts for integers and names such as `x12`. */
  #cellValueId(column: number, bytes: Uint8Array): number {
    if (this.#isCellEmpty(column)) return NULL_VALUE_ID;
    const begin = this.#cells.begins[column] as number;
    const end = this.#cells.ends[column] as number;
    const integer = parseIntegerAt(bytes, begin, end);
    if (integer !== NEEDS_GENERAL_READER) return this.#values.number(integer);
    return isWordWithDigit(bytes, begin, end)
      ? this.#values.ascii(bytes, begin, end)
      : this.#value.interpretCellCached(bytes, begin, end);
  }

  #processValueId(bytes: Uint8Array): number {
    const { process } = this.#columns;
    if (this.#isCellEmpty(process)) return NULL_VALUE_ID;
    const { begins, ends } = this.#cells;
    const integer = parseIntegerAt(bytes, begins[process] as number, ends[process] as number);
    return integer === NEEDS_GENERAL_READER
      ? this.#lookUpCell(this.#process, process, bytes)
      : this.#values.number(integer);
  }

  /** Returns the process number, or NEEDS_GENERAL_READER for an empty cell or the nemesis. */
  #processNumber(bytes: Uint8Array): number {
    const name = this.#processValueId(bytes);
    const { processes } = this.#pipeline.operations;
    if (name >= 0) return processes.assignProcessNumber(name);
    const known = this.#processes.get(name);
    if (known !== undefined) return known;
    const its = this.#values.value(name);
    if (its === null || its === 'nemesis') return NEEDS_GENERAL_READER;
    const number = processes.assignProcessNumber(its);
    this.#processes.set(name, number);
    return number;
  }

  #nodeNumber(column: number, bytes: Uint8Array): number {
    const name = this.#lookUpCell(this.#name, column, bytes);
    return name === NULL_VALUE_ID ? NO_KEY_OR_NODE : this.#pairing.internNodeName(name);
  }
}

/** Returns the index of each relevant column, or -1 if it is missing. */
function findColumnIndexes(columns: TableLayout['columns']) {
  const at = (name: FieldName): number => columns.indexOf(name);
  return {
    process: at('process'),
    type: at('type'),
    f: at('f'),
    key: at('key'),
    value: at('value'),
    time: at('time'),
    start: at('start'),
    end: at('end'),
    input: at('input'),
    output: at('output'),
    applied: at('applied'),
    success: at('success'),
    outcome: at('outcome'),
    found: at('found'),
    absent: at('absent'),
    node: at('node'),
    servedBy: at('servedBy'),
    isRedirected: at('isRedirected'),
  };
}

/** Parses a short JSON integer. Returns NEEDS_GENERAL_READER for anything else. */
function parseIntegerAt(bytes: Uint8Array, begin: number, end: number): number {
  const first = bytes[begin] === ASCII_MINUS ? begin + 1 : begin;
  const digits = end - first;
  if (digits < 1 || digits > EXACT_DIGITS_MAX) return NEEDS_GENERAL_READER;
  if (bytes[first] === ASCII_ZERO && (digits > 1 || first > begin)) return NEEDS_GENERAL_READER;
  let number = 0;
  for (let at = first; at < end; at++) {
    const digit = (bytes[at] as number) - ASCII_ZERO;
    if (digit >>> 0 > 9) return NEEDS_GENERAL_READER;
    number = 10 * number + digit;
  }
  return first === begin ? number : -number;
}

/** Whether a cell starts with a letter and contains a digit, which only a string can. */
function isWordWithDigit(bytes: Uint8Array, begin: number, end: number): boolean {
  const letter = ((bytes[begin] as number) | 0x20) - 0x61;
  if (letter >>> 0 > 25) return false;
  for (let at = begin + 1; at < end; at++) {
    if (((bytes[at] as number) - ASCII_ZERO) >>> 0 <= 9) return true;
  }
  return false;
}

/** Caches the interpretation of each distinct cell text in a column. */
class CellCache {
  readonly #values: Values;
  readonly #interpret: (text: string) => number;
  /** Indexed by -2 - id, where id is the string id of the text. */
  readonly #known = new IntegerColumn(NOT_CACHED);

  /** @param interpret - returns an id, or NEEDS_GENERAL_READER */
  constructor(values: Values, interpret: (text: string) => number) {
    this.#values = values;
    this.#interpret = interpret;
  }

  /** @param end - exclusive; all bytes are ASCII */
  interpretCellCached(bytes: Uint8Array, begin: number, end: number): number {
    const text = this.#values.ascii(bytes, begin, end);
    const known = this.#known.get(-2 - text);
    if (known !== NOT_CACHED) return known;
    const meaning = this.#interpret(this.#values.value(text) as string);
    this.#known.set(-2 - text, meaning);
    return meaning;
  }
}
