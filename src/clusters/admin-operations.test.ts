import { expect, test } from 'vitest';
import type { AdminOutcome, AdminOperationRecord, Cluster } from '../contracts/cluster.ts';
import { nodeId, type NodeId } from '../contracts/names.ts';
import type { TargetAdmin } from '../contracts/target.ts';
import { FakeStore } from '../harness/testing/fake-store.ts';
import { SimulatedClock } from '../harness/testing/simulated-clock.ts';
import { defined } from '../lib/assert.ts';
import { SECOND } from '../lib/duration.ts';
import { adminCapabilities, withAdminOperations } from './admin-operations.ts';

const names = (...all: readonly string[]): readonly NodeId[] => all.map(nodeId);
const FIRST = names('n1', 'n2', 'n3');

function setUpCluster(admin?: (store: FakeStore) => TargetAdmin, signal?: AbortSignal) {
  const clock = new SimulatedClock();
  const store = new FakeStore(clock, 3, 2);
  const { membership: _, leadership: __, ...baseCluster } = store.cluster();
  const cluster = withAdminOperations(baseCluster, {
    target: { ...store.createFakeTarget(), admin: admin?.(store) ?? store.admin },
    clock,
    signal: signal ?? new AbortController().signal,
  });
  const change = (...voters: readonly string[]): Promise<AdminOperationRecord> =>
    clock.drive(
      defined(cluster.membership, 'the target supports membership changes').changeVoters(
        names(...voters),
      ),
    );
  const transfer = (to: string): Promise<AdminOperationRecord> =>
    clock.drive(
      defined(cluster.leadership, 'the target supports leadership transfers').transfer(nodeId(to)),
    );
  return { clock, store, cluster, change, transfer };
}

test('a membership change is sent to the leader and is done once the new voters are observed', async () => {
  const { store, change, cluster } = setUpCluster();
  expect(cluster.membership?.first).toEqual(FIRST);
  store.electNextLeader();
  expect(await change('n5', 'n2', 'n3', 'n4')).toMatchObject({
    asked: ['n5', 'n2', 'n3', 'n4'],
    outcome: { type: 'done' },
    attempts: 1,
  });
  expect(store.voters).toEqual(['n2', 'n3', 'n4', 'n5']);
});

test('no admin request is sent when the cluster is already in the requested state', async () => {
  const { change, transfer } = setUpCluster();
  expect(await change('n3', 'n1', 'n2')).toMatchObject({ outcome: { type: 'done' }, attempts: 0 });
  expect(await transfer('n1')).toMatchObject({ outcome: { type: 'done' }, attempts: 0 });
});

test('a rejected admin request is retried until the time limit and then reported as refused', async () => {
  const { store, change, transfer } = setUpCluster();
  store.refusesAdmin = 'not today';
  const changed = await change('n1', 'n2');
  expect(changed.outcome).toEqual({ type: 'refused', error: 'not today' });
  expect(changed.attempts).toBeGreaterThan(10);
  expect(changed.endedNs - changed.startedNs).toBeLessThan(20 * SECOND);
  expect((await transfer('n2')).outcome).toEqual({ type: 'refused', error: 'not today' });
});

test('an acknowledged admin request without a visible effect has an unknown outcome', async () => {
  const { store, change, transfer } = setUpCluster();
  store.pretendsAdmin = true;
  expect(await change('n1', 'n2')).toMatchObject({ outcome: { type: 'unknown' } });
  expect(await transfer('n2')).toMatchObject({ outcome: { type: 'unknown' } });
});

test('an admin request whose response was lost is done once its effect is observed', async () => {
  const lost: AdminOutcome = { type: 'unknown', error: 'no answer in time' };
  const { change, transfer } = setUpCluster((store) => ({
    ...store.admin,
    changeMembers: async (...args) => store.admin.changeMembers(...args).then(() => lost),
    transferLeadership: async (...args) => store.admin.transferLeadership(...args).then(() => lost),
  }));
  expect(await change('n1', 'n2')).toMatchObject({ outcome: { type: 'done' }, attempts: 1 });
  expect(await transfer('n2')).toMatchObject({ outcome: { type: 'done' }, attempts: 1 });
});

test('a later rejection does not replace the unknown outcome of an admin request', async () => {
  let isFirst = true;
  const { change } = setUpCluster((store) => ({
    ...store.admin,
    changeMembers: async () => {
      if (!isFirst) return { type: 'refused', error: 'no' };
      isFirst = false;
      return { type: 'unknown', error: 'lost' };
    },
  }));
  expect((await change('n1', 'n2')).outcome).toEqual({ type: 'unknown', error: 'lost' });
});

test('a leadership transfer reports the terms of the new and the previous leader', async () => {
  const { store, transfer } = setUpCluster();
  store.electNextLeader();
  expect(await transfer('n3')).toMatchObject({
    asked: 'n3',
    led: { term: 3, termBefore: 2 },
    outcome: { type: 'done' },
  });
});

test('without a leader, a membership change is refused and no request is sent', async () => {
  const { clock, store, change } = setUpCluster();
  store.blocksElections = true;
  await clock.drive(store.processes.kill(nodeId('n1')));
  expect(await change('n2', 'n3')).toMatchObject({ outcome: { type: 'refused' }, attempts: 0 });
});

test('an interrupted run abandons a membership change immediately', async () => {
  const stop = new AbortController();
  const { clock, store, change } = setUpCluster(undefined, stop.signal);
  store.refusesAdmin = 'not today';
  stop.abort();
  expect(await change('n1', 'n2')).toMatchObject({ outcome: { type: 'refused' } });
  expect(clock.now()).toBeLessThan(SECOND);
});

test('a cluster offers exactly the admin operations that its target implements', () => {
  const { admin } = setUpCluster().store;
  const members = async () => undefined;
  const changeMembers: TargetAdmin['changeMembers'] = async () => ({ type: 'done' });
  const listCapabilities = (admin: TargetAdmin): readonly (keyof Cluster)[] => {
    const { cluster } = setUpCluster(() => admin);
    const shown = (['membership', 'leadership'] as const).filter((one) => cluster[one]);
    expect(adminCapabilities({ admin, hasLeader: true })).toEqual(shown);
    return shown;
  };
  expect(listCapabilities({})).toEqual([]);
  expect(listCapabilities({ members })).toEqual([]);
  expect(listCapabilities({ members, changeMembers })).toEqual(['membership']);
  expect(listCapabilities({ transferLeadership: async () => ({ type: 'done' }) })).toEqual([
    'leadership',
  ]);
  expect(listCapabilities(admin)).toEqual(['membership', 'leadership']);
  expect(adminCapabilities({ admin })).toEqual(['membership']);
});
