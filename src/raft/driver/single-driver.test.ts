import { expect, test } from 'vitest';
import { defined } from '../../lib/assert.ts';
import { makeConfiguration } from '../core/configuration.ts';
import {
  makeAppendSuccess,
  makeAppendEntries,
  makeFirstSnapshotChunk,
  makeRequestVote,
  voteResponse,
} from '../core/testing/messages.ts';
import { ELECTION_TIMEOUT_RANGE_NS, HEARTBEAT_NS } from '../core/testing/network.ts';
import { type Entry, logIndex, type Message, nodeId, toTerm } from '../core/types.ts';
import { decodeTimestampedCommand, encodeTimestampedCommand } from '../kv/stamped-command.ts';
import type { MembershipChangeResponse, RequestedVoterSet } from './membership.ts';
import { encodePeerMessage } from './peer-message.ts';
import type { DriverObserver } from './ports.ts';
import type { Request } from './requests.ts';
import { validateRestoredState } from './restored-check.ts';
import { snapshotName } from './snapshot-format.ts';
import { SingleDriverHarness } from './testing/single-driver.ts';
import { MemoryDisk } from './testing/memory-disk.ts';
import { makeLogPosition, snapshotOf, singleChunkSnapshot } from './testing/snapshots.ts';
import { Wal } from './wal.ts';

const [n2, n3] = [nodeId('n2'), nodeId('n3')];
const put = (value: string): Request => ({
  type: 'command',
  command: { type: 'put', key: 'k', value },
});
const read = (consistency: 'linearizable' | 'stale' | 'lease'): Request => ({
  type: 'read',
  key: 'k',
  consistency,
});

/** Returns a log entry with a put from another leader. */
function putEntry(index: number, at: number, value: string): Entry {
  const command = { type: 'put', key: 'k', value } as const;
  const data = encodeTimestampedCommand({ timeMs: 0, acknowledged: 0, command });
  return { index: logIndex(index), term: toTerm(at), kind: 'command', data };
}

/** Returns the id of the node's first ReadIndex request. */
function readIndexRequestId({ sent }: SingleDriverHarness): number {
  const asks = sent.flatMap(([, message]) =>
    message.type === 'raft' && message.message.type === 'read-index' ? [message.message.ask] : [],
  );
  return defined(asks[0], 'the node must have sent a ReadIndex request');
}

/** Returns an observer with the given callbacks; the others do nothing. */
function makeObserver(sees: Partial<DriverObserver>): DriverObserver {
  const nothing = (): void => {};
  return {
    onRestored: nothing,
    onStep: nothing,
    onBatchWritten: nothing,
    onEntryApplied: nothing,
    onSnapshotEvent: nothing,
    ...sees,
  };
}

test('a write completes once it is applied, and the response carries the node, term and applied index (§5.3)', async () => {
  const single = await SingleDriverHarness.start();
  await single.winElection();
  const { flushes } = single;
  const answers = single.submit(put('v'), read('linearizable'));
  single.driver.handlePeerDisconnect(n3);
  single.driver.handlePeerDisconnect(n3);
  expect(single.waiting(), 'two client requests wait for this turn').toBe(2);
  await single.runUntilIdle();
  expect(single.waiting()).toBe(0);
  expect(single.flushes, 'messages are flushed before the local write completes').toBe(flushes + 1);
  expect(answers).toEqual([]);
  const round = single.sent.flatMap(([, message]) =>
    message.type === 'raft' && message.message.type === 'append-entries'
      ? [message.message.round]
      : [],
  );
  await single.receiveRaft('n2', makeAppendSuccess(1, 2, Math.max(...round)));
  const served = { type: 'ok', applied: true, servedBy: 'n1', term: 1, appliedIndex: 2 };
  expect(answers).toEqual([
    { ...served, value: null },
    { ...served, value: 'v' },
  ]);
  expect(single.driver.status()).toMatchObject({
    pending: 0,
    requests: { ok: 2, refused: 0, unknown: 0 },
    queues: { inputs: 0, delayed: 0, held: 0 },
  });
  expect(single.driver.status().reads).toEqual({ linearizable: 1, stale: 0, lease: 0 });
});

test('a rejection by the state machine reaches the client with its reason (thesis §6.3)', async () => {
  const single = await SingleDriverHarness.start();
  await single.winElection();
  const session = { id: 99, sequence: 1, acknowledged: 0 };
  const answers = single.submit({ ...put('v'), session } as Request);
  await single.runUntilIdle();
  await single.receiveRaft('n2', makeAppendSuccess(1, 2));
  expect(answers).toMatchObject([{ type: 'refused', reason: 'session' }]);
});

