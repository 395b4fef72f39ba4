import { ByteReader, ByteWriter, DecodeError } from '../../lib/bytes.ts';
import type { FrozenRowEncoder, FreezableTable } from './table.ts';

/**
 * A copy-on-write view of the state, encoded in chunks while commands continue to be applied. The
 * bytes depend only on the state, not on chunk sizes, later commands or an earlier restore.
 */
export interface FrozenStateEncoder extends Disposable {
  /**
   * Returns about `bytesMax` more bytes as one or more complete rows, or undefined at the end. The
   * cost is proportional to the result, which the caller owns.
   */
  next(bytesMax: number): Uint8Array | undefined;
}

const FORMAT_VERSION = 1;
/** Headroom for the row that exceeds `bytesMax`, which avoids growing and copying the buffer. */
const BUFFER_HEADROOM_BYTES = 256;
/** The limit on the initial buffer size, since `bytesMax` may be huge. */
const INITIAL_BUFFER_BYTES_MAX = 1024 * 1024;
/** The tag bytes of the first and last rows. Other rows start with their table number, from 1. */
const HEADER_ROW_TAG = 0;
const TRAILER_ROW_TAG = 255;

/** @param tables - always in the same order, since the position is the encoded table number */
export function freezeTables(
  timeMs: number,
  tables: readonly FreezableTable[],
): FrozenStateEncoder {
  // All tables are frozen now, although they are read later.
  let frozen: readonly FrozenRowEncoder[] | undefined = tables.map((table) => table.freezeRows());
  let [at, rows, hasHeader] = [0, 0, false];
  return {
    next(bytesMax) {
      if (frozen === undefined) return undefined;
      const writer = new ByteWriter(
        Math.min(bytesMax + BUFFER_HEADROOM_BYTES, INITIAL_BUFFER_BYTES_MAX),
      );
      if (!hasHeader) writer.u8(HEADER_ROW_TAG).u8(FORMAT_VERSION).u53(timeMs);
      hasHeader = true;
      while (writer.length < bytesMax || writer.length === 0) {
        const table = frozen[at];
        if (table === undefined) {
          frozen = undefined;
          return writer.u8(TRAILER_ROW_TAG).u53(rows).takeMessage();
        }
        if (table.write(writer, at + 1)) rows += 1;
        else at += 1;
      }
      return writer.takeMessage();
    },
    [Symbol.dispose]() {
      frozen = undefined;
    },
  };
}

/**
 * Fills tables from the chunks of a frozen state.
 *
 * @param tables - empty tables in the order that `freezeTables` was given
 */
export class TableRestorer {
  readonly #tables: readonly FreezableTable[];
  #timeMs: number | undefined;
  #table = 0;
  #rows = 0;
  #isComplete = false;

  constructor(tables: readonly FreezableTable[]) {
    this.#tables = tables;
  }

  push(chunk: Uint8Array): void {
    const reader = new ByteReader(chunk);
    while (reader.remaining > 0) {
      if (this.#isComplete) throw new DecodeError('unexpected data after the end of the state');
      const kind = reader.u8();
      if (this.#timeMs === undefined) this.#timeMs = readHeaderRow(reader, kind);
      else if (kind === TRAILER_ROW_TAG) this.#readTrailerRow(reader);
      else this.#readRow(reader, kind);
    }
  }

  /** Returns the log time. Throws a DecodeError if the state is incomplete. */
  finishWithLogTime(): number {
    if (this.#timeMs === undefined || !this.#isComplete) {
      throw new DecodeError('the state is truncated');
    }
    return this.#timeMs;
  }

  #readRow(reader: ByteReader, table: number): void {
    const rows = this.#tables[table - 1];
    if (rows === undefined) throw new DecodeError(`unknown table number ${table}`);
    if (table < this.#table) throw new DecodeError('state rows are out of order');
    this.#table = table;
    this.#rows += 1;
    rows.restoreRow(reader);
  }

  #readTrailerRow(reader: ByteReader): void {
    const rows = reader.u53();
    if (rows !== this.#rows)
      throw new DecodeError(`expected ${rows} state rows, found ${this.#rows}`);
    this.#isComplete = true;
  }
}

function readHeaderRow(reader: ByteReader, kind: number): number {
  if (kind !== HEADER_ROW_TAG) throw new DecodeError('the state has no header row');
  const version = reader.u8();
  if (version !== FORMAT_VERSION) throw new DecodeError(`unknown state format version ${version}`);
  return reader.u53();
}
