import { expect, test } from 'vitest';
import { defined } from '../../lib/assert.ts';
import type { NodeId } from '../core/types.ts';
import type { Request } from './requests.ts';
import { TestDriverCluster } from './testing/drivers.ts';

const MS = 1_000_000;

function put(key: string, value: string): Request {
  return { type: 'command', command: { type: 'put', key, value } };
}

/**
 * Restarts a lagging follower while 2,500 writes per second make the leader compact every 40 ms.
 * Returns the number of snapshots that the follower has installed after two seconds.
 */
async function installedAfterReturn(roundTripMs: number): Promise<number> {
  const cluster = new TestDriverCluster(3, 'always', {
    snapshots: { threshold: 100, trailing: 0 },
  });
  await cluster.startAll();
  const leader = await cluster.runUntilElected();
  const behind = defined(
    cluster.ids.findLast((id) => id !== leader),
    'the cluster must have a follower',
  );
  cluster.crash(behind);
  for (let i = 0; i < 150; i++) await cluster.request(leader, put('k', `${i}`));
  await cluster.advanceClock(100 * MS);
  const isFar = (from: NodeId, to: NodeId): boolean => from === behind || to === behind;
  cluster.route = (from, to, _bytes, arrive) =>
    cluster.scheduleAfter(isFar(from, to) ? (roundTripMs * MS) / 2 : 0, arrive);
  await cluster.start(behind);
  const write = (): void => {
    for (let i = 0; i < 10; i++)
      cluster.driver(leader).submitClientRequest(put('k', 'v'), () => {});
    cluster.scheduleAfter(4 * MS, write);
  };
  write();
  await cluster.advanceClock(2000 * MS);
  return cluster.driver(behind).status().snapshot.installed;
}

test('a leader that compacts within each round trip still detects that a follower needs a snapshot (§7)', async () => {
  expect(await installedAfterReturn(10)).toBeGreaterThan(0);
  expect(await installedAfterReturn(80)).toBeGreaterThan(0);
});
