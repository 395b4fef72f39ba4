import { expect, test } from 'vitest';
import type { MembershipChangeResponse } from './membership.ts';
import type { Request } from './requests.ts';
import { TestDriverCluster } from './testing/drivers.ts';

const MS = 1_000_000;
const PUT: Request = { type: 'command', command: { type: 'put', key: 'k', value: 'v' } };

/**
 * Returns how long a four-node cluster with 1 ms links has no leader after its leader is removed.
 */
async function leaderlessMs(writers: number): Promise<number> {
  const cluster = new TestDriverCluster(4);
  await cluster.startAll();
  const leader = await cluster.runUntilElected();
  const others = cluster.ids.filter((id) => id !== leader);
  cluster.route = (_from, _to, _bytes, arrive) => cluster.scheduleAfter(MS, arrive);
  let isOver = false;
  const write = (): void => {
    if (isOver) return;
    cluster.driver(cluster.leader ?? leader).submitClientRequest(PUT, ({ type }) => {
      cluster.scheduleAfter(type === 'ok' ? MS / 2 : 20 * MS, write);
    });
  };
  for (let i = 0; i < writers; i++) cluster.scheduleAfter((i * MS) / writers, write);
  await cluster.advanceClock(100 * MS);
  const answers: MembershipChangeResponse[] = [];
  const change = { voters: others, addresses: new Map() };
  cluster.driver(leader).changeMembers(change, (answer) => void answers.push(answer));
  await cluster.runUntil(() => cluster.driver(leader).status().role !== 'leader');
  const sinceNs = cluster.nowNs;
  await cluster.runUntil(() => others.some((id) => cluster.driver(id).status().role === 'leader'));
  const passedMs = (cluster.nowNs - sinceNs) / MS;
  isOver = true;
  expect(answers).toMatchObject([{ type: 'ok' }]);
  return passedMs;
}

test('a removed leader hands over within 100 ms under any write load (thesis §4.2.2)', async () => {
  for (const writers of [0, 1, 3, 5, 20]) {
    expect(await leaderlessMs(writers), `${writers} writers`).toBeLessThan(100);
  }
});
