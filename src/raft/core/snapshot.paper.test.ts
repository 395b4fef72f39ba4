import { expect, test } from 'vitest';
import { defined } from '../../lib/assert.ts';
import { makeConfiguration } from './configuration.ts';
import { THREE_NODE_CONFIGURATION, SingleCoreFixture } from './testing/single-core.ts';
import {
  makeAppendSuccess,
  makeAppendEntries,
  makeProposalInput,
  messageFrom,
  makeFirstSnapshotChunk,
  makeRequestVote,
} from './testing/messages.ts';
import { ELECTION_TIMEOUT_RANGE_NS, HEARTBEAT_NS, logOf } from './testing/network.ts';
import {
  type RaftCoreInput,
  type InstallSnapshot,
  logIndex,
  type LogPosition,
  type Message,
  nodeId,
  type Ready,
  toTerm,
  type Configuration,
} from './types.ts';

const N2 = nodeId('n2');
const N3 = nodeId('n3');

function position(index: number, at: number): LogPosition {
  return { index: logIndex(index), term: toTerm(at) };
}

/**
 * Returns a follower with ten applied entries of term 1, of which the first eight are compacted.
 */
function compacted(): SingleCoreFixture {
  const core = new SingleCoreFixture({ entries: logOf(1, 1, 1, 1, 1, 1, 1, 1, 1, 1) });
  core.step(messageFrom('n2', makeAppendEntries(1, [10, 1], { leaderCommit: logIndex(10) })));
  core.step({ type: 'compact', upTo: logIndex(8) });
  return core;
}

function chunk(
  at: number,
  last: LogPosition,
  more: Partial<InstallSnapshot> = {},
): InstallSnapshot {
  const data = Uint8Array.of(1, 2, 3);
  return makeFirstSnapshotChunk(at, last, {
    configuration: THREE_NODE_CONFIGURATION,
    data,
    done: true,
    ...more,
  });
}

function received(
  last: LogPosition,
  configuration: Configuration = THREE_NODE_CONFIGURATION,
): RaftCoreInput {
  return { type: 'snapshot-received', last, configuration };
}

function to(ready: Ready, name: string): Message[] {
  return ready.messages.flatMap((core) => (core.to === nodeId(name) ? [core.message] : []));
}

function rejection(at: number, prevIndex: number, hint: LogPosition, round: number): Message {
  const result = { success: false, prevIndex: logIndex(prevIndex), hint } as const;
  return { type: 'append-response', term: toTerm(at), round, result };
}

test('compaction removes the entries that a durable snapshot covers (§7)', () => {
  const core = compacted();
  expect(core.ready.logChange).toMatchObject({
    type: 'compacted',
    base: position(8, 1),
    configuration: THREE_NODE_CONFIGURATION,
  });
  expect(core.ready).toMatchObject({ firstIndex: 9, lastIndex: 10, entries: [] });
  expect(
    core.step({ type: 'compact', upTo: logIndex(5) }).logChange,
    'the base never moves backwards',
  ).toBeUndefined();
});

test('compacting entries that have not been applied violates an invariant (§7)', () => {
  const core = new SingleCoreFixture({ entries: logOf(1, 1, 1) });
  core.step(messageFrom('n2', makeAppendEntries(1, [3, 1], { leaderCommit: logIndex(2) })));
  expect(() => core.step({ type: 'compact', upTo: logIndex(3) })).toThrow('applied');
});

test('the consistency check of AppendEntries works at the last compacted entry (§7)', () => {
  const core = compacted();
  const entries = logOf(1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1);
  const next = messageFrom('n2', makeAppendEntries(1, [8, 1], { entries: entries.slice(8) }));
  expect(core.step(next).entries).toMatchObject([{ index: 11, term: 1 }]);
  const before = messageFrom('n2', makeAppendEntries(1, [3, 1], { entries: entries.slice(3, 5) }));
  expect(
    to(core.step(before), 'n2'),
    'compacted entries are committed and therefore match',
  ).toMatchObject([{ result: { success: true } }]);
});

test('a follower that lacks compacted entries is sent a snapshot and keeps receiving heartbeats (§7)', () => {
  const core = compacted();
  core.winElection();
  expect(core.ready.needSnapshot).toEqual([]);
  const at = core.ready.term;
  core.step(messageFrom('n3', rejection(at, 10, position(4, 1), 0)));
  expect(core.ready.needSnapshot).toEqual([{ to: N3, matchIndex: 0 }]);
  const beat = core.advanceClock(HEARTBEAT_NS);
  expect(to(beat, 'n3')).toMatchObject([
    { type: 'append-entries', prev: position(8, 1), entries: [] },
  ]);
  // A rejected heartbeat shows only that the follower is alive and follows this leader.
  core.step(messageFrom('n3', rejection(at, 8, position(4, 1), 99)));
  expect(core.ready.needSnapshot).toEqual([{ to: N3, matchIndex: 0 }]);
  core.step(messageFrom('n3', makeAppendSuccess(at, 8, 0)));
  expect(core.ready.needSnapshot).toEqual([]);
  expect(to(core.ready, 'n3'), 'replication resumes after the snapshot').toMatchObject([
    { type: 'append-entries', prev: position(8, 1), entries: [{ index: 9 }, {}, {}] },
  ]);
});

