import { crc32c } from '../../lib/crc32c.ts';
import { startsWithSegmentHead } from './wal-records.ts';
import { ByteReader, ByteWriter } from '../../lib/bytes.ts';

/** Synced data is corrupt or belongs to another node, so the node must not start. */
export class WalDamage extends Error {
  override readonly name = 'WalDamage';
}

/** "GWAL" */
const WAL_MAGIC_NUMBER = 0x4757414c;
const MAGIC_BYTES = [0x47, 0x57, 0x41, 0x4c] as const;
/** Version 1 batches have only a payload, without a `BatchSaltAndSyncMark`. */
const UNSALTED_BATCH_VERSION = 1;
/** Version 2 batches have a `BatchSaltAndSyncMark` and a payload under one checksum. */
const SALTED_BATCH_VERSION = 2;
/** The only kind of batch so far: a sequence of records. */
const BATCH_KIND_RECORDS = 1;
/**
 * Field sizes: magic 4, version 1, kind 1, number 8, payload length 4, payload checksum 4, header
 * checksum 4. All versions share this header, so a node recognizes a newer batch and leaves it
 * intact.
 */
const BATCH_HEADER_BYTES = 26;
/** Field sizes: salt 8, synced 8. */
const BATCH_METADATA_BYTES = 16;

/** Segments are named by the number of their first batch. */
export function segmentName(firstBatch: number): string {
  return `wal-${String(firstBatch).padStart(16, '0')}.log`;
}

const SEGMENT_NAME_PATTERN = /^wal-(\d{16})\.log$/;

/** Returns the number of a segment's first batch, or undefined for any other file name. */
export function parseSegmentName(name: string): number | undefined {
  const digits = SEGMENT_NAME_PATTERN.exec(name)?.[1];
  return digits === undefined ? undefined : Number(digits);
}

const LENGTH_FIELD_OFFSET = 14;
const PAYLOAD_CHECKSUM_OFFSET = 18;
const HEADER_CHECKSUM_OFFSET = 22;

const writer = ByteWriter.shared();

/** The metadata that precedes the records of a batch. */
export interface BatchSaltAndSyncMark {
  /**
   * A secret shared by all batches of one WAL; 0 in version 1. Clients control the payload, so
   * after a torn write a forged batch inside a value must not pass for a real one.
   */
  readonly salt: number;
  /**
   * The last batch that was synced before this batch could be relied on; with `fsync: always`, this
   * batch itself. Later batches were never promised to survive a power failure.
   */
  readonly synced: number;
}

/**
 * The caller owns the returned bytes.
 *
 * @param number - the batch number, counted from 1
 * @param seal - if omitted, the batch is encoded as version 1
 */
export function encodeBatch(
  number: number,
  writePayload: (writer: ByteWriter) => void,
  seal?: BatchSaltAndSyncMark,
): Uint8Array {
  const version = seal === undefined ? UNSALTED_BATCH_VERSION : SALTED_BATCH_VERSION;
  writer
    .discardPartialMessage()
    .u32(WAL_MAGIC_NUMBER)
    .u8(version)
    .u8(BATCH_KIND_RECORDS)
    .u53(number)
    .u32(0)
    .u32(0)
    .u32(0);
  if (seal !== undefined) writer.u53(seal.salt).u53(seal.synced);
  writePayload(writer);
  const written = writer.viewWrittenBytes();
  writer.patchU32(LENGTH_FIELD_OFFSET, written.length - BATCH_HEADER_BYTES);
  writer.patchU32(PAYLOAD_CHECKSUM_OFFSET, crc32c(written, BATCH_HEADER_BYTES));
  writer.patchU32(HEADER_CHECKSUM_OFFSET, crc32c(written, 0, HEADER_CHECKSUM_OFFSET));
  return writer.takeMessage();
}

/** One atomic write to the WAL. */
export interface Batch extends BatchSaltAndSyncMark {
  readonly number: number;
  readonly payload: Uint8Array;
  readonly end: number;
}

interface BatchHeader {
  readonly version: number;
  readonly kind: number;
  readonly number: number;
  readonly end: number;
  readonly checksum: number;
}

/** Reads 64 bits without the range check of `u53`, since a forged header can hold any number. */
function readUncheckedU64(reader: ByteReader): number {
  return reader.u32() * 0x1_0000_0000 + reader.u32();
}

function readBatchHeaderAt(bytes: Uint8Array, at: number): BatchHeader | undefined {
  if (at + BATCH_HEADER_BYTES > bytes.length) return undefined;
  const reader = new ByteReader(bytes, at);
  if (reader.u32() !== WAL_MAGIC_NUMBER) return undefined;
  const headerChecksum = new ByteReader(bytes, at + HEADER_CHECKSUM_OFFSET).u32();
  if (crc32c(bytes, at, at + HEADER_CHECKSUM_OFFSET) !== headerChecksum) return undefined;
  const [version, kind, number] = [reader.u8(), reader.u8(), readUncheckedU64(reader)];
  const end = at + BATCH_HEADER_BYTES + reader.u32();
  return { version, kind, number, end, checksum: reader.u32() };
}

