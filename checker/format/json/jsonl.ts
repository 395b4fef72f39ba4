import type { EventType, HistoryEvent, Json } from '../../history/history.ts';
import { formatValue } from '../entries.ts';
import {
  NESTING_DEPTH_MAX,
  exceedsDepth,
  isExactAsDouble,
  LONG_NUMBER_PATTERN,
  parseKeepingNumberText,
} from './json-value.ts';
import type { JsonObject } from '../../history/json.ts';

/** The line length limit, which bounds a reader's buffer. No real event is this large. */
export const LINE_BYTES_MAX: number = 8 * 1024 * 1024;

const NEWLINE = 0x0a;

/** A line that is not a valid event. */
export interface LineError {
  /** 1-based. */
  readonly line: number;
  /** A one-line description of the actual and the expected input. */
  readonly message: string;
}

export interface Lines {
  /** The events of the lines that this call completed, including those before an error. */
  readonly events: readonly HistoryEvent[];
  /** The first malformed line. No more input may be pushed after it. */
  readonly error?: LineError;
}

/** The incomplete last line of a chunk: the first `length` of `bytes`. */
export class PartialLine {
  bytes: Uint8Array = new Uint8Array(1024);
  length = 0;

  append(chunk: Uint8Array): void {
    const length = this.length + chunk.length;
    // One byte stays free for a newline.
    if (length >= this.bytes.length) {
      const grown = new Uint8Array(2 * length + 1);
      grown.set(this.bytes.subarray(0, this.length));
      this.bytes = grown;
    }
    this.bytes.set(chunk, this.length);
    this.length = length;
  }

  /** Empties the line and returns its length. The bytes stay valid until the next `append`. */
  takeLengthAndReset(): number {
    const { length } = this;
    this.length = 0;
    return length;
  }
}

/** A linear-time streaming parser for `history.jsonl` that buffers at most one line. */
export class JsonlReader {
  readonly #decoder = new TextDecoder('utf-8', { fatal: true });
  readonly #partial = new PartialLine();
  #line = 1;
  readonly #inspect: ((fields: JsonObject) => undefined) | undefined;

