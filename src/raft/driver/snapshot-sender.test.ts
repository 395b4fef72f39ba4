import { expect, test } from 'vitest';
import { makeConfiguration } from '../core/configuration.ts';
import { logIndex, type LogPosition, type NodeId, nodeId, toTerm } from '../core/types.ts';
import type { StoredSnapshot } from './snapshot-files.ts';
import { SnapshotSender } from './snapshot-sender.ts';
import { MemoryDisk } from './testing/memory-disk.ts';

const [n2, n3] = [nodeId('n2'), nodeId('n3')];
const RETRY_NS = 1000;
const configuration = makeConfiguration([n2, n3]);

const at = (index: number, of = 3): LogPosition => ({ index: logIndex(index), term: toTerm(of) });

/** A sender with 10-byte chunks and a 30-byte window that records all its actions. */
class SenderFixture {
  nowNs = 0;
  /** Makes `send` fail. */
  isFull = false;
  readonly disk = new MemoryDisk();
  readonly #done: unknown[] = [];
  readonly sending = new SnapshotSender({
    disk: this.disk,
    chunkBytes: 10,
    windowBytes: 30,
    retryNs: RETRY_NS,
    now: () => this.nowNs,
    send: (to, { last, offset, data, done }) => {
      this.#done.push([to, last.index, offset, offset + data.length, ...(done ? ['end'] : [])]);
      return !this.isFull;
    },
    onStarted: (to, { index }, offset) => void this.#done.push(['begun', to, index, offset]),
    onUnusable: ({ name }) => void this.#done.push(['unusable', name]),
  });

  snapshot(index: number, bytes: number): StoredSnapshot {
    const name = `s${index}`;
    this.disk.append(name, new Uint8Array(bytes));
    return { name, last: at(index), configuration, bytes };
  }

  needs(
    newest: StoredSnapshot | undefined,
    ...needs: readonly (readonly [NodeId, number])[]
  ): void {
    const list = needs.map(([to, matchIndex]) => ({ to, matchIndex: logIndex(matchIndex) }));
    this.sending.reconcileTransfers(list, toTerm(3), newest);
  }

  answer(from: NodeId, nextOffset: number, last = at(9), isDamaged = false): void {
    this.sending.onResponse(from, {
      type: 'snapshot-response',
      term: toTerm(3),
      last,
      nextOffset,
      isDamaged,
    });
  }

  /** Returns the actions since the last call. */
  async takeActions(): Promise<unknown[]> {
    await new Promise((resolve) => void setImmediate(resolve));
    return this.#done.splice(0);
  }
}

test('the sender probes with one snapshot chunk and then fills its window (§7)', async () => {
  const sender = new SenderFixture();
  sender.needs(sender.snapshot(9, 75), [n2, 0]);
  expect(await sender.takeActions()).toEqual([
    ['begun', n2, 9, 0],
    [n2, 9, 0, 10],
  ]);
  sender.answer(n2, 10);
  expect(await sender.takeActions()).toEqual([
    [n2, 9, 10, 20],
    [n2, 9, 20, 30],
    [n2, 9, 30, 40],
  ]);
  sender.answer(n2, 20);
  expect(await sender.takeActions()).toEqual([[n2, 9, 40, 50]]);
  sender.answer(n2, 20);
  expect(await sender.takeActions(), 'a duplicate response frees no window').toEqual([]);
  sender.answer(n2, 50);
  expect(await sender.takeActions()).toEqual([
    [n2, 9, 50, 60],
    [n2, 9, 60, 70],
    [n2, 9, 70, 75, 'end'],
  ]);
  sender.answer(n2, 75);
  expect(await sender.takeActions(), 'the follower has all bytes').toEqual([]);
  sender.sending.onDisconnected(n2);
  expect(await sender.takeActions(), 'a probe carries at least one byte').toEqual([
    [n2, 9, 74, 75, 'end'],
  ]);
  sender.needs(undefined, [n2, 9]);
  expect(sender.sending.isBusy, 'the follower has installed the snapshot').toBe(false);
});