test('a write is rejected when another entry is committed at its index (§5.3)', async () => {
  const single = await SingleDriverHarness.start();
  await single.winElection();
  const answers = single.submit(put('mine'));
  await single.runUntilIdle();
  const entries = [putEntry(2, 2, 'theirs')];
  await single.receiveRaft(
    'n2',
    makeAppendEntries(2, [1, 1], { entries, leaderCommit: logIndex(2) }),
  );
  expect(answers).toMatchObject([{ type: 'refused' }]);
  const [stale] = single.submit(read('stale'));
  expect(stale).toMatchObject({ type: 'ok', value: 'theirs', appliedIndex: 2 });
});

test('a follower forwards writes to its leader and serves stale reads itself (thesis §6.4)', async () => {
  const single = await SingleDriverHarness.start();
  expect(single.submit(put('v'), read('linearizable'))).toEqual([
    { type: 'refused', error: 'no leader is known here' },
    { type: 'refused', error: 'no leader is known here' },
  ]);
  expect(single.submit(read('stale'))).toMatchObject([{ type: 'ok', value: null }]);
  await single.receiveRaft('n2', makeAppendEntries(1, [0, 0], {}));
  single.sent.length = 0;
  const answers = single.submit(put('v'));
  const [forward] = single.takeForwardedTo('n2');
  expect(forward).toMatchObject({ type: 'forward', request: put('v') });
  const answer = { type: 'unknown', error: 'who knows' } as const;
  const id = forward?.type === 'forward' ? forward.id : 0;
  await single.receive('n3', { type: 'answer', id, answer });
  expect(answers, 'the request was not forwarded to n3').toEqual([]);
  await single.receive('n2', { type: 'answer', id, answer });
  expect(answers).toEqual([answer]);
  single.isConnected = false;
  expect(single.submit(put('v'))).toEqual([{ type: 'refused', error: 'no connection to n2' }]);
});

test('a follower requests a lease read only for lease consistency (thesis §6.4.1)', async () => {
  for (const consistency of ['lease', 'linearizable'] as const) {
    const single = await SingleDriverHarness.start();
    await single.receiveRaft('n2', makeAppendEntries(1, [0, 0], {}));
    single.submit(read(consistency));
    await single.runUntilIdle();
    const lease = consistency === 'lease';
    expect(single.sent).toContainEqual([
      n2,
      { type: 'raft', message: expect.objectContaining({ type: 'read-index', lease }) },
    ]);
  }
});

test('an installed snapshot replaces log and state, and the writes it covers get an unknown outcome (§7)', async () => {
  const single = await SingleDriverHarness.start({ segmentBytesMax: 1 });
  await single.winElection();
  const answers = single.submit(...Array.from({ length: 12 }, (_, i) => put(String(i))));
  await single.runUntilIdle();
  await single.receiveRaft('n2', singleChunkSnapshot(makeLogPosition(9), 'of the snapshot'));
  const { snapshot, lastApplied, log } = single.driver.status();
  expect({ installed: snapshot.installed, lastApplied, log }).toEqual({
    installed: 1,
    lastApplied: 9,
    log: { firstIndex: 10, lastIndex: 9 },
  });
  expect(single.submit(read('stale'))).toMatchObject([{ value: 'of the snapshot' }]);
  expect(answers, 'entries 2 to 9 are covered by the snapshot').toHaveLength(8);
  expect(answers[0]).toMatchObject({ type: 'unknown' });
  expect(single.driver.status().pending).toBe(4);
  expect([...single.disk.files.keys()], 'the obsolete segment is removed').not.toContain(
    'wal-0000000000000001.log',
  );
  single.driver.stop();
  const again = await SingleDriverHarness.start({}, single.disk.afterCrash());
  expect(again.driver.status()).toMatchObject({ lastApplied: 9, term: 3 });
});

