import type { SeededRandomGenerator } from '../../lib/prng.ts';
import {
  readIntactBatchAt,
  parseSegmentName,
  parseWalSegments,
  type SegmentFile,
  WalDamage,
} from '../../raft/driver/wal-segments.ts';
import { parseSnapshotName } from '../../raft/driver/snapshot-format.ts';
import type { SimDisk } from './disk.ts';

/** The location of a flipped bit. */
export interface FlippedBit {
  readonly file: string;
  readonly offset: number;
}

/**
 * Flips one bit in each of `count` synced WAL batches. It skips the last batch, where a flip is
 * indistinguishable from a torn tail, and batches that have a second copy, where a flip is
 * harmless.
 *
 * @returns fewer than `count` flips if too few batches qualify or the log is already damaged
 */
export function flipWalBits(
  disk: SimDisk,
  random: SeededRandomGenerator,
  count: number,
): readonly FlippedBit[] {
  const batches = random
    .shuffle(findCorruptibleWalBatches(disk.copyDurableFiles(isWalSegment) ?? []))
    .slice(0, count);
  return batches.map(({ file, at, end }) => {
    const offset = random.integer(at, end - 1);
    disk.flipBits(file.name, offset, 1 << random.integer(0, 7));
    return { file: file.name, offset };
  });
}

export function isWalSegment(name: string): boolean {
  return parseSegmentName(name) !== undefined;
}

/**
 * Flips one bit of a durable snapshot.
 *
 * @param which - the snapshot file; by default a random one
 * @returns false if there is no snapshot
 */
export function flipSnapshotBit(
  disk: SimDisk,
  random: SeededRandomGenerator,
  which?: string,
): boolean {
  const isSnapshot = (name: string): boolean => parseSnapshotName(name) !== undefined;
  const snapshots = (disk.copyDurableFiles(isSnapshot) ?? []).filter(
    ({ name, bytes }) => bytes.length > 0 && (which === undefined || name === which),
  );
  if (snapshots.length === 0) return false;
  const { name, bytes } = random.pick(snapshots);
  disk.flipBits(name, random.integer(0, bytes.length - 1), 1 << random.integer(0, 7));
  return true;
}

function findCorruptibleWalBatches(
  files: readonly SegmentFile[],
): { file: SegmentFile; at: number; end: number }[] {
  try {
    const { batches } = parseWalSegments(files);
    return batches.slice(0, -1).filter(({ number, at }, i) => {
      const before = batches[i - 1];
      if (at > 0 || before === undefined) return true;
      // If recovery started this segment, the previous segment may hold a copy of the batch.
      return readIntactBatchAt(before.file.bytes, before.end)?.number !== number;
    });
  } catch (error) {
    if (error instanceof WalDamage) return [];
    throw error;
  }
}
