import { expect, test } from 'vitest';
import { type RaftCoreInput, nodeId, type NodeId, type Ready } from '../core/types.ts';
import { decodePeerMessage, encodePeerMessage } from './peer-message.ts';
import type { StoreResponse, Request } from './requests.ts';
import { TestDriverCluster } from './testing/drivers.ts';

const put = (value: string): Request => ({
  type: 'command',
  command: { type: 'put', key: 'k', value },
});
const cas = (from: string, to: string): Request => ({
  type: 'command',
  command: { type: 'cas', key: 'k', from, to },
});
const read = (consistency: 'linearizable' | 'stale' = 'linearizable'): Request => ({
  type: 'read',
  key: 'k',
  consistency,
});

async function startCluster(size = 3): Promise<{ drivers: TestDriverCluster; leader: NodeId }> {
  const drivers = new TestDriverCluster(size);
  await drivers.startAll();
  return { drivers, leader: await drivers.runUntilElected() };
}

function others(drivers: TestDriverCluster, leader: NodeId): NodeId[] {
  return drivers.ids.filter((id) => id !== leader);
}

test('any node accepts any request, and the response names the serving node and its applied index', async () => {
  const { drivers, leader } = await startCluster();
  for (const [i, id] of drivers.ids.entries()) {
    expect(await drivers.request(id, put(String(i)))).toMatchObject({
      type: 'ok',
      servedBy: leader,
    });
    const answer = await drivers.request(id, read());
    const appliedIndex = drivers.driver(leader).status().lastApplied;
    expect(answer).toMatchObject({ type: 'ok', value: String(i), servedBy: id, appliedIndex });
  }
  expect(await drivers.request(leader, cas('2', '9'))).toMatchObject({ applied: true });
  expect(await drivers.request(leader, cas('2', '9'))).toMatchObject({
    type: 'ok',
    applied: false,
  });
});

test('reads on a follower share ReadIndex requests and are served by that follower', async () => {
  const { drivers, leader } = await startCluster();
  await drivers.request(leader, put('1'));
  const [follower = leader] = others(drivers, leader);
  const before = drivers.sent;
  const answers: StoreResponse[] = [];
  for (let i = 0; i < 50; i++)
    drivers.driver(follower).submitClientRequest(read(), (one) => answers.push(one));
  await drivers.runUntil(() => answers.length === 50);
  const expected = { type: 'ok', value: '1', servedBy: follower };
  expect(answers).toMatchObject(answers.map(() => expected));
  // One ReadIndex request, two heartbeats, their two responses, and the ReadIndex response.
  expect(drivers.sent - before).toBeLessThanOrEqual(6);
});

test('a linearizable read on a lagging follower returns the latest committed write', async () => {
  const { drivers, leader } = await startCluster();
  const [follower = leader] = others(drivers, leader);
  drivers.isOpen = (_from, to) => to !== follower;
  await drivers.request(leader, put('1'));
  expect(await drivers.request(follower, read('stale'))).toMatchObject({ value: null });
  drivers.isOpen = () => true;
  expect(await drivers.request(follower, read())).toMatchObject({ value: '1', servedBy: follower });
  drivers.isOpen = (_from, to) => to !== leader;
  expect(await drivers.request(follower, read()), 'no leader confirms the read').toMatchObject({
    type: 'refused',
  });
});

test('a stale read is served locally without contacting other nodes', async () => {
  const { drivers, leader } = await startCluster();
  await drivers.request(leader, put('1'));
  const [follower] = others(drivers, leader);
  drivers.isOpen = () => false;
  expect(await drivers.request(follower ?? leader, read('stale'))).toMatchObject({
    type: 'ok',
    servedBy: follower,
  });
});

test('a request is rejected when no leader is known', async () => {
  const drivers = new TestDriverCluster(3);
  await drivers.startAll();
  expect(await drivers.request(nodeId('n1'), put('1'))).toMatchObject({
    type: 'refused',
  });
});

test('a follower that is not connected to its leader rejects a write', async () => {
  const { drivers, leader } = await startCluster();
  drivers.isConnected = (from, to) => to !== leader && from !== leader;
  const [follower] = others(drivers, leader);
  expect(await drivers.request(follower ?? leader, put('1'))).toMatchObject({ type: 'refused' });
});

test('a write that reaches no quorum has an unknown outcome', async () => {
  const { drivers, leader } = await startCluster();
  drivers.isOpen = () => false;
  const wrote = drivers.request(leader, put('1'));
  expect(await wrote).toMatchObject({ type: 'unknown' });
  const { requests } = drivers.driver(leader).status();
  expect(requests).toMatchObject({ unknown: 1 });
});

