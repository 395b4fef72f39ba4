import { expect, test } from 'vitest';
import { defined } from '../lib/assert.ts';
import { type Entry, logIndex, nodeId, toTerm } from '../raft/core/types.ts';
import { Wal, WalDamage } from '../raft/driver/wal.ts';
import { parseSegmentName, segmentName } from '../raft/driver/wal-segments.ts';
import { DiskFixture } from './testing/disk-fixture.ts';

function entry(index: number): Entry {
  const data = new Uint8Array(600).fill(index);
  return { index: logIndex(index), term: toTerm(1), kind: 'command', data };
}

/** Opens the WAL. `persist` resolves when the entry is durable and rejects if the WAL fails. */
async function open(
  lone: DiskFixture,
  node: string = 'n1',
): Promise<{ found: number; persist: (index: number) => Promise<void> }> {
  const failed = Promise.withResolvers<never>();
  failed.promise.catch(() => {});
  const { wal, restored } = await Wal.open(lone.disk.attachNewProcess(), {
    identity: { clusterId: 'c', node: nodeId(node) },
    fsync: 'always',
    salt: 7,
    segmentBytesMax: 1000,
    onFailure: failed.reject,
  });
  return {
    found: restored.entries.length,
    persist: (index) => {
      const durable = new Promise<void>((resolve) => {
        wal.persist({ entries: [entry(index)] }, resolve);
      });
      return Promise.race([durable, failed.promise]);
    },
  };
}

const SEEDS = Array.from({ length: 40 }, (_, i) => i + 1);

test('WAL recovery rewrites a batch that is only in the page cache after a failed fsync', async () => {
  let relied = 0;
  for (const seed of SEEDS) {
    const lone = new DiskFixture(seed);
    await lone.runUntilDone(async () => {
      const { persist } = await open(lone);
      await persist(1);
      lone.disk.failNextSync();
      await expect(persist(2)).rejects.toThrow(/EIO/);
      lone.disk.onProcessKilled();
      const { found } = await open(lone);
      if (found === 2) relied += 1;
      lone.disk.losePower();
      expect((await open(lone)).found, `seed ${seed}`).toBe(found);
    });
  }
  expect(relied).toBeGreaterThan(10);
});

test("WAL recovery recreates a segment's directory entry after a failed directory sync", async () => {
  for (const seed of SEEDS) {
    const lone = new DiskFixture(seed);
    await lone.runUntilDone(async () => {
      const { persist } = await open(lone);
      lone.tap = (event) => {
        if (event.type === 'call' && event.operation === 'sync-directory') lone.disk.failNextSync();
      };
      const persistAll = async (): Promise<void> => {
        for (;;) await persist(++last);
      };
      let last = 0;
      // Persist entries until one starts a new segment.
      await expect(persistAll()).rejects.toThrow(/sync-directory/);
      expect(last).toBeGreaterThan(1);
      lone.tap = () => {};
      lone.disk.onProcessKilled();
      const again = await open(lone);
      expect(again.found).toBe(last);
      await again.persist(last + 1);
      lone.disk.losePower();
      expect((await open(lone)).found, `seed ${seed}`).toBe(last + 1);
    });
  }
});

test('WAL recovery ignores a leftover segment that reappears after its removal', async () => {
  const lone = new DiskFixture(1);
  await lone.runUntilDone(async () => {
    const { persist } = await open(lone);
    for (let i = 1; i <= 6; i++) await persist(i);
    lone.disk.onProcessKilled();
    const handle = lone.disk.attachNewProcess();
    const numbers = (await handle.list()).flatMap((name) => parseSegmentName(name) ?? []);
    const last = Math.max(...numbers);
    const between = defined(
      Array.from({ length: last }, (_, i) => i + 1).find((number) => !numbers.includes(number)),
      'a segment has more than one batch',
    );
    // Create a file between two segments, as an interrupted write would leave it.
    handle.append(segmentName(between), new Uint8Array(100));
    await handle.sync(segmentName(between));
    await handle.syncDirectory();
    expect((await open(lone)).found).toBe(6);
    expect((await open(lone)).found).toBe(6);
  });
});

test('WAL recovery rejects an empty segment beyond the end of the log as evidence of lost data', async () => {
  const lone = new DiskFixture(1);
  await lone.runUntilDone(async () => {
    const { persist } = await open(lone);
    await persist(1);
    const handle = lone.disk.attachNewProcess();
    handle.append(segmentName(9), new Uint8Array(0));
    await handle.syncDirectory();
    await expect(open(lone)).rejects.toThrow(WalDamage);
  });
});

test('WAL recovery fails on a full disk or a read error without losing entries', async () => {
  const lone = new DiskFixture(1);
  await lone.runUntilDone(async () => {
    const { persist } = await open(lone);
    for (let i = 1; i <= 5; i++) await persist(i);
    // Recovery frees the preallocated segment.
    await open(lone);
    for (const free of [0, 50, 100]) {
      const heal = lone.disk.limitFreeSpace(free);
      await expect(open(lone), `${free} bytes free`).rejects.toThrow(/ENOSPC/);
      heal();
    }
    const heal = lone.disk.injectReadErrors(1);
    await expect(open(lone)).rejects.toThrow(/EIO/);
    heal();
    lone.disk.losePower();
    expect((await open(lone)).found).toBe(5);
  });
});

test("WAL recovery rejects another node's directory and leaves it unchanged", async () => {
  const lone = new DiskFixture(1);
  await lone.runUntilDone(async () => {
    const { persist } = await open(lone);
    await persist(1);
    const before = lone.disk.copyDurableFiles();
    await expect(open(lone, 'n2')).rejects.toThrow(/node n1/);
    expect(lone.disk.copyDurableFiles()).toEqual(before);
  });
});
