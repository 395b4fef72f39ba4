import { expect, test } from 'vitest';
import { defined } from '../../lib/assert.ts';
import { type InstallSnapshot, logIndex, type LogPosition, nodeId, toTerm } from '../core/types.ts';
import { type SnapshotReceiverOptions, SnapshotReceiver } from './snapshot-receiver.ts';
import { MemoryDisk } from './testing/memory-disk.ts';
import { makeLogPosition as at, SNAPSHOT_CONFIGURATION, snapshotOf } from './testing/snapshots.ts';

const [n1, n2] = [nodeId('n1'), nodeId('n2')];
const MEBIBYTE = 1024 * 1024;

/** Returns a receiver that records its responses and callbacks in order. */
function receiver(disk: MemoryDisk = new MemoryDisk()): {
  readonly receiving: SnapshotReceiver;
  readonly events: unknown[];
  readonly disk: MemoryDisk;
} {
  const events: unknown[] = [];
  const options: SnapshotReceiverOptions = {
    disk,
    owner: { clusterId: 'c' },
    respond: (to, { last, nextOffset, isDamaged }) =>
      void events.push([to, last.index, isDamaged ? 'damaged' : nextOffset]),
    onReceived: ({ last }) => void events.push(['received', last.index]),
    onDamaged: (last) => void events.push(['damaged', last.index]),
    onAbandoned: (last, why) => void events.push(['abandoned', last.index, why]),
    onFailure: (error) => void events.push(['failed', String(error)]),
  };
  return { receiving: new SnapshotReceiver(options), events, disk };
}

function chunk(
  last: LogPosition,
  bytes: Uint8Array,
  [from, to]: readonly [number, number],
  inTerm = 3,
): InstallSnapshot {
  return {
    type: 'install-snapshot',
    term: toTerm(inTerm),
    last,
    configuration: SNAPSHOT_CONFIGURATION,
    offset: from,
    data: bytes.slice(from, to),
    done: to >= bytes.length,
  };
}

const settled = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve));

test('snapshot chunks are accepted in order, and any other chunk is answered with the expected offset (§7)', async () => {
  const { receiving, events, disk } = receiver();
  const bytes = snapshotOf(at(9));
  receiving.receiveChunk(n2, chunk(at(9), bytes, [10, 20]));
  expect(events.splice(0), 'the first chunk is missing').toEqual([[n2, 9, 0]]);
  expect(disk.files.size).toBe(0);
  receiving.dropIfCommitted(logIndex(9));
  expect(events, 'no transfer was started').toEqual([]);
  receiving.receiveChunk(n2, chunk(at(9), bytes, [0, 10]));
  receiving.receiveChunk(n2, chunk(at(9), bytes, [30, 40]));
  receiving.receiveChunk(n2, chunk(at(9), bytes, [0, 10]));
  receiving.receiveChunk(n1, chunk(at(9), bytes, [10, 20], 4));
  expect(events.splice(0)).toEqual([
    [n2, 9, 10],
    [n2, 9, 10],
    [n2, 9, 10],
    [n1, 9, 20],
  ]);
  receiving.receiveChunk(n1, chunk(at(9), bytes, [20, bytes.length], 4));
  await settled();
  expect(events).toEqual([
    [n1, 9, bytes.length],
    ['received', 9],
  ]);
  expect(
    receiving.takeRestoredMachine(at(8)),
    'the position belongs to another snapshot',
  ).toBeUndefined();
  expect(receiving.takeRestoredMachine(at(9))?.read('k')).toBe('v');
  expect(
    receiving.takeRestoredMachine(at(9)),
    'the state machine is handed over only once',
  ).toBeUndefined();
});

test('the state of a snapshot is unavailable until all chunks have arrived (§7)', () => {
  const { receiving } = receiver();
  receiving.receiveChunk(n2, chunk(at(9), snapshotOf(at(9)), [0, 10]));
  expect(receiving.takeRestoredMachine(at(9))).toBeUndefined();
});

