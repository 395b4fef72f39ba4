import { requireBytes } from '../../assert.ts';
import { ColumnPairing, ACCEPTED, type ColumnHistory } from '../../history/column-pairing.ts';
import type { HistoryError } from '../../history/history-error.ts';
import type { JsonObject } from '../../history/json.ts';
import { NEEDS_GENERAL_PARSER } from './json-bytes.ts';
import {
  FIELD_FUNCTION,
  EVENT_TYPE_FAIL,
  EVENT_TYPE_OK,
  INDEX_FIELD_CODE,
  FIELD_CODE_BY_NAME,
  FIELD_PRESENCE_MASK,
  FIELD_PROCESS,
  FIELD_TIME,
  FIELD_TYPE,
  FIELD_VALUE,
} from './json-fields.ts';
import { addScannedEvent, LineScanner } from './json-line.ts';
import { LINE_BYTES_MAX, parseLine, PartialLine, type LineError } from './jsonl.ts';
import { unknownFieldBit, UnknownFieldNames } from './unknown-field-names.ts';
import { findIgnoredSemanticField, isMeaningChangingField } from '../strict-jsonl.ts';
import { FieldLedger } from '../fields/ledger.ts';
import type { EntryObserver } from '../entry-observer.ts';

/** A malformed line, or an event that is inconsistent with the earlier events. */
export type ScanError =
  | ({ readonly type: 'line' } & LineError)
  | ({ readonly type: 'history' } & HistoryError);

/** Options of `HistoryScanner` and `openColumns`. */
export interface ScanOptions {
  /** Allocates the columns in shared memory, for worker threads. Defaults to false. */
  readonly isShared?: boolean;
  /** The approximate input size, used to preallocate the columns. Defaults to 0. */
  readonly bytesExpected?: number;
  /** Refuses an event with an unknown field that may change the operation. Default false. */
  readonly refusesAliases?: boolean;
  /** @internal Only for `openColumns`, which then reads Gong's format like that of other tools. */
  readonly observer?: EntryObserver | undefined;
}

/** The result of `HistoryScanner`: a history in columns. */
export interface ScannedHistory extends ColumnHistory {
  /** Whether the last line lacked a newline, as after a crash of its writer. */
  readonly torn: boolean;
  /** The line of each event, from 1. Absent if no blank line precedes an event. */
  readonly lines?: Int32Array | undefined;
}

/** The scanned history, or the first error in the input. */
export type ScanResult =
  | { readonly ok: true; readonly history: ScannedHistory }
  | { readonly ok: false; readonly error: ScanError };

const NEWLINE = 0x0a;
/** A shorter blank line counts as this long, which allows 32,768 of them in sequence. */
const BLANK_LINE_COST_BYTES_MIN = 256;

/** The size of two short lines. Overestimating is free, because untouched pages use no memory. */
export const BYTES_PER_OP_ESTIMATE = 128;

const REQUIRED_FIELDS_MASK =
  (INDEX_FIELD_CODE | FIELD_TIME | FIELD_TYPE | FIELD_PROCESS | FIELD_FUNCTION | FIELD_VALUE) &
  0xffff;

/**
 * A streaming parser from `history.jsonl` to columns, without an object per event. Use it for large
 * histories. Chunks may end anywhere.
 *
 * Typical lines take a byte-level fast path. All others, including invalid ones, go to the general
 * parser, so results and errors equal those of `JsonlReader` and `Pairing`.
 */
export class HistoryScanner {
  /** Filled only with the option `refusesAliases`. */
  readonly ledger: FieldLedger = new FieldLedger();
  readonly #pairing: ColumnPairing;
  readonly #scanner: LineScanner;
  readonly #decoder = new TextDecoder('utf-8', { fatal: true });
  readonly #partial = new PartialLine();
  readonly #others = new UnknownFieldNames();
  readonly #objection: ((fields: JsonObject) => string | undefined) | undefined;
  /** Whether the last line was a complete event with an alias. Such a line is not torn. */
  #isRefused = false;
  /** Bits of `LineScanner.names` for fields that need no check by `#objection`. */
  #harmless = 0;
  /** For each blank line, the position of the next event. */
  readonly #blanks: number[] = [];
  /** The size of the latest sequence of blank lines. */
  #blankBytes = 0;

  constructor(options: ScanOptions = {}) {
    const { isShared = false, bytesExpected = 0, refusesAliases = false } = options;
    this.#pairing = new ColumnPairing(isShared, bytesExpected / BYTES_PER_OP_ESTIMATE);
    this.#scanner = new LineScanner(this.#pairing.values, this.#others, true);
    this.#objection = refusesAliases ? (fields) => this.#rejectFieldAlias(fields) : undefined;
  }

  /** Parses a chunk, which the caller may then reuse. Returns the first error, which is final. */
  push(chunk: Uint8Array): ScanError | undefined {
    requireBytes(chunk);
    const last = chunk.lastIndexOf(NEWLINE);
    if (last < 0) return this.#bufferPartialLine(chunk);
    let at = 0;
    if (this.#partial.length > 0) {
      at = chunk.indexOf(NEWLINE) + 1;
      const error = this.#bufferPartialLine(chunk.subarray(0, at - 1)) ?? this.#flushPartialLine();
      if (error !== undefined) return error;
    }
    const error = this.#parseCompleteLines(chunk, at, last + 1);
    return error ?? this.#bufferPartialLine(chunk.subarray(last + 1));
  }