function isKnownBatchFormat({ version, kind }: BatchHeader): boolean {
  return (
    (version === UNSALTED_BATCH_VERSION || version === SALTED_BATCH_VERSION) &&
    kind === BATCH_KIND_RECORDS
  );
}

/**
 * Returns the batch at offset `at`, or undefined if there is no intact batch.
 *
 * @param salt - the expected salt; by default any
 * @throws WalDamage if the batch has an unknown version or kind
 */
export function readIntactBatchAt(bytes: Uint8Array, at: number, salt?: number): Batch | undefined {
  const header = readBatchHeaderAt(bytes, at);
  if (header === undefined) return undefined;
  const { version, kind } = header;
  if (!isKnownBatchFormat(header)) {
    throw new WalDamage(`unsupported WAL batch format: version ${version}, kind ${kind}`);
  }
  return verifyBatch(bytes, at, header, salt);
}

function verifyBatch(
  bytes: Uint8Array,
  at: number,
  { version, number, end, checksum }: BatchHeader,
  salt: number | undefined,
): Batch | undefined {
  const isSealed = version === SALTED_BATCH_VERSION;
  const contentAt = at + BATCH_HEADER_BYTES;
  const payloadAt = isSealed ? contentAt + BATCH_METADATA_BYTES : contentAt;
  if (payloadAt > end || end > bytes.length) return undefined;
  const reader = new ByteReader(bytes, contentAt);
  // A version 1 batch is assumed to have been synced before it was relied on.
  const seal = isSealed
    ? { salt: readUncheckedU64(reader), synced: readUncheckedU64(reader) }
    : { salt: 0, synced: number };
  // The salt is checked first: a payload may hold thousands of forged headers that each claim
  // megabytes.
  if (salt !== undefined && seal.salt !== salt) return undefined;
  if (crc32c(bytes, contentAt, end) !== checksum) return undefined;
  return { number, payload: bytes.subarray(payloadAt, end), end, ...seal };
}

export interface SegmentFile {
  readonly name: string;
  readonly bytes: Uint8Array;
}

/** A batch and its location, for error messages and for fault injection. */
export interface BatchWithLocation extends Batch {
  readonly file: SegmentFile;
  readonly at: number;
}

/** Trailing bytes that are not a valid batch, from a torn write or corruption. */
export interface TornWriteTail {
  readonly file: string;
  readonly at: number;
  readonly bytes: number;
}

/** The combined contents of the segments in a directory. */
export interface ParsedWalSegments {
  /** The batches, with consecutive numbers. */
  readonly batches: readonly BatchWithLocation[];
  readonly nextNumber: number;
  /** The non-zero bytes after the last batch, by file. Empty after a clean shutdown. */
  readonly torn: readonly TornWriteTail[];
  /** Segment files without a valid batch, because their first write was interrupted. */
  readonly leftovers: readonly SegmentFile[];
  /**
   * Segments before a gap. An unsynced removal can be undone long after later segments were
   * removed. That is harmless if the segment after the gap has a head and a snapshot covers the
   * rest.
   */
  readonly beforeGap: readonly SegmentFile[];
  /** The error message to report if no snapshot covers the gap; undefined without a gap. */
  readonly gap: string | undefined;
}

/**
 * Reads the batches in order up to the first invalid one, which is then taken to be unsynced. A
 * segment may end with preallocated zeros. Each segment supersedes older segments from its first
 * batch number on, because recovery starts a new segment with a copy of the unsynced tail.
 *
 * @param files - in any order; files that are not segments are ignored
 * @throws WalDamage if a later batch proves that a missing batch had been synced
 */
export function parseWalSegments(files: readonly SegmentFile[]): ParsedWalSegments {
  const named = orderSegmentsAndReadSalts(files);
  const segments = named.filter(({ file, first, salt }) => {
    return findNextBatch(file.bytes, skipTornBatch(file.bytes, 0, first), salt) !== undefined;
  });
  const batches: BatchWithLocation[] = [];
  const ends = new Map<SegmentFile, number>();
  let beforeGap: readonly SegmentFile[] = [];
  let gap: string | undefined;
  let next = segments[0]?.first ?? 1;
  for (const [i, { file, first, salt }] of segments.entries()) {
    if (first !== next) {
      if (!startsWithHeaderBatch(file, first)) break;
      gap = formatLostBatchError(next, first, file.name, 0);
      beforeGap = [...ends].flatMap(([one, end]) => (end > 0 ? [one] : []));
      batches.length = 0;
      next = first;
    }
    const limit = segments[i + 1]?.first ?? Infinity;
    let at = 0;
    while (next < limit) {
      const batch = readIntactBatchAt(file.bytes, at, salt);
      if (batch === undefined || batch.number !== next) break;
      batches.push({ ...batch, file, at });
      at = batch.end;
      next += 1;
    }
    ends.set(file, at);
  }
  const last = batches.at(-1)?.file;
  for (const segment of segments) assertNoLaterBatch(segment, ends.get(segment.file) ?? 0, next);
  for (const { name } of files) assertNoLaterSegment(name, next);
  const leftovers = files.filter(
    (file) => parseSegmentName(file.name) !== undefined && !ends.get(file),
  );
  const torn = [...(last === undefined ? [] : [last]), ...leftovers]
    .map((file) => ({ file, at: ends.get(file) ?? 0 }))
    .map(({ file, at }) => ({
      file: file.name,
      at,
      bytes: countBytesBeforeZeroPadding(file.bytes, at),
    }))
    .filter(({ bytes }) => bytes > 0);
  return { batches, nextNumber: next, torn, leftovers, beforeGap, gap };
}

