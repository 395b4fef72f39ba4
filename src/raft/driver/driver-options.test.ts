import { expect, test } from 'vitest';
import { defined, InvariantError } from '../../lib/assert.ts';
import { DecodeError } from '../../lib/bytes.ts';
import { makeConfiguration } from '../core/configuration.ts';
import { encodeConfiguration } from '../core/configuration-codec.ts';
import { makeAppendEntries } from '../core/testing/messages.ts';
import { type Entry, logIndex, type Message, type NodeId, nodeId, toTerm } from '../core/types.ts';
import { encodePeerMessage } from './peer-message.ts';
import { TERM_OR_INDEX_MAX } from './peer-check.ts';
import type { Request } from './requests.ts';
import { TestDriverCluster, type TestDriverClusterOptions } from './testing/drivers.ts';

const MS = 1_000_000;
const put = (value: string): Request => ({
  type: 'command',
  command: { type: 'put', key: 'k', value },
});

async function startCluster(driver: TestDriverClusterOptions['driver'] = {}) {
  const drivers = new TestDriverCluster(3, 'always', { driver });
  await drivers.startAll();
  const leader = await drivers.runUntilElected();
  const follower = defined(
    drivers.ids.find((id) => id !== leader),
    'the cluster must have a follower',
  );
  return { drivers, leader, follower };
}

test('writes within the batch delay share one WAL batch and complete after the delay', async () => {
  const { drivers, leader } = await startCluster({ batchDelayNs: 20 * MS });
  const before = drivers.driver(leader).status();
  const answeredAt: number[] = [];
  const began = drivers.nowNs;
  for (let i = 0; i < 5; i++) {
    drivers
      .driver(leader)
      .submitClientRequest(put(String(i)), () => answeredAt.push(drivers.nowNs - began));
  }
  await drivers.advanceClock(10 * MS);
  expect(drivers.driver(leader).status()).toMatchObject({
    queues: { delayed: 5 },
    pending: 5,
    log: before.log,
  });
  await drivers.runUntil(() => answeredAt.length === 5);
  expect(Math.min(...answeredAt)).toBeGreaterThanOrEqual(20 * MS);
  const after = drivers.driver(leader).status();
  expect(after.log.lastIndex - before.log.lastIndex).toBe(5);
  expect(after.walBatches - before.walBatches).toBe(1);
  expect(after.queues.delayed).toBe(0);
});

test('a follower in redirect mode rejects a write and names the leader instead of forwarding', async () => {
  const { drivers, leader, follower } = await startCluster({ followers: 'redirect' });
  const sent = drivers.sent;
  const answer = drivers.request(follower, put('1'), 0);
  expect(await answer).toEqual({ type: 'refused', error: expect.any(String), leader });
  expect(drivers.sent).toBe(sent);
  expect(await drivers.request(leader, put('1'))).toMatchObject({ type: 'ok', servedBy: leader });
});

test('each node counts the reads that it serves by consistency level', async () => {
  const { drivers, leader, follower } = await startCluster();
  await drivers.request(follower, { type: 'read', key: 'k', consistency: 'stale' });
  await drivers.request(leader, { type: 'read', key: 'k', consistency: 'linearizable' });
  expect(drivers.driver(follower).status().reads).toMatchObject({ stale: 1, linearizable: 0 });
  expect(drivers.driver(leader).status().reads).toMatchObject({ stale: 0, linearizable: 1 });
});

/** Sends an append that contradicts a committed entry. */
async function sendConflictingAppend(
  drivers: TestDriverCluster,
  to: NodeId,
  from: NodeId,
): Promise<void> {
  const at = drivers.driver(to).status().term + 1;
  const entry: Entry = {
    index: logIndex(1),
    term: toTerm(at),
    kind: 'noop',
    data: new Uint8Array(0),
  };
  const message = makeAppendEntries(at, [0, 0], { entries: [entry] });
  drivers.driver(to).handlePeerMessage(from, encodePeerMessage({ type: 'raft', message }));
  await drivers.advanceClock(MS);
}

test('a message that contradicts a committed entry is reported to onRejected, or is fatal without that hook', async () => {
  const rejected: unknown[] = [];
  const withHook = await startCluster({ onRejected: (what) => rejected.push(what) });
  await sendConflictingAppend(withHook.drivers, withHook.follower, withHook.leader);
  expect(rejected).toEqual([{ from: withHook.leader, reason: expect.stringContaining('entry 1') }]);
  expect(withHook.drivers.fatal).toEqual([]);
  const withoutHook = await startCluster();
  await sendConflictingAppend(withoutHook.drivers, withoutHook.follower, withoutHook.leader);
  expect(withoutHook.drivers.fatal).toMatchObject([{ name: 'InvariantError' }]);
  expect(withoutHook.drivers.fatal[0]).toBeInstanceOf(InvariantError);
});

const entryOf = (kind: Entry['kind'], data: Uint8Array): Entry => ({
  index: logIndex(1),
  term: toTerm(1),
  kind,
  data,
});
const noVoters = encodeConfiguration({ ...makeConfiguration([nodeId('n1')]), voters: [] });

test.each<[string, Message]>([
  [
    'an undecodable command',
    makeAppendEntries(1, [0, 0], { entries: [entryOf('command', Uint8Array.of(250))] }),
  ],
  [
    'an undecodable configuration',
    makeAppendEntries(1, [0, 0], { entries: [entryOf('configuration', Uint8Array.of(1, 2))] }),
  ],
  [
    'a configuration without voters',
    makeAppendEntries(1, [0, 0], { entries: [entryOf('configuration', noVoters)] }),
  ],
  ['an out-of-range term', makeAppendEntries(TERM_OR_INDEX_MAX + 1, [0, 0], {})],
  ['an out-of-range index', makeAppendEntries(1, [TERM_OR_INDEX_MAX + 1, 1], {})],
])('a peer message with %s is rejected before it reaches the log', async (_name, message) => {
  const { drivers, leader, follower } = await startCluster();
  const before = drivers.driver(follower).status();
  const bytes = encodePeerMessage({ type: 'raft', message });
  expect(() => drivers.driver(follower).handlePeerMessage(leader, bytes)).toThrow(DecodeError);
  await drivers.advanceClock(MS);
  expect(drivers.driver(follower).status()).toMatchObject({ term: before.term, log: before.log });
  expect(drivers.fatal).toEqual([]);
});