test('a snapshot that was renamed just before a crash replaces the log at startup (§7)', async () => {
  const before = await SingleDriverHarness.start({ segmentBytesMax: 1 });
  await before.receiveRaft(
    'n2',
    makeAppendEntries(1, [0, 0], { entries: [putEntry(1, 1, 'old')] }),
  );
  before.driver.stop();
  const disk = before.disk.afterCrash();
  disk.append(snapshotName(makeLogPosition(9)), snapshotOf(makeLogPosition(9)));
  disk.append('snapshot-received-1.part', Uint8Array.of(1));
  const single = await SingleDriverHarness.start({ segmentBytesMax: 1 }, disk);
  expect([...disk.files.keys()], 'the obsolete segment is removed').not.toContain(
    'wal-0000000000000001.log',
  );
  expect(single.driver.status()).toMatchObject({
    lastApplied: 9,
    log: { firstIndex: 10, lastIndex: 9 },
    queues: { held: 0 },
  });
  expect([...disk.files.keys()]).not.toContain('snapshot-received-1.part');
  await single.receiveRaft(
    'n2',
    makeAppendEntries(3, [9, 3], { entries: [{ ...putEntry(10, 3, 'new') }] }),
  );
  single.sent.length = 0;
  await single.receiveRaft('n3', makeRequestVote(2, 9, 99));
  expect(single.sent, 'no write is pending').toHaveLength(1);
  single.driver.stop();
  // The snapshot, the new log base and the term are all durable.
  const again = await SingleDriverHarness.start({}, disk.afterCrash());
  expect(again.driver.status()).toMatchObject({
    term: 3,
    lastApplied: 9,
    log: { firstIndex: 10, lastIndex: 10 },
  });
});

test('vote responses wait for a slow fsync and are then sent without duplicates (§5.2)', async () => {
  const single = await SingleDriverHarness.start();
  await single.advanceClock(ELECTION_TIMEOUT_RANGE_NS.minNs);
  const gate = Promise.withResolvers<void>();
  single.disk.gate = gate.promise;
  single.sent.length = 0;
  await single.receiveRaft('n2', makeRequestVote(5, 0, 0));
  await single.receiveRaft('n3', makeRequestVote(5, 0, 0));
  await single.receiveRaft('n3', makeRequestVote(5, 0, 0, true));
  await single.receiveRaft('n2', makeRequestVote(5, 0, 0), makeRequestVote(5, 0, 0, true));
  await single.receiveRaft('n2', makeRequestVote(6, 0, 0));
  await single.receiveRaft('n3', makeRequestVote(6, 0, 0));
  await single.receiveRaft('n3', makeRequestVote(6, 0, 0));
  expect(single.sent).toEqual([]);
  expect(single.driver.status().queues.held).toBe(6);
  gate.resolve();
  await single.runUntilIdle();
  const sentTo = (to: typeof n2, message: Message): unknown => [to, { type: 'raft', message }];
  expect(single.sent).toEqual([
    sentTo(n2, voteResponse(5, true)),
    sentTo(n3, voteResponse(5, false)),
    sentTo(n3, voteResponse(5, false, true)),
    sentTo(n2, voteResponse(5, false, true)),
    sentTo(n2, voteResponse(6, true)),
    sentTo(n3, voteResponse(6, false)),
  ]);
  expect(single.driver.status().queues.held).toBe(0);
  await single.receiveRaft('n3', makeRequestVote(6, 0, 0));
  expect(single.sent, 'this response needs no write').toHaveLength(7);
});

test('a candidate with a slow disk sends each peer one vote request (§5.2)', async () => {
  const single = await SingleDriverHarness.start();
  await single.advanceClock(ELECTION_TIMEOUT_RANGE_NS.maxNs);
  const gate = Promise.withResolvers<void>();
  single.disk.gate = gate.promise;
  single.sent.length = 0;
  await single.receiveRaft('n2', voteResponse(1, true, true));
  await single.advanceClock(3 * HEARTBEAT_NS);
  await single.receiveRaft('n2', makeRequestVote(1, 0, 0));
  expect(single.sent).toEqual([]);
  gate.resolve();
  await single.runUntilIdle();
  expect(single.sent).toMatchObject([
    [n2, { message: { type: 'request-vote' } }],
    [n3, { message: { type: 'request-vote' } }],
    [n2, { message: { type: 'vote-response', granted: false } }],
  ]);
});

const CHANGE: RequestedVoterSet = { voters: [nodeId('n1'), n2], addresses: new Map() };

