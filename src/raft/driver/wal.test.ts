import fc from 'fast-check';
import { expect, test } from 'vitest';
import type { ByteWriter } from '../../lib/bytes.ts';
import { makeRandom } from '../../lib/prng.ts';
import { makeConfiguration } from '../core/configuration.ts';
import { logOf } from '../core/testing/network.ts';
import { type Entry, logIndex, nodeId, toTerm } from '../core/types.ts';
import { MemoryDisk } from './testing/memory-disk.ts';
import { Wal, WalDamage, type WalOptions, type AtomicWalUpdate } from './wal.ts';
import { writeOwnerRecord, writeRecords } from './wal-records.ts';
import { encodeBatch, parseSegmentName, segmentName } from './wal-segments.ts';
import { SPARE_SEGMENT_NAME } from './wal-spare.ts';

const FIRST = segmentName(1);
const n1 = nodeId('n1');

function options(rest: Partial<WalOptions> = {}): WalOptions {
  return {
    identity: { clusterId: 'c', node: n1 },
    fsync: 'always',
    salt: 7,
    onFailure: (error) => {
      throw error;
    },
    ...rest,
  };
}

async function persist(wal: Wal, records: AtomicWalUpdate): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  wal.persist(records, resolve);
  await promise;
}

function entry(index: number, at: number, size = 3): Entry {
  const data = new Uint8Array(size).fill(index & 255);
  return { index: logIndex(index), term: toTerm(at), kind: 'command', data };
}

test('an empty directory becomes an empty WAL that no other node can open', async () => {
  const disk = new MemoryDisk();
  const { restored, tornBytes } = await Wal.open(disk, options());
  expect(restored).toEqual({
    hardState: { term: 0, votedFor: undefined },
    base: { index: 0, term: 0 },
    entries: [],
  });
  expect(tornBytes).toBe(0);
  const stranger = options({ identity: { clusterId: 'c', node: nodeId('n2') } });
  for (const found of [disk, disk.afterCrash()]) {
    await expect(Wal.open(found, stranger)).rejects.toThrow(/node n1 of cluster c/);
  }
});

test('durable hard state and entries, with their session ids, survive a crash', async () => {
  const disk = new MemoryDisk();
  const { wal } = await Wal.open(disk, options());
  const withClient: Entry = { ...entry(2, 1), client: { id: 2 ** 40, sequence: 7 } };
  await persist(wal, { hardState: { term: toTerm(1), votedFor: n1 }, entries: [entry(1, 1)] });
  await persist(wal, { entries: [withClient] });
  const { restored } = await Wal.open(disk.afterCrash(), options());
  expect(restored.hardState).toEqual({ term: 1, votedFor: 'n1' });
  expect(restored.entries).toEqual([entry(1, 1), withClient]);
});

test('an entry written at an existing index replaces that entry and all later ones', async () => {
  const disk = new MemoryDisk();
  const { wal } = await Wal.open(disk, options());
  await persist(wal, { entries: [entry(1, 1), entry(2, 1), entry(3, 1)] });
  await persist(wal, { entries: [entry(2, 2)] });
  const { restored } = await Wal.open(disk.afterCrash(), options());
  expect(restored.entries).toEqual([entry(1, 1), entry(2, 2)]);
});

test('the WAL restores a log whose base was replaced by a later position', async () => {
  const disk = new MemoryDisk();
  const { wal } = await Wal.open(disk, options());
  await persist(wal, { entries: logOf(1, 1, 2) });
  await persist(wal, { base: { index: logIndex(2), term: toTerm(1) } });
  const base = { index: logIndex(100), term: toTerm(5) };
  await persist(wal, { base, isReplaced: true, entries: [entry(101, 5)] });
  const { restored } = await Wal.open(disk.afterCrash(), options());
  expect(restored).toMatchObject({ base: { index: 100, term: 5 }, entries: [entry(101, 5)] });
});