test('reads are confirmed by a follower that is being sent a snapshot (thesis §6.4)', () => {
  const core = compacted();
  core.winElection();
  const at = core.ready.term;
  core.step(messageFrom('n2', makeAppendSuccess(at, 11, 0)));
  core.step(messageFrom('n3', rejection(at, 10, position(4, 1), 0)));
  const afterStep = core.step({ type: 'read', id: 7 });
  const [message] = to(afterStep, 'n3');
  const round = message?.type === 'append-entries' ? message.round : 0;
  core.step(messageFrom('n3', rejection(at, 8, position(4, 1), round)));
  expect(core.ready.reads).toMatchObject([{ id: 7, readIndex: 11 }]);
});

test('a leader probes a disconnected follower at the log base before it sends a snapshot', () => {
  const core = compacted();
  core.winElection();
  const lost = core.step({ type: 'disconnected', peer: N3 });
  expect(lost.needSnapshot).toEqual([]);
  expect(to(lost, 'n3')).toMatchObject([{ type: 'append-entries', prev: position(8, 1) }]);
});

test('snapshot chunk responses count as follower contact for CheckQuorum (thesis §6.2)', () => {
  const core = compacted();
  core.winElection();
  const at = core.ready.term;
  for (let i = 0; i < 30; i++) {
    core.advanceClock(HEARTBEAT_NS);
    const last = position(10, 1);
    const answer = { type: 'snapshot-response', last, nextOffset: i, isDamaged: false } as const;
    core.step(messageFrom('n3', { ...answer, term: toTerm(at) }));
  }
  expect(core.ready).toMatchObject({ role: 'leader', term: at });
});

test('a snapshot chunk counts as leader contact and is passed to the driver for storage (§7)', () => {
  const core = new SingleCoreFixture();
  core.nowNs = ELECTION_TIMEOUT_RANGE_NS.minNs - 1;
  const first = core.step(messageFrom('n2', chunk(3, position(9, 2))));
  expect(first).toMatchObject({ term: 3, leader: N2, role: 'follower' });
  expect(first.chunks).toMatchObject([{ from: N2, chunk: { last: position(9, 2) } }]);
  expect(first.deadlineNs).toBeGreaterThanOrEqual(core.nowNs + ELECTION_TIMEOUT_RANGE_NS.minNs);
});

test('a snapshot chunk from an older term is rejected with the current term (§5.1, §7)', () => {
  const core = new SingleCoreFixture({ hardState: { term: toTerm(5), votedFor: undefined } });
  const ready = core.step(messageFrom('n2', chunk(4, position(9, 2))));
  expect(ready.chunks).toEqual([]);
  expect(to(ready, 'n2')).toMatchObject([{ type: 'snapshot-response', term: 5, nextOffset: 0 }]);
  expect(ready.leader).toBeUndefined();
});

test('a snapshot of already committed entries is acknowledged but not stored (§7)', () => {
  const core = compacted();
  const ready = core.step(messageFrom('n2', chunk(1, position(9, 1))));
  expect(ready.chunks).toEqual([]);
  expect(to(ready, 'n2')).toMatchObject([
    { type: 'append-response', result: { success: true, matchIndex: 10 } },
  ]);
  expect(core.step(received(position(9, 1)))).toMatchObject({ commitIndex: 10, firstIndex: 9 });
  expect(core.ready.installed).toBeUndefined();
});

test('a snapshot replaces the whole log if the log lacks the last entry of the snapshot (§7)', () => {
  // The log has uncommitted entries from an older leader, some of them beyond the snapshot.
  const core = new SingleCoreFixture({ entries: logOf(1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1) });
  core.step(messageFrom('n2', chunk(3, position(9, 2))));
  const ready = core.step(received(position(9, 2)));
  expect(ready.logChange).toMatchObject({ type: 'replaced', base: position(9, 2) });
  expect(ready).toMatchObject({
    installed: position(9, 2),
    entries: [],
    committed: [],
    commitIndex: 9,
    firstIndex: 10,
    lastIndex: 9,
  });
  expect(
    core.step(messageFrom('n2', makeAppendEntries(3, [9, 2], { leaderCommit: logIndex(9) })))
      .commitIndex,
  ).toBe(9);
});

test('entries after a snapshot are retained if the log contains the last entry of the snapshot (§7)', () => {
  const core = new SingleCoreFixture({ entries: logOf(1, 1, 1, 2, 2) });
  core.step(messageFrom('n2', chunk(2, position(3, 1))));
  const ready = core.step(received(position(3, 1)));
  expect(ready.logChange).toMatchObject({ type: 'replaced', base: position(3, 1) });
  expect(ready.entries, 'the retained entries are rewritten').toMatchObject([
    { index: 4 },
    { index: 5 },
  ]);
  expect(ready).toMatchObject({ commitIndex: 3, firstIndex: 4, lastIndex: 5 });
});

