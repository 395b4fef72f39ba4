import { ColumnPairing, FOLLOWS, type ColumnHistory } from '../../history/column-pairing.ts';
import type { HistoryError } from '../../history/history-error.ts';
import type { Fields } from '../../history/json.ts';
import { UNKNOWN } from './json-bytes.ts';
import { F, FAIL, INDEX, OWN_NAMES, PROCESS, TIME, TYPE, VALUE } from './json-fields.ts';
import { addLine, LineScanner } from './json-line.ts';
import { LINE_BYTES_MAX, parseLine, type LineError } from './jsonl.ts';
import { bitOf, OtherNames } from './other-names.ts';
import { ignoredField, isOverriding } from '../strict-jsonl.ts';

/** Why bytes are no history: a line is no event, or an event cannot follow those before it. */
export type ScanError =
  ({ readonly type: 'line' } & LineError) | ({ readonly type: 'history' } & HistoryError);

export interface ScanOptions {
  /**
   * Columns and values lie in shared memory, for worker threads (where there is `SharedArrayBuffer`).
   * Default false.
   */
  readonly isShared?: boolean;
  /** Size of the input, about: what is known of it spares copies. Default 0. */
  readonly bytesExpected?: number;
  /** Refuses an event with an unknown field that may change the operation. Default false. */
  readonly refusesAliases?: boolean;
}

/** A history as it was scanned. */
export interface ScannedHistory extends ColumnHistory {
  /** True when the last line had no newline: its writer was interrupted. */
  readonly torn: boolean;
  /** The line of each event, from 1. Absent if no blank line precedes an event. */
  readonly lines?: Int32Array | undefined;
}

export type ScanResult =
  | { readonly ok: true; readonly history: ScannedHistory }
  | { readonly ok: false; readonly error: ScanError };

const NEWLINE = 0x0a;
/** A shorter blank line counts as this long, which allows 32,768 of them in sequence. */
const BLANK_LINE_BYTES_MIN = 256;

/** Of two short lines. Memory for too many operations is not touched, and costs nothing. */
export const OPERATION_BYTES = 128;

const REQUIRED = (INDEX | TIME | TYPE | PROCESS | F | VALUE) & 0xffff;

/**
 * Reads `history.jsonl` from chunks of bytes that may end anywhere, straight into columns: the bytes
 * become numbers without text, objects or events in between.
 *
 * Lines as recorders write them are scanned at once (`LineScanner`). Any other line, and any line with
 * something wrong, goes as a whole to the general parser, which decides what it means: results and
 * errors are those of `JsonlReader` and `Pairing`.
 */
export class HistoryScanner {
  readonly #pairing: ColumnPairing;
  readonly #scanner: LineScanner;
  readonly #decoder = new TextDecoder('utf-8', { fatal: true });
  /** The line that has no newline yet. */
  #partial = new Uint8Array(1024);
  #partialBytes = 0;
  readonly #others = new OtherNames();
  readonly #objection: ((fields: Fields) => string | undefined) | undefined;
  /** Whether the last line was a complete event with an alias. Such a line is not torn. */
  #isRefused = false;
  /** Bits of `LineScanner.names` for fields that need no check by `#objection`. */
  #harmless = OWN_NAMES;
  /** For each blank line, the position of the next event. */
  readonly #blanks: number[] = [];
  /** The size of the latest sequence of blank lines. */
  #blankBytes = 0;

  constructor(options: ScanOptions = {}) {
    const { isShared = false, bytesExpected = 0, refusesAliases = false } = options;
    this.#pairing = new ColumnPairing(isShared, bytesExpected / OPERATION_BYTES);
    this.#scanner = new LineScanner(this.#pairing.values, this.#others, true);
    this.#objection = refusesAliases ? (fields) => this.#objectionToAlias(fields) : undefined;
  }

  /**
   * The chunk may be reused by its owner after the call.
   *
   * @returns the first error, after which nothing more may be pushed
   */
  push(chunk: Uint8Array): ScanError | undefined {
    const last = chunk.lastIndexOf(NEWLINE);
    if (last < 0) return this.#hold(chunk);
    let at = 0;
    if (this.#partialBytes > 0) {
      at = chunk.indexOf(NEWLINE) + 1;
      const error = this.#hold(chunk.subarray(0, at - 1)) ?? this.#endPartial();
      if (error !== undefined) return error;
    }
    const error = this.#lines(chunk, at, last + 1);
    return error ?? this.#hold(chunk.subarray(last + 1));
  }