test('records that arrive during an fsync share the next batch and its fsync', async () => {
  const disk = new MemoryDisk();
  const { wal } = await Wal.open(disk, options());
  const gate = Promise.withResolvers<void>();
  disk.gate = gate.promise;
  const before = disk.syncs;
  const all = [1, 2, 3, 4, 5].map((index) => persist(wal, { entries: [entry(index, 1)] }));
  expect(disk.syncs - before, 'the next batch waits for the previous fsync').toBe(1);
  gate.resolve();
  await Promise.all(all);
  expect(disk.syncs - before).toBe(2);
  expect(wal.batches).toBe(3);
});

test('the WAL acknowledges and writes nothing after a failed fsync', async () => {
  const disk = new MemoryDisk();
  const failures: unknown[] = [];
  const { wal } = await Wal.open(disk, options({ onFailure: (error) => failures.push(error) }));
  let durable = 0;
  disk.failsNextSync = true;
  wal.persist({ entries: [entry(1, 1)] }, () => (durable += 1));
  wal.persist({ entries: [entry(2, 1)] }, () => (durable += 1));
  while (failures.length === 0) await new Promise(setImmediate);
  disk.failsNextSync = false;
  const { syncs } = disk;
  wal.persist({ entries: [entry(3, 1)] }, () => (durable += 1));
  await new Promise(setImmediate);
  expect(durable, 'no write is acknowledged').toBe(0);
  expect(disk.syncs, 'nothing is written after the failure').toBe(syncs);
  expect(failures).toHaveLength(1);
});

test('a failed interval fsync also fails a batch that is in progress', async () => {
  const failures: string[] = [];
  const disk = new MemoryDisk();
  const { wal } = await Wal.open(
    disk,
    options({
      fsync: 'interval',
      segmentBytesMax: 1,
      onFailure: (error) => failures.push(String(error)),
    }),
  );
  const before = disk.files.size;
  let isDurable = false;
  // The kernel reports an error only once, so the next fsync succeeds.
  const { promise: rotates, resolve: goOn } = Promise.withResolvers<void>();
  disk.failsNextSync = true;
  const failing = wal.syncNow();
  disk.gate = rotates;
  wal.persist({ entries: [entry(1, 1)] }, () => (isDurable = true));
  await failing;
  disk.failsNextSync = false;
  goOn();
  await new Promise((resolve) => setImmediate(resolve));
  expect(failures).toEqual(['Error: EIO: the disk is broken']);
  expect(isDurable).toBe(false);
  expect(disk.files.size).toBe(before);
});

test('with fsync=never a power failure loses acknowledged entries', async () => {
  const disk = new MemoryDisk();
  const { wal } = await Wal.open(disk, options({ fsync: 'never' }));
  await persist(wal, { entries: [entry(1, 1)] });
  const { restored } = await Wal.open(disk.afterCrash(), options());
  expect(restored.entries).toEqual([]);
});

test('with fsync=interval synced entries survive a crash, across segments', async () => {
  const disk = new MemoryDisk();
  const { wal } = await Wal.open(disk, options({ fsync: 'interval', segmentBytesMax: 200 }));
  for (let i = 1; i <= 20; i++) {
    await persist(wal, { entries: [entry(i, 1, 30)] });
    await wal.syncNow();
  }
  await persist(wal, { entries: [entry(21, 1, 30)] });
  const { restored } = await Wal.open(disk.afterCrash(), options());
  expect(restored.entries).toHaveLength(20);
});

test('a segment created during a directory sync gets its own directory sync', async () => {
  const disk = new MemoryDisk();
  const { wal } = await Wal.open(disk, options({ fsync: 'interval', segmentBytesMax: 1 }));
  await persist(wal, { entries: [entry(1, 1)] });
  const sync = disk.syncDirectory.bind(disk);
  const { promise: isSynced, resolve: goOn } = Promise.withResolvers<void>();
  const { promise: hasStarted, resolve: begin } = Promise.withResolvers<void>();
  disk.syncDirectory = async () => {
    // The sync covers only the files that exist when it starts.
    await sync();
    begin();
    await isSynced;
  };
  const syncing = wal.syncNow();
  await hasStarted;
  disk.syncDirectory = sync;
  await persist(wal, { entries: [entry(2, 1)] });
  goOn();
  await syncing;
  await wal.syncNow();
  const { restored } = await Wal.open(disk.afterCrash(), options());
  expect(restored.entries).toHaveLength(2);
});