  /** @param onEvent - receives all fields of each event, including those that the reader drops */
  constructor(onEvent?: (fields: JsonObject, line: number) => void) {
    this.#inspect =
      onEvent &&
      ((fields) => {
        onEvent(fields, this.#line);
      });
  }

  /** Parses a chunk, which the caller may then reuse. */
  push(chunk: Uint8Array): Lines {
    const events: HistoryEvent[] = [];
    let start = 0;
    for (;;) {
      const end = chunk.indexOf(NEWLINE, start);
      const segment = chunk.subarray(start, end < 0 ? chunk.length : end);
      if (this.#partial.length + segment.length > LINE_BYTES_MAX) {
        const message = `the line is longer than ${LINE_BYTES_MAX} bytes, expected one event`;
        return { events, error: { line: this.#line, message } };
      }
      if (end < 0) {
        this.#partial.append(segment);
        return { events };
      }
      const parsed = parseLine(this.#decoder, this.#completePartialLine(segment), this.#inspect);
      if (typeof parsed === 'string')
        return { events, error: { line: this.#line, message: parsed } };
      if (parsed !== undefined) events.push(parsed);
      this.#line++;
      start = end + 1;
    }
  }

  /** Ends the input. An unterminated last line is `torn`: used if complete, never an error. */
  end(): Lines & { readonly torn: boolean } {
    if (this.#partial.length === 0) return { events: [], torn: false };
    const parsed = parseLine(
      this.#decoder,
      this.#completePartialLine(new Uint8Array(0)),
      this.#inspect,
    );
    return { events: typeof parsed === 'object' ? [parsed] : [], torn: parsed !== undefined };
  }

  #completePartialLine(segment: Uint8Array): Uint8Array {
    if (this.#partial.length === 0) return segment;
    this.#partial.append(segment);
    return this.#partial.bytes.subarray(0, this.#partial.takeLengthAndReset());
  }
}

/** The events of a history, or its first malformed line. `torn` marks an unterminated last line. */
export type JsonlResult =
  | { readonly ok: true; readonly events: readonly HistoryEvent[]; readonly torn: boolean }
  | { readonly ok: false; readonly error: LineError };

/** Reads a whole history in Gong's JSON lines format. Pass the events to `pair` next. */
export async function readJsonl(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): Promise<JsonlResult> {
  const reader = new JsonlReader();
  const events: HistoryEvent[] = [];
  for await (const chunk of chunks) {
    const lines = reader.push(chunk);
    if (lines.error !== undefined) return { ok: false, error: lines.error };
    for (const event of lines.events) events.push(event);
  }
  const last = reader.end();
  events.push(...last.events);
  return { ok: true, events, torn: last.torn };
}

/** Serializes an event as one line of Gong's JSON lines format, including the newline. */
export function writeJsonlLine(event: HistoryEvent): string {
  const { index, time, type, process, f, key, value, node } = event;
  const { intended, applied, error, servedBy, isRedirected, term, appliedIndex } = event;
  // JSON.stringify omits undefined fields.
  const ordered = { index, time, type, process, f, key, value, node, intended };
  return `${JSON.stringify({ ...ordered, applied, error, servedBy, isRedirected, term, appliedIndex })}\n`;
}

/**
 * Parses one line without its newline.
 *
 * @param decoder - a fatal UTF-8 decoder, which also skips a byte-order mark
 * @param objection - an additional check of a well-formed event
 * @returns the event, an error message, or undefined for a blank line
 */
export function parseLine(
  decoder: TextDecoder,
  bytes: Uint8Array,
  objection?: (fields: { readonly [name: string]: Json }) => string | undefined,
): HistoryEvent | string | undefined {
  let text: string;
  try {
    text = decoder.decode(bytes);
  } catch {
    return 'the line is not UTF-8';
  }
  if (text.trim() === '') return undefined;
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (cause) {
    return `the line is not valid JSON: ${cause instanceof Error ? cause.message : String(cause)}`;
  }
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    return 'expected an object {"index":…,"time":…,"type":…,"process":…,"f":…,"value":…}';
  }
  const fields = value as Readonly<Record<string, Json | undefined>>;
  // Deep nesting would overflow the stack of the functions that traverse the value.
  // Each level takes two brackets.
  if (text.length > 2 * NESTING_DEPTH_MAX && exceedsDepth(fields as Json, NESTING_DEPTH_MAX + 1)) {
    return `values are nested more than ${NESTING_DEPTH_MAX} levels deep`;
  }
  const inexact = LONG_NUMBER_PATTERN.test(text) ? findInexactNumber(text, value) : undefined;
  if (inexact !== undefined) {
    const number = inexact.length > 40 ? `${inexact.slice(0, 39)}…` : inexact;
    return `the number ${number} is too large or too precise for a double; write it as a string`;
  }
  const event = toEvent(fields);
  return typeof event === 'string' ? event : (objection?.(value as Record<string, Json>) ?? event);
}

/**
 * Finds a number that a double cannot represent. Two such values could compare equal, which could
 * hide a violation or duplicate a set element. The event's own times are exempt, because they are
 * not compared, but a `time` member inside a value is not.
 */
function findInexactNumber(text: string, event: object): string | undefined {
  const search = (rounded: unknown, exact: unknown): string | undefined => {
    if (typeof rounded === 'number' && typeof exact === 'string') return exact;
    if (typeof rounded !== 'object' || rounded === null) return undefined;
    for (const [name, member] of Object.entries(rounded)) {
      if (rounded === event && (name === 'time' || name === 'intended')) continue;
      const found = search(member, (exact as Readonly<Record<string, unknown>>)[name]);
      if (found !== undefined) return found;
    }
    return undefined;
  };
  return search(event, parseKeepingNumberText(text, isExactAsDouble));
}

/** Validates an event's fields and drops unknown ones. Returns the event or an error message. */
export function toEvent(fields: Readonly<Record<string, Json | undefined>>): HistoryEvent | string {
  const { index, time, type, process, f, key, value, node } = fields as RawEventFields;
  const { intended, applied, error, servedBy, isRedirected, term, appliedIndex } =
    fields as RawEventFields;
  const wrong = (field: string, expected: string): string =>
    `"${field}" is ${formatValue(fields[field])}, ${expected}`;
  if (!isInteger(index) || index < 0) return wrong('index', 'expected a non-negative integer');
  if (typeof time !== 'number') return wrong('time', 'expected a number of nanoseconds');
  if (!isEventType(type)) return wrong('type', 'expected invoke, ok, fail or info');
  if (process !== 'nemesis' && !isInteger(process))
    return wrong('process', 'expected an integer or "nemesis"');
  if (typeof f !== 'string') return wrong('f', 'expected a string');
  if (value === undefined) return wrong('value', 'expected a JSON value (null for none)');
  if (!isUndefinedOrOfType(key, 'string')) return wrong('key', 'expected a string if present');
  if (!isUndefinedOrOfType(node, 'string')) return wrong('node', 'expected a string if present');
  if (!isUndefinedOrOfType(intended, 'number'))
    return wrong('intended', 'expected a number if present');
  if (!isUndefinedOrOfType(applied, 'boolean'))
    return wrong('applied', 'expected true or false if present');
  if (!isUndefinedOrOfType(error, 'string')) return wrong('error', 'expected a string if present');
  if (!isUndefinedOrOfType(servedBy, 'string'))
    return wrong('servedBy', 'expected a string if present');
  if (!isUndefinedOrOfType(isRedirected, 'boolean'))
    return wrong('isRedirected', 'expected true or false if present');
  if (!isUndefinedOrOfType(term, 'number')) return wrong('term', 'expected a number if present');
  if (!isUndefinedOrOfType(appliedIndex, 'number'))
    return wrong('appliedIndex', 'expected a number if present');
  // Assignment is several times faster than object spread, and live checking creates tens of
  // thousands of events per second.
  const event: Writable<HistoryEvent> = { index, time, type, process, f, value };
  if (key !== undefined) event.key = key;
  if (node !== undefined) event.node = node;
  if (intended !== undefined) event.intended = intended;
  if (applied !== undefined) event.applied = applied;
  if (error !== undefined) event.error = error;
  if (servedBy !== undefined) event.servedBy = servedBy;
  if (isRedirected !== undefined) event.isRedirected = isRedirected;
  if (term !== undefined) event.term = term;
  if (appliedIndex !== undefined) event.appliedIndex = appliedIndex;
  return event;
}

type Writable<T> = { -readonly [K in keyof T]: T[K] };

type RawEventFields = Readonly<Partial<Record<keyof HistoryEvent, Json>>>;

interface TypeByTypeofName {
  readonly string: string;
  readonly number: number;
  readonly boolean: boolean;
}

function isUndefinedOrOfType<T extends keyof TypeByTypeofName>(
  value: Json | undefined,
  type: T,
): value is TypeByTypeofName[T] | undefined {
  return value === undefined || typeof value === type;
}

function isInteger(value: Json | undefined): value is number {
  return Number.isSafeInteger(value);
}

function isEventType(value: Json | undefined): value is EventType {
  return value === 'invoke' || value === 'ok' || value === 'fail' || value === 'info';
}
