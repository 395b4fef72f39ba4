import { parseWalSegments, WalDamage } from '../../raft/driver/wal-segments.ts';
import { startsWithSegmentHead, WalContents } from '../../raft/driver/wal-records.ts';
import type { SimDisk } from './disk.ts';
import { isWalSegment } from './flip.ts';

/**
 * Returns whether a node that starts from this disk may vote: its log is not empty and a leader has
 * brought it up to date. Returns false while unsynced directory changes make this uncertain.
 */
export function canVoteFromDisk(disk: SimDisk): boolean {
  if (disk.isCopy) return false;
  try {
    const { batches } = parseWalSegments(disk.copyDurableFiles(isWalSegment) ?? []);
    const contents = new WalContents();
    const head = batches.findIndex(({ payload }) => startsWithSegmentHead(payload));
    for (const { payload } of batches.slice(Math.max(0, head))) contents.replay(payload);
    return contents.last.index > 0 && !contents.isNewcomer;
  } catch (error) {
    if (error instanceof WalDamage) return false;
    throw error;
  }
}
