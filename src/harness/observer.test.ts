import { expect, test } from 'vitest';
import { nodeId } from '../contracts/names.ts';
import type { NodeStatus, ProbeFailure } from '../contracts/target.ts';
import { defined } from '../lib/assert.ts';
import { MILLISECOND, SECOND } from '../lib/duration.ts';
import type { ClusterEvent } from '../results/cluster-log.ts';
import { ClusterStatusPoller } from './observer.ts';
import { FakeStore } from './testing/fake-store.ts';
import { SimulatedClock } from './testing/simulated-clock.ts';

const [n1, n2, n3] = ['n1', 'n2', 'n3'].map(nodeId) as [
  ReturnType<typeof nodeId>,
  ReturnType<typeof nodeId>,
  ReturnType<typeof nodeId>,
];

function setUpObserver() {
  const clock = new SimulatedClock();
  const store = new FakeStore(clock, 3);
  const events: ClusterEvent[] = [];
  const observer = new ClusterStatusPoller({
    pidOf: () => undefined,
    onProbe: () => {},
    clock,
    nodes: store.nodes,
    probe: async (node) => store.status(node),
    record: (event) => void events.push(event),
  });
  /** Runs the observer for this long. */
  const watch = async (ns: number): Promise<void> => {
    const stop = new AbortController();
    void clock.sleep(ns).then(() => stop.abort());
    await clock.drive(observer.run(stop.signal));
  };
  return { clock, store, events, observer, watch };
}

test('the observer knows no leader before its first probe', async () => {
  const { observer, watch } = setUpObserver();
  expect(observer.view().leader).toBeUndefined();
  await watch(100 * MILLISECOND);
  expect(observer.view().leader).toBe(n1);
  expect(observer.isSettled()).toBe(true);
});

test('the observer records the status of every node about five times per second', async () => {
  const { store, events, watch } = setUpObserver();
  store.unresponsive.add(n2);
  await watch(2 * SECOND - 1);
  expect(events.filter(({ type }) => type === 'status')).toHaveLength(20);
  expect(events.filter(({ type }) => type === 'unreachable')).toHaveLength(10);
});

test('if two nodes claim leadership, the observer picks the one with the higher term', async () => {
  const { store, observer, watch } = setUpObserver();
  await watch(100 * MILLISECOND);
  await store.links.cut(
    [n2, n3].flatMap((other) => [
      { from: n1, to: other },
      { from: other, to: n1 },
    ]),
  );
  await watch(2 * SECOND);
  expect(observer.status(n1)?.role).toBe('leader');
  expect(observer.view().leader).toBe(n2);
  expect(observer.isSettled()).toBe(false);
});

test('a node status that is older than a second is ignored', async () => {
  const { clock, observer, watch } = setUpObserver();
  await watch(100 * MILLISECOND);
  await clock.drive(clock.sleep(2 * SECOND));
  expect(observer.view().leader).toBeUndefined();
  expect(observer.isSettled()).toBe(false);
});

test('an election counts only if it is new, in a higher term, and won by a node that is not a victim', async () => {
  const { clock, store, observer, watch } = setUpObserver();
  await watch(100 * MILLISECOND);
  const sinceNs = clock.now();
  const termBefore = observer.termMax;
  await store.processes.kill(n1);
  await watch(2 * SECOND);
  const query = { sinceNs, termBefore, victims: [n1] };
  expect(observer.findElection(query)).toMatchObject({ node: n2, term: 2, termBefore: 1 });
  expect(observer.findElection({ ...query, victims: [n1, n2] })).toBeUndefined();
  expect(observer.findElection({ ...query, termBefore: 2 })).toBeUndefined();
  expect(observer.findElection({ ...query, sinceNs: clock.now() })).toBeUndefined();
});

