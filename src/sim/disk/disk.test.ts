import { expect, test } from 'vitest';
import { defined } from '../../lib/assert.ts';
import { makeRandom, type SeededRandomGenerator } from '../../lib/prng.ts';
import { DiskFixture } from '../testing/disk-fixture.ts';

function bytes(random: SeededRandomGenerator, size: number): Uint8Array {
  return Uint8Array.from({ length: size }, () => random.integer(1, 255));
}

async function contents(lone: DiskFixture): Promise<Map<string, Uint8Array>> {
  const handle = lone.disk.attachNewProcess();
  return lone.runUntilDone(async () => {
    const found = new Map<string, Uint8Array>();
    for (const name of await handle.list()) found.set(name, await handle.read(name));
    return found;
  });
}

test('synced data with a synced name survives a power failure, while unsynced data may be lost', async () => {
  const sizes = new Set<number>();
  for (let seed = 1; seed <= 60; seed++) {
    const lone = new DiskFixture(seed);
    const handle = lone.disk.attachNewProcess();
    const random = makeRandom(seed);
    const [first, second] = [bytes(random, 700), bytes(random, 1500)];
    await lone.runUntilDone(async () => {
      handle.append('a', first);
      await handle.sync('a');
      expect(lone.disk.countSyncedBytes('a'), 'the name is not durable yet').toBe(0);
      await handle.syncDirectory();
      expect(lone.disk.countSyncedBytes('a')).toBe(700);
      handle.append('a', second);
      handle.append('b', second);
      await handle.sync('b');
    });
    expect(lone.disk.countSyncedBytes('a')).toBe(700);
    lone.disk.losePower();
    const after = await contents(lone);
    const a = defined(after.get('a'), 'its name was synced');
    expect(a.subarray(0, 700)).toEqual(first);
    expect(a.length).toBeLessThanOrEqual(2200);
    sizes.add(a.length);
    expect(after.get('b') ?? second, 'the content is intact if the name survived').toEqual(second);
  }
  expect(sizes.size, 'distinct lengths of the torn tail').toBeGreaterThan(10);
});

test("a kill keeps the page cache, and the old handle's calls are ignored and never settle", async () => {
  const lone = new DiskFixture(1);
  const old = lone.disk.attachNewProcess();
  old.append('a', Uint8Array.of(1, 2, 3));
  let hasSettled = false;
  const settled = (): void => void (hasSettled = true);
  old.sync('a').then(settled, settled);
  lone.disk.onProcessKilled();
  old.append('a', Uint8Array.of(4));
  old.remove('a').then(settled, settled);
  expect(await contents(lone)).toEqual(new Map([['a', Uint8Array.of(1, 2, 3)]]));
  await lone.runUntilDone(() => lone.sim.sleep(1e9));
  expect(hasSettled).toBe(false);
});

test('a disk call has no effect if an observer detaches the handle during the call', async () => {
  const lone = new DiskFixture(1);
  const handle = lone.disk.attachNewProcess();
  lone.tap = (event) => {
    if (event.type === 'call') handle.detach();
  };
  handle.append('a', Uint8Array.of(1));
  lone.tap = () => {};
  expect(await contents(lone)).toEqual(new Map());
});

test('a full disk writes a prefix and throws ENOSPC, and freed space can be reused', async () => {
  const lone = new DiskFixture(1);
  const handle = lone.disk.attachNewProcess();
  const heal = lone.disk.limitFreeSpace(5);
  handle.append('a', Uint8Array.of(1, 2, 3));
  expect(() => handle.append('a', Uint8Array.of(4, 5, 6))).toThrow(/ENOSPC/);
  expect(() => handle.append('b', Uint8Array.of(7))).toThrow(/ENOSPC/);
  await lone.runUntilDone(async () => {
    expect(await handle.read('a')).toEqual(Uint8Array.of(1, 2, 3, 4, 5));
    expect(await handle.read('b'), 'the failed append created the file').toEqual(new Uint8Array(0));
    await handle.remove('a');
  });
  handle.append('b', Uint8Array.of(7, 8, 9, 10, 11));
  expect(() => handle.append('b', Uint8Array.of(12))).toThrow(/ENOSPC/);
  heal();
  handle.append('b', new Uint8Array(10_000));
});

test('after a failed sync the next sync succeeds, but the data may still be lost (fsyncgate)', async () => {
  let lost = 0;
  for (let seed = 1; seed <= 40; seed++) {
    const lone = new DiskFixture(seed);
    const handle = lone.disk.attachNewProcess();
    const written = bytes(makeRandom(seed), 2000);
    await lone.runUntilDone(async () => {
      handle.append('a', new Uint8Array(0));
      await handle.syncDirectory();
      handle.append('a', written);
      lone.disk.failNextSync();
      await expect(handle.sync('a')).rejects.toThrow(/EIO/);
      await handle.sync('a');
      expect(await handle.read('a'), 'the page cache still has the data').toEqual(written);
    });
    lone.disk.losePower();
    const after = defined((await contents(lone)).get('a'), 'its name was synced');
    if (Buffer.compare(after, written) !== 0) lost += 1;
  }
  expect(lost).toBeGreaterThan(20);
  expect(lost).toBeLessThan(40);
});

test('a cancelled sync fault has no effect, and reads succeed again after a read fault ends', async () => {
  const lone = new DiskFixture(1);
  const handle = lone.disk.attachNewProcess();
  handle.append('a', Uint8Array.of(1));
  lone.disk.failNextSync()();
  const heal = lone.disk.injectReadErrors(1);
  await lone.runUntilDone(async () => {
    await handle.sync('a');
    await expect(handle.read('a')).rejects.toThrow(/EIO/);
    heal();
    await handle.read('a');
  });
});

test('a slow disk adds latency until it is healed', async () => {
  const lone = new DiskFixture(1);
  const handle = lone.disk.attachNewProcess();
  const time = async (): Promise<number> => {
    const before = lone.sim.now();
    await lone.runUntilDone(() => handle.list());
    return lone.sim.now() - before;
  };
  expect(await time()).toBeLessThanOrEqual(100);
  const heal = lone.disk.addLatency({ minNs: 5000, maxNs: 6000 });
  expect(await time()).toBeGreaterThanOrEqual(5010);
  heal();
  expect(await time()).toBeLessThanOrEqual(100);
});

test('a flipped bit is visible to the next reader and survives a power failure', async () => {
  const lone = new DiskFixture(1);
  const handle = lone.disk.attachNewProcess();
  handle.append('a', Uint8Array.of(1, 2, 3));
  await lone.runUntilDone(async () => {
    await handle.sync('a');
    await handle.syncDirectory();
  });
  lone.disk.flipBits('a', 1, 0x40);
  expect((await contents(lone)).get('a')).toEqual(Uint8Array.of(1, 0x42, 3));
  lone.disk.losePower();
  expect((await contents(lone)).get('a')).toEqual(Uint8Array.of(1, 0x42, 3));
});
