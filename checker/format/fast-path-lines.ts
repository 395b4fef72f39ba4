import type { ColumnPairing } from '../history/column-pairing.ts';
import { finishColumnReading, toColumnError } from './column-result.ts';
import type {
  ColumnError,
  ColumnReader,
  ColumnResult,
  ColumnFinalizeOptions,
} from './column-result.ts';
import type { HistoryReader } from './history-reader.ts';
import { NEEDS_GENERAL_PARSER } from './json/json-bytes.ts';
import { LINE_BYTES_MAX, PartialLine } from './json/jsonl.ts';

const NEWLINE = 0x0a;

/** Parses a newline-terminated line. Returns the next offset, or UNKNOWN without side effects. */
export type FastPathParser = (bytes: Uint8Array, start: number) => number;

/**
 * Offers each line to a fast-path parser and falls back to the general reader, which defines the
 * meaning of the format and reports all errors.
 */
export class FastPathLineReader implements ColumnReader {
  readonly #reader: HistoryReader;
  readonly #pairing: ColumnPairing;
  readonly #options: ColumnFinalizeOptions;
  readonly #parseLine: FastPathParser;
  readonly #partial = new PartialLine();

  /** @param pairing - receives the events of both `reader` and `parseLine` */
  constructor(
    reader: HistoryReader,
    pairing: ColumnPairing,
    options: ColumnFinalizeOptions,
    parseLine: FastPathParser,
  ) {
    this.#reader = reader;
    this.#pairing = pairing;
    this.#options = options;
    this.#parseLine = parseLine;
  }

  push(chunk: Uint8Array): ColumnError | undefined {
    const last = chunk.lastIndexOf(NEWLINE);
    if (last < 0) return this.#bufferPartialLine(chunk);
    let at = 0;
    if (this.#partial.length > 0) {
      at = chunk.indexOf(NEWLINE) + 1;
      const error = this.#bufferPartialLine(chunk.subarray(0, at)) ?? this.#flushPartialLine();
      if (error !== undefined) return error;
    }
    return (
      this.#parseLines(chunk, at, last + 1) ?? this.#bufferPartialLine(chunk.subarray(last + 1))
    );
  }

  finish(isWhole?: boolean): ColumnResult {
    const error = this.#flushPartialLine();
    return error === undefined
      ? finishColumnReading(this.#reader, this.#pairing, this.#options, isWhole)
      : { ok: false, error };
  }

  #bufferPartialLine(chunk: Uint8Array): ColumnError | undefined {
    // The line is too long for an operation. The general reader reports that with less buffering.
    if (this.#partial.length + chunk.length > LINE_BYTES_MAX)
      return this.#flushPartialLine() ?? toColumnError(this.#reader.push(chunk));
    this.#partial.append(chunk);
    return undefined;
  }

  #flushPartialLine(): ColumnError | undefined {
    return this.#parseLines(this.#partial.bytes, 0, this.#partial.takeLengthAndReset());
  }

  #parseLines(bytes: Uint8Array, start: number, end: number): ColumnError | undefined {
    const isEnded = bytes[end - 1] === NEWLINE;
    for (let at = start; at < end;) {
      let next =
        isEnded && this.#reader.isBetween ? this.#parseLine(bytes, at) : NEEDS_GENERAL_PARSER;
      if (next === NEEDS_GENERAL_PARSER) {
        next = isEnded ? bytes.indexOf(NEWLINE, at) + 1 : end;
        const error = toColumnError(this.#reader.push(bytes.subarray(at, next)));
        if (error !== undefined) return error;
      }
      at = next;
    }
    return undefined;
  }
}