test('a follower forwards a membership change to its leader, or rejects it without a leader (§6)', async () => {
  const single = await SingleDriverHarness.start({ changeTimeoutNs: 7 });
  const answers: MembershipChangeResponse[] = [];
  const ask = (change = CHANGE): void =>
    single.driver.changeMembers(change, (answer) => answers.push(answer));
  ask();
  expect(answers.splice(0)).toEqual([{ type: 'refused', error: 'no leader is known here' }]);
  await single.receiveRaft('n2', makeAppendEntries(1, [0, 0], {}));
  single.sent.length = 0;
  ask();
  const [forward] = single.takeForwardedTo('n2');
  expect(forward).toMatchObject({ type: 'forward-change', change: CHANGE });
  const id = forward?.type === 'forward-change' ? forward.id : 0;
  const answer = { type: 'ok', index: 7 } as const;
  await single.receive('n2', { type: 'change-answer', id, answer });
  expect(answers.splice(0)).toEqual([answer]);
  ask();
  await single.advanceClock(6);
  expect(answers).toEqual([]);
  await single.advanceClock(1);
  expect(answers).toMatchObject([{ type: 'unknown' }]);
});

test('a leader performs local and forwarded membership changes, and requires addresses for new members (§6)', async () => {
  const single = await SingleDriverHarness.start();
  await single.winElection();
  const answers: MembershipChangeResponse[] = [];
  const ask = (change: RequestedVoterSet): void =>
    single.driver.changeMembers(change, (answer) => answers.push(answer));
  ask({ ...CHANGE, voters: [nodeId('n1'), nodeId('n9')] });
  expect(answers.splice(0)).toEqual([{ type: 'refused', error: 'no address of n9 is known' }]);
  const known = single.configurations.length;
  await single.receive('n3', { type: 'forward-change', id: 5, change: CHANGE });
  ask(CHANGE);
  await single.runUntilIdle();
  expect(answers, 'only one change runs at a time').toMatchObject([{ type: 'refused' }]);
  const [, lastSent] = single.sent.findLast(([to]) => to === n2) ?? [];
  const round =
    lastSent?.type === 'raft' && 'round' in lastSent.message ? lastSent.message.round : 0;
  await single.receiveRaft('n2', makeAppendSuccess(1, 1, round));
  expect(single.configurations.slice(known)).toMatchObject([{ outgoing: ['n1', 'n2', 'n3'] }]);
  single.sent.length = 0;
  await single.receiveRaft('n2', makeAppendSuccess(1, 2));
  await single.receiveRaft('n2', makeAppendSuccess(1, 3));
  expect(single.takeForwardedTo('n3')).toEqual([
    { type: 'change-answer', id: 5, answer: { type: 'ok', index: 3 } },
  ]);
  expect(single.configurations.slice(known + 1)).toMatchObject([
    { outgoing: [], voters: ['n1', 'n2'] },
  ]);
  expect(single.driver.status().members).toMatchObject({ index: 3, joint: false, committed: true });
});

test('a write held during a leadership transfer is forwarded to the new leader (thesis §3.10)', async () => {
  const single = await SingleDriverHarness.start();
  await single.winElection();
  const transferred = single.submit({ type: 'transfer', to: n2 });
  await single.runUntilIdle();
  const answers = single.submit(put('v'));
  await single.runUntilIdle();
  expect([answers, transferred]).toEqual([[], []]);
  single.sent.length = 0;
  await single.receiveRaft('n2', makeAppendEntries(2, [1, 1], {}));
  expect(transferred).toMatchObject([{ type: 'ok', value: 'n2' }]);
  expect(single.takeForwardedTo('n2')).toMatchObject([{ type: 'forward', request: put('v') }]);
});

test('the old leader commits a held write after the leadership transfer fails (thesis §3.10)', async () => {
  const single = await SingleDriverHarness.start();
  await single.winElection();
  const transferred = single.submit({ type: 'transfer', to: n3 });
  await single.runUntilIdle();
  const answers = single.submit(put('v'));
  await single.advanceClock(ELECTION_TIMEOUT_RANGE_NS.minNs - 1);
  await single.receiveRaft('n2', makeAppendSuccess(1, 1));
  expect([answers, transferred]).toEqual([[], []]);
  await single.advanceClock(1);
  expect(transferred).toMatchObject([{ type: 'refused' }]);
  await single.receiveRaft('n2', makeAppendSuccess(1, 2));
  expect(answers).toMatchObject([{ type: 'ok' }]);
});