  /**
   * Ends the input. A last line without its newline was torn by a crash of its writer: it is used
   * when it is a whole event, and is never a malformed line.
   */
  finish(): ScanResult {
    const blanks = this.#blanks.length;
    const hasRest = this.#partialBytes > 0;
    const error = hasRest ? this.#endPartial() : undefined;
    if (error?.type === 'history' || (error !== undefined && this.#isRefused))
      return { ok: false, error };
    const history = { ...this.#pairing.finish(), torn: hasRest && this.#blanks.length === blanks };
    if ((this.#blanks[0] ?? Infinity) >= history.events) return { ok: true, history };
    return { ok: true, history: { ...history, lines: this.#allLines(history.events) } };
  }

  /** The position of each `info`, by the position of its invocation. */
  get infoPositions(): ReadonlyMap<number, number> {
    return this.#pairing.infoPositions;
  }

  #allLines(events: number): Int32Array {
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

  #hold(piece: Uint8Array): ScanError | undefined {
    const length = this.#partialBytes + piece.length;
    if (length > LINE_BYTES_MAX) return this.#tooLong();
    if (length >= this.#partial.length) {
      const grown = new Uint8Array(2 * length + 1);
      grown.set(this.#partial.subarray(0, this.#partialBytes));
      this.#partial = grown;
    }
    this.#partial.set(piece, this.#partialBytes);
    this.#partialBytes = length;
    return undefined;
  }

  #endPartial(): ScanError | undefined {
    const length = this.#partialBytes;
    this.#partial[length] = NEWLINE;
    this.#partialBytes = 0;
    return this.#lines(this.#partial, 0, length + 1);
  }

  /** Whole lines. @param end - after a newline: the scanner cannot run beyond it */
  #lines(bytes: Uint8Array, start: number, end: number): ScanError | undefined {
    let at = start;
    while (at < end) {
      const next = this.#line(bytes, at);
      if (next !== UNKNOWN) {
        at = next;
        continue;
      }
      const newline = bytes.indexOf(NEWLINE, at);
      const error = this.#parse(bytes.subarray(at, newline));
      if (error !== undefined) return error;
      at = newline + 1;
    }
    return undefined;
  }

  /** The general path. */
  #parse(line: Uint8Array): ScanError | undefined {
    // The fast path may have left in the middle of an array.
    this.#pairing.values.abandonArrays();
    if (line.length > LINE_BYTES_MAX) return this.#tooLong();
    const { position } = this.#pairing;
    const event = parseLine(this.#decoder, line, this.#objection);
    if (event === undefined) return this.#skipBlank(line.length);
    if (typeof event === 'string')
      return { type: 'line', line: this.#lineOf(position), message: event };
    const error = this.#pairing.add(event, this.#lineOf);
    return error && { type: 'history', ...error, line: this.#lineOf(position) };
  }

  /** Blank lines are ordinary, but an endless sequence of them is no history. */
  #skipBlank(length: number): ScanError | undefined {
    const { position } = this.#pairing;
    const before = this.#blanks.at(-1) === position ? this.#blankBytes : 0;
    this.#blankBytes = before + Math.max(length, BLANK_LINE_BYTES_MIN);
    this.#blanks.push(position);
    if (this.#blankBytes <= LINE_BYTES_MAX) return undefined;
    const message = 'too many blank lines follow each other, expected an event';
    return { type: 'line', line: this.#lineOf(position) - 1, message };
  }

  #tooLong(): ScanError {
    const message = `the line is longer than ${LINE_BYTES_MAX} bytes, expected one event`;
    return { type: 'line', line: this.#lineOf(this.#pairing.position), message };
  }

  /** One line, if it is as expected. @returns where the next begins; UNKNOWN: nothing has changed */
  #line(bytes: Uint8Array, start: number): number {
    const pairing = this.#pairing;
    const line = this.#scanner;
    const next = line.scan(bytes, start);
    if (next === UNKNOWN || (line.seen & REQUIRED) !== REQUIRED) return UNKNOWN;
    if (line.index !== pairing.position) return UNKNOWN;
    if (this.#objection !== undefined && !this.#isHarmless(line)) return UNKNOWN;
    return addLine(pairing, line, bytes) === FOLLOWS ? next : UNKNOWN;
  }

  #objectionToAlias(fields: Fields): string | undefined {
    const name = ignoredField(fields);
    this.#isRefused = name !== undefined;
    return (
      name &&
      `the field "${name}" may change this operation, but the first lines are in Gong's format, ` +
        'which ignores it; --format json reads it'
    );
  }

  #isHarmless({ names, type, applied }: LineScanner): boolean {
    if ((names & ~this.#harmless) !== 0) {
      for (const number of this.#others.fields.keys()) {
        if (!isOverriding(this.#others.name(number))) this.#harmless |= bitOf(number);
      }
    }
    return (names & ~this.#harmless) === 0 && (type !== FAIL || applied === 1);
  }
}
