import { expect, test } from 'vitest';
import { defined } from '../../lib/assert.ts';
import { toTerm } from '../core/types.ts';
import { encodePeerMessage } from './peer-message.ts';
import { TestDriverCluster } from './testing/drivers.ts';

const MS = 1_000_000;

test('a cluster elects leaders again after messages with a huge term (§5.1)', async () => {
  const cluster = new TestDriverCluster(3);
  await cluster.startAll();
  const leader = await cluster.runUntilElected();
  const other = defined(
    cluster.ids.find((id) => id !== leader),
    'the cluster must have a follower',
  );
  const refusal = { type: 'vote-response', preVote: false, granted: false } as const;
  for (let times = 1; times <= 5; times++) {
    const message = { ...refusal, term: toTerm(2 ** 52) };
    cluster.driver(leader).handlePeerMessage(other, encodePeerMessage({ type: 'raft', message }));
    await cluster.advanceClock(10_000 * MS);
    expect(cluster.leader, `a leader exists after message ${times}`).toBeDefined();
  }
  const put = { type: 'command', command: { type: 'put', key: 'k', value: 'v' } } as const;
  for (const id of cluster.ids)
    expect(await cluster.request(id, put)).toMatchObject({ type: 'ok' });
});

test('a follower rejects 200,000 pending reads without crashing when it loses its leader', async () => {
  const cluster = new TestDriverCluster(3, 'always', { requestTimeoutNs: 60_000 * MS });
  await cluster.startAll();
  const leader = await cluster.runUntilElected();
  const follower = defined(
    cluster.ids.find((id) => id !== leader),
    'the cluster must have a follower',
  );
  cluster.isOpen = (from, to) => from !== leader && to !== leader;
  let refused = 0;
  for (let i = 0; i < 200_000; i++) {
    const read = { type: 'read', key: 'k', consistency: 'linearizable' } as const;
    cluster.driver(follower).submitClientRequest(read, ({ type }) => {
      if (type === 'refused') refused += 1;
    });
  }
  await cluster.advanceClock(3000 * MS);
  expect(cluster.fatal).toEqual([]);
  expect(refused).toBe(200_000);
});
