import { expect, test } from 'vitest';
import { type Entry, logIndex, nodeId, toTerm } from '../core/types.ts';
import { AppliedBytesTracker } from './applied-bytes.ts';
import { TestDriverCluster } from './testing/drivers.ts';

const MS = 1_000_000;
const KIB = 1024;
const n1 = nodeId('n1');

const entry = (index: number, bytes: number): Entry => ({
  index: logIndex(index),
  term: toTerm(1),
  kind: 'command',
  data: new Uint8Array(bytes),
});

test('indexAtBytesBefore finds the entry that lies a given number of bytes before an index', () => {
  const applied = new AppliedBytesTracker();
  expect(applied.indexAtBytesBefore(logIndex(0), 1)).toBe(0);
  applied.countAppliedEntries(Array.from({ length: 10 }, (_, i) => entry(i + 1, 100 * KIB)));
  expect(applied.total).toBe(1000 * KIB);
  expect(applied.indexAtBytesBefore(logIndex(10), 300 * KIB)).toBe(7);
  expect(applied.indexAtBytesBefore(logIndex(10), 301 * KIB), 'one more entry is needed').toBe(6);
  expect(applied.indexAtBytesBefore(logIndex(8), 300 * KIB)).toBe(5);
  expect(applied.indexAtBytesBefore(logIndex(8), 0)).toBe(8);
  expect(applied.indexAtBytesBefore(logIndex(10), Infinity)).toBe(0);
  applied.dropMarksBefore(logIndex(7));
  expect(applied.indexAtBytesBefore(logIndex(10), 300 * KIB)).toBe(7);
  expect(applied.indexAtBytesBefore(logIndex(10), 400 * KIB), 'the entry was compacted').toBe(0);
});

test('AppliedBytesTracker keeps one mark per 64 KiB of small entries', () => {
  const applied = new AppliedBytesTracker();
  applied.countAppliedEntries(Array.from({ length: 7 }, (_, i) => entry(i + 1, 32 * KIB)));
  const marks = [1, 2, 3, 4, 5, 6, 7].map((last) => applied.indexAtBytesBefore(logIndex(last), 0));
  expect(marks).toEqual([0, 2, 2, 4, 4, 6, 6]);
});

test('the byte limits bound a log of large entries, even after a restart', async () => {
  const snapshots = {
    threshold: 10_000,
    trailing: 20_000,
    thresholdBytes: 1000 * KIB,
    trailingBytes: 2000 * KIB,
  };
  const cluster = new TestDriverCluster(1, 'always', { snapshots, segmentBytesMax: 500 * KIB });
  await cluster.startAll();
  const value = 'v'.repeat(100 * KIB);
  const lengths: number[] = [];
  for (let incarnation = 1; incarnation <= 2; incarnation++) {
    await cluster.runUntilElected();
    for (let i = 0; i < 60; i++) {
      const request = { type: 'command', command: { type: 'put', key: 'k', value } } as const;
      expect(await cluster.request(n1, request)).toMatchObject({ type: 'ok' });
      await cluster.advanceClock(10 * MS);
      const { firstIndex, lastIndex } = cluster.driver(n1).status().log;
      lengths.push(lastIndex - firstIndex + 1);
    }
    expect(cluster.driver(n1).status().snapshot.taken).toBeGreaterThan(3);
    cluster.crash(n1);
    await cluster.start(n1);
  }
  // The bound allows for entries that arrive while a snapshot is being taken.
  expect(Math.max(...lengths)).toBeLessThan(40);
  expect(
    lengths.at(-1),
    'the trailing entries are retained for slow followers',
  ).toBeGreaterThanOrEqual(20);
});