test('requests held during a leadership transfer are rejected if no new leader appears', async () => {
  const single = await SingleDriverHarness.start();
  await single.winElection();
  single.submit({ type: 'transfer', to: n2 });
  await single.runUntilIdle();
  await single.receiveRaft('n3', voteResponse(2, false));
  expect(single.driver.status()).toMatchObject({ role: 'follower', leader: undefined });
  const answers = single.submit(put('v'), read('linearizable'));
  expect(answers).toEqual([]);
  await single.advanceClock(ELECTION_TIMEOUT_RANGE_NS.minNs);
  expect(answers).toEqual([
    { type: 'refused', error: 'no leader is known here' },
    { type: 'refused', error: 'no leader is known here' },
  ]);
});

test('a leader probes a follower after their connection breaks', async () => {
  const single = await SingleDriverHarness.start();
  await single.winElection();
  single.submit(put('v'));
  await single.runUntilIdle();
  single.sent.length = 0;
  single.driver.handlePeerDisconnect(n2);
  await single.runUntilIdle();
  expect(single.sent).toMatchObject([[n2, { message: { type: 'append-entries', entries: [{}] } }]]);
});

test('with fsync=interval the WAL is synced once per interval', async () => {
  const single = await SingleDriverHarness.start({ fsync: 'interval', fsyncIntervalNs: 7 });
  const { syncs } = single.disk;
  await single.advanceClock(6);
  expect(single.disk.syncs).toBe(syncs);
  await single.advanceClock(1);
  expect(single.disk.syncs).toBe(syncs + 1);
  await single.advanceClock(7);
  expect(single.disk.syncs).toBe(syncs + 2);
});

test('writes wait for the batch delay and are appended together', async () => {
  const single = await SingleDriverHarness.start({ batchDelayNs: 10 });
  await single.winElection();
  const { lastIndex } = single.driver.status().log;
  single.submit(put('1'));
  await single.advanceClock(5);
  single.submit(put('2'));
  await single.advanceClock(4);
  expect(single.driver.status()).toMatchObject({ queues: { delayed: 2 }, log: { lastIndex } });
  await single.advanceClock(1);
  expect(single.driver.status()).toMatchObject({
    queues: { delayed: 0 },
    log: { lastIndex: lastIndex + 2 },
  });
});

test.each([true, false])(
  'a stopped node sends nothing and reports no error (pending fsync fails: %s)',
  async (fails) => {
    const single = await SingleDriverHarness.start();
    await single.advanceClock(ELECTION_TIMEOUT_RANGE_NS.minNs);
    const gate = Promise.withResolvers<void>();
    single.disk.gate = gate.promise;
    await single.receiveRaft('n2', makeRequestVote(5, 0, 0));
    single.sent.length = 0;
    single.driver.stop();
    single.disk.failsNextSync = fails;
    gate.resolve();
    await single.receiveRaft('n3', makeRequestVote(6, 0, 0));
    await single.advanceClock(ELECTION_TIMEOUT_RANGE_NS.maxNs);
    expect(single.sent).toEqual([]);
    expect(single.fatal).toEqual([]);
    expect(single.driver.status().term).toBe(5);
  },
);

test('a fatal error is reported once and stops the node', async () => {
  const single = await SingleDriverHarness.start();
  const entries = [putEntry(1, 1, 'v')];
  await single.receiveRaft(
    'n2',
    makeAppendEntries(1, [0, 0], { entries, leaderCommit: logIndex(1) }),
  );
  await single.receiveRaft('n3', makeAppendEntries(3, [1, 2], {}));
  await single.receiveRaft('n3', makeAppendEntries(3, [1, 2], {}));
  expect(single.fatal).toMatchObject([{ message: expect.stringContaining('from n3') }]);
});

test('onConfiguration is called once per configuration (§6)', async () => {
  const single = await SingleDriverHarness.start();
  await single.winElection();
  expect(single.configurations).toEqual([makeConfiguration([nodeId('n1'), n2, n3])]);
});

test('a forwarded request has an unknown outcome after the request timeout (thesis §6.3)', async () => {
  const single = await SingleDriverHarness.start({ requestTimeoutNs: 7 });
  await single.receiveRaft('n2', makeAppendEntries(1, [0, 0], {}));
  const answers = single.submit(put('v'));
  await single.advanceClock(6);
  expect(answers).toEqual([]);
  await single.advanceClock(1);
  expect(answers).toMatchObject([{ type: 'unknown' }]);
});

