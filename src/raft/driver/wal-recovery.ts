import type { Disk } from './ports.ts';
import {
  encodeBatch,
  parseSegmentName,
  parseWalSegments,
  type SegmentFile,
  segmentName,
  type BatchWithLocation,
  type ParsedWalSegments,
} from './wal-segments.ts';
import { SPARE_SEGMENT_NAME } from './wal-spare.ts';

/** The position at which the next batch is written. */
export interface WalWritePosition {
  readonly nextNumber: number;
  readonly segment: string;
  readonly segmentBytes: number;
  /** Whether the segment's name still needs a directory sync. */
  readonly segmentIsNew: boolean;
  readonly salt: number;
}

const RECOVERY_TEMP_FILE_NAME = 'wal-segment.new';

/**
 * Reads the WAL of a directory without modifying it.
 *
 * @throws WalDamage if acknowledged data is corrupt; also disk errors
 */
export async function readWalDirectory(
  disk: Disk,
): Promise<{ readonly names: readonly string[]; readonly log: ParsedWalSegments }> {
  const files: SegmentFile[] = [];
  const names = await disk.list();
  for (const name of names) {
    if (parseSegmentName(name) !== undefined) files.push({ name, bytes: await disk.read(name) });
  }
  return { names, log: parseWalSegments(files) };
}

/**
 * Makes the recovered tail of the WAL durable and returns the position at which writing continues.
 *
 * SAFETY: recovered data may exist only in the page cache, and no later fsync may write it. After a
 * failed fsync the kernel marks the pages clean and forgets the error (Rebello et al., "Can
 * Applications Recover from fsync Failures?", ATC 2020). With `fsync: always` only the last batch
 * can be affected, since each batch is written after the previous one and its file name are synced.
 * In other modes everything after the last sync can be. That tail is therefore copied to a new
 * segment, which supersedes the original. Nothing is truncated or overwritten, so a crash at any
 * point loses nothing.
 *
 * @param salt - used if the WAL has none because it is new or of version 1
 * @throws disk errors, after which recovery can be retried without loss
 */
export async function rewriteUnsyncedTail(
  disk: Disk,
  log: ParsedWalSegments,
  salt: number,
): Promise<WalWritePosition> {
  const { batches, nextNumber, leftovers, beforeGap } = log;
  // SAFETY: no byte of these files was acknowledged. If a crash undoes a removal, the next recovery
  // treats the file as a leftover again.
  for (const { name } of leftovers) await disk.remove(name);
  for (const { name } of beforeGap) await disk.remove(name);
  for (const name of await disk.list()) {
    if (name === RECOVERY_TEMP_FILE_NAME || name === SPARE_SEGMENT_NAME) await disk.remove(name);
  }
  const last = batches.at(-1);
  if (last === undefined) {
    const segment = segmentName(nextNumber);
    return { nextNumber, segment, segmentBytes: 0, segmentIsNew: true, salt };
  }
  // In modes other than `always`, a killed process may have left unsynced writes.
  await disk.sync(last.file.name);
  const { first, bytes } =
    last.salt === 0 ? upgradeLastBatch(last, salt) : unsyncedTail(batches, last);
  const segment = segmentName(first);
  disk.append(RECOVERY_TEMP_FILE_NAME, bytes);
  await disk.sync(RECOVERY_TEMP_FILE_NAME);
  // SAFETY: the name appears only once the batch is durable, so the segment is a valid end of the
  // log after any crash. A segment that it replaces held nothing else that is needed.
  await disk.rename(RECOVERY_TEMP_FILE_NAME, segment);
  await disk.syncDirectory();
  return {
    nextNumber,
    segment,
    segmentBytes: bytes.length,
    segmentIsNew: false,
    salt: last.salt === 0 ? salt : last.salt,
  };
}

interface UnsyncedWalTail {
  /** The number of the first batch. */
  readonly first: number;
  readonly bytes: Uint8Array;
}

/** Re-encodes the last batch of a version 1 WAL in the current format. */
function upgradeLastBatch({ number, payload }: BatchWithLocation, salt: number): UnsyncedWalTail {
  const seal = { salt, synced: number };
  return {
    first: number,
    bytes: encodeBatch(number, (writer) => writer.writeRawBytes(payload), seal),
  };
}

/** Returns the unsynced batches, all in one file since a segment is synced before the next. */
function unsyncedTail(
  batches: readonly BatchWithLocation[],
  last: BatchWithLocation,
): UnsyncedWalTail {
  const first =
    batches.find(({ file, number }) => file === last.file && number > last.synced) ?? last;
  return { first: first.number, bytes: last.file.bytes.subarray(first.at, last.end) };
}
