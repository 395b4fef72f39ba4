import { crc32c } from '../../lib/crc32c.ts';
import { ByteReader, ByteWriter, DecodeError } from '../../lib/bytes.ts';
import { readConfiguration, writeConfiguration } from '../core/configuration-codec.ts';
import { type LogPosition, logIndex, toTerm, type Configuration } from '../core/types.ts';

/*
 * A snapshot file has one header record, any number of state records and one end record. All
 * numbers are big-endian. Each record consists of:
 *
 *   "GSNP"           4 bytes
 *   kind             1 byte: 1 header, 2 state, 3 end
 *   number           4 bytes, counted from 0
 *   payload length   4 bytes
 *   payload checksum 4 bytes, CRC32C
 *   chain            4 bytes, CRC32C of the previous chain value (0 at first) and the fields above
 *   payload
 *
 * The payloads are:
 *
 *   header  version (1 byte), cluster id, last index and term (8 bytes each), configuration
 *   state   rows of the state machine, including sessions, from `FrozenStateEncoder.next`
 *   end     the number of bytes before this record (8 bytes)
 *
 * The chain ties each record to all earlier ones, so a mix of two snapshots is detected.
 */
const SNAPSHOT_MAGIC_NUMBER = 0x47534e50;
const FORMAT_VERSION = 1;
const RECORD_KIND_HEADER = 1;
const RECORD_KIND_STATE = 2;
const RECORD_KIND_END = 3;
const RECORD_HEADER_BYTES = 21;
const CHAIN_CHECKSUM_OFFSET = 17;
/** Far above the size of any real record; a larger length field means corruption. */
const PAYLOAD_BYTES_MAX = 64 * 1024 * 1024;

export interface SnapshotHeader {
  readonly clusterId: string;
  /** The last log position that the snapshot covers. */
  readonly last: LogPosition;
  /** The configuration in effect at `last`. */
  readonly configuration: Configuration;
}

/** Encodes a snapshot record by record. */
export class SnapshotEncoder {
  #number = 0;
  #chain = 0;
  /** The number of bytes encoded so far. */
  bytes = 0;

  encodeHeader({ clusterId, last, configuration }: SnapshotHeader): Uint8Array {
    const writer = new ByteWriter();
    writer.u8(FORMAT_VERSION).text(clusterId).u53(last.index).u53(last.term);
    writeConfiguration(writer, configuration);
    return this.#encodeRecord(RECORD_KIND_HEADER, writer.viewWrittenBytes());
  }

  /**
   * Returns only the record header. The caller writes the rows after it, which avoids a copy.
   *
   * @param rows - the result of one call of `FrozenStateEncoder.next`
   */
  encodeStateRecordHeader(rows: Uint8Array): Uint8Array {
    return this.#encodeRecordHeader(RECORD_KIND_STATE, rows).viewWrittenBytes();
  }

  encodeEnd(): Uint8Array {
    return this.#encodeRecord(RECORD_KIND_END, new ByteWriter().u53(this.bytes).viewWrittenBytes());
  }

  #encodeRecord(kind: number, payload: Uint8Array): Uint8Array {
    return this.#encodeRecordHeader(kind, payload).writeRawBytes(payload).viewWrittenBytes();
  }

  #encodeRecordHeader(kind: number, payload: Uint8Array): ByteWriter {
    const writer = new ByteWriter(RECORD_HEADER_BYTES);
    writer
      .u32(SNAPSHOT_MAGIC_NUMBER)
      .u8(kind)
      .u32(this.#number)
      .u32(payload.length)
      .u32(crc32c(payload));
    this.#chain = chainChecksum(this.#chain, writer.viewWrittenBytes());
    this.#number += 1;
    this.bytes += RECORD_HEADER_BYTES + payload.length;
    return writer.u32(this.#chain);
  }
}

function chainChecksum(before: number, header: Uint8Array): number {
  return crc32c(new ByteWriter().u32(before).writeRawBytes(header).viewWrittenBytes());
}

/** A snapshot is corrupt. The message gives the byte offset. */
export class CorruptSnapshotError extends Error {
  override readonly name = 'SnapshotDamage';
}

/** Decodes a snapshot from chunks of any size, and reports each record once it is complete. */
export class SnapshotReader {
  readonly #onHead: (head: SnapshotHeader) => void;
  readonly #onState: (rows: Uint8Array) => void;
  #rest: Uint8Array = new Uint8Array(0);
  #number = 0;
  #chain = 0;
  /** The total size of the complete records so far. */
  #bytes = 0;
  #isComplete = false;

  /** Both callbacks may throw a DecodeError. The rows are valid only during the call. */
  constructor(callbacks: {
    readonly onHead: (head: SnapshotHeader) => void;
    readonly onState: (rows: Uint8Array) => void;
  }) {
    this.#onHead = callbacks.onHead;
    this.#onState = callbacks.onState;
  }