interface SaltedSegment {
  readonly file: SegmentFile;
  /** The batch number in the file name. */
  readonly first: number;
  /** The expected salt; undefined accepts any. */
  readonly salt: number | undefined;
}

/**
 * SAFETY: clients never control the start of a file, so the salt is read from there. A segment with
 * a torn first batch inherits the salt of its predecessor. Without a predecessor, either no client
 * data follows or synced data is corrupt.
 */
function orderSegmentsAndReadSalts(files: readonly SegmentFile[]): readonly SaltedSegment[] {
  let salt: number | undefined;
  return files
    .map((file) => ({ file, first: parseSegmentName(file.name) ?? 0 }))
    .filter(({ first }) => first > 0)
    .toSorted((a, b) => a.first - b.first)
    .map(({ file, first }) => {
      salt = readIntactBatchAt(file.bytes, 0)?.salt ?? salt;
      return { file, first, salt };
    });
}

function startsWithHeaderBatch({ bytes }: SegmentFile, first: number): boolean {
  const batch = readIntactBatchAt(bytes, 0);
  return batch?.number === first && startsWithSegmentHead(batch.payload);
}

function formatLostBatchError(missing: number, later: number, file: string, at: number): string {
  return (
    `batch ${missing} is corrupt or missing, but the later batch ${later} is intact ` +
    `(${file} at byte ${at}): acknowledged data was lost`
  );
}

/** Returns the number of bytes after `from`, not counting trailing preallocated zeros. */
function countBytesBeforeZeroPadding(bytes: Uint8Array, from: number): number {
  let end = bytes.length;
  while (end > from && bytes[end - 1] === 0) end -= 1;
  return end - from;
}

/**
 * Throws if a later batch proves that batch `next` had been synced. Older batches are ignored,
 * since a recycled or superseded file may contain them.
 */
function assertNoLaterBatch({ file, salt }: SaltedSegment, from: number, next: number): void {
  let found = findNextBatch(file.bytes, skipTornBatch(file.bytes, from, next), salt);
  while (found !== undefined) {
    const { at, batch } = found;
    if (batch.synced >= next) {
      throw new WalDamage(formatLostBatchError(next, batch.number, file.name, at));
    }
    found = findNextBatch(file.bytes, batch.end, salt);
  }
}

/**
 * Returns the offset at which to search for later batches. A torn version 1 batch is skipped by its
 * header length, because without a salt its payload could pass for a batch.
 */
function skipTornBatch(bytes: Uint8Array, at: number, number: number): number {
  const header = readBatchHeaderAt(bytes, at);
  if (header?.version !== UNSALTED_BATCH_VERSION || header.number !== number) return at;
  return verifyBatch(bytes, at, header, 0) === undefined ? header.end : at;
}

/** A segment is created only after all earlier batches are synced, so its name proves a loss. */
function assertNoLaterSegment(name: string, next: number): void {
  const first = parseSegmentName(name) ?? 0;
  if (first <= next) return;
  throw new WalDamage(
    `batch ${next} is missing, but the later segment ${name} exists: acknowledged data was lost`,
  );
}

/** Returns the first intact batch at or after `from`, skipping unknown formats. */
function findNextBatch(
  bytes: Uint8Array,
  from: number,
  salt: number | undefined,
): { at: number; batch: Batch } | undefined {
  for (let at = indexOfMagic(bytes, from); at >= 0; at = indexOfMagic(bytes, at + 1)) {
    const header = readBatchHeaderAt(bytes, at);
    if (header === undefined || !isKnownBatchFormat(header)) continue;
    const batch = verifyBatch(bytes, at, header, salt);
    if (batch !== undefined) return { at, batch };
  }
  return undefined;
}

function indexOfMagic(bytes: Uint8Array, from: number): number {
  const [first] = MAGIC_BYTES;
  for (let at = bytes.indexOf(first, from); at >= 0; at = bytes.indexOf(first, at + 1)) {
    if (MAGIC_BYTES.every((byte, offset) => bytes[at + offset] === byte)) return at;
  }
  return -1;
}