test('an installed snapshot is acknowledged only after the log reset is durable (§7)', () => {
  const core = new SingleCoreFixture();
  core.step(messageFrom('n2', chunk(3, position(9, 2))));
  const installed = core.step(received(position(9, 2)));
  expect(to(installed, 'n2')).toEqual([]);
  const synced = core.step({
    type: 'synced',
    write: defined(installed.write, 'the step must produce a write'),
  });
  expect(to(synced, 'n2')).toMatchObject([
    { type: 'append-response', result: { success: true, matchIndex: 9 } },
  ]);
});

test('a write that was in flight when a snapshot replaced the log does not advance the durable index (§7)', () => {
  const core = new SingleCoreFixture();
  const entries = logOf(1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1);
  const appended = core.step(messageFrom('n2', makeAppendEntries(1, [0, 0], { entries })));
  core.step(messageFrom('n3', chunk(3, position(9, 2))));
  core.step(received(position(9, 2)));
  const late = core.step({
    type: 'synced',
    write: defined(appended.write, 'the step must produce a write'),
  });
  const claims = late.messages.flatMap(({ message }) =>
    message.type === 'append-response' && message.result.success
      ? [message.result.matchIndex as number]
      : [],
  );
  expect(Math.max(0, ...claims)).toBeLessThanOrEqual(9);
});

test('the configuration of an installed snapshot takes effect immediately (§6, §7)', () => {
  const core = new SingleCoreFixture();
  core.step(messageFrom('n2', chunk(3, position(9, 2))));
  const five = makeConfiguration(['n1', 'n2', 'n3', 'n4', 'n5'].map(nodeId));
  expect(core.step(received(position(9, 2), five)).configuration).toEqual(five);
  core.markWritesDurable();
  const afterStep = core.advanceClock(2 * ELECTION_TIMEOUT_RANGE_NS.maxNs);
  expect(afterStep.messages.map((envelope) => envelope.to)).toEqual(['n2', 'n3', 'n4', 'n5']);
  expect(afterStep.messages[0]?.message).toMatchObject({ lastLog: position(9, 2) });
});

test('a node rejects a candidate whose log ends before its snapshot (§5.4.1, §7)', () => {
  const core = new SingleCoreFixture();
  core.step(messageFrom('n2', chunk(3, position(9, 2))));
  core.step(received(position(9, 2)));
  core.nowNs += 2 * ELECTION_TIMEOUT_RANGE_NS.maxNs;
  const refused = core.step(messageFrom('n3', makeRequestVote(9, 2, 8)));
  expect(refused.messagesAfterSync).toMatchObject([{ message: { granted: false } }]);
  const granted = core.step(messageFrom('n3', makeRequestVote(10, 2, 9)));
  expect(granted.messagesAfterSync).toMatchObject([{ message: { granted: true } }]);
});

test('a leader never installs a snapshot (§5.4, §7)', () => {
  const core = new SingleCoreFixture({ entries: logOf(1, 1, 1) });
  core.winElection();
  expect(core.step(received(position(9, 1)))).toMatchObject({ role: 'leader', lastIndex: 4 });
  expect(core.ready.installed).toBeUndefined();
});

test('a node restored from a snapshot treats it as committed and applies only later entries (§7)', () => {
  const entries = logOf(1, 1, 1, 1, 1).slice(2);
  const core = new SingleCoreFixture({ base: position(2, 1), entries, snapshot: position(4, 1) });
  expect(core.ready).toMatchObject({ commitIndex: 4, firstIndex: 3, lastIndex: 5 });
  const ready = core.step(
    messageFrom('n2', makeAppendEntries(1, [5, 1], { leaderCommit: logIndex(5) })),
  );
  expect(ready.committed).toMatchObject([{ index: 5 }]);
  const other = { base: position(2, 1), entries, snapshot: position(4, 2) };
  expect(() => new SingleCoreFixture(other)).toThrow('restored snapshot');
});

test('entries covered by a snapshot installed in the same step are not applied as well (NuRaft#407)', () => {
  const core = new SingleCoreFixture({ entries: logOf(1, 1, 1) });
  core.step(messageFrom('n2', chunk(1, position(3, 1))));
  const ready = core.step(
    messageFrom('n2', makeAppendEntries(1, [3, 1], { leaderCommit: logIndex(2) })),
    received(position(3, 1)),
    messageFrom(
      'n2',
      makeAppendEntries(1, [3, 1], {
        entries: logOf(1, 1, 1, 1).slice(3),
        leaderCommit: logIndex(4),
      }),
    ),
  );
  expect(ready.installed).toEqual(position(3, 1));
  expect(ready.committed).toMatchObject([{ index: 4 }]);
  expect(core.step(makeProposalInput(1)).refused).toEqual([1]);
});