test('a confirmed read waits for its read index, and an unconfirmed read is rejected (thesis §6.4)', async () => {
  const single = await SingleDriverHarness.start();
  await single.receiveRaft('n2', makeAppendEntries(1, [0, 0], {}));
  single.sent.length = 0;
  const answers = single.submit(read('linearizable'));
  await single.runUntilIdle();
  const answer = {
    type: 'read-index-response',
    term: toTerm(1),
    ask: readIndexRequestId(single),
  } as const;
  await single.receiveRaft('n2', { ...answer, readIndex: logIndex(1), lease: false });
  expect(answers).toEqual([]);
  const entries = [putEntry(1, 1, 'v')];
  await single.receiveRaft(
    'n2',
    makeAppendEntries(1, [0, 0], { entries, leaderCommit: logIndex(1) }),
  );
  expect(answers.splice(0)).toMatchObject([{ type: 'ok', value: 'v' }]);

  const refused = single.submit(read('linearizable'));
  await single.advanceClock(ELECTION_TIMEOUT_RANGE_NS.maxNs);
  expect(refused).toEqual([{ type: 'refused', error: 'no leader confirmed the read' }]);
});

test('a read that would wait for a snapshot transfer is rejected (RATIS-2511)', async () => {
  const single = await SingleDriverHarness.start();
  await single.receiveRaft('n2', makeAppendEntries(3, [0, 0], {}));
  single.sent.length = 0;
  const answers = single.submit(read('linearizable'));
  await single.runUntilIdle();
  await single.receiveRaft('n2', makeFirstSnapshotChunk(3, makeLogPosition(9)));
  expect(answers).toEqual([]);
  const answer = {
    type: 'read-index-response',
    term: toTerm(3),
    ask: readIndexRequestId(single),
  } as const;
  await single.receiveRaft('n2', { ...answer, readIndex: logIndex(9), lease: false });
  expect(answers).toEqual([
    { type: 'refused', error: 'this node is being sent a snapshot, and has not caught up' },
  ]);
});

test('a lease read is not served if the lease expires between the step and the response (thesis §6.4.1)', async () => {
  let stoodStillNs = 0;
  let onStep = (): void => {};
  const observer = makeObserver({ onStep: () => onStep() });
  const single = await SingleDriverHarness.start({ observer });
  onStep = () => {
    single.nowNs += stoodStillNs;
    stoodStillNs = 0;
  };
  await single.winElection();
  const rounds = (): number[] =>
    single.sent.flatMap(([, message]) =>
      message.type === 'raft' && message.message.type === 'append-entries'
        ? [message.message.round]
        : [],
    );
  single.submit(read('lease'));
  await single.runUntilIdle();
  // The lease counts from the heartbeat, CheckQuorum from the response, so the lease ends first.
  single.nowNs += 10;
  await single.receiveRaft('n2', makeAppendSuccess(1, 1, Math.max(...rounds())));
  const served = single.submit(read('lease'));
  await single.runUntilIdle();
  expect(served).toMatchObject([{ type: 'ok' }]);
  stoodStillNs = ELECTION_TIMEOUT_RANGE_NS.minNs - 10;
  const late = single.submit(read('lease'));
  await single.runUntilIdle();
  expect(late).toEqual([]);
});

test('a leader that is deposed in the turn in which a write arrives rejects the write (§5.3)', async () => {
  const single = await SingleDriverHarness.start();
  await single.winElection();
  single.driver.handlePeerDisconnect(n3);
  const higher = { type: 'raft', message: voteResponse(7, false) } as const;
  single.driver.handlePeerMessage(n3, encodePeerMessage(higher));
  const answers = single.submit(put('v'));
  await single.runUntilIdle();
  expect(answers).toEqual([{ type: 'refused', error: 'this node does not lead' }]);
});

test('syncing a vote does not acknowledge an entry of a later write (§5.3)', async () => {
  const single = await SingleDriverHarness.start();
  await single.advanceClock(ELECTION_TIMEOUT_RANGE_NS.minNs);
  const [vote5, entry] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  single.disk.gate = vote5.promise;
  single.sent.length = 0;
  await single.receiveRaft('n2', makeRequestVote(5, 0, 0));
  await single.receiveRaft('n2', makeAppendEntries(5, [0, 0], { entries: [putEntry(1, 5, 'v')] }));
  single.disk.gate = entry.promise;
  vote5.resolve();
  await single.runUntilIdle();
  expect(single.sent).toMatchObject([[n2, { message: { type: 'vote-response', granted: true } }]]);
  entry.resolve();
  await single.runUntilIdle();
  expect(single.sent.at(-1)).toMatchObject([n2, { message: { result: { matchIndex: 1 } } }]);
});