test.each([
  ['two followers name it in one term', true, [2, 2]],
  ['one follower names it', false, [2]],
  ['its followers are in different terms', false, [2, 3]],
])(
  "a five-node cluster's unresponsive leader counts as elected if %s: %s",
  async (_, isElected, terms) => {
    const nodes = [n1, n2, n3, nodeId('n4'), nodeId('n5')];
    let statuses: (NodeStatus | undefined)[] = nodes.map((node) => ({ id: `server-${node}` }));
    const observer = new ClusterStatusPoller({
      pidOf: () => undefined,
      onProbe: () => {},
      clock: new SimulatedClock(),
      nodes,
      probe: async (node) => statuses[nodes.indexOf(node)],
      record: () => {},
    });
    await observer.probeAllNodes();
    const followers = terms.map(
      (term) => ({ role: 'follower', term, leader: 'server-n2' }) as const,
    );
    statuses = [undefined, undefined, ...followers];
    await observer.probeAllNodes();
    await observer.probeAllNodes();
    const query = { sinceNs: 0, termBefore: 1, victims: [n1] };
    expect(observer.findElection(query)?.node).toBe(isElected ? n2 : undefined);
    expect(observer.roleChanges.filter(({ node }) => node === n2)).toHaveLength(isElected ? 1 : 0);
  },
);

test('Observer.until resolves when the condition holds, the time is up, or the signal aborts', async () => {
  const { clock, observer } = setUpObserver();
  const never = new AbortController();
  const atOneSecond = (): boolean => clock.now() >= SECOND;
  expect(await clock.drive(observer.waitUntil(atOneSecond, 5 * SECOND, never.signal))).toBe(true);
  expect(await clock.drive(observer.waitUntil(() => false, SECOND, never.signal))).toBe(false);
  expect(clock.now()).toBe(2 * SECOND);
  never.abort();
  expect(await clock.drive(observer.waitUntil(() => false, SECOND, never.signal))).toBe(false);
  expect(clock.now()).toBe(2 * SECOND);
});

test('the observer discards a leader once any node is seen in a higher term', async () => {
  const { clock, store, observer, watch } = setUpObserver();
  await watch(100 * MILLISECOND);
  await store.links.cut(
    [n2, n3].flatMap((other) => [
      { from: n1, to: other },
      { from: other, to: n1 },
    ]),
  );
  await watch(500 * MILLISECOND);
  expect(observer.leader()).toBe(n2);
  expect(observer.termMax).toBe(2);
  store.unresponsive.add(n2);
  await clock.drive(observer.probeAllNodes());
  expect(observer.status(n1)?.role).toBe('leader');
  expect(observer.leader()).toBeUndefined();
});

test('a late response to an older probe does not replace a newer status', async () => {
  const { clock, store } = setUpObserver();
  let isSlow = true;
  const observer = new ClusterStatusPoller({
    pidOf: () => undefined,
    onProbe: () => {},
    clock,
    nodes: [n1],
    record: () => undefined,
    probe: async (node) => {
      if (!isSlow) return store.status(node);
      isSlow = false;
      await clock.sleep(SECOND / 2);
      return undefined;
    },
  });
  const older = observer.probeAllNodes();
  await clock.drive(clock.sleep(MILLISECOND));
  await observer.probeAllNodes();
  await clock.drive(older);
  expect(observer.status(n1)?.role).toBe('leader');
});

test('a leaderless cluster is settled when every node responds', async () => {
  const clock = new SimulatedClock();
  const events: ClusterEvent[] = [];
  const refusing = new Set([n2]);
  const observer = new ClusterStatusPoller({
    pidOf: () => undefined,
    onProbe: () => {},
    clock,
    nodes: [n1, n2],
    hasLeader: false,
    record: (event) => void events.push(event),
    probe: async (node): Promise<NodeStatus | ProbeFailure> =>
      refusing.has(node) ? { failure: 'connection refused' } : {},
  });
  await clock.drive(observer.probeAllNodes());
  expect(observer.isSettled()).toBe(false);
  expect(observer.lastProbeFailure(n2)?.failure).toBe('connection refused');
  expect(events).toContainEqual(
    expect.objectContaining({ type: 'unreachable', node: n2, error: 'connection refused' }),
  );
  refusing.clear();
  await clock.drive(observer.probeAllNodes());
  expect(observer.isSettled()).toBe(true);
  const voters = [n1, n2];
  expect(observer.view()).toEqual({
    nodes: voters,
    voters,
    lagging: [],
    leader: undefined,
    hasLeader: false,
  });
  expect(observer.termMax).toBe(0);
  expect(events.at(-1)).toMatchObject({ type: 'status', role: null, term: null });
});