test('a snapshot transfer resumes after the bytes that the follower already has (§7)', async () => {
  const sender = new SenderFixture();
  sender.needs(sender.snapshot(9, 100), [n2, 0]);
  await sender.takeActions();
  sender.answer(n2, 60);
  expect(await sender.takeActions()).toEqual([
    ['begun', n2, 9, 60],
    [n2, 9, 60, 70],
    [n2, 9, 70, 80],
    [n2, 9, 80, 90],
  ]);
  // An offset beyond the end of the snapshot is clamped.
  sender.answer(n2, 1000);
  expect(await sender.takeActions()).toEqual([]);
  sender.needs(sender.snapshot(9, 100), [n3, 0]);
  await sender.takeActions();
  sender.sending.onDisconnected(n3);
  await sender.takeActions();
  sender.answer(n3, 1);
  expect(
    (await sender.takeActions())[0],
    'a single retained byte counts as a resumed transfer',
  ).toEqual(['begun', n3, 9, 1]);
});

test('the sender probes a silent follower with one chunk at its last acknowledged offset', async () => {
  const sender = new SenderFixture();
  expect(sender.sending.deadlineNs).toBe(Infinity);
  sender.needs(sender.snapshot(9, 100), [n2, 0]);
  await sender.takeActions();
  sender.nowNs = 400;
  sender.needs(sender.snapshot(9, 100), [n2, 0], [n3, 0]);
  sender.answer(n2, 10);
  await sender.takeActions();
  expect(sender.sending.deadlineNs, 'the earlier of the two deadlines applies').toBe(
    400 + RETRY_NS,
  );
  sender.nowNs = 600;
  sender.answer(n2, 20);
  await sender.takeActions();
  expect(sender.sending.deadlineNs).toBe(400 + RETRY_NS);
  sender.nowNs = 400 + RETRY_NS - 1;
  sender.sending.retryOverdueTransfers();
  expect(await sender.takeActions(), 'the retry is not due yet').toEqual([]);
  sender.nowNs += 1;
  sender.sending.retryOverdueTransfers();
  expect(await sender.takeActions()).toEqual([
    ['begun', n3, 9, 0],
    [n3, 9, 0, 10],
  ]);
  expect(sender.sending.deadlineNs).toBe(600 + RETRY_NS);
  sender.nowNs = 600 + RETRY_NS;
  sender.sending.retryOverdueTransfers();
  expect(await sender.takeActions()).toEqual([[n2, 9, 20, 30]]);
  sender.answer(n2, 20);
  expect(await sender.takeActions(), 'the interrupted transfer is reported as resumed').toEqual([
    ['begun', n2, 9, 20],
    [n2, 9, 20, 30],
    [n2, 9, 30, 40],
    [n2, 9, 40, 50],
  ]);
});

test('a disconnect or a stale response makes the sender probe with one chunk', async () => {
  const sender = new SenderFixture();
  sender.sending.onDisconnected(n2);
  sender.needs(sender.snapshot(9, 100), [n2, 0]);
  await sender.takeActions();
  sender.answer(n2, 10);
  await sender.takeActions();
  sender.sending.onDisconnected(n3);
  expect(await sender.takeActions()).toEqual([]);
  sender.sending.onDisconnected(n2);
  expect(await sender.takeActions()).toEqual([[n2, 9, 10, 20]]);
  sender.answer(n2, 40);
  await sender.takeActions();
  sender.answer(n2, 20);
  expect(await sender.takeActions()).toEqual([[n2, 9, 40, 50]]);
  sender.answer(n2, 0);
  expect(await sender.takeActions(), 'the follower has lost its data').toEqual([
    [n2, 9, 0, 10],
    [n2, 9, 10, 20],
    [n2, 9, 20, 30],
  ]);
});

test('the sender ignores responses for another snapshot or from a follower without a transfer', async () => {
  const sender = new SenderFixture();
  sender.needs(sender.snapshot(9, 100), [n2, 0]);
  await sender.takeActions();
  sender.answer(n2, 10, at(8));
  sender.answer(n2, 10, at(9, 2));
  sender.answer(n3, 10);
  expect(await sender.takeActions()).toEqual([]);
});

