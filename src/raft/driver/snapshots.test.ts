import { expect, test } from 'vitest';
import { defined } from '../../lib/assert.ts';
import { nodeId, type NodeId } from '../core/types.ts';
import { decodePeerMessage } from './peer-message.ts';
import type { SnapshotEvent } from './ports.ts';
import type { StoreResponse } from './requests.ts';
import { parseSnapshotName } from './snapshot-format.ts';
import { TestDriverCluster, type TestDriverClusterOptions } from './testing/drivers.ts';
import { parseSegmentName } from './wal-segments.ts';

const MS = 1_000_000;

function cluster(
  size: number,
  more: Partial<TestDriverClusterOptions> = {},
): { drivers: TestDriverCluster; events: Map<NodeId, SnapshotEvent[]> } {
  const events = new Map<NodeId, SnapshotEvent[]>();
  const drivers = new TestDriverCluster(size, 'always', {
    snapshots: { threshold: 20, trailing: 5, sliceBytes: 64, chunkBytes: 100, windowBytes: 300 },
    segmentBytesMax: 800,
    observer: (id) => ({
      onSnapshotEvent(event) {
        const list = events.get(id) ?? [];
        events.set(id, list);
        list.push(event);
      },
    }),
    ...more,
  });
  return { drivers, events };
}

async function put(
  drivers: TestDriverCluster,
  key: string,
  value: string,
): Promise<StoreResponse | undefined> {
  const leader = defined(drivers.leader, 'the cluster must have a leader');
  return drivers.request(leader, { type: 'command', command: { type: 'put', key, value } });
}

async function putMany(drivers: TestDriverCluster, from: number, to: number): Promise<void> {
  for (let i = from; i <= to; i++) {
    expect(await put(drivers, `k${i % 10}`, `v${i}`), `write ${i}`).toMatchObject({ type: 'ok' });
    // Time must pass because snapshot slices are separated by pauses.
    await drivers.advanceClock(2 * MS);
  }
}

async function stale(drivers: TestDriverCluster, id: NodeId, key: string): Promise<unknown> {
  const answer = await drivers.request(id, { type: 'read', key, consistency: 'stale' });
  return answer?.type === 'ok' ? answer.value : answer;
}

function filesOf(drivers: TestDriverCluster, id: NodeId): string[] {
  return [...defined(drivers.disks.get(id), 'a disk').files.keys()].toSorted();
}

const [n1, n2, n3] = ['n1', 'n2', 'n3'].map(nodeId) as [NodeId, NodeId, NodeId];

test('taking a snapshot compacts the log and removes old segments and snapshots', async () => {
  const { drivers } = cluster(1);
  await drivers.startAll();
  await drivers.runUntilElected();
  await putMany(drivers, 1, 100);
  await drivers.runUntil(() => !drivers.driver(n1).status().snapshot.isTaking);
  const { log, snapshot, lastApplied } = drivers.driver(n1).status();
  expect(snapshot.taken).toBeGreaterThanOrEqual(4);
  expect(lastApplied - snapshot.lastIndex).toBeLessThan(20);
  expect(log.firstIndex).toBe(snapshot.lastIndex - 5 + 1);
  const files = filesOf(drivers, n1);
  expect(files.filter((name) => parseSnapshotName(name) !== undefined)).toHaveLength(1);
  expect(files.filter((name) => parseSegmentName(name) !== undefined).length).toBeLessThan(6);
  expect(files).not.toContain('wal-0000000000000001.log');
  expect(drivers.fatal).toEqual([]);
});

test('a node restarts from its snapshot and the log after it', async () => {
  const { drivers, events } = cluster(1);
  await drivers.startAll();
  await drivers.runUntilElected();
  await putMany(drivers, 1, 70);
  for (let incarnation = 0; incarnation < 3; incarnation++) {
    drivers.crash(n1);
    await drivers.start(n1);
    await drivers.runUntilElected();
    const restored = events.get(n1)?.findLast(({ type }) => type === 'restored');
    expect(restored).toMatchObject({ last: { index: expect.any(Number) as number } });
    await drivers.runUntil(() => drivers.driver(n1).status().lastApplied > 70);
    for (let i = 61; i <= 70; i++) {
      expect(await stale(drivers, n1, `k${i % 10}`)).toBe(`v${i}`);
    }
  }
  await putMany(drivers, 71, 140);
  await drivers.runUntil(() => !drivers.driver(n1).status().snapshot.isTaking);
  // Compaction has also removed the segments that the restarts added.
  expect(
    filesOf(drivers, n1).filter((name) => parseSegmentName(name) !== undefined).length,
  ).toBeLessThan(6);
});