test('a newer snapshot supersedes a partly received one, but a late chunk of an older one does not', async () => {
  const { receiving, events, disk } = receiver();
  const sendFirstChunk = (last: LogPosition, inTerm?: number): void =>
    receiving.receiveChunk(n2, chunk(last, snapshotOf(last), [0, 10], inTerm));
  sendFirstChunk(at(9));
  sendFirstChunk(at(8));
  expect(events.splice(0), 'the leader has abandoned the older snapshot').toEqual([
    [n2, 9, 10],
    [n2, 8, 0],
  ]);
  receiving.receiveChunk(n2, chunk(at(12), snapshotOf(at(12)), [10, 20]));
  expect(events.splice(0), 'only a first chunk starts a new transfer').toEqual([[n2, 12, 0]]);
  sendFirstChunk(at(12));
  expect(events.splice(0)).toEqual([
    ['abandoned', 9, 'the leader sent another snapshot, at index 12'],
    [n2, 12, 10],
  ]);
  // The same index with another term, and a lower index from a newer leader, are new snapshots.
  sendFirstChunk(at(12, 4));
  sendFirstChunk(at(11), 5);
  expect(events.splice(0)).toEqual([
    ['abandoned', 12, 'the leader sent another snapshot, at index 12'],
    [n2, 12, 10],
    ['abandoned', 12, 'the leader sent another snapshot, at index 11'],
    [n2, 11, 10],
  ]);
  await settled();
  expect(disk.files.size, 'the files of abandoned snapshots are removed').toBe(1);
});

test('a completely received snapshot is not superseded before the core installs it (§7)', async () => {
  const { receiving, events } = receiver();
  const bytes = snapshotOf(at(9));
  receiving.receiveChunk(n2, chunk(at(9), bytes, [0, bytes.length]));
  receiving.receiveChunk(n2, chunk(at(12), snapshotOf(at(12)), [0, 10]));
  await settled();
  expect(events).toEqual([
    [n2, 9, bytes.length],
    [n2, 12, 0],
    ['received', 9],
  ]);
  expect(receiving.takeRestoredMachine(at(9))?.read('k')).toBe('v');
});

test('a corrupt snapshot is reported to the leader, and the next transfer starts over (§7)', async () => {
  const { receiving, events, disk } = receiver();
  const bytes = snapshotOf(at(9));
  const damaged = bytes.slice();
  damaged[30] = defined(damaged[30], 'a byte') ^ 1;
  receiving.receiveChunk(n2, chunk(at(9), damaged, [0, bytes.length]));
  await settled();
  expect(events.splice(0)).toEqual([
    ['damaged', 9],
    [n2, 9, 'damaged'],
  ]);
  expect(disk.files.size).toBe(0);
  receiving.receiveChunk(n2, chunk(at(9), damaged, [0, 10]));
  receiving.receiveChunk(n2, chunk(at(9), damaged, [10, bytes.length]));
  receiving.receiveChunk(n2, chunk(at(9), bytes, [0, bytes.length]));
  await settled();
  expect(events).toContainEqual(['received', 9]);
});

test('an unrelated exception during a transfer is not reported as snapshot corruption', () => {
  const { receiving } = receiver();
  const bug = new TypeError('a bug');
  const first = chunk(at(9), snapshotOf(at(9)), [0, 10]);
  Object.defineProperty(first.data, 'length', {
    get: () => {
      throw bug;
    },
  });
  expect(() => receiving.receiveChunk(n2, first)).toThrow(bug);
});

test('a follower with a full disk abandons the snapshot without responding', () => {
  const disk = new MemoryDisk();
  const { receiving, events } = receiver(disk);
  disk.append = () => {
    throw new Error('ENOSPC');
  };
  receiving.receiveChunk(n2, chunk(at(9), snapshotOf(at(9)), [0, 10]));
  expect(events).toEqual([['abandoned', 9, 'Error: ENOSPC']]);
});

test('a snapshot abandoned after ENOSPC during fsync can be received again', async () => {
  const { receiving, events, disk } = receiver();
  const bytes = snapshotOf(at(9));
  const sync = disk.sync.bind(disk);
  disk.sync = () => Promise.reject(Object.assign(new Error('no space'), { code: 'ENOSPC' }));
  receiving.receiveChunk(n2, chunk(at(9), bytes, [0, bytes.length]));
  await settled();
  expect(events.splice(0)).toEqual([
    [n2, 9, bytes.length],
    ['abandoned', 9, 'DiskFullError: no space'],
  ]);
  expect(disk.files.size).toBe(0);
  disk.sync = sync;
  receiving.receiveChunk(n2, chunk(at(9), bytes, [0, bytes.length]));
  await settled();
  expect(events).toContainEqual(['received', 9]);
});