test('a corrupt or unreadable snapshot is reported as unusable and its transfer ends', async () => {
  const sender = new SenderFixture();
  const snapshot = sender.snapshot(9, 100);
  sender.needs(snapshot, [n2, 0]);
  await sender.takeActions();
  sender.answer(n2, 0, at(9), true);
  expect(await sender.takeActions()).toEqual([['unusable', 's9']]);
  expect(sender.sending.isBusy).toBe(false);

  // The file is first shorter than expected, and then missing.
  sender.needs({ ...snapshot, bytes: 200 }, [n2, 0]);
  await sender.takeActions();
  sender.answer(n2, 100);
  expect(await sender.takeActions()).toEqual([
    ['begun', n2, 9, 100],
    ['unusable', 's9'],
  ]);
  expect(sender.sending.isBusy).toBe(false);
  sender.needs({ ...snapshot, name: 'gone' }, [n2, 0]);
  expect(await sender.takeActions()).toEqual([['unusable', 'gone']]);
  expect(sender.sending.isBusy).toBe(false);
});

test('the sender pauses on a full connection until the retry timer fires', async () => {
  const sender = new SenderFixture();
  sender.needs(sender.snapshot(9, 100), [n2, 0]);
  await sender.takeActions();
  sender.isFull = true;
  sender.answer(n2, 10);
  expect(await sender.takeActions()).toEqual([[n2, 9, 10, 20]]);
  sender.isFull = false;
  sender.nowNs = RETRY_NS;
  sender.sending.retryOverdueTransfers();
  expect(await sender.takeActions()).toEqual([[n2, 9, 10, 20]]);
});

test('a slow transfer continues with its snapshot while other followers get a newer one', async () => {
  const sender = new SenderFixture();
  const older = sender.snapshot(9, 100);
  sender.needs(older, [n2, 0]);
  expect(sender.sending.oldestSendingSnapshotIndex).toBe(9);
  const newer = sender.snapshot(12, 100);
  sender.needs(newer, [n2, 8], [n3, 0]);
  expect(await sender.takeActions()).toEqual([
    ['begun', n2, 9, 0],
    [n2, 9, 0, 10],
    ['begun', n3, 12, 0],
    [n3, 12, 0, 10],
  ]);
  expect(
    sender.sending.oldestSendingSnapshotIndex,
    'the log is retained from the older snapshot on',
  ).toBe(9);
  expect(['s9', 's12', 's13'].map((name) => sender.sending.isSendingSnapshotFile(name))).toEqual([
    true,
    true,
    false,
  ]);
  sender.needs(newer, [n3, 0]);
  expect(sender.sending.isSendingSnapshotFile('s9'), 'n2 no longer needs a snapshot').toBe(false);
  expect(sender.sending.oldestSendingSnapshotIndex).toBe(12);
  sender.needs(newer, [n2, 12]);
  expect(sender.sending.isBusy, 'a follower that already has the last index is sent nothing').toBe(
    false,
  );
  expect(sender.sending.oldestSendingSnapshotIndex).toBe(Infinity);
});

test('a chunk is discarded if a response changes the offset while it is being read', async () => {
  const sender = new SenderFixture();
  sender.needs(sender.snapshot(9, 100), [n2, 0]);
  sender.answer(n2, 80);
  expect(await sender.takeActions()).toEqual([
    ['begun', n2, 9, 80],
    [n2, 9, 80, 90],
    [n2, 9, 90, 100, 'end'],
  ]);
});

test('a read error of an earlier transfer does not abort a later one', async () => {
  const sender = new SenderFixture();
  const snapshot = sender.snapshot(9, 100);
  sender.needs({ ...snapshot, name: 'gone' }, [n2, 0]);
  sender.needs(undefined);
  sender.needs(snapshot, [n2, 0]);
  await sender.takeActions();
  expect(sender.sending.isSendingSnapshotFile('s9')).toBe(true);
});

test('a chunk is not sent if the follower stopped needing the snapshot during the read', async () => {
  const sender = new SenderFixture();
  sender.needs(sender.snapshot(9, 100), [n2, 0]);
  sender.needs(undefined);
  expect(await sender.takeActions()).toEqual([]);
});