test('heartbeats cause no WAL writes', async () => {
  const single = await SingleDriverHarness.start();
  await single.winElection();
  const { walBatches } = single.driver.status();
  await single.advanceClock(5 * HEARTBEAT_NS);
  expect(single.driver.status()).toMatchObject({ walBatches, role: 'leader' });
});

test('log time continues from the last applied timestamp, also after a snapshot or a restart', async () => {
  const stamps: number[] = [];
  const observer = makeObserver({
    onStep(inputs) {
      for (const input of inputs) {
        if (input.type === 'propose') stamps.push(decodeTimestampedCommand(input.data).timeMs);
      }
    },
  });
  /** Returns the timestamp of the node's first write as leader. */
  const stampOf = async (single: SingleDriverHarness): Promise<number | undefined> => {
    await single.advanceClock(ELECTION_TIMEOUT_RANGE_NS.maxNs);
    const { term: at } = single.driver.status();
    await single.receiveRaft('n2', voteResponse(at + 1, true, true));
    await single.receiveRaft('n2', voteResponse(at + 1, true));
    single.submit(put('v'));
    await single.runUntilIdle();
    return stamps.pop();
  };
  const timeMs = 1_000_000;
  const command = { type: 'put', key: 'k', value: 'v' } as const;
  const data = encodeTimestampedCommand({ timeMs, acknowledged: 0, command });
  const entries = [{ ...putEntry(1, 1, 'v'), data }];
  const single = await SingleDriverHarness.start({
    observer,
    snapshots: { threshold: 1, trailing: 0 },
  });
  await single.receiveRaft(
    'n2',
    makeAppendEntries(1, [0, 0], { entries, leaderCommit: logIndex(1) }),
  );
  await single.advanceClock(ELECTION_TIMEOUT_RANGE_NS.minNs / 2);
  expect(single.driver.status()).toMatchObject({
    snapshot: { taken: 1, lastIndex: 1 },
    log: { firstIndex: 2 },
  });
  const again = await SingleDriverHarness.start({ observer }, single.disk.afterCrash());
  const sent = await SingleDriverHarness.start({ observer });
  await sent.receiveRaft('n2', singleChunkSnapshot(makeLogPosition(9), 'v', { timeMs }));
  for (const each of [single, again, sent]) {
    expect(await stampOf(each)).toBeGreaterThanOrEqual(timeMs);
  }
});

test('startup does not rewrite a snapshot that the log already continues (§7)', async () => {
  const single = await SingleDriverHarness.start({ snapshots: { threshold: 1, trailing: 0 } });
  const entries = [putEntry(1, 1, 'v')];
  await single.receiveRaft(
    'n2',
    makeAppendEntries(1, [0, 0], { entries, leaderCommit: logIndex(1) }),
  );
  await single.advanceClock(ELECTION_TIMEOUT_RANGE_NS.minNs / 2);
  single.driver.stop();
  const disk = single.disk.afterCrash();
  const written: string[] = [];
  const doAppend = disk.append.bind(disk);
  disk.append = (name, bytes) => {
    written.push(name);
    doAppend(name, bytes);
  };
  const again = await SingleDriverHarness.start({}, disk);
  expect(again.driver.status()).toMatchObject({ lastApplied: 1, snapshot: { lastIndex: 1 } });
  expect(written.filter((name) => name.startsWith('snapshot'))).toEqual([]);
});

test.each(['begun', 'taken'])(
  'a node stopped at the snapshot event "%s" emits no more events and removes no WAL segment',
  async (type) => {
    const captured: string[] = [];
    const { promise: isSynced, resolve: goOn } = Promise.withResolvers<void>();
    const disk = new MemoryDisk();
    const observer = makeObserver({
      onSnapshotEvent(event) {
        captured.push(event.type);
        if (event.type === type) disk.gate = isSynced;
      },
    });
    const snapshots = { threshold: 1, trailing: 0 };
    const single = await SingleDriverHarness.start(
      { observer, snapshots, segmentBytesMax: 1 },
      disk,
    );
    const entries = [putEntry(1, 1, 'v')];
    await single.receiveRaft(
      'n2',
      makeAppendEntries(1, [0, 0], { entries, leaderCommit: logIndex(1) }),
    );
    await single.advanceClock(ELECTION_TIMEOUT_RANGE_NS.minNs / 2);
    single.driver.stop();
    const files = [...disk.files.keys()].filter((name) => !name.startsWith('snapshot'));
    const { length } = captured;
    expect(captured.at(-1)).toBe(type);
    goOn();
    await single.runUntilIdle();
    expect(captured).toHaveLength(length);
    expect([...disk.files.keys()]).toEqual(expect.arrayContaining(files));
  },
);