test('a forwarded write whose response is lost has an unknown outcome, although it took effect', async () => {
  const { drivers, leader } = await startCluster();
  const [follower = leader, witness = leader] = others(drivers, leader);
  drivers.isOpen = (from, to) => !(from === leader && to === follower);
  expect(await drivers.request(follower, put('7'))).toMatchObject({ type: 'unknown' });
  expect(await drivers.request(witness, read())).toMatchObject({ type: 'ok', value: '7' });
});

test('a write is rejected only once another entry is committed at its index', async () => {
  const { drivers, leader } = await startCluster(5);
  await drivers.request(leader, put('0'));
  const cutOff = (id: NodeId) => id === leader;
  drivers.isOpen = (from, to) => cutOff(from) === cutOff(to);
  const answers: string[] = [];
  drivers.driver(leader).submitClientRequest(put('lost'), (answer) => answers.push(answer.type));
  // The old leader must not reject the write merely because it stepped down.
  await drivers.runUntil(() => drivers.leader !== leader || answers.length > 0);
  expect(answers, 'the next leader might still commit the write').not.toContain('refused');
  const next = await drivers.runUntilElected();
  expect(next).not.toBe(leader);
  await drivers.request(next, put('1'));
  drivers.isOpen = () => true;
  expect(await drivers.request(leader, read())).toBeDefined();
  await drivers.runUntil(
    () => drivers.driver(leader).status().term === drivers.driver(next).status().term,
  );
  await drivers.runUntil(
    () => drivers.driver(leader).status().lastApplied >= drivers.driver(next).status().lastApplied,
  );
  expect(await drivers.request(leader, read('stale'))).toMatchObject({ value: '1' });
  expect(answers).toHaveLength(1);
});

/** Returns a cluster whose deposed, isolated leader has an uncommitted write. */
async function pendingWrite(reaches: 'nobody' | 'one'): Promise<{
  readonly drivers: TestDriverCluster;
  readonly leader: NodeId;
  readonly answers: StoreResponse[];
}> {
  const drivers = new TestDriverCluster(3, 'always', { requestTimeoutNs: 600_000_000_000 });
  await drivers.startAll();
  const leader = await drivers.runUntilElected();
  await drivers.request(leader, put('0'));
  const [holder = leader, away = leader] = others(drivers, leader);
  if (reaches === 'one') drivers.crash(away);
  drivers.isOpen = (from, to) => reaches === 'one' && from === leader && to === holder;
  const answers: StoreResponse[] = [];
  drivers.driver(leader).submitClientRequest(put('pending'), (answer) => answers.push(answer));
  await drivers.runUntil(() => drivers.driver(leader).status().role === 'follower');
  if (reaches === 'one') await drivers.start(away);
  drivers.isOpen = (from, to) => from !== leader && to !== leader;
  await drivers.runUntil(() => drivers.leader !== undefined);
  return { drivers, leader, answers };
}

test('a deposed leader rejects a pending write once another entry is committed at its index (§5.3)', async () => {
  const { drivers, leader, answers } = await pendingWrite('nobody');
  await drivers.request(await drivers.runUntilElected(), put('1'));
  expect(answers, 'the old leader cannot know the outcome yet').toEqual([]);
  drivers.isOpen = () => true;
  await drivers.runUntil(() => answers.length > 0);
  expect(answers).toMatchObject([{ type: 'refused' }]);
  expect(await drivers.request(leader, read())).toMatchObject({ value: '1' });
});

test('a deposed leader acknowledges a pending write that its successor commits (§5.3, §5.4)', async () => {
  const { drivers, leader, answers } = await pendingWrite('one');
  expect(answers).toEqual([]);
  drivers.isOpen = () => true;
  await drivers.runUntil(() => answers.length > 0);
  expect(answers).toMatchObject([{ type: 'ok', servedBy: leader }]);
  const successor = await drivers.runUntilElected();
  expect(successor).not.toBe(leader);
  expect(await drivers.request(successor, read())).toMatchObject({ value: 'pending' });
});

