import { expect, test } from 'vitest';
import { defined } from '../../lib/assert.ts';
import type { NodeId } from '../core/types.ts';
import type { Command } from '../kv/commands.ts';
import { EntryTimestampClock } from './log-clock.ts';
import type { StoreResponse, Request } from './requests.ts';
import { TestDriverCluster } from './testing/drivers.ts';

const MS = 1_000_000;
const INCR: Command = { type: 'incr', key: 'n', by: 1 };
const VALUE: Request = { type: 'read', key: 'n', consistency: 'linearizable' };

function write(id: number, sequence: number, command: Command = INCR): Request {
  return { type: 'command', command, session: { id, sequence, acknowledged: 0 } };
}

/** Starts three nodes, elects a leader and opens a session with the given expiry. */
async function begin(expiryMs: number) {
  const drivers = new TestDriverCluster(3);
  await drivers.startAll();
  const leader = await drivers.runUntilElected();
  const opened = await drivers.request(leader, {
    type: 'command',
    command: { type: 'open-session', expiryMs },
  });
  const id = opened?.type === 'ok' ? Number(opened.value) : NaN;
  const followers = drivers.ids.filter((node) => node !== leader);
  const [follower, other] = [followers[0], followers[1]].map((one) => defined(one, 'three'));
  return {
    drivers,
    leader,
    id,
    follower: defined(follower, 'a follower'),
    other: defined(other, 'another'),
  };
}

const ok = (value: unknown) => expect.objectContaining({ type: 'ok', value }) as StoreResponse;

test('a write retried on every node takes effect once and always gets the same response (thesis §6.3)', async () => {
  const { drivers, id, leader } = await begin(60_000);
  for (const node of [...drivers.ids, ...drivers.ids]) {
    expect(await drivers.request(node, write(id, 1))).toEqual(ok(1));
  }
  expect(await drivers.request(leader, VALUE)).toEqual(ok('1'));
});

test('a retry that arrives before the original is applied is logged but has no effect (thesis §6.3)', async () => {
  const { drivers, id, leader, follower } = await begin(60_000);
  const before = drivers.driver(leader).status().lastApplied;
  const answers: StoreResponse[] = [];
  for (const node of [leader, follower, leader]) {
    drivers.driver(node).submitClientRequest(write(id, 1), (answer) => answers.push(answer));
  }
  await drivers.runUntil(() => answers.length === 3);
  expect(answers).toEqual([ok(1), ok(1), ok(1)]);
  expect(drivers.driver(leader).status().lastApplied).toBe(before + 3);
});

test('a write retried after a leader crash gets the response of the original (thesis §6.3)', async () => {
  const { drivers, id, leader, follower } = await begin(60_000);
  let isAnswered = false;
  drivers.driver(leader).submitClientRequest(write(id, 1), () => (isAnswered = true));
  // The entry reaches the followers, but the leader crashes before it sees their responses.
  drivers.isOpen = (_, to) => to !== leader;
  await drivers.advanceClock(20 * MS);
  expect(isAnswered).toBe(false);
  drivers.crash(leader);
  drivers.isOpen = () => true;
  await drivers.runUntil(() => drivers.leader !== undefined && drivers.leader !== leader);
  await drivers.advanceClock(500 * MS);
  expect(await drivers.request(follower, write(id, 1))).toEqual(ok(1));
  expect(await drivers.request(follower, write(id, 2))).toEqual(ok(2));
});

test('a write in an expired session is rejected on every node, even after a restart (thesis §6.3)', async () => {
  const { drivers, id, leader } = await begin(2000);
  await drivers.request(leader, write(id, 1));
  await drivers.advanceClock(1500 * MS);
  expect(await drivers.request(leader, write(id, 2)), 'the session has not expired yet').toEqual(
    ok(2),
  );
  await drivers.advanceClock(2500 * MS);
  const over = { type: 'refused', reason: 'session' };
  for (const node of drivers.ids) {
    expect(await drivers.request(node, write(id, 2))).toMatchObject(over);
  }
  for (const node of drivers.ids) drivers.crash(node);
  for (const node of drivers.ids) await drivers.start(node);
  await drivers.runUntilElected();
  expect(await drivers.request(defined(drivers.leader, 'elected'), write(id, 3))).toMatchObject(
    over,
  );
});

test('session responses survive a restart of all nodes', async () => {
  const { drivers, id, leader } = await begin(60_000);
  for (let sequence = 1; sequence <= 5; sequence++)
    await drivers.request(leader, write(id, sequence));
  for (const node of drivers.ids) drivers.crash(node);
  for (const node of drivers.ids) await drivers.start(node);
  const next = await drivers.runUntilElected();
  for (let sequence = 1; sequence <= 5; sequence++) {
    expect(await drivers.request(next, write(id, sequence))).toEqual(ok(sequence));
  }
});

test('a lock survives a leader crash until its TTL has passed in log time', async () => {
  const { drivers, leader, follower } = await begin(60_000);
  const acquire = (): Request => ({
    type: 'command',
    command: { type: 'acquire', key: 'l', owner: 'me', ttlMs: 20_000 },
  });
  const first = await drivers.request(leader, acquire());
  expect(first).toMatchObject({ type: 'ok', applied: true });
  drivers.crash(leader);
  await drivers.runUntil(() => drivers.leader !== undefined && drivers.leader !== leader);
  await drivers.advanceClock(1000 * MS);
  expect(await drivers.request(follower, acquire())).toMatchObject({ type: 'ok', applied: false });
  await drivers.advanceClock(20_000 * MS);
  const second = await drivers.request(follower, acquire());
  expect(second).toMatchObject({ type: 'ok', applied: true });
  const tokens = [first, second].map((answer) => (answer?.type === 'ok' ? answer.value : null));
  expect(Number(tokens[1])).toBeGreaterThan(Number(tokens[0]));
});

test('a state machine rejection keeps its reason when it is forwarded through a follower', async () => {
  const { drivers, leader, follower, other } = await begin(60_000);
  await drivers.request(leader, {
    type: 'command',
    command: { type: 'put', key: 'n', value: 'x' },
  });
  for (const node of [leader, follower, other] satisfies NodeId[]) {
    expect(await drivers.request(node, { type: 'command', command: INCR })).toEqual({
      type: 'refused',
      reason: 'conflict',
      error: expect.stringContaining('integer'),
    });
  }
});

test('log time advances from the latest applied timestamp at the rate of the local clock', () => {
  const clock = new EntryTimestampClock(5e12);
  expect(clock.readMs(5e12 + 3 * MS)).toBe(3);
  clock.advanceToEntryTime(1000, 5e12 + 4 * MS);
  expect(clock.readMs(5e12 + 4 * MS)).toBe(1000);
  expect(clock.readMs(5e12 + 6 * MS + 1)).toBe(1002);
});

test('log time never falls below the latest timestamp, even after a backward clock jump', () => {
  const clock = new EntryTimestampClock(0);
  clock.advanceToEntryTime(1000, 0);
  expect(clock.readMs(500 * MS)).toBe(1500);
  clock.advanceToEntryTime(1200, 500 * MS);
  expect(clock.readMs(500 * MS)).toBe(1500);
  expect(clock.readMs(-7 * MS)).toBe(1000);
  clock.advanceToEntryTime(Number.MAX_SAFE_INTEGER, 600 * MS);
  expect(clock.readMs(9e15)).toBe(Number.MAX_SAFE_INTEGER);
});
