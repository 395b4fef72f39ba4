import { expect, test } from 'vitest';
import { nodeId as name } from '../../contracts/names.ts';
import { defined } from '../../lib/assert.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { makeRandom } from '../../lib/prng.ts';
import { injectFault } from './faults.ts';
import { SMALL_SEGMENT_PROFILE, startTestCluster } from '../testing/small-cluster.ts';

const fault = {
  type: 'young-leader',
  how: 'kill',
  call: 'Network.send',
  nthMax: 1,
  moment: 'before',
} as const;

test('the young-leader fault crashes each new leader before its first message until the fault ends', async () => {
  const restartNs = { minNs: 10 * MILLISECOND, maxNs: 20 * MILLISECOND };
  const small = startTestCluster({ profile: { restartNs } });
  const { cluster, play, pass, count } = small;
  const inForce = await play(() => injectFault(cluster, fault, makeRandom('young')));
  let longest = 0;
  for (let ms = 0; ms < 5_000; ms += 5) {
    await pass(5 * MILLISECOND);
    longest = cluster.leader === undefined ? 0 : longest + 1;
  }
  expect(longest).toBe(0);
  expect(count('crashed-at-port')).toBeGreaterThan(3);
  await play(async () => inForce[Symbol.asyncDispose]());
  const before = count('crashed-at-port');
  await pass(3 * SECOND);
  expect(cluster.leader).toBeDefined();
  expect(count('crashed-at-port')).toBe(before);
});

test('the young-leader fault spares a leader that was elected earlier', async () => {
  const { cluster, play, pass, count } = startTestCluster();
  await pass(2 * SECOND);
  const { leader } = cluster;
  const inForce = await play(() => injectFault(cluster, fault, makeRandom('young')));
  await pass(2 * SECOND);
  expect(cluster.leader).toBe(leader);
  expect(count('crashed-at-port')).toBe(0);
  await play(async () => inForce[Symbol.asyncDispose]());
});

test('the young-voter fault crashes voters after they send a vote and restarts them quickly', async () => {
  const { cluster, play, pass, count } = startTestCluster();
  const voters = { ...fault, type: 'young-voter', moment: 'after' } as const;
  const inForce = await play(() => injectFault(cluster, voters, makeRandom('young')));
  await pass(2 * SECOND);
  expect(count('crashed-at-port')).toBe(2);
  await play(async () => inForce[Symbol.asyncDispose]());
  await pass(SECOND);
  expect(cluster.leader).toBeDefined();
  expect(cluster.nodeStatuses().length).toBe(3);
});

test('the snapshot-sender fault crashes a node while it sends snapshot chunks', async () => {
  const snapshots = { threshold: 10, trailing: 0, chunkBytes: 64, windowBytes: 64 };
  const node = { ...SMALL_SEGMENT_PROFILE.node, snapshots };
  const { cluster, play, pass, count } = startTestCluster({ profile: { node } });
  await pass(2 * SECOND);
  const leader = defined(cluster.leader, 'elected');
  const behind = defined(
    cluster.nodes.find((id) => String(id) !== leader),
    'a follower',
  );
  cluster.node(behind).stop({ type: 'killed' });
  const client = cluster.connect(name(leader));
  for (let value = 0; value < 30; value++) {
    await play(() => client.invoke({ f: 'write', key: 'k', value }, SECOND));
  }
  const senders = { ...fault, type: 'snapshot-sender', moment: 'after' } as const;
  const inForce = await play(() => injectFault(cluster, senders, makeRandom('senders')));
  expect(count('crashed-at-port')).toBe(0);
  cluster.node(behind).start();
  await pass(5 * SECOND);
  expect(count('crashed-at-port')).toBeGreaterThan(0);
  await play(async () => inForce[Symbol.asyncDispose]());
});
