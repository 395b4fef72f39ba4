import { expect, test } from 'vitest';
import type { MembershipChangeResponse, RequestedVoterSet } from './membership.ts';
import type { Request } from './requests.ts';
import { TestDriverCluster } from './testing/drivers.ts';

const MS = 1_000_000;
const PUT: Request = { type: 'command', command: { type: 'put', key: 'k', value: 'v' } };

test('a membership change whose new voters lack a live quorum is rejected, and the cluster stays available (§6)', async () => {
  const cluster = new TestDriverCluster(3);
  await cluster.startAll();
  const leader = await cluster.runUntilElected();
  const [alive = leader, dead = leader] = cluster.ids.filter((id) => id !== leader);
  cluster.crash(dead);
  expect(await cluster.request(leader, PUT)).toMatchObject({ type: 'ok' });
  const answers: MembershipChangeResponse[] = [];
  const changeVoters = (...voters: RequestedVoterSet['voters']): void =>
    cluster
      .driver(leader)
      .changeMembers({ voters, addresses: new Map() }, (answer) => void answers.push(answer));
  // The operator mistakenly removes the live follower instead of the dead one.
  changeVoters(leader, dead);
  await cluster.advanceClock(5000 * MS);
  expect(answers).toMatchObject([{ type: 'refused' }]);
  expect(await cluster.request(alive, PUT)).toMatchObject({ type: 'ok' });
  changeVoters(leader, alive);
  await cluster.advanceClock(5000 * MS);
  expect(answers[1]).toMatchObject({ type: 'ok' });
});
