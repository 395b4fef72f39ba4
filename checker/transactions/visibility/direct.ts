import { COMMITTED, WRITE_VERSION_MARKER } from '../history.ts';
import { isRangeRead } from '../ranges.ts';
import type { Task } from '../task.ts';
import type { VisibilityScan, VisibleWriteCallback } from './order.ts';
import { findEarlierShownWrite, INITIAL_STATE, NO_SOURCE } from './sources.ts';

/** Visits, for each read, the last write to its key among the earlier transactions of its session. */
export function* visitSessionWrites(scan: VisibilityScan, visit: VisibleWriteCallback): Task {
  const { history, meter, reads, sessionAfter, sessionBefore } = scan;
  const { begin, end, key, keys, outcome, size, version } = history;
  /** For each key: the last write, and the first transaction of the session that wrote it. */
  const lastWrite = new Int32Array(keys);
  const session = new Int32Array(keys).fill(-1);
  const visitTransaction = (transaction: number, first: number): number => {
    const [low, high] = [begin[transaction] as number, end[transaction] as number];
    for (let row = low; row < high; row++) {
      if (reads.source[row] !== NO_SOURCE && session[key[row] as number] === first)
        visit(lastWrite[key[row] as number] as number, row);
    }
    for (let row = low; row < high; row++) {
      if (version[row] !== WRITE_VERSION_MARKER) continue;
      lastWrite[key[row] as number] = row;
      session[key[row] as number] = first;
    }
    return 1 + 2 * (high - low);
  };
  for (let first = 0; first < size; first++) {
    if (outcome[first] !== COMMITTED || sessionBefore[first] !== -1) continue;
    for (let next = first; next >= 0; next = sessionAfter[next] as number) {
      if (meter.chargeSteps(visitTransaction(next, first))) yield;
    }
  }
}

/**
 * Visits, for each read, the writes to its key of the transactions that its own transaction reads
 * from. Each pair of a reader and a writer costs the size of the smaller one, which gives O(n^1.5)
 * in total (Møldrup and Pavlogiannis 2025, AWDIT).
 *
 * @param isEarlierOnly - if true, a read makes a transaction visible only to the later reads
 *   that are not part of a range
 */
export function* visitObservedWrites(
  scan: VisibilityScan,
  isEarlierOnly: boolean,
  visit: VisibleWriteCallback,
): Task {
  const { history, meter, rank, reads, writes } = scan;
  const { begin, end, key, keys, size, version } = history;
  const { source } = reads;
  const findOldestMissed = yield* prepareOldestMissedRanks(scan);
  /**
   * For each key: the first read of the current transaction to which a new writer is visible, or
   * -1. The later reads of the key must not return anything older than that read.
   */
  const firstRead = new Int32Array(keys).fill(-1);
  const nextRead = new Int32Array(key.length);
  const lastObserver = new Int32Array(size).fill(-1);

  const visitWriter = (writer: number, low: number, high: number): void => {
    const [first, last] = [begin[writer] as number, end[writer] as number];
    if (last - first <= 8 * (high - low)) {
      for (let row = first; row < last; row++) {
        const read = firstRead[key[row] as number] as number;
        if (read >= 0 && version[row] === WRITE_VERSION_MARKER) visit(row, read);
      }
      meter.steps += last - first;
      return;
    }
    for (let row = low; row < high; row++) {
      if (firstRead[key[row] as number] !== row) continue;
      const write = writes.findLastWriteRow(writer, key[row] as number);
      if (write >= 0) visit(write, row);
    }
    meter.steps += 8 * (high - low);
  };

  const visitRead = (reader: number, row: number, rankMin: number): void => {
    const read = key[row] as number;
    const next = nextRead[row] as number;
    let write = source[row] as number;
    if (isEarlierOnly) firstRead[read] = next;
    if (write >= 0 && next >= 0) visit(write, next);
    for (; write !== INITIAL_STATE; write = findEarlierShownWrite(reads, read, write)) {
      const writer = writes.owner[write] as number;
      if ((rank[writer] as number) < rankMin) return;
      meter.steps++;
      if (lastObserver[writer] === reader) continue;
      lastObserver[writer] = reader;
      visitWriter(writer, begin[reader] as number, end[reader] as number);
    }
  };

  for (let reader = 0; reader < size; reader++) {
    const [low, high] = [begin[reader] as number, end[reader] as number];
    let rankMin = Infinity;
    for (let row = high - 1; row >= low; row--) {
      if (source[row] === NO_SOURCE) continue;
      nextRead[row] = firstRead[key[row] as number] as number;
      if (!isEarlierOnly || !isRangeRead(history, row)) firstRead[key[row] as number] = row;
      rankMin = Math.min(rankMin, findOldestMissed(row));
    }
    for (let row = low; row < high; row++) {
      if (source[row] !== NO_SOURCE) visitRead(reader, row, rankMin);
      if (meter.chargeSteps(3)) yield;
    }
    for (let row = low; row < high; row++) firstRead[key[row] as number] = -1;
  }
}

/**
 * Returns a function that gives the lowest rank among the writers that a read may have missed. The
 * writers of a list are in rank order, so a pass can skip the old elements of each list.
 */
function* prepareOldestMissedRanks(scan: VisibilityScan): Task<(read: number) => number> {
  const { history, meter, rank, reads } = scan;
  if (reads.orders === undefined) return () => 0;
  const { begin, order, owner, position, unread } = reads.orders;
  const rankOfWrite = (row: number): number => rank[owner[row] as number] as number;
  const oldestUnread = new Int32Array(history.keys).fill(rank.length);
  for (const [key, rows] of unread) {
    oldestUnread[key] = rows.reduce((min, row) => Math.min(min, rankOfWrite(row)), rank.length);
    if (meter.chargeSteps(1 + rows.length)) yield;
  }
  return (read) => {
    const key = history.key[read] as number;
    const next = (begin[key] as number) + (position[read] as number);
    return next < (begin[key + 1] as number)
      ? rankOfWrite(order[next] as number)
      : (oldestUnread[key] as number);
  };
}
