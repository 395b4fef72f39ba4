import type { SnapshotSettings } from '../../raft/driver/snapshots.ts';
import type { NodeStateMirror } from './node-view.ts';
import type { ViolationCallback } from './report.ts';

/**
 * The allowed multiple of the configured log size: four times while a snapshot is sent, so that the
 * receiver can continue after it, plus the growth until the next snapshot.
 */
const LOG_SIZE_TOLERANCE_FACTOR = 6;
/** The allowance for entries that arrive while a snapshot is written. */
const LOG_SLACK_BYTES = 1024 * 1024;

/** Returns the byte limit of an in-memory log, or Infinity if only entries are limited. */
export function logBytesMax(settings: SnapshotSettings | undefined): number {
  const { thresholdBytes = Infinity, trailingBytes = Infinity } = settings ?? {};
  return LOG_SIZE_TOLERANCE_FACTOR * (thresholdBytes + trailingBytes) + LOG_SLACK_BYTES;
}

/**
 * Checks that a log is compacted before it exhausts memory, however large its entries are (Raft
 * §7). Uncommitted entries do not count, since they cannot be compacted and their clients are
 * waiting.
 */
export function checkLogSizeLimit(
  report: ViolationCallback,
  { node, log, commitIndex }: NodeStateMirror,
  bytesMax: number,
): void {
  if (log.entryBytes <= bytesMax) return;
  const bytes = log.bytesUpTo(commitIndex);
  if (bytes <= bytesMax) return;
  const explanation =
    `${node} has ${bytes} bytes of its log in memory, committed entries ${log.base.index + 1} ` +
    `to ${commitIndex}, but the limit is ${bytesMax}`;
  report('log-bounded', [node], explanation);
}