test('WAL recovery discards a torn tail of any length and continues writing', async () => {
  await fc.assert(
    fc.asyncProperty(fc.nat(), fc.integer({ min: 1, max: 40 }), async (cut, size) => {
      const disk = new MemoryDisk();
      const { wal } = await Wal.open(disk, options());
      await persist(wal, { entries: [entry(1, 1)] });
      const { gate } = disk;
      disk.gate = new Promise(() => {});
      wal.persist({ entries: [entry(2, 1, size)] }, () => {});
      disk.gate = gate;
      const crashed = disk.afterCrash((unsynced) => unsynced.slice(0, cut % unsynced.length));
      const again = await Wal.open(crashed, options());
      expect(again.restored.entries).toEqual([entry(1, 1)]);
      await persist(again.wal, { entries: [entry(2, 7)] });
      const { restored, tornBytes } = await Wal.open(crashed.afterCrash(), options());
      expect(restored.entries).toEqual([entry(1, 1), entry(2, 7)]);
      expect(tornBytes).toBe(0);
    }),
  );
});

test('WAL recovery fails on any flipped bit that is followed by an intact batch', async () => {
  const disk = new MemoryDisk();
  const { wal } = await Wal.open(disk, options());
  for (let i = 1; i <= 5; i++) await persist(wal, { entries: [entry(i, 1, 20)] });
  const size = disk.files.get(FIRST)?.bytes.length ?? 0;
  const lastBatch = size / 6;
  const random = makeRandom(1);
  for (let i = 0; i < 200; i++) {
    const damaged = disk.afterCrash();
    damaged.flipBit(FIRST, random.integer(0, Math.floor(size - lastBatch * 1.5)));
    await expect(Wal.open(damaged, options())).rejects.toThrow(WalDamage);
    await expect(Wal.open(damaged, options())).rejects.toThrow(/later batch \d+ /);
  }
});

test('WAL recovery fails if any segment but the last is missing', async () => {
  const disk = new MemoryDisk();
  const { wal } = await Wal.open(disk, options({ segmentBytesMax: 200 }));
  for (let i = 1; i <= 20; i++) await persist(wal, { entries: [entry(i, 1, 50)] });
  const names = [...disk.files.keys()]
    .filter((name) => parseSegmentName(name) !== undefined)
    .toSorted();
  expect(names.length).toBeGreaterThan(3);
  const whole = await Wal.open(disk.afterCrash(), options());
  expect(whole.restored.entries).toHaveLength(20);
  for (const name of names.slice(0, -1)) {
    const holed = disk.afterCrash();
    await holed.remove(name);
    await expect(Wal.open(holed, options())).rejects.toThrow(WalDamage);
  }
});

test('WAL recovery names a missing batch even if it held only the first entry', async () => {
  const disk = new MemoryDisk();
  const { wal } = await Wal.open(disk, options({ segmentBytesMax: 1 }));
  for (let index = 1; index <= 3; index++) await persist(wal, { entries: [entry(index, 1)] });
  await disk.remove(segmentName(2));
  await expect(Wal.open(disk, options())).rejects.toThrow(/^batch 2 .* later batch 3 /);
});

test('WAL recovery removes a segment that contains no intact batch', async () => {
  const disk = new MemoryDisk();
  const written: unknown[] = [];
  const onWritten = (...batch: unknown[]): void => void written.push(batch);
  await Wal.open(disk, options({ onWritten }));
  expect(written).toEqual([[FIRST, disk.files.get(FIRST)?.bytes.length, []]]);
  disk.append(segmentName(2), Uint8Array.of(0x47, 7, 0));
  await Wal.open(disk, options());
  expect([...disk.files.keys()]).toEqual([FIRST]);
});

test('WAL recovery ignores an old batch in a recycled file', async () => {
  const disk = new MemoryDisk();
  const { wal } = await Wal.open(disk, options());
  await persist(wal, { entries: [entry(1, 1)] });
  disk.append(
    FIRST,
    encodeBatch(1, () => {}),
  );
  await disk.sync(FIRST);
  const { restored, tornBytes } = await Wal.open(disk.afterCrash(), options());
  expect(restored.entries).toEqual([entry(1, 1)]);
  expect(tornBytes).toBeGreaterThan(0);
});