test('a follower that was down for a long time catches up by snapshot while writes continue', async () => {
  const { drivers, events } = cluster(3);
  await drivers.startAll();
  const leader = await drivers.runUntilElected();
  const follower = defined(
    [n1, n2, n3].find((id) => id !== leader),
    'the cluster must have a follower',
  );
  drivers.crash(follower);
  await putMany(drivers, 1, 100);
  await drivers.start(follower);
  await putMany(drivers, 101, 120);
  await drivers.runUntil(() => drivers.driver(follower).status().lastApplied >= 121);
  expect(events.get(follower)?.map(({ type }) => type)).toContain('installed');
  expect(events.get(leader)?.map(({ type }) => type)).toContain('sent');
  for (let i = 111; i <= 120; i++) {
    expect(await stale(drivers, follower, `k${i % 10}`)).toBe(`v${i}`);
  }
  drivers.crash(follower);
  await drivers.start(follower);
  await drivers.runUntil(() => drivers.driver(follower).status().lastApplied >= 121);
  expect(await stale(drivers, follower, 'k0')).toBe('v120');
  expect(drivers.fatal).toEqual([]);
});

test('a snapshot transfer completes although chunks are lost and reordered', async () => {
  const { drivers, events } = cluster(3);
  await drivers.startAll();
  const leader = await drivers.runUntilElected();
  const follower = defined(
    [n1, n2, n3].find((id) => id !== leader),
    'the cluster must have a follower',
  );
  drivers.crash(follower);
  await putMany(drivers, 1, 100);
  let chunks = 0;
  drivers.route = (_from, to, bytes, arrive) => {
    const message = decodePeerMessage(bytes);
    const isChunk = message.type === 'raft' && message.message.type === 'install-snapshot';
    if (to === follower && isChunk) {
      chunks += 1;
      // Half of the chunks are lost, and some are reordered.
      if (chunks % 2 === 0) return;
    }
    drivers.scheduleAfter(chunks % 3 === 0 ? 30 * MS : MS, arrive);
  };
  await drivers.start(follower);
  await drivers.runUntil(() => drivers.driver(follower).status().snapshot.installed > 0);
  await drivers.runUntil(() => drivers.driver(follower).status().lastApplied >= 101);
  expect(await stale(drivers, follower, 'k0')).toBe('v100');
  expect(events.get(follower)?.filter(({ type }) => type === 'damaged')).toEqual([]);
});

test('recovery falls back from a corrupt snapshot to the previous one if the log reaches back to it', async () => {
  const { drivers, events } = cluster(1, {
    snapshots: { threshold: 20, trailing: 1000, sliceBytes: 64 },
  });
  await drivers.startAll();
  await drivers.runUntilElected();
  await putMany(drivers, 1, 70);
  await drivers.runUntil(() => !drivers.driver(n1).status().snapshot.isTaking);
  drivers.crash(n1);
  const disk = defined(drivers.disks.get(n1), 'a disk');
  const newest = defined(
    filesOf(drivers, n1).findLast((name) => parseSnapshotName(name) !== undefined),
    'a snapshot must have been taken',
  );
  disk.flipBit(newest, 30);
  await drivers.start(n1);
  const restored = events.get(n1)?.findLast(({ type }) => type === 'restored');
  expect(restored).toMatchObject({ damages: [expect.stringContaining(`${newest} at byte 0`)] });
  await drivers.runUntilElected();
  for (let i = 61; i <= 70; i++) expect(await stale(drivers, n1, `k${i % 10}`)).toBe(`v${i}`);
});

test('a node whose only usable snapshot is corrupt refuses to start and reports the byte offset', async () => {
  const { drivers } = cluster(1);
  await drivers.startAll();
  await drivers.runUntilElected();
  await putMany(drivers, 1, 70);
  await drivers.runUntil(() => !drivers.driver(n1).status().snapshot.isTaking);
  drivers.crash(n1);
  const disk = defined(drivers.disks.get(n1), 'a disk');
  for (const name of filesOf(drivers, n1))
    if (parseSnapshotName(name) !== undefined) disk.flipBit(name, 90);
  const before = filesOf(drivers, n1);
  await expect(drivers.start(n1)).rejects.toThrow(/entry \d+.*snap at byte/);
  expect(filesOf(drivers, n1), 'the directory is unchanged').toEqual(before);
});

test('a node with a compacted log and no snapshot refuses to start', async () => {
  const { drivers } = cluster(1);
  await drivers.startAll();
  await drivers.runUntilElected();
  await putMany(drivers, 1, 70);
  await drivers.runUntil(() => !drivers.driver(n1).status().snapshot.isTaking);
  drivers.crash(n1);
  const disk = defined(drivers.disks.get(n1), 'a disk');
  for (const name of filesOf(drivers, n1))
    if (parseSnapshotName(name) !== undefined) await disk.remove(name);
  await expect(drivers.start(n1)).rejects.toThrow('no snapshot');
});