test('a restarted node ignores responses to the requests of its previous incarnation', async () => {
  const { drivers, leader } = await startCluster();
  const [follower = leader] = others(drivers, leader);
  const ids: number[] = [];
  drivers.tap = (_from, to, bytes) => {
    const message = decodePeerMessage(bytes);
    if (message.type === 'forward' && to === leader) ids.push(message.id);
  };
  for (let i = 0; i < 3; i++) await drivers.request(follower, put('old'));
  const earlier = [...ids];
  drivers.crash(follower);
  await drivers.start(follower);
  await drivers.runUntil(() => drivers.driver(follower).status().leader === leader);
  drivers.isOpen = (from) => from !== follower;
  const answers: string[] = [];
  drivers.driver(follower).submitClientRequest(put('new'), ({ type }) => answers.push(type));
  const late: StoreResponse = {
    type: 'ok',
    value: null,
    applied: true,
    servedBy: leader,
    term: 1,
    appliedIndex: 9,
  };
  for (const id of earlier) {
    drivers
      .driver(follower)
      .handlePeerMessage(leader, encodePeerMessage({ type: 'answer', id, answer: late }));
  }
  await drivers.runUntil(() => answers.length > 0);
  expect(earlier).toHaveLength(3);
  expect(answers).toEqual(['unknown']);
});

test('acknowledged writes survive a simultaneous crash of all nodes', async () => {
  const { drivers, leader } = await startCluster();
  for (let i = 0; i < 20; i++) {
    expect(await drivers.request(leader, put(String(i)))).toMatchObject({ type: 'ok' });
  }
  for (const id of drivers.ids) drivers.crash(id);
  await drivers.startAll();
  const next = await drivers.runUntilElected();
  expect(await drivers.request(next, read())).toMatchObject({ type: 'ok', value: '19' });
});

test('with fsync=never a crash of all nodes loses acknowledged writes', async () => {
  const drivers = new TestDriverCluster(3, 'never');
  await drivers.startAll();
  const leader = await drivers.runUntilElected();
  expect(await drivers.request(leader, put('1'))).toMatchObject({ type: 'ok' });
  for (const id of drivers.ids) drivers.crash(id);
  await drivers.startAll();
  const next = await drivers.runUntilElected();
  expect(await drivers.request(next, read())).toMatchObject({ type: 'ok', value: null });
});

test('many requests in one turn share batches and messages (group commit)', async () => {
  const { drivers, leader } = await startCluster();
  const before = { sent: drivers.sent, batches: drivers.driver(leader).status().walBatches };
  let answered = 0;
  for (let i = 0; i < 50; i++) {
    drivers.driver(leader).submitClientRequest(put(String(i)), () => (answered += 1));
    drivers.driver(leader).submitClientRequest(read(), () => (answered += 1));
  }
  await drivers.runUntil(() => answered === 100);
  expect(drivers.driver(leader).status().walBatches - before.batches).toBeLessThanOrEqual(2);
  expect(drivers.sent - before.sent).toBeLessThan(20);
});

test('a candidate with a stalled disk does not queue duplicate vote requests', async () => {
  const drivers = new TestDriverCluster(3);
  await drivers.startAll();
  await drivers.advanceClock(1);
  const { promise: gate, resolve: goOn } = Promise.withResolvers<void>();
  for (const disk of drivers.disks.values()) disk.gate = gate;
  await drivers.advanceClock(10_000_000_000);
  expect(Math.max(...drivers.ids.map((id) => drivers.driver(id).status().term))).toBeGreaterThan(0);
  const votes: string[] = [];
  drivers.tap = (from, to, bytes) => {
    const sent = decodePeerMessage(bytes);
    if (sent.type === 'raft') votes.push(`${from} to ${to}: ${JSON.stringify(sent.message)}`);
  };
  goOn();
  // No time passes, so only the held messages and their responses are sent.
  await new Promise(setImmediate);
  expect(votes.length).toBeGreaterThan(0);
  expect(votes).toEqual([...new Set(votes)]);
});

test('a failed fsync stops the node without acknowledging the write', async () => {
  const { drivers, leader } = await startCluster(1);
  const disk = drivers.disks.get(leader);
  if (disk !== undefined) disk.failsNextSync = true;
  const answers: unknown[] = [];
  drivers.driver(leader).submitClientRequest(put('1'), (answer) => answers.push(answer));
  await drivers.runUntil(() => drivers.fatal.length > 0);
  expect(String(drivers.fatal[0])).toContain('the disk is broken');
  expect(answers).toEqual([]);
});

const transfer = (to?: NodeId): Request => ({ type: 'transfer', to });

test('any node accepts a leadership transfer request, and the response names the new leader (thesis §3.10)', async () => {
  const { drivers, leader } = await startCluster();
  const [first = leader, second = leader] = others(drivers, leader);
  expect(await drivers.request(first, transfer(second))).toMatchObject({
    type: 'ok',
    value: second,
  });
  expect(drivers.leader).toBe(second);
  expect(await drivers.request(second, transfer(nodeId('n9')))).toMatchObject({ type: 'refused' });
  const answer = await drivers.request(second, transfer());
  expect(answer).toMatchObject({ type: 'ok', value: drivers.leader });
  expect(drivers.leader).not.toBe(second);
});