test('WAL recovery syncs the data that a killed process left in the page cache', async () => {
  const disk = new MemoryDisk();
  const { wal } = await Wal.open(disk, options({ fsync: 'never' }));
  await persist(wal, { entries: [entry(1, 1)] });
  await persist(wal, { entries: [entry(2, 1)] });
  await persist(wal, { entries: [entry(3, 1)] });
  await Wal.open(disk, options());
  const { restored } = await Wal.open(disk.afterCrash(), options());
  expect(restored.entries).toEqual([entry(1, 1), entry(2, 1), entry(3, 1)]);
});

test('WAL recovery syncs a version 1 log and continues it in the current format', async () => {
  const disk = new MemoryDisk();
  const identity = { clusterId: 'c', node: n1 };
  for (const index of [1, 2]) {
    const entries = [entry(index, 1)];
    disk.append(
      FIRST,
      encodeBatch(index, (writer) => {
        if (index === 1) writeOwnerRecord(writer, identity);
        writeRecords(writer, [{ entries }]);
      }),
    );
  }
  await disk.syncDirectory();
  const { wal } = await Wal.open(disk, options());
  const crashed = await Wal.open(disk.afterCrash(), options());
  expect(crashed.restored.entries).toEqual([entry(1, 1), entry(2, 1)]);
  await persist(wal, { entries: [entry(3, 1)] });
  const { restored } = await Wal.open(disk.afterCrash(), options());
  expect(restored.entries).toEqual([entry(1, 1), entry(2, 1), entry(3, 1)]);
});

test('WAL recovery copies unsynced batches to a new file instead of trusting fsync (Rebello et al. 2020)', async () => {
  const disk = new MemoryDisk();
  const { wal } = await Wal.open(disk, options({ fsync: 'never' }));
  await persist(wal, { entries: [entry(1, 1)] });
  await persist(wal, { entries: [entry(2, 1)] });
  const sync = disk.sync.bind(disk);
  // After reporting an error once, the kernel treats the file's pages as clean.
  disk.sync = async (name) => (name === FIRST ? undefined : sync(name));
  await Wal.open(disk, options());
  const { restored } = await Wal.open(disk.afterCrash(), options());
  expect(restored.entries).toEqual([entry(1, 1), entry(2, 1)]);
});

test('all durable entries survive random crashes with torn tails', async () => {
  for (let seed = 1; seed <= 60; seed++) {
    const random = makeRandom(seed);
    let disk = new MemoryDisk();
    let durable: Entry[] = [];
    for (let incarnation = 0; incarnation < 5; incarnation++) {
      const { wal, restored } = await Wal.open(disk, options({ segmentBytesMax: 300 }));
      const { entries } = restored;
      expect(entries.slice(0, durable.length), `seed ${seed}`).toEqual(durable);
      let next = entries.length + 1;
      durable = [...entries];
      for (let i = random.integer(0, 8); i > 0; i--) {
        const count = random.integer(1, 3);
        const batch = Array.from({ length: count }, () => entry(next++, incarnation + 1, 30));
        await persist(wal, { entries: batch });
        durable.push(...batch);
      }
      disk.gate = new Promise(() => {});
      wal.persist({ entries: [entry(next, incarnation + 1, 30)] }, () => {});
      disk = disk.afterCrash((tail) => tail.slice(0, random.integer(0, tail.length)));
    }
  }
});

test('the WAL preallocates the next segment and switches to it once it is ready', async () => {
  const disk = new MemoryDisk();
  const { wal } = await Wal.open(disk, options({ segmentBytesMax: 2000 }));
  let index = 0;
  while (!disk.files.has(SPARE_SEGMENT_NAME))
    await persist(wal, { entries: [entry(++index, 1, 100)] });
  const written = disk.files.get(FIRST)?.bytes.length ?? 0;
  expect(written, 'preallocation starts long before the segment is full').toBeLessThan(1000);
  await persist(wal, { entries: [entry(++index, 1, 100)] });
  expect(disk.files.has(SPARE_SEGMENT_NAME)).toBe(false);
  const [, second = ''] = [...disk.files.keys()].toSorted();
  expect(
    disk.files.get(second)?.bytes,
    'a batch overwrites zeros without growing the file',
  ).toHaveLength(2000);
  const { restored, tornBytes } = await Wal.open(disk.afterCrash(), options());
  expect(restored.entries).toHaveLength(index);
  expect(tornBytes, 'preallocated zeros do not count as torn bytes').toBe(0);
});