  /** @throws CorruptSnapshotError, after which the reader is unusable */
  push(bytes: Uint8Array): void {
    let all = bytes;
    if (this.#rest.length > 0) {
      all = new Uint8Array(this.#rest.length + bytes.length);
      all.set(this.#rest);
      all.set(bytes, this.#rest.length);
    }
    let at = 0;
    while (all.length - at >= RECORD_HEADER_BYTES) {
      const end = this.#readRecordAt(all, at);
      if (end === undefined) break;
      this.#bytes += end - at;
      at = end;
    }
    if (this.#isComplete && at < all.length)
      this.#throwCorruptionError('unexpected bytes after the end record');
    // Copy the remainder so that the chunk can be freed; `Buffer.slice` would return a view.
    this.#rest = new Uint8Array(all.subarray(at));
  }

  /** @throws CorruptSnapshotError if the end record is missing */
  requireEndRecord(): void {
    if (!this.#isComplete) this.#throwCorruptionError('the snapshot is truncated');
  }

  /** Returns the end offset of the record, or undefined if it is incomplete. */
  #readRecordAt(bytes: Uint8Array, at: number): number | undefined {
    const header = new ByteReader(bytes.subarray(at, at + RECORD_HEADER_BYTES));
    const isMagic = header.u32() === SNAPSHOT_MAGIC_NUMBER;
    const kind = header.u8();
    const number = header.u32();
    const length = header.u32();
    const checksum = header.u32();
    const chain = chainChecksum(this.#chain, bytes.subarray(at, at + CHAIN_CHECKSUM_OFFSET));
    const isExpected = isMagic && number === this.#number && header.u32() === chain;
    if (!isExpected || length > PAYLOAD_BYTES_MAX)
      this.#throwCorruptionError('invalid record header');
    const from = at + RECORD_HEADER_BYTES;
    const end = from + length;
    if (end > bytes.length) return undefined;
    if (crc32c(bytes, from, end) !== checksum)
      this.#throwCorruptionError('record checksum mismatch');
    try {
      this.#handleRecordPayload(kind, bytes.subarray(from, end));
    } catch (cause) {
      if (!(cause instanceof DecodeError)) throw cause;
      // The checksum matches, so another version or a bug wrote these bytes.
      this.#throwCorruptionError(cause.message, cause);
    }
    this.#number += 1;
    this.#chain = chain;
    return end;
  }

  #handleRecordPayload(kind: number, payload: Uint8Array): void {
    if (this.#isComplete) throw new DecodeError('unexpected record after the end record');
    if ((kind === RECORD_KIND_HEADER) !== (this.#number === 0)) {
      throw new DecodeError(`unexpected record of kind ${kind} at position ${this.#number}`);
    }
    switch (kind) {
      case RECORD_KIND_HEADER:
        return this.#onHead(readSnapshotHeader(payload));
      case RECORD_KIND_STATE:
        return this.#onState(payload);
      case RECORD_KIND_END: {
        const reader = new ByteReader(payload);
        const bytes = reader.u53();
        reader.expectEnd();
        if (bytes !== this.#bytes)
          throw new DecodeError(`the end record states a wrong snapshot size: ${bytes} bytes`);
        this.#isComplete = true;
        return;
      }
      default:
        throw new DecodeError(`unknown record kind ${kind}`);
    }
  }

  #throwCorruptionError(what: string, cause?: unknown): never {
    throw new CorruptSnapshotError(`at byte ${this.#bytes}: ${what}`, { cause });
  }
}

function readSnapshotHeader(payload: Uint8Array): SnapshotHeader {
  const reader = new ByteReader(payload);
  const version = reader.u8();
  if (version !== FORMAT_VERSION)
    throw new DecodeError(`unknown snapshot format version ${version}`);
  const clusterId = reader.text();
  const last = { index: logIndex(reader.u53()), term: toTerm(reader.u53()) };
  const configuration = readConfiguration(reader);
  reader.expectEnd();
  return { clusterId, last, configuration };
}

const SNAPSHOT_NAME_PATTERN = /^snapshot-(\d{16})-(\d{16})\.snap$/;

export function snapshotName({ index, term: at }: LogPosition): string {
  const digits = (value: number): string => String(value).padStart(16, '0');
  return `snapshot-${digits(index)}-${digits(at)}.snap`;
}

export function parseSnapshotName(name: string): LogPosition | undefined {
  const match = SNAPSHOT_NAME_PATTERN.exec(name);
  if (match === null) return undefined;
  return { index: logIndex(Number(match[1])), term: toTerm(Number(match[2])) };
}

export function partialSnapshotName(
  what: 'taken' | 'received' | 'renewed',
  number: number,
): string {
  return `snapshot-${what}-${number}.part`;
}

export function isPartialSnapshotName(name: string): boolean {
  return name.startsWith('snapshot-') && name.endsWith('.part');
}