  /** Ends the input. An unterminated last line is `torn`: used if complete, never malformed. */
  finish(): ScanResult {
    const blanks = this.#blanks.length;
    const hasRest = this.#partial.length > 0;
    const error = hasRest ? this.#flushPartialLine() : undefined;
    if (error?.type === 'history' || (error !== undefined && this.#isRefused))
      return { ok: false, error };
    const history = { ...this.#pairing.finish(), torn: hasRest && this.#blanks.length === blanks };
    if ((this.#blanks[0] ?? Infinity) >= history.events) return { ok: true, history };
    return { ok: true, history: { ...history, lines: this.#eventLineNumbers(history.events) } };
  }

  /** The position of each `info`, by the position of its invocation. */
  get infoPositions(): ReadonlyMap<number, number> {
    return this.#pairing.infoPositions;
  }

  #eventLineNumbers(events: number): Int32Array {
    const lines = new Int32Array(events);
    let blanks = 0;
    for (let position = 0; position < events; position++) {
      while (this.#blanks[blanks] === position) blanks++;
      lines[position] = position + blanks + 1;
    }
    return lines;
  }

  readonly #lineOf = (position: number): number =>
    position + 1 + this.#blanks.findLastIndex((next) => next <= position) + 1;

  #bufferPartialLine(chunk: Uint8Array): ScanError | undefined {
    if (this.#partial.length + chunk.length > LINE_BYTES_MAX) return this.#lineTooLongError();
    this.#partial.append(chunk);
    return undefined;
  }

  #flushPartialLine(): ScanError | undefined {
    const length = this.#partial.takeLengthAndReset();
    this.#partial.bytes[length] = NEWLINE;
    return this.#parseCompleteLines(this.#partial.bytes, 0, length + 1);
  }

  /** Parses complete lines. `end` must follow a newline, which stops the scanner. */
  #parseCompleteLines(bytes: Uint8Array, start: number, end: number): ScanError | undefined {
    let at = start;
    while (at < end) {
      const next = this.#parseLineFastPath(bytes, at);
      if (next !== NEEDS_GENERAL_PARSER) {
        at = next;
        continue;
      }
      const newline = bytes.indexOf(NEWLINE, at);
      const error = this.#parseLineSlowPath(bytes.subarray(at, newline));
      if (error !== undefined) return error;
      at = newline + 1;
    }
    return undefined;
  }

  #parseLineSlowPath(line: Uint8Array): ScanError | undefined {
    if (line.length > LINE_BYTES_MAX) return this.#lineTooLongError();
    const { position } = this.#pairing;
    const event = parseLine(this.#decoder, line, this.#objection);
    if (event === undefined) return this.#skipBlankLine(line.length);
    if (typeof event === 'string')
      return { type: 'line', line: this.#lineOf(position), message: event };
    const error = this.#pairing.add(event, this.#lineOf);
    return error && { type: 'history', ...error, line: this.#lineOf(position) };
  }

  /** Skips a blank line, with a limit so that an endless stream of them fails. */
  #skipBlankLine(length: number): ScanError | undefined {
    const { position } = this.#pairing;
    const before = this.#blanks.at(-1) === position ? this.#blankBytes : 0;
    this.#blankBytes = before + Math.max(length, BLANK_LINE_COST_BYTES_MIN);
    this.#blanks.push(position);
    if (this.#blankBytes <= LINE_BYTES_MAX) return undefined;
    const message = 'too many consecutive blank lines, expected an event';
    return { type: 'line', line: this.#lineOf(position) - 1, message };
  }

  #lineTooLongError(): ScanError {
    const message = `the line is longer than ${LINE_BYTES_MAX} bytes, expected one event`;
    return { type: 'line', line: this.#lineOf(this.#pairing.position), message };
  }

  /** Returns the start of the next line, or UNKNOWN without side effects. */
  #parseLineFastPath(bytes: Uint8Array, start: number): number {
    const pairing = this.#pairing;
    const line = this.#scanner;
    const next = line.scan(bytes, start);
    if (
      next === NEEDS_GENERAL_PARSER ||
      (line.seen & REQUIRED_FIELDS_MASK) !== REQUIRED_FIELDS_MASK
    )
      return NEEDS_GENERAL_PARSER;
    if (line.index !== pairing.position) return NEEDS_GENERAL_PARSER;
    if (this.#objection !== undefined && !this.#canIgnoreExtraFields(line))
      return NEEDS_GENERAL_PARSER;
    return addScannedEvent(pairing, line, bytes) === ACCEPTED ? next : NEEDS_GENERAL_PARSER;
  }

  #rejectFieldAlias(fields: JsonObject): string | undefined {
    this.ledger.addNativeEvent(fields, this.#pairing.position + this.#blanks.length + 1);
    const name = findIgnoredSemanticField(fields);
    this.#isRefused = name !== undefined;
    return (
      name &&
      `the field "${name}" may change this operation, but the first lines are in Gong's format, ` +
        'which ignores it; --format json reads it'
    );
  }

  #canIgnoreExtraFields({ names, type, applied, f }: LineScanner): boolean {
    if (
      type === EVENT_TYPE_OK &&
      this.ledger.isWatchingCas &&
      this.#pairing.values.value(f) === 'cas'
    )
      return false;
    const unknown = names & ~this.#harmless;
    if (unknown === 0) return type !== EVENT_TYPE_FAIL || applied === 1;
    for (const [name, code] of FIELD_CODE_BY_NAME)
      if (this.ledger.has(name)) this.#harmless |= code & FIELD_PRESENCE_MASK;
    const others = this.#others;
    for (const number of others.fields.keys()) {
      const bit = unknown & unknownFieldBit(number);
      if (bit === 0 || isMeaningChangingField(others.nameAt(number))) continue;
      if (others.tryIgnore(number, this.ledger)) this.#harmless |= bit;
    }
    // The scanner has not examined the values of the new fields.
    return false;
  }
}