test('a torn write in a preallocated segment is discarded, not reported as corruption', async () => {
  for (let cut = 1; cut < 120; cut += 7) {
    const disk = new MemoryDisk();
    const { wal } = await Wal.open(disk, options({ segmentBytesMax: 600 }));
    for (let index = 1; index <= 12; index++)
      await persist(wal, { entries: [entry(index, 1, 60)] });
    disk.gate = new Promise(() => {});
    wal.persist({ entries: [entry(13, 1, 60)] }, () => {});
    const crashed = disk.afterCrash((unsynced) => unsynced.slice(0, cut));
    const again = await Wal.open(crashed, options());
    expect(again.restored.entries.length, `after ${cut} bytes`).toBeGreaterThanOrEqual(12);
    await persist(again.wal, { entries: [entry(again.restored.entries.length + 1, 2)] });
    const { restored } = await Wal.open(crashed.afterCrash(), options());
    expect(restored.entries).toHaveLength(again.restored.entries.length + 1);
  }
});

test('the WAL keeps working when preallocation fails', async () => {
  const disk = new MemoryDisk();
  disk.allocate = () => Promise.reject(new Error('ENOSPC'));
  const { wal } = await Wal.open(disk, options({ segmentBytesMax: 500 }));
  for (let index = 1; index <= 20; index++) await persist(wal, { entries: [entry(index, 1, 60)] });
  const { restored } = await Wal.open(disk.afterCrash(), options());
  expect(restored.entries).toHaveLength(20);
});

test('WAL recovery removes an unused preallocated segment', async () => {
  const disk = new MemoryDisk();
  const { wal } = await Wal.open(disk, options({ segmentBytesMax: 100_000 }));
  for (let index = 1; index <= 5; index++) {
    await persist(wal, { entries: [entry(index, 1, 20_000)] });
    if (disk.files.has(SPARE_SEGMENT_NAME)) break;
  }
  expect(disk.files.has(SPARE_SEGMENT_NAME)).toBe(true);
  await Wal.open(disk, options());
  expect(disk.files.has(SPARE_SEGMENT_NAME)).toBe(false);
});

test('a removed segment that reappears before a gap is harmless if a snapshot covers the gap (§7)', async () => {
  const disk = new MemoryDisk();
  const { wal } = await Wal.open(disk, options({ segmentBytesMax: 60 }));
  for (let index = 1; index <= 3; index++) await persist(wal, { entries: [entry(index, 1)] });
  const old = await disk.read(FIRST);
  for (let index = 4; index <= 6; index++) await persist(wal, { entries: [entry(index, 1)] });
  await persist(wal, { base: { index: logIndex(5), term: toTerm(1) } });
  const segments = wal.segmentCount;
  wal.removeUpTo(logIndex(5));
  while (disk.files.has(segmentName(4))) await new Promise(setImmediate);
  expect(wal.segmentCount).toBeLessThan(segments);
  // The removal was lost in a failed sync, and the page cache that showed it is gone.
  disk.append(FIRST, old);
  await disk.sync(FIRST);
  await disk.syncDirectory();
  const crashed = disk.afterCrash();
  const { restored } = await Wal.open(crashed, options());
  expect(restored).toMatchObject({ base: { index: 5, term: 1 }, entries: [entry(6, 1)] });
  expect(crashed.files.has(FIRST), 'the segment is removed again').toBe(false);
});

