import { expect, test } from 'vitest';
import { defined } from '../../lib/assert.ts';
import { makeRandom } from '../../lib/prng.ts';
import { nodeId } from '../core/types.ts';
import type { Request } from './requests.ts';
import { TestDriverCluster } from './testing/drivers.ts';
import type { FsyncMode } from './wal.ts';
import {
  encodeBatch,
  parseSegmentName,
  type BatchSaltAndSyncMark,
  WalDamage,
} from './wal-segments.ts';

const MS = 1_000_000;
const n1 = nodeId('n1');
const PAGE = 4096;

const put = (key: string, value: string): Request => ({
  type: 'command',
  command: { type: 'put', key, value },
});
const read = (key: string): Request => ({ type: 'read', key, consistency: 'linearizable' });

async function startSingleNode(fsync: FsyncMode = 'always'): Promise<TestDriverCluster> {
  const cluster = new TestDriverCluster(1, fsync);
  await cluster.startAll();
  await cluster.runUntilElected();
  expect(await cluster.request(n1, put('a', 'b'))).toMatchObject({ type: 'ok' });
  return cluster;
}

/** Simulates a power failure while the value is being written. */
async function tornWhileWriting(
  cluster: TestDriverCluster,
  value: string,
  survives: (unsynced: Uint8Array) => Uint8Array,
): Promise<void> {
  defined(cluster.disks.get(n1), 'every node must have a disk').gate = new Promise(() => {});
  cluster.driver(n1).submitClientRequest(put('k', value), () => {});
  for (let i = 0; i < 5; i++) await cluster.advanceClock(MS);
  cluster.crash(n1, survives);
}

async function startAgain(cluster: TestDriverCluster): Promise<void> {
  await cluster.start(n1);
  await cluster.runUntilElected();
}

/** Returns an ASCII string that is a valid WAL batch with a very high batch number. */
function forgedBatch(isSealed: boolean): string {
  for (let low = 1; ; low++) {
    const ascii = (low & 0x7f) | ((low & 0x3f80) << 1) | ((low & 0x1fc000) << 2);
    const number = 0x7f * 2 ** 32 + ascii;
    const seal: BatchSaltAndSyncMark | undefined = isSealed
      ? { salt: ascii, synced: number }
      : undefined;
    const bytes = encodeBatch(number, () => {}, seal);
    if (bytes.every((byte) => byte < 0x80)) return String.fromCharCode(...bytes);
  }
}

const withoutEnd = (unsynced: Uint8Array): Uint8Array =>
  unsynced.slice(0, Math.max(0, unsynced.length - 10));
/** Pages can reach the disk in any order. */
const withoutStart = (unsynced: Uint8Array): Uint8Array =>
  unsynced.slice().fill(0, 0, Math.min(60, unsynced.length));

test.each([
  ['version 1, torn end', forgedBatch(false), withoutEnd],
  ['version 1, torn start', forgedBatch(false), withoutStart],
  ['guessed salt, torn end', forgedBatch(true), withoutEnd],
  ['guessed salt, torn start', forgedBatch(true), withoutStart],
])(
  'a value that contains a forged WAL batch does not prevent recovery: %s',
  async (_, forged, survives) => {
    const cluster = await startSingleNode();
    await tornWhileWriting(cluster, `${'x'.repeat(100)}${forged}${'x'.repeat(100)}`, survives);
    await startAgain(cluster);
    expect(await cluster.request(n1, read('a'))).toMatchObject({ type: 'ok', value: 'b' });
  },
);

/** Loses the second unsynced page. */
const withoutSecondPage = (unsynced: Uint8Array): Uint8Array =>
  unsynced.length > 3 * PAGE ? unsynced.slice().fill(0, PAGE, 2 * PAGE) : unsynced;

test.each<FsyncMode>(['interval', 'never'])(
  'a node with fsync=%s recovers from repeated power failures that lose a middle page',
  async (fsync) => {
    const cluster = await startSingleNode(fsync);
    await cluster.advanceClock(200 * MS);
    for (let incarnation = 1; incarnation <= 3; incarnation++) {
      for (const value of ['1', '2', '3', '4']) {
        const answer = await cluster.request(n1, put('k', value.repeat(5000)));
        expect(answer).toMatchObject({ type: 'ok' });
      }
      cluster.crash(n1, withoutSecondPage);
      await startAgain(cluster);
      expect(await cluster.request(n1, read('k'))).toMatchObject({ type: 'ok' });
      // Lost batch numbers are reused, so remnants of the old batches must be ignored.
      expect(await cluster.request(n1, put('life', `${incarnation}`))).toMatchObject({
        type: 'ok',
      });
      await cluster.advanceClock(200 * MS);
    }
  },
);

test.each<FsyncMode>(['interval', 'never'])(
  'a node with fsync=%s recovers from the loss of any unsynced pages, also around snapshots',
  async (fsync) => {
    const random = makeRandom('pages');
    const withoutSome = (unsynced: Uint8Array): Uint8Array => {
      const left = unsynced.slice(0, random.integer(0, unsynced.length));
      for (let at = 0; at < left.length; at += PAGE) {
        if (random.float() < 0.2) left.fill(0, at, at + PAGE);
      }
      return left;
    };
    const snapshots = { threshold: 7, trailing: 3 };
    const cluster = new TestDriverCluster(1, fsync, { snapshots, segmentBytesMax: 30_000 });
    await cluster.startAll();
    for (let incarnation = 0; incarnation < 60; incarnation++) {
      await cluster.runUntilElected();
      for (let i = random.integer(0, 20); i > 0; i--) {
        const value = 'v'.repeat(random.integer(1, 6000));
        expect(await cluster.request(n1, put('k', value))).toMatchObject({ type: 'ok' });
        await cluster.advanceClock(random.integer(0, 30) * MS);
      }
      cluster.crash(n1, withoutSome);
      await cluster.start(n1);
    }
    expect(cluster.fatal).toEqual([]);
  },
);

test('with fsync=interval recovery still detects corruption of synced data', async () => {
  const cluster = await startSingleNode('interval');
  for (let i = 0; i < 3; i++) {
    expect(await cluster.request(n1, put('k', 'v'.repeat(100)))).toMatchObject({ type: 'ok' });
    await cluster.advanceClock(200 * MS);
  }
  cluster.crash(n1);
  const disk = defined(cluster.disks.get(n1), 'every node must have a disk');
  const segment = defined(
    [...disk.files.keys()].find((name) => parseSegmentName(name) !== undefined),
    'a log',
  );
  disk.flipBit(segment, 200);
  await expect(cluster.start(n1)).rejects.toThrow(WalDamage);
});
