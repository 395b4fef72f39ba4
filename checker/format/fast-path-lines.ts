import type { ColumnPairing } from '../history/column-pairing.ts';
import { finishColumnReading, toColumnError } from './column-result.ts';
import type { ColumnError, ColumnResult, FinishOptions } from './column-result.ts';
import type { HistoryReader } from './history-reader.ts';
import { UNKNOWN } from './json/json-bytes.ts';
import { LINE_BYTES_MAX } from './json/jsonl.ts';

const NEWLINE = 0x0a;

/** Parses a newline-terminated line. Returns the next offset, or UNKNOWN without side effects. */
export type FastPathParser = (bytes: Uint8Array, start: number) => number;

/**
 * Offers each line to a fast-path parser and falls back to the general reader, which defines the
 * meaning of the format and reports all errors.
 */
export class FastPathLines {
  readonly #reader: HistoryReader;
  readonly #take: FastPathParser;
  /** The incomplete last line of the previous chunk. */
  #partial = new Uint8Array(1024);
  #partialBytes = 0;

  constructor(reader: HistoryReader, take: FastPathParser) {
    this.#reader = reader;
    this.#take = take;
  }

  /** Parses a chunk, which the caller may then reuse. Returns the first error, which is final. */
  push(chunk: Uint8Array): ColumnError | undefined {
    const last = chunk.lastIndexOf(NEWLINE);
    if (last < 0) return this.#bufferPartialLine(chunk);
    let at = 0;
    if (this.#partialBytes > 0) {
      at = chunk.indexOf(NEWLINE) + 1;
      const error = this.#bufferPartialLine(chunk.subarray(0, at)) ?? this.#flushPartialLine();
      if (error !== undefined) return error;
    }
    return (
      this.#parseLines(chunk, at, last + 1) ?? this.#bufferPartialLine(chunk.subarray(last + 1))
    );
  }

  /** Ends the input and returns the history that `pairing` has collected. */
  finish(pairing: ColumnPairing, options: FinishOptions): ColumnResult {
    const error = this.#flushPartialLine();
    return error === undefined
      ? finishColumnReading(this.#reader, pairing, options)
      : { ok: false, error };
  }

  #bufferPartialLine(chunk: Uint8Array): ColumnError | undefined {
    const length = this.#partialBytes + chunk.length;
    // The line is too long for an operation. The general reader reports that with less buffering.
    if (length > LINE_BYTES_MAX)
      return this.#flushPartialLine() ?? toColumnError(this.#reader.push(chunk));
    if (length > this.#partial.length) {
      const grown = new Uint8Array(2 * length);
      grown.set(this.#partial.subarray(0, this.#partialBytes));
      this.#partial = grown;
    }
    this.#partial.set(chunk, this.#partialBytes);
    this.#partialBytes = length;
    return undefined;
  }

  #flushPartialLine(): ColumnError | undefined {
    const length = this.#partialBytes;
    this.#partialBytes = 0;
    return this.#parseLines(this.#partial, 0, length);
  }

  #parseLines(bytes: Uint8Array, start: number, end: number): ColumnError | undefined {
    const isEnded = bytes[end - 1] === NEWLINE;
    for (let at = start; at < end;) {
      let next = isEnded && this.#reader.isBetween ? this.#take(bytes, at) : UNKNOWN;
      if (next === UNKNOWN) {
        next = isEnded ? bytes.indexOf(NEWLINE, at) + 1 : end;
        const error = toColumnError(this.#reader.push(bytes.subarray(at, next)));
        if (error !== undefined) return error;
      }
      at = next;
    }
    return undefined;
  }
}
