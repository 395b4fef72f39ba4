import { expect, test } from 'vitest';
import type { MembershipConfig } from '../contracts/cluster.ts';
import { nodeId, type NodeId } from '../contracts/names.ts';
import type { TargetAdmin } from '../contracts/target.ts';
import { FakeStore } from '../harness/testing/fake-store.ts';
import { SimulatedClock } from '../harness/testing/simulated-clock.ts';
import { defined } from '../lib/assert.ts';
import { SECOND } from '../lib/duration.ts';
import { withAdminOperations } from './admin-operations.ts';

/** `'124'` stands for n1, n2 and n4. */
const toNodes = (digits: string): readonly NodeId[] => digits.split('').map((i) => nodeId(`n${i}`));

/** Three members and two spares without a leader. A change reaches only the nodes in `hearing`. */
function setUp(hearing = '12345') {
  const clock = new SimulatedClock();
  const known = new Map<string, MembershipConfig | undefined>();
  const report = (nodes: string, voters: string | undefined): void => {
    for (const node of toNodes(nodes))
      known.set(
        node,
        voters === undefined ? undefined : { voters: toNodes(voters), outgoing: [], learners: [] },
      );
  };
  report('12345', '123');
  const store = { hearing, refusing: '', asked: new Set<string>() };
  const admin: TargetAdmin = {
    members: async (url) => known.get(url.slice(-2)),
    async changeMembers(url, voters) {
      const digit = url.slice(-1);
      store.asked.add(digit);
      if (store.refusing.includes(digit)) return { type: 'refused', error: 'no quorum' };
      report(store.hearing + digit, voters.map((node) => node[1]).join(''));
      return { type: 'done' };
    },
  };
  const cluster = withAdminOperations(new FakeStore(clock, 3, 2).baseCluster(), {
    target: { probe: async () => ({}), admin },
    clock,
    signal: new AbortController().signal,
  });
  const control = defined(cluster.membership, 'the target supports membership changes');
  return Object.assign(store, {
    clock,
    control,
    report,
    change: async (voters: string) =>
      (await clock.drive(control.changeVoters(toNodes(voters)))).outcome.type,
    read: async () => {
      const report = await control.members(undefined);
      const voters = report?.voters.map((node) => node[1]).join('');
      return report?.isCommitted === false ? `${voters} disputed` : voters;
    },
  });
}

test('a change passes over members that are down or refuse it, and over spares', async () => {
  const store = setUp('2345');
  store.report('1', undefined);
  store.refusing = '2';
  expect(await store.change('1234')).toBe('done');
  expect([...store.asked]).toEqual(['2', '3']);
  expect(await store.read()).toBe('1234');
});

test.each([
  ['only the node that took the request', ''],
  ['all but the new member', '123'],
  ['all but one old member', '124'],
])('a change that reaches %s is not done', async (_, hearing) => {
  const store = setUp(hearing);
  expect(await store.change('1234')).toBe('unknown');
  expect([...store.asked]).toEqual(['1']);
  expect(await store.read()).toBe('123 disputed');
});

test('a change is done when a partitioned member has heard of it', async () => {
  const store = setUp('124');
  void store.clock.sleep(5 * SECOND).then(() => store.report('3', '1234'));
  expect(await store.change('1234')).toBe('done');
  expect(store.clock.now()).toBeGreaterThanOrEqual(5 * SECOND);
});

test('a new member that is down keeps a change from being done', async () => {
  const store = setUp('123');
  store.report('4', undefined);
  expect(await store.change('1234')).toBe('unknown');
});

test('removed nodes that still agree on the old members are ignored', async () => {
  const store = setUp('45');
  store.refusing = '12';
  expect(await store.change('345')).toBe('done');
  expect(await store.read()).toBe('345');
  // With the two removed nodes, a member that has forgotten the change completes the old voters.
  store.report('3', '123');
  expect(await store.read()).toBe('345 disputed');
});

test('outdated reports of removed nodes do not confirm their return', async () => {
  const store = setUp('45');
  store.refusing = '12';
  expect(await store.change('45')).toBe('done');
  store.report('3', '123');
  store.refusing = '45';
  expect(await store.change('123')).toBe('refused');
  expect(await store.read()).toBe('45');
});

test('a spare that lists only itself is no cluster', async () => {
  const store = setUp();
  store.report('4', '4');
  expect(await store.read()).toBe('123');
  store.report('123', undefined);
  expect(await store.read()).toBeUndefined();
});

test('a change that the store makes by itself is followed', async () => {
  const store = setUp();
  store.report('12', '12');
  expect(await store.read()).toBe('12');
});

test('voters that an operation has reported replace the known ones', async () => {
  const store = setUp();
  store.report('45', '45');
  store.control.recordVoters?.(toNodes('45'));
  expect(await store.read()).toBe('45');
});