test('a cluster whose nodes report their leader is not settled while one node reports none', async () => {
  const clock = new SimulatedClock();
  const names = new Map([[n1, n1]]);
  const observer = new ClusterStatusPoller({
    pidOf: () => undefined,
    onProbe: () => {},
    clock,
    nodes: [n1, n2],
    record: () => {},
    probe: async (node) => {
      return { role: node === n1 ? 'leader' : 'follower', term: 3, leader: names.get(node) };
    },
  });
  await clock.drive(observer.probeAllNodes());
  expect(observer.isSettled()).toBe(false);
  names.set(n2, n1);
  await clock.drive(observer.probeAllNodes());
  expect(observer.isSettled()).toBe(true);
  // If no node names a leader, equal terms are enough.
  names.clear();
  await clock.drive(observer.probeAllNodes());
  expect(observer.isSettled()).toBe(true);
});

/** Sets up a cluster of three members and one spare node. */
function setUpWithSpare() {
  const clock = new SimulatedClock();
  const store = new FakeStore(clock, 3, 1);
  const events: ClusterEvent[] = [];
  const { membership } = store.cluster();
  const observer = new ClusterStatusPoller({
    pidOf: () => undefined,
    onProbe: () => {},
    clock,
    nodes: store.nodes,
    first: [n1, n2, n3],
    members: membership?.members,
    probe: async (node) => store.status(node),
    record: (event) => void events.push(event),
  });
  const change = async (...names: readonly string[]): Promise<void> => {
    await clock.drive(defined(membership, 'membership control').changeVoters(names.map(nodeId)));
    await clock.drive(observer.probeAllNodes());
  };
  return { clock, store, events, observer, change };
}

test("a spare node is not a voter and need not be in the leader's term", async () => {
  const { clock, store, observer } = setUpWithSpare();
  await clock.drive(observer.probeAllNodes());
  expect(observer.status(nodeId('n4'))?.term).toBe(0);
  expect(observer.view()).toMatchObject({ nodes: store.nodes, voters: [n1, n2, n3] });
  expect(observer.isSettled()).toBe(true);
  store.unresponsive.add(nodeId('n4'));
  await clock.drive(observer.probeAllNodes());
  expect(observer.isSettled()).toBe(false);
});

test('the observer takes the membership from the leader and records each change once', async () => {
  const { events, observer, change } = setUpWithSpare();
  await change('n1', 'n2', 'n3', 'n4');
  expect(observer.view().voters).toEqual(['n1', 'n2', 'n3', 'n4']);
  await change('n2', 'n4');
  expect(observer.view()).toMatchObject({ voters: ['n2', 'n4'], first: ['n1', 'n2', 'n3'] });
  await change('n2', 'n4');
  const recorded = events.flatMap((event) =>
    event.type === 'members' ? [event.voters.join()] : [],
  );
  expect(recorded).toEqual(['n1,n2,n3,n4', 'n2,n4']);
});

test('a cluster stays settled while a removed node keeps campaigning', async () => {
  const { clock, store, observer, change } = setUpWithSpare();
  await change('n1', 'n2');
  store.claim(nodeId('n3'), 99);
  await clock.drive(observer.probeAllNodes());
  expect(observer.termMax).toBe(1);
  expect(observer.view().leader).toBe(n1);
  expect(observer.isSettled()).toBe(true);
});

test('a cluster is not settled during a membership change', async () => {
  const { clock, store, observer } = setUpWithSpare();
  await clock.drive(observer.probeAllNodes());
  const changing = store.admin.changeMembers('fake://n1', [n1, n2], SECOND);
  await clock.drive(clock.sleep(20 * MILLISECOND));
  await clock.drive(observer.probeAllNodes());
  expect(observer.members?.outgoing).toEqual(['n1', 'n2', 'n3']);
  expect(observer.isSettled()).toBe(false);
  await clock.drive(changing);
  await clock.drive(observer.probeAllNodes());
  expect(observer.isSettled()).toBe(true);
});