test('each segment head repeats the persistent state, so earlier segments can be removed (§7)', async () => {
  const disk = new MemoryDisk();
  const configuration = makeConfiguration([n1]);
  const removed: string[] = [];
  const { wal } = await Wal.open(
    disk,
    options({
      segmentBytesMax: 1,
      configuration,
      patienceNs: 9,
      onRemoved: (name) => removed.push(name),
    }),
  );
  const hardState = { term: toTerm(2), votedFor: n1 };
  const later = makeConfiguration([n1, nodeId('n2')]);
  await persist(wal, { hardState, entries: [entry(1, 1), entry(2, 2)] });
  await persist(wal, { entries: [entry(3, 2)] });
  await persist(wal, { base: { index: logIndex(2), term: toTerm(2) }, configuration: later });
  wal.removeUpTo(logIndex(2));
  while (removed.length < 2) await new Promise(setImmediate);
  expect(removed, 'segments are removed oldest first').toEqual([segmentName(1), segmentName(2)]);
  expect(wal.segmentCount).toBe(2);
  await persist(wal, { entries: [entry(4, 2)] });
  await persist(wal, { entries: [entry(5, 2)] });
  await persist(wal, { base: { index: logIndex(4), term: toTerm(2) } });
  wal.removeUpTo(logIndex(4));
  while (removed.length < 4) await new Promise(setImmediate);
  const { wal: next, restored } = await Wal.open(disk.afterCrash(), options());
  expect(restored).toEqual({
    hardState,
    configuration: later,
    patienceNs: 9,
    base: { index: 4, term: 2 },
    entries: [entry(5, 2)],
  });
  expect(next.isNewcomer, 'the newcomer flag was never cleared').toBe(true);
});

test('opening the WAL writes only the records that it lacks', async () => {
  const disk = new MemoryDisk();
  const batchesAt = async (patienceNs?: number): Promise<number> => {
    const more = patienceNs === undefined ? {} : { patienceNs };
    return (await Wal.open(disk, options(more))).wal.batches;
  };
  expect(await batchesAt(), 'the owner record is written').toBe(1);
  expect(await batchesAt()).toBe(0);
  expect(await batchesAt(1), 'a longer vote refusal period is written').toBe(1);
  expect(await batchesAt(1)).toBe(0);
  expect(await batchesAt(3)).toBe(1);
  expect(await batchesAt(2), 'a lease may still rely on the longer period').toBe(0);
});

test('moving the log base does not change the last position in a segment head (§7)', async () => {
  const disk = new MemoryDisk();
  const { wal } = await Wal.open(disk, options({ segmentBytesMax: 1 }));
  const base = (index: number): AtomicWalUpdate => ({
    base: { index: logIndex(index), term: toTerm(1) },
  });
  await persist(wal, { entries: logOf(1, 1, 1) });
  await persist(wal, base(1));
  await persist(wal, { entries: [entry(4, 1)] });
  await persist(wal, base(3));
  wal.removeUpTo(logIndex(3));
  while (disk.files.has(segmentName(3))) await new Promise(setImmediate);
  const { restored } = await Wal.open(disk.afterCrash(), options());
  expect(restored).toMatchObject({ base: { index: 3, term: 1 }, entries: [entry(4, 1)] });
});

test('after the log is replaced, the next segment head continues from the new base (§7)', async () => {
  const disk = new MemoryDisk();
  const { wal } = await Wal.open(disk, options({ segmentBytesMax: 1 }));
  await persist(wal, { entries: logOf(1, 1, 1, 1, 1) });
  await persist(wal, { base: { index: logIndex(3), term: toTerm(2) }, isReplaced: true });
  wal.removeUpTo(logIndex(3));
  while (disk.files.has(segmentName(2))) await new Promise(setImmediate);
  await persist(wal, { entries: [entry(4, 2)] });
  const { restored } = await Wal.open(disk.afterCrash(), options());
  expect(restored).toMatchObject({ base: { index: 3, term: 2 }, entries: [entry(4, 2)] });
});

test('the initial configuration is stored once, even in an older WAL that lacks it', async () => {
  const configuration = makeConfiguration([n1, nodeId('n2')]);
  const disk = new MemoryDisk();
  await Wal.open(disk, options());
  const another = makeConfiguration([n1]);
  await Wal.open(disk, options({ configuration }));
  await Wal.open(disk, options({ configuration: another }));
  const { restored } = await Wal.open(disk.afterCrash(), options());
  expect(restored.configuration).toEqual(configuration);
});

