import { expect, test } from 'vitest';
import { makeConfiguration } from '../core/configuration.ts';
import type { CoreConfig } from '../core/core-config.ts';
import type { NodeId } from '../core/types.ts';
import type { DriverObserver, SnapshotEvent } from './ports.ts';
import type { Request } from './requests.ts';
import { TestDriverCluster } from './testing/drivers.ts';

const MS = 1_000_000;

function put(key: string, value: string): Request {
  return { type: 'command', command: { type: 'put', key, value } };
}

test('a new leader resumes the snapshot transfer of its predecessor, although their member orders differ', async () => {
  const events: SnapshotEvent[] = [];
  const ignore = (): void => {};
  const observer = (): DriverObserver => ({
    onRestored: ignore,
    onStep: ignore,
    onBatchWritten: ignore,
    onEntryApplied: ignore,
    onSnapshotEvent: (event) => void events.push(event),
  });
  const config: { configuration?: CoreConfig['configuration'] } = {};
  const cluster = new TestDriverCluster(3, 'always', {
    config,
    observer,
    snapshots: { threshold: 50, trailing: 0, sliceBytes: 512, chunkBytes: 256, windowBytes: 256 },
  });
  // A real node also lists itself before its peers.
  const start = async (id: NodeId): Promise<void> => {
    const others = cluster.ids.filter((other) => other !== id);
    config.configuration = makeConfiguration([id, ...others]);
    await cluster.start(id);
  };
  for (const id of cluster.ids) await start(id);
  const leader = await cluster.runUntilElected();
  const [, behind = leader] = cluster.ids.filter((id) => id !== leader);
  cluster.crash(behind);
  for (let i = 0; i < 60; i++) {
    expect(await cluster.request(leader, put(`key${i}`, 'v'.repeat(100)))).toMatchObject({
      type: 'ok',
    });
    await cluster.advanceClock(2 * MS);
  }
  await cluster.advanceClock(200 * MS);
  // The leader crashes when half of the snapshot has been sent.
  let chunks = 0;
  cluster.route = (_from, to, bytes, arrive) => {
    const isChunk = to === behind && bytes.length > 200;
    if (isChunk) chunks += 1;
    cluster.scheduleAfter(isChunk ? 5 * MS : 0, arrive);
  };
  await start(behind);
  await cluster.runUntil(() => chunks >= 12);
  cluster.crash(leader);
  await cluster.runUntil(() => cluster.driver(behind).status().snapshot.installed > 0);
  expect(events.filter(({ type }) => type === 'damaged')).toEqual([]);
  const startOffsets = events.flatMap((event) => (event.type === 'sent' ? [event.offset] : []));
  expect(Math.max(...startOffsets), 'the new leader resumes at a later offset').toBeGreaterThan(0);
});

test('a node that is receiving a snapshot rejects linearizable reads promptly (RATIS-2511)', async () => {
  const cluster = new TestDriverCluster(3, 'always', {
    snapshots: { threshold: 10, trailing: 0, chunkBytes: 64, windowBytes: 64 },
  });
  await cluster.startAll();
  const leader = await cluster.runUntilElected();
  const [, behind = leader] = cluster.ids.filter((id) => id !== leader);
  cluster.crash(behind);
  for (let i = 0; i < 40; i++) await cluster.request(leader, put(`${i}`, 'v'.repeat(200)));
  await cluster.advanceClock(100 * MS);
  cluster.route = (_from, to, _bytes, arrive) =>
    cluster.scheduleAfter(to === behind ? 30 * MS : 0, arrive);
  await cluster.start(behind);
  await cluster.advanceClock(2000 * MS);
  expect(cluster.driver(behind).status()).toMatchObject({ leader, snapshot: { installed: 0 } });
  const sinceNs = cluster.nowNs;
  const read: Request = { type: 'read', key: '1', consistency: 'linearizable' };
  expect(await cluster.request(behind, read)).toMatchObject({ type: 'refused' });
  expect(cluster.nowNs - sinceNs).toBeLessThan(500 * MS);
});