test('a leader keeps one snapshot and resends a chunk after the connection to a follower breaks (§7)', async () => {
  const single = await SingleDriverHarness.start({ snapshots: { threshold: 1, trailing: 0 } });
  await single.winElection();
  for (const index of [2, 3, 4]) {
    single.submit(put(String(index)));
    await single.runUntilIdle();
    await single.receiveRaft('n2', makeAppendSuccess(1, index));
    await single.advanceClock(HEARTBEAT_NS / 2);
  }
  const names = [...single.disk.files.keys()].filter((name) => name.endsWith('.snap'));
  expect(names).toEqual([snapshotName(makeLogPosition(4, 1))]);
  /** Returns the messages of one type sent to n3 since the last call. */
  const captured = <T extends Message['type']>(type: T): Extract<Message, { readonly type: T }>[] =>
    single.sent.splice(0).flatMap(([to, sent]) => {
      const isIt = to === n3 && sent.type === 'raft' && sent.message.type === type;
      return isIt ? [sent.message as Extract<Message, { readonly type: T }>] : [];
    });
  const { round, prev } = defined(captured('append-entries').at(-1), 'a heartbeat');
  const hint = { index: logIndex(0), term: toTerm(0) };
  const result = { success: false, prevIndex: prev.index, hint } as const;
  await single.receiveRaft('n3', { type: 'append-response', term: toTerm(1), round, result });
  expect(captured('install-snapshot')).toHaveLength(1);
  single.driver.handlePeerDisconnect(n3);
  await single.runUntilIdle();
  expect(captured('install-snapshot')).toHaveLength(1);
});

test('the observer sees restore, apply and snapshot events, and a rejected message does not stop the node', async () => {
  const seen: unknown[] = [];
  const observer = makeObserver({
    onEntryApplied: ({ index }) => void seen.push(['applied', index]),
    onSnapshotEvent: ({ type }) => void seen.push(type),
  });
  const rejected: unknown[] = [];
  const single = await SingleDriverHarness.start({
    observer,
    onRejected: (what) => rejected.push(what),
  });
  const entries = [putEntry(1, 1, 'v')];
  await single.receiveRaft(
    'n2',
    makeAppendEntries(1, [0, 0], { entries, leaderCommit: logIndex(1) }),
  );
  await single.receiveRaft('n3', makeAppendEntries(3, [1, 2], {}));
  expect(seen).toEqual(['restored', ['applied', 1]]);
  expect(rejected).toMatchObject([{ from: 'n3' }]);
  expect(single.fatal).toEqual([]);
  await single.receiveRaft('n2', singleChunkSnapshot(makeLogPosition(9), 'of the snapshot'));
  expect(seen.slice(2)).toEqual(['received', 'installed']);
});

test('a node refuses to start from a log with an undecodable entry and leaves the files unchanged', async () => {
  const disk = new MemoryDisk();
  const identity = { clusterId: 'c', node: nodeId('n1') };
  const onFailure = (): void => {};
  const { wal } = await Wal.open(disk, { identity, fsync: 'always', salt: 7, onFailure });
  const entries = [{ ...putEntry(1, 0, 'v'), data: Uint8Array.of(250) }];
  await new Promise<void>((resolve) => wal.persist({ entries }, resolve));
  const names = [...disk.files.keys()];
  await expect(SingleDriverHarness.start({}, disk)).rejects.toThrow(/entry 1\b/);
  expect([...disk.files.keys()]).toEqual(names);
});

test.each<[string, number, readonly Entry[]]>([
  [
    'term 1 is lower than the term of the previous entry',
    2,
    [putEntry(1, 2, 'v'), putEntry(2, 1, 'v')],
  ],
  ['stored term 1 is lower than term 2 of entry 1', 1, [putEntry(1, 2, 'v')]],
])('an inconsistent restored log is rejected: %s', (why, at, entries) => {
  const hardState = { term: toTerm(at), votedFor: undefined };
  const base = makeLogPosition(0, 0);
  expect(() => validateRestoredState({ hardState, base, entries })).toThrow(why);
  expect(() =>
    validateRestoredState({ hardState, base, entries: [putEntry(1, 1, 'v')] }),
  ).not.toThrow();
});