test('the log base is synced before segments are removed, even with fsync=never (§7)', async () => {
  const disk = new MemoryDisk();
  const { wal } = await Wal.open(disk, options({ fsync: 'never', segmentBytesMax: 1 }));
  for (let index = 1; index <= 3; index++) await persist(wal, { entries: [entry(index, 1)] });
  await persist(wal, { base: { index: logIndex(2), term: toTerm(1) } });
  wal.removeUpTo(logIndex(2));
  while (disk.files.has(segmentName(1))) await new Promise(setImmediate);
  const { restored } = await Wal.open(disk.afterCrash(), options());
  expect(restored).toMatchObject({ base: { index: 2, term: 1 }, entries: [entry(3, 1)] });
});

test('the WAL removes no segment after a disk failure', async () => {
  const disk = new MemoryDisk();
  const failures: unknown[] = [];
  const onFailure = (error: unknown): void => void failures.push(error);
  const { wal } = await Wal.open(disk, options({ segmentBytesMax: 1, onFailure }));
  for (let index = 1; index <= 3; index++) await persist(wal, { entries: [entry(index, 1)] });
  await persist(wal, { base: { index: logIndex(2), term: toTerm(1) } });
  disk.failsNextSync = true;
  await Promise.all([wal.syncNow(), wal.syncNow()]);
  const { syncs } = disk;
  await wal.syncNow();
  expect(disk.syncs, 'a failed fsync is not retried').toBe(syncs);
  const names = [...disk.files.keys()];
  wal.removeUpTo(logIndex(2));
  for (let i = 0; i < 9; i++) await new Promise(setImmediate);
  expect([...disk.files.keys()]).toEqual(names);
  expect(failures).toHaveLength(1);
});

test('a compaction starts a new segment if the current one is half full or has no head (§7)', async () => {
  const disk = new MemoryDisk();
  // With fsync=never no segment is preallocated, which would cause an early switch.
  const large = options({ segmentBytesMax: 100_000, fsync: 'never' });
  const { wal } = await Wal.open(disk, large);
  const base = (index: number): AtomicWalUpdate => ({
    base: { index: logIndex(index), term: toTerm(1) },
  });
  await persist(wal, { entries: [entry(1, 1, 100), entry(2, 1, 100), entry(3, 1, 30_000)] });
  await persist(wal, base(1));
  expect(wal.segmentCount, 'the segment is less than half full').toBe(1);
  await persist(wal, { entries: [entry(4, 1, 30_000)] });
  await persist(wal, { entries: [entry(5, 1, 10)] });
  expect(wal.segmentCount, 'nothing was compacted').toBe(1);
  await persist(wal, base(2));
  expect(wal.segmentCount).toBe(2);
  await wal.syncNow();
  await persist(wal, { entries: [entry(6, 1, 10)] });
  const again = await Wal.open(disk, large);
  const { segmentCount: segments } = again.wal;
  await persist(again.wal, base(3));
  expect(again.wal.segmentCount, 'the recovered segment has no head').toBe(segments + 1);
});

test('each segment removal is synced before the next one (§7)', async () => {
  const disk = new MemoryDisk();
  const { wal } = await Wal.open(disk, options({ segmentBytesMax: 1 }));
  for (let index = 1; index <= 3; index++) await persist(wal, { entries: [entry(index, 1)] });
  await persist(wal, { base: { index: logIndex(3), term: toTerm(1) } });
  const done: string[] = [];
  disk.remove = async (name) => void done.push(name);
  disk.syncDirectory = async () => void done.push('sync');
  wal.removeUpTo(logIndex(3));
  for (let i = 0; i < 9; i++) await new Promise(setImmediate);
  expect(done.slice(0, 4)).toEqual([segmentName(1), 'sync', segmentName(2), 'sync']);
});

test('WAL recovery rejects a log without an owner record or with an unknown record kind', async () => {
  const holds = async (write: (writer: ByteWriter) => void): Promise<unknown> => {
    const disk = new MemoryDisk();
    disk.append(FIRST, encodeBatch(1, write));
    return Wal.open(disk, options());
  };
  await expect(
    holds((writer) => writeRecords(writer, [{ entries: [entry(1, 1)] }])),
  ).rejects.toThrow(/owner/);
  await expect(holds((writer) => void writer.u8(10))).rejects.toThrow(
    new WalDamage(`${FIRST} at byte 0: unknown record kind 10`),
  );
});
