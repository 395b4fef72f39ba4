import { expect, test } from 'vitest';
import type { RestoredState } from '../core/core.ts';
import { logOf } from '../core/testing/network.ts';
import { type HardState, type LogPosition, nodeId, toTerm } from '../core/types.ts';
import { recoverState, rewriteSnapshot } from './snapshot-files.ts';
import { snapshotName, SnapshotEncoder } from './snapshot-format.ts';
import { MemoryDisk } from './testing/memory-disk.ts';
import { makeLogPosition, SNAPSHOT_CONFIGURATION, snapshotOf } from './testing/snapshots.ts';

const START = makeLogPosition(0, 0);

/** Returns a disk with these snapshots. In each, the key `k` holds the snapshot's index. */
function diskWith(...snapshots: readonly LogPosition[]): MemoryDisk {
  const disk = new MemoryDisk();
  for (const last of snapshots) {
    disk.append(snapshotName(last), snapshotOf(last, String(last.index)));
  }
  return disk;
}

/** Returns an uncompacted log with entries of the given terms. */
function logWith(terms: readonly number[], hardState: HardState): RestoredState {
  return { hardState, base: START, entries: logOf(...terms) };
}

function voted(at: number): HardState {
  return { term: toTerm(at), votedFor: nodeId('n2') };
}

async function find(disk: MemoryDisk, restored: RestoredState, clusterId = 'c') {
  return recoverState(disk, { clusterId }, { names: await disk.list(), restored });
}

test('recovery picks the snapshot with the highest index, whatever the order of the files (§7)', async () => {
  const disk = diskWith(makeLogPosition(2, 1), makeLogPosition(3, 1));
  const found = await find(disk, logWith([1, 1, 1], voted(1)));
  expect(found.snapshot?.last).toEqual(makeLogPosition(3, 1));
});

test('recovery uses the newest snapshot and keeps a log that contains its last entry (§7)', async () => {
  const disk = diskWith(makeLogPosition(2, 1), makeLogPosition(3, 2));
  disk.append('snapshot-taken-1.part', Uint8Array.of(1));
  const stored = logWith([1, 1, 2, 3], voted(3));
  const found = await find(disk, stored);
  expect(found.machine.read('k')).toBe('3');
  expect(found).toMatchObject({
    isLogReplaced: false,
    restored: { ...stored, snapshot: makeLogPosition(3, 2) },
    others: [{ last: makeLogPosition(2, 1) }],
    leftovers: ['snapshot-taken-1.part'],
    damages: [],
  });
  expect(found.others[0]?.isDamaged, 'the older snapshot was not read').toBeUndefined();
});

test.each([
  ['lacks the last snapshot entry', [1, 1]],
  ['contradicts the last snapshot entry', [1, 1, 1, 2]],
])(
  'recovery discards a log that %s, and keeps the vote of the current term (§7, §5.2)',
  async (_, terms) => {
    const last = makeLogPosition(4, 3);
    const replaced = {
      base: last,
      configuration: SNAPSHOT_CONFIGURATION,
      entries: [],
      snapshot: last,
    };
    for (const [stored, expectedHardState] of [
      [voted(3), voted(3)],
      [voted(2), { term: toTerm(3), votedFor: undefined }],
    ] as const) {
      const found = await find(diskWith(last), logWith(terms, stored));
      expect(found.isLogReplaced).toBe(true);
      expect(found.restored).toEqual({ hardState: expectedHardState, ...replaced });
    }
  },
);

test('recovery fails if the only snapshot ends before the log base (§7)', async () => {
  const disk = diskWith(makeLogPosition(2, 1));
  const stored = { hardState: voted(3), base: makeLogPosition(5, 1), entries: [] };
  await expect(find(disk, stored)).rejects.toThrow('no snapshot');
});

test.each([
  ['cluster c, not d', makeLogPosition(3, 1), 'd'],
  ['3 of term 1', makeLogPosition(4, 1), 'c'],
  ['3 of term 1', makeLogPosition(3, 2), 'c'],
])(
  'a snapshot whose header does not match its name or cluster counts as corrupt: %s',
  async (why, named, clusterId) => {
    const disk = new MemoryDisk();
    disk.append(snapshotName(named), snapshotOf(makeLogPosition(3, 1)));
    const found = await find(disk, logWith([1, 1, 1], voted(1)), clusterId);
    expect(found.snapshot).toBeUndefined();
    expect(found.damages).toEqual([expect.stringContaining(why)]);
    expect(found.others).toEqual([{ name: snapshotName(named), last: named, isDamaged: true }]);
  },
);

test('a snapshot without state records counts as corrupt', async () => {
  const disk = new MemoryDisk();
  const last = makeLogPosition(3, 1);
  const writer = new SnapshotEncoder();
  const head = { clusterId: 'c', last, configuration: SNAPSHOT_CONFIGURATION };
  for (const record of [writer.encodeHeader(head), writer.encodeEnd()])
    disk.append(snapshotName(last), record);
  const { damages } = await find(disk, logWith([1, 1, 1], voted(1)));
  expect(damages).toHaveLength(1);
});

test('an empty snapshot file counts as corrupt', async () => {
  const disk = new MemoryDisk();
  disk.append(snapshotName(makeLogPosition(3, 1)), new Uint8Array(0));
  const { damages } = await find(disk, logWith([1, 1, 1], voted(1)));
  expect(damages).toEqual([expect.stringContaining('truncated')]);
});

test('a disk read error is thrown instead of being treated as snapshot corruption', async () => {
  const disk = diskWith(makeLogPosition(3, 1));
  disk.readAt = async () => {
    throw new Error('EIO');
  };
  await expect(find(disk, logWith([1, 1, 1], voted(1)))).rejects.toThrow('EIO');
});

test('a rewritten snapshot has the same bytes and a durable name (Rebello et al. 2020)', async () => {
  const last = makeLogPosition(3, 1);
  const name = snapshotName(last);
  const bytes = snapshotOf(last, 'v'.repeat(2_500_000));
  const disk = new MemoryDisk();
  disk.append(name, bytes);
  const snapshot = { name, last, configuration: SNAPSHOT_CONFIGURATION, bytes: bytes.length };
  await rewriteSnapshot(disk, snapshot);
  expect([...disk.files.keys()]).toEqual([name]);
  expect(disk.syncs, 'the copy is synced after each MiB and at the end').toBe(3);
  const { files } = disk.afterCrash();
  expect(Buffer.compare(files.get(name)?.bytes ?? new Uint8Array(0), bytes)).toBe(0);
});