test('requests that arrive during a leadership transfer wait for the new leader and succeed', async () => {
  const { drivers, leader } = await startCluster();
  const [target = leader, other = leader] = others(drivers, leader);
  await drivers.request(leader, put('0'));
  const answers: StoreResponse[] = [];
  const done = (answer: StoreResponse): void => void answers.push(answer);
  drivers.driver(leader).submitClientRequest(transfer(target), done);
  for (let i = 1; i <= 5; i++) drivers.driver(leader).submitClientRequest(put(String(i)), done);
  // These writes are forwarded to the old leader, which forwards them to the new one.
  for (let i = 6; i <= 9; i++) drivers.driver(other).submitClientRequest(put(String(i)), done);
  await drivers.runUntil(() => answers.length === 10);
  expect(answers.map(({ type }) => type)).toEqual(answers.map(() => 'ok'));
  expect(answers.filter((one) => one.type === 'ok' && one.servedBy === target)).toHaveLength(9);
  expect(drivers.leader).toBe(target);
});

test('after a failed leadership transfer the old leader serves the held requests', async () => {
  const { drivers, leader } = await startCluster();
  const [target = leader, other = leader] = others(drivers, leader);
  drivers.isOpen = (_from, to) => to !== target;
  await drivers.request(leader, put('0'));
  const answers: StoreResponse[] = [];
  drivers.driver(leader).submitClientRequest(transfer(target), (answer) => answers.push(answer));
  await drivers.advanceClock(100_000_000);
  drivers.driver(other).submitClientRequest(put('1'), (answer) => answers.push(answer));
  await drivers.runUntil(() => answers.length === 2);
  expect(answers).toMatchObject([{ type: 'refused' }, { type: 'ok', servedBy: leader }]);
});

test('a request that times out while held for a new leader is rejected', async () => {
  const { drivers, leader } = await startCluster();
  const [target = leader] = others(drivers, leader);
  drivers.route = (_from, _to, bytes, arrive) => {
    const message = decodePeerMessage(bytes);
    const isAppend = message.type === 'raft' && message.message.type === 'append-entries';
    // The target is elected, but its appends are dropped.
    if (!isAppend || message.message.term === 1) setImmediate(arrive);
  };
  const answers: StoreResponse[] = [];
  drivers.driver(leader).submitClientRequest(transfer(target), () => {});
  drivers.driver(leader).submitClientRequest(put('1'), (answer) => answers.push(answer));
  await drivers.runUntil(() => answers.length === 1);
  expect(answers).toMatchObject([{ type: 'refused' }]);
});

test('malformed peer messages throw and change no state', async () => {
  const { drivers, leader } = await startCluster();
  const before = drivers.driver(leader).status();
  for (const bytes of [[], [9], [0], [0, 2, 1], [1, 0, 0], [2, 0, 0, 0, 0, 0, 0, 0, 1, 7]]) {
    expect(() =>
      drivers.driver(leader).handlePeerMessage(drivers.ids[1] ?? leader, Uint8Array.from(bytes)),
    ).toThrow(/./);
  }
  expect(drivers.driver(leader).status()).toEqual(before);
});

const leaseRead: Request = { type: 'read', key: 'k', consistency: 'lease' };

test('a lease read falls back to ReadIndex if the process pauses past the lease before responding (thesis §6.4.1)', async () => {
  let stoppedNs = 0;
  const stepped = (inputs: readonly RaftCoreInput[], { reads }: Ready): void => {
    if (reads.some(({ leaseEndNs }) => leaseEndNs !== undefined)) drivers.nowNs += stoppedNs;
    given.push(...inputs.filter(({ type }) => type === 'read'));
  };
  const given: RaftCoreInput[] = [];
  const drivers: TestDriverCluster = new TestDriverCluster(3, 'always', {
    observer: () => ({ onStep: stepped }),
    requestTimeoutNs: 60_000_000_000,
  });
  await drivers.startAll();
  const leader = await drivers.runUntilElected();
  await drivers.request(leader, leaseRead);
  given.length = 0;
  expect(await drivers.request(leader, leaseRead)).toMatchObject({ type: 'ok', servedBy: leader });
  expect(given).toMatchObject([{ lease: true }]);
  given.length = 0;
  stoppedNs = 999_000_000;
  const answers: StoreResponse[] = [];
  drivers.driver(leader).submitClientRequest(leaseRead, (answer) => answers.push(answer));
  await drivers.runUntil(() => answers.length > 0);
  expect(given, 'the read was resubmitted without the lease').toMatchObject([
    { lease: true },
    { type: 'read' },
  ]);
  expect(given[1]).not.toHaveProperty('lease');
});