test('a late ENOSPC from an abandoned snapshot does not abort the next transfer', async () => {
  const { receiving, events, disk } = receiver();
  const sync = disk.sync.bind(disk);
  const gate = Promise.withResolvers<void>();
  const full = Object.assign(new Error('no space'), { code: 'ENOSPC' });
  disk.sync = () => gate.promise.then(() => Promise.reject(full));
  receiving.receiveChunk(
    n2,
    chunk(at(9), snapshotOf(at(9), 'v'.repeat(2 * MEBIBYTE)), [0, MEBIBYTE]),
  );
  disk.sync = sync;
  const bytes = snapshotOf(at(12));
  receiving.receiveChunk(n2, chunk(at(12), bytes, [0, 10]));
  events.length = 0;
  gate.resolve();
  await settled();
  receiving.receiveChunk(n2, chunk(at(12), bytes, [10, bytes.length]));
  await settled();
  expect(events).toEqual([
    [n2, 12, bytes.length],
    ['received', 12],
  ]);
});

test('once the commit index reaches an incoming snapshot, a partial one is abandoned and a complete one is stored (§7)', async () => {
  const { receiving, events } = receiver();
  const bytes = snapshotOf(at(9));
  receiving.dropIfCommitted(logIndex(100));
  receiving.receiveChunk(n2, chunk(at(9), bytes, [0, 10]));
  receiving.dropIfCommitted(logIndex(8));
  receiving.dropIfCommitted(logIndex(9));
  expect(events.splice(0)).toEqual([
    [n2, 9, 10],
    ['abandoned', 9, 'the commit index has reached the snapshot'],
  ]);
  receiving.receiveChunk(n2, chunk(at(9), bytes, [0, bytes.length]));
  receiving.dropIfCommitted(logIndex(9));
  await settled();
  expect(events).toEqual([
    [n2, 9, bytes.length],
    ['received', 9],
  ]);
  expect(receiving.takeRestoredMachine(at(9)), 'the snapshot is not installed').toBeUndefined();
});

test('a follower delays its chunk response until fsync once 1 MiB is unsynced', async () => {
  const { receiving, events, disk } = receiver();
  const bytes = snapshotOf(at(9), 'v'.repeat(3 * MEBIBYTE));
  const gate = Promise.withResolvers<void>();
  disk.gate = gate.promise;
  receiving.receiveChunk(n2, chunk(at(9), bytes, [0, MEBIBYTE - 1]));
  expect(events.splice(0), 'less than 1 MiB may stay unsynced').toEqual([[n2, 9, MEBIBYTE - 1]]);
  receiving.receiveChunk(n2, chunk(at(9), bytes, [MEBIBYTE - 1, MEBIBYTE]));
  receiving.receiveChunk(n2, chunk(at(9), bytes, [MEBIBYTE, MEBIBYTE + 5]));
  await settled();
  expect(events).toEqual([]);
  gate.resolve();
  await settled();
  expect(events.splice(0)).toEqual([[n2, 9, MEBIBYTE + 5]]);

  const again = Promise.withResolvers<void>();
  disk.gate = again.promise;
  receiving.receiveChunk(n2, chunk(at(9), bytes, [MEBIBYTE + 5, 2 * MEBIBYTE + 5]));
  receiving.receiveChunk(n2, chunk(at(12), snapshotOf(at(12)), [0, 10]));
  again.resolve();
  await settled();
  expect(events, 'no response is sent for the abandoned snapshot').toEqual([
    ['abandoned', 9, 'the leader sent another snapshot, at index 12'],
    [n2, 12, 10],
  ]);
});

test('a failed fsync of a received snapshot is reported as fatal', async () => {
  const { receiving, events, disk } = receiver();
  disk.failsNextSync = true;
  const bytes = snapshotOf(at(9), 'v'.repeat(2 * MEBIBYTE));
  receiving.receiveChunk(n2, chunk(at(9), bytes, [0, MEBIBYTE]));
  await settled();
  expect(events).toEqual([['failed', 'Error: EIO: the disk is broken']]);
});
