import { expect, test } from 'vitest';
import { makeConfiguration } from './configuration.ts';
import { SingleCoreFixture } from './testing/single-core.ts';
import {
  makeAppendSuccess,
  acknowledgementsFrom,
  makeAppendEntries,
  makeMembershipChangeInput,
  makeProposalInput,
  messageFrom,
  makeFirstSnapshotChunk,
  voteResponse,
} from './testing/messages.ts';
import { ELECTION_TIMEOUT_RANGE_NS, HEARTBEAT_NS, logOf } from './testing/network.ts';
import {
  type AppendEntries,
  type RaftCoreInput,
  logIndex,
  type LogPosition,
  type Message,
  nodeId,
  toTerm,
} from './types.ts';

const at = (index: number, of: number): LogPosition => ({
  index: logIndex(index),
  term: toTerm(of),
});

function appendsTo(core: SingleCoreFixture, name: string): readonly AppendEntries[] {
  return core.messagesTo(name).filter((message) => message.type === 'append-entries');
}

/** Returns the previous index and the entry count of each AppendEntries sent to the node. */
function sentTo(
  core: SingleCoreFixture,
  name: string,
): readonly (readonly [prev: number, count: number])[] {
  return appendsTo(core, name).map(({ prev, entries }) => [prev.index, entries.length]);
}

function refusal(of: number, prevIndex: number, hint: LogPosition, round = 0): Message {
  const result = { success: false, prevIndex: logIndex(prevIndex), hint } as const;
  return { type: 'append-response', term: toTerm(of), round, result };
}

function commands(count: number): readonly RaftCoreInput[] {
  return Array.from({ length: count }, (_, i) => makeProposalInput(i + 1));
}

/** Returns the leader of term 1. n2 has acknowledged the no-op entry, and n3 has not responded. */
function makeLeader(): SingleCoreFixture {
  const core = new SingleCoreFixture();
  core.winElection();
  core.step(messageFrom('n2', makeAppendSuccess(1, 1)));
  expect(core.ready.commitIndex).toBe(1);
  return core;
}

test('a new leader appends a no-op entry and then sends heartbeats at the heartbeat interval (§5.2, §8)', () => {
  const core = new SingleCoreFixture();
  core.advanceClock(ELECTION_TIMEOUT_RANGE_NS.maxNs);
  core.step(messageFrom('n2', voteResponse(1, true, true)));
  const { entries } = core.step(messageFrom('n2', voteResponse(1, true)));
  expect(entries).toEqual([{ ...at(1, 1), kind: 'noop', data: new Uint8Array(0) }]);
  expect([sentTo(core, 'n2'), sentTo(core, 'n3')]).toEqual([[[0, 1]], [[0, 1]]]);
  expect(core.markWritesDurable().messages, 'no heartbeat is due yet').toEqual([]);
  const dueNs = core.nowNs + HEARTBEAT_NS;
  expect(core.ready.deadlineNs).toBe(dueNs);
  core.advanceClock(HEARTBEAT_NS - 1);
  expect(core.ready.messages).toEqual([]);
  core.advanceClock(1);
  expect([sentTo(core, 'n2'), sentTo(core, 'n3')], 'only the first probe carries entries').toEqual([
    [[0, 0]],
    [[0, 0]],
  ]);
  expect(core.ready.deadlineNs).toBe(dueNs + HEARTBEAT_NS);
});

test('a leader pipelines full appends up to the in-flight limit, and each response frees a slot (§5.3)', () => {
  const core = makeLeader();
  core.step(...commands(25));
  expect(sentTo(core, 'n2')).toEqual([
    [1, 4],
    [5, 4],
    [9, 4],
  ]);
  core.step(messageFrom('n2', makeAppendSuccess(1, 5)));
  expect(sentTo(core, 'n2'), 'one append was acknowledged').toEqual([[13, 4]]);
  core.step(messageFrom('n2', makeAppendSuccess(1, 13)));
  expect(sentTo(core, 'n2'), 'two appends were acknowledged').toEqual([
    [17, 4],
    [21, 4],
  ]);
});

test('a leader sends queued entries without waiting for a response once they fill a batch (RFC 896)', () => {
  const core = makeLeader();
  core.step(makeProposalInput(1));
  expect(sentTo(core, 'n2')).toEqual([[1, 1]]);
  core.step(...commands(3));
  expect(sentTo(core, 'n2')).toEqual([]);
  core.step(makeProposalInput(5));
  expect(sentTo(core, 'n2')).toEqual([[2, 4]]);
});

test('a delayed acknowledgement does not lower the match index (§5.3)', () => {
  const core = makeLeader();
  core.step(...commands(4));
  core.step(messageFrom('n2', makeAppendSuccess(1, 5)), messageFrom('n2', makeAppendSuccess(1, 3)));
  expect(core.ready.commitIndex, 'the leader has not synced its own log yet').toBe(1);
  expect(core.markWritesDurable().commitIndex).toBe(5);
});

test('after a disconnect the leader probes the follower, and a delayed response only raises the match index', () => {
  const core = makeLeader();
  core.step(...commands(8));
  expect(sentTo(core, 'n2')).toHaveLength(2);
  core.step({ type: 'disconnected', peer: nodeId('n2') });
  expect(sentTo(core, 'n2')).toEqual([[1, 4]]);
  core.step(messageFrom('n2', makeAppendSuccess(1, 2)));
  expect(sentTo(core, 'n2'), 'the response belongs to an append from before the probe').toEqual([]);
  core.advanceClock(HEARTBEAT_NS);
  expect(sentTo(core, 'n2'), 'the match index has advanced by one').toEqual([[2, 0]]);
  const [probe] = appendsTo(core, 'n2');
  core.step(messageFrom('n2', makeAppendSuccess(1, 5, probe?.round)));
  expect(sentTo(core, 'n2')).toEqual([[5, 4]]);
});

test('a leader resends the whole log to a follower that lost its entries', () => {
  const core = new SingleCoreFixture({ entries: logOf(1, 1, 1, 1, 1, 1, 1, 1) });
  core.winElection();
  core.step(messageFrom('n2', makeAppendSuccess(2, 9)));
  core.step(makeProposalInput(1));
  expect(sentTo(core, 'n2')).toEqual([[9, 1]]);
  const round = (): number => appendsTo(core, 'n2').at(-1)?.round ?? 0;
  // The first rejection might be stale; the second one rejects a probe.
  core.step(messageFrom('n2', refusal(2, 9, at(0, 0), round())));
  expect(sentTo(core, 'n2')).toEqual([[9, 1]]);
  core.step(messageFrom('n2', refusal(2, 9, at(0, 0), round())));
  expect(sentTo(core, 'n2')).toEqual([[0, 4]]);
  for (const [match, next] of [
    [4, [4, 4]],
    [8, [8, 2]],
  ] as const) {
    core.step(messageFrom('n2', makeAppendSuccess(2, match, round())));
    expect(sentTo(core, 'n2')).toEqual([next]);
  }
});

test('after a rejection the leader retries from the last index at which the logs can match (§5.3)', () => {
  const core = new SingleCoreFixture({ entries: logOf(1, 1, 2, 2, 2, 4, 4) });
  core.winElection();
  expect(core.step(messageFrom('n2', refusal(5, 7, at(6, 3)))).needSnapshot).toEqual([]);
  expect(sentTo(core, 'n2'), 'entries of term 4 cannot match').toEqual([[5, 3]]);
  const [probe] = appendsTo(core, 'n2');
  core.step(messageFrom('n2', refusal(5, 7, at(3, 2), probe?.round)));
  expect(sentTo(core, 'n2'), 'the rejection does not belong to the current probe').toEqual([]);
  core.step(messageFrom('n2', refusal(5, 5, at(3, 2), probe?.round)));
  expect(sentTo(core, 'n2')).toEqual([[3, 4]]);
});

test("a leader fills a gap in pipelined appends starting from the follower's hint (§5.3)", () => {
  const core = makeLeader();
  core.step(...commands(8));
  // The follower has only three entries of the first append when the second one arrives.
  core.step(messageFrom('n2', refusal(1, 5, at(4, 1))));
  expect(sentTo(core, 'n2')).toEqual([[4, 4]]);
});

test('a leader ignores responses from non-members (§6)', () => {
  const core = makeLeader();
  const response = {
    type: 'snapshot-response',
    term: toTerm(1),
    last: at(1, 1),
    nextOffset: 0,
    isDamaged: false,
  } as const;
  expect(
    core.step(messageFrom('n9', makeAppendSuccess(1, 1)), messageFrom('n9', response)),
  ).toMatchObject({
    role: 'leader',
    commitIndex: 1,
    messages: [],
  });
});

test('a deposed leader waits a full election timeout before it campaigns (§5.2)', () => {
  const core = makeLeader();
  for (let waitedNs = 0; waitedNs < 2 * ELECTION_TIMEOUT_RANGE_NS.maxNs; waitedNs += HEARTBEAT_NS) {
    core.advanceClock(HEARTBEAT_NS);
    core.step(messageFrom('n2', makeAppendSuccess(1, 1)));
  }
  core.step(messageFrom('n2', voteResponse(7, false)));
  expect(core.advanceClock(1)).toMatchObject({ role: 'follower', term: 7 });
});

test('a removed leader broadcasts the commit index and sends TimeoutNow to the most recently seen voter (§6, thesis §4.2.2)', () => {
  const core = makeLeader();
  core.step(messageFrom('n3', makeAppendSuccess(1, 1)));
  core.step(makeMembershipChangeInput(1, 'n2', 'n3'));
  expect(core.ready.entries, 'no learners have to be added first').toEqual([]);
  core.step(...acknowledgementsFrom(core, 1, 'n2', 'n3'));
  expect(core.ready.changes).toMatchObject([{ type: 'appended', index: 2 }]);
  core.markWritesDurable();
  core.step(messageFrom('n2', makeAppendSuccess(1, 2)), messageFrom('n3', makeAppendSuccess(1, 2)));
  expect(core.ready.configuration).toMatchObject({ voters: ['n2', 'n3'], outgoing: [] });
  core.step(messageFrom('n2', makeAppendSuccess(1, 3)));
  expect(core.ready.commitIndex, 'the removed leader does not count itself').toBe(2);
  core.nowNs += 1;
  core.step(messageFrom('n3', makeAppendSuccess(1, 3)));
  expect(core.ready).toMatchObject({ role: 'leader', commitIndex: 3, deadlineNs: core.nowNs });
  expect([...appendsTo(core, 'n2'), ...appendsTo(core, 'n3')]).toMatchObject([
    { leaderCommit: 3, entries: [] },
    { leaderCommit: 3, entries: [] },
  ]);
  const timeoutNows = core.ready.messages.filter(({ message }) => message.type === 'timeout-now');
  expect(timeoutNows).toEqual([{ to: 'n3', message: { type: 'timeout-now', term: 1 } }]);
  expect(core.step()).toMatchObject({ role: 'follower', term: 1 });
});

test('a removed leader appends nothing after C_new, so that its successor has the whole log (thesis §4.2.2)', () => {
  const core = makeLeader();
  core.step(makeMembershipChangeInput(1, 'n2', 'n3'));
  core.step(...acknowledgementsFrom(core, 1, 'n2', 'n3'));
  core.step(makeProposalInput(1));
  expect(core.ready.accepted, 'the leader is still a voter in C_old,new').toHaveLength(1);
  core.markWritesDurable();
  core.step(messageFrom('n2', makeAppendSuccess(1, 3)), messageFrom('n3', makeAppendSuccess(1, 3)));
  expect(core.ready.entries).toMatchObject([{ index: 4, kind: 'configuration' }]);
  expect(core.step(makeProposalInput(2)).refused).toEqual([2]);
  core.step(messageFrom('n2', makeAppendSuccess(1, 4)), messageFrom('n3', makeAppendSuccess(1, 4)));
  expect(core.ready).toMatchObject({ commitIndex: 4, lastIndex: 4 });
  expect(core.ready.messages.map(({ message }) => message.type)).toContain('timeout-now');
});

test('a membership change starts only if a majority of the new voters responds', () => {
  const core = makeLeader();
  core.step(makeMembershipChangeInput(1, 'n1', 'n3'));
  core.step(...acknowledgementsFrom(core, 1, 'n2'));
  expect(core.ready.changes, 'n2 is not one of the new voters').toEqual([]);
  core.step(messageFrom('n3', makeAppendSuccess(1, 1)));
  expect(core.ready.changes, 'the response belongs to an earlier round').toEqual([]);
  core.nowNs += ELECTION_TIMEOUT_RANGE_NS.minNs;
  core.step(messageFrom('n2', makeAppendSuccess(1, 1)));
  expect(core.ready).toMatchObject({
    changes: [{ id: 1, type: 'refused', why: 'unheard' }],
    configuration: { voters: ['n1', 'n2', 'n3'], outgoing: [] },
    entries: [],
  });
  core.step(makeMembershipChangeInput(2, 'n1', 'n3'));
  core.step(...acknowledgementsFrom(core, 1, 'n3'));
  expect(core.ready.changes).toMatchObject([{ id: 2, type: 'appended' }]);
});

test('a membership change without new members does not wait for leftover learners (§6)', () => {
  const configuration = makeConfiguration(['n1', 'n2', 'n3'].map(nodeId), {
    learners: [nodeId('n4')],
  });
  const core = new SingleCoreFixture({}, { configuration });
  core.winElection();
  core.step(messageFrom('n2', makeAppendSuccess(1, 1)));
  core.step(makeMembershipChangeInput(1, 'n1', 'n2'));
  core.step(...acknowledgementsFrom(core, 1, 'n2'));
  expect(core.ready).toMatchObject({
    changes: [{ id: 1, type: 'appended' }],
    configuration: { voters: ['n1', 'n2'], learners: [] },
  });
});

test('a membership change waits for the learner entry to commit, even if the learners have caught up (§6)', () => {
  const core = makeLeader();
  core.step(makeMembershipChangeInput(1, 'n1', 'n2', 'n3', 'n4'));
  core.markWritesDurable();
  core.step(messageFrom('n4', makeAppendSuccess(1, 2)));
  core.step(...acknowledgementsFrom(core, 1, 'n2', 'n3'));
  expect(core.ready).toMatchObject({ commitIndex: 1, changes: [] });
  core.step(messageFrom('n2', makeAppendSuccess(1, 2)));
  expect(core.ready).toMatchObject({ commitIndex: 2, changes: [] });
  core.step(...acknowledgementsFrom(core, 2, 'n2', 'n3'));
  expect(core.ready.changes).toMatchObject([{ id: 1, type: 'appended' }]);
});

test('a Ready does not repeat the outputs of the previous step', () => {
  const leader = makeLeader();
  expect(leader.step(makeProposalInput(1)).accepted).toHaveLength(1);
  expect(leader.step().accepted).toEqual([]);
  const core = new SingleCoreFixture();
  const transfer: RaftCoreInput = { type: 'transfer', id: 3, to: undefined };
  const ready = core.step(
    makeProposalInput(1),
    { type: 'read', id: 2 },
    transfer,
    makeMembershipChangeInput(4, 'n1'),
  );
  expect(ready).toMatchObject({
    refused: [1],
    refusedReads: [2],
    transfers: [{ id: 3, type: 'refused' }],
    changes: [{ id: 4, type: 'refused', why: 'not-leader' }],
  });
  const silent = { refused: [], refusedReads: [], transfers: [], changes: [], chunks: [] };
  expect(core.step()).toMatchObject(silent);
  expect(core.step(messageFrom('n2', makeFirstSnapshotChunk(1, at(9, 1)))).chunks).toHaveLength(1);
  expect(core.step()).toMatchObject(silent);
});

test('a rejected membership change reports the reason (§6)', () => {
  const why = (core: SingleCoreFixture, ...voters: readonly string[]): unknown =>
    core
      .step(makeMembershipChangeInput(1, ...voters))
      .changes.map((answer) => 'why' in answer && answer.why);
  expect(why(new SingleCoreFixture(), 'n1')).toEqual(['not-leader']);
  const core = new SingleCoreFixture();
  core.winElection();
  expect(why(core, 'n1'), 'the leader has not committed an entry of its term').toEqual([
    'too-early',
  ]);
  core.step(messageFrom('n2', makeAppendSuccess(1, 1)));
  expect(why(core)).toEqual(['bad-voters']);
  expect(why(core, 'n1', 'n1')).toEqual(['bad-voters']);
  expect(why(core, 'n1', 'n4'), 'n4 learns').toEqual([]);
  expect(why(core, 'n1', 'n5')).toEqual(['change-under-way']);
  core.step(messageFrom('n3', voteResponse(7, false)));
  expect(core.ready.changes, 'no new member has become a voter').toEqual([
    { id: 1, type: 'refused', why: 'leadership-lost' },
  ]);
});

test('a leader ignores appends and snapshots from another leader of the same term (§5.2)', () => {
  const core = makeLeader();
  const chunk = makeFirstSnapshotChunk(1, at(9, 1));
  for (const message of [makeAppendEntries(1, [1, 1], {}), chunk]) {
    expect(core.step(messageFrom('n3', message))).toMatchObject({ role: 'leader', chunks: [] });
  }
  expect(core.step(messageFrom('n3', { ...chunk, term: toTerm(2) }))).toMatchObject({
    role: 'follower',
    leader: 'n3',
    chunks: [{}],
  });
});

/** Returns the heartbeat round that the last step sent to n2. */
function roundTo(core: SingleCoreFixture): number {
  return appendsTo(core, 'n2').at(-1)?.round ?? 0;
}

test('the first read of a new leader also needs confirmation by a quorum (thesis §6.4)', () => {
  const core = makeLeader();
  expect(core.step({ type: 'read', id: 1 }).reads).toEqual([]);
  expect(core.step(messageFrom('n2', makeAppendSuccess(1, 1, roundTo(core)))).reads).toEqual([
    { id: 1, readIndex: 1 },
  ]);
});

test('a read starts its heartbeat round only after the first entry of the term has committed (§8)', () => {
  const core = new SingleCoreFixture();
  core.winElection();
  expect(core.step({ type: 'read', id: 1 }).messages).toEqual([]);
  core.step(messageFrom('n2', makeAppendSuccess(1, 1)));
  expect(core.ready).toMatchObject({ commitIndex: 1, reads: [] });
  core.step(messageFrom('n2', makeAppendSuccess(1, 1, roundTo(core))));
  expect(core.ready.reads).toEqual([{ id: 1, readIndex: 1 }]);
});

test('a lease serves only lease reads, and heartbeats renew it while it is in use (thesis §6.4.1)', () => {
  const core = makeLeader();
  const lease = (id: number): RaftCoreInput => ({ type: 'read', id, lease: true });
  core.step(lease(1));
  core.step(messageFrom('n2', makeAppendSuccess(1, 1, roundTo(core))));
  expect(core.ready.reads, 'the first lease read finds no lease').toEqual([
    { id: 1, readIndex: 1 },
  ]);
  const leaseEndNs = core.nowNs + ELECTION_TIMEOUT_RANGE_NS.minNs;
  core.step(lease(2), { type: 'read', id: 3 });
  expect(core.ready.reads).toEqual([{ id: 2, readIndex: 1, leaseEndNs }]);
  let round = roundTo(core);
  core.step(messageFrom('n2', makeAppendSuccess(1, 1, round)));
  expect(core.ready.reads).toEqual([{ id: 3, readIndex: 1 }]);
  /** Advances one heartbeat interval and returns whether the leader started a new round. */
  const opensRound = (): boolean => {
    core.advanceClock(HEARTBEAT_NS);
    const before = round;
    round = roundTo(core);
    core.step(messageFrom('n2', makeAppendSuccess(1, 1, round)));
    return round > before;
  };
  const beats = Array.from({ length: ELECTION_TIMEOUT_RANGE_NS.minNs / HEARTBEAT_NS }, opensRound);
  expect(beats.lastIndexOf(true), 'the lease is renewed for one election timeout').toBe(
    beats.length - 2,
  );
  expect(beats.filter((isOpened) => !isOpened)).toHaveLength(1);
  core.step({ type: 'read', id: 4 });
  round = roundTo(core);
  core.step(messageFrom('n2', makeAppendSuccess(1, 1, round)));
  expect(opensRound(), 'ordinary reads do not renew the lease').toBe(false);
});

test('a lease relies only on followers that reported a vote refusal period (thesis §6.4.1)', () => {
  const core = makeLeader();
  const lease = (id: number): RaftCoreInput => ({ type: 'read', id, lease: true });
  core.step(lease(1));
  const answer = makeAppendSuccess(1, 1, roundTo(core));
  core.step(messageFrom('n2', { ...answer, patienceNs: undefined }));
  expect(core.ready.reads).toEqual([{ id: 1, readIndex: 1 }]);
  expect(core.step(lease(2)).reads).toEqual([]);
  // The follower has been upgraded and now responds to a heartbeat of the same round.
  core.step(messageFrom('n2', answer));
  expect(core.step(lease(3)).reads).toMatchObject([
    { id: 3, leaseEndNs: core.nowNs + ELECTION_TIMEOUT_RANGE_NS.minNs },
  ]);
});

test('a removed member receives heartbeats for one more election timeout (§6)', () => {
  const core = makeLeader();
  core.step(makeMembershipChangeInput(1, 'n1', 'n2'));
  core.step(...acknowledgementsFrom(core, 1, 'n2'));
  core.markWritesDurable();
  core.step(messageFrom('n2', makeAppendSuccess(1, 2)));
  core.markWritesDurable();
  core.step(messageFrom('n2', makeAppendSuccess(1, 3)));
  expect(core.ready).toMatchObject({ commitIndex: 3, configuration: { voters: ['n1', 'n2'] } });
  for (let beat = 1; beat <= 12; beat++) {
    core.advanceClock(HEARTBEAT_NS);
    expect(core.messagesTo('n2')).toHaveLength(1);
    expect(core.messagesTo('n3')).toHaveLength(
      beat * HEARTBEAT_NS < ELECTION_TIMEOUT_RANGE_NS.minNs ? 1 : 0,
    );
    core.step(messageFrom('n2', makeAppendSuccess(1, 3)));
  }
});

test('a membership change blocks other changes and is aborted if a new member does not catch up in time (thesis §4.2.1)', () => {
  const core = new SingleCoreFixture({}, { catchUpTimeoutNs: 3 * HEARTBEAT_NS });
  core.winElection();
  core.step(messageFrom('n2', makeAppendSuccess(1, 1)));
  core.step(makeMembershipChangeInput(1, 'n1', 'n2', 'n3', 'n4'));
  core.markWritesDurable();
  core.step(messageFrom('n2', makeAppendSuccess(1, 2)));
  expect(core.ready).toMatchObject({ commitIndex: 2, configuration: { learners: ['n4'] } });
  expect(core.step(makeMembershipChangeInput(2, 'n1', 'n2')).changes).toEqual([
    { id: 2, type: 'refused', why: 'change-under-way' },
  ]);
  core.advanceClock(3 * HEARTBEAT_NS - 1);
  expect(core.ready.changes).toEqual([]);
  core.advanceClock(1);
  expect(core.ready.changes).toEqual([{ id: 1, type: 'refused', why: 'behind' }]);
  expect(core.ready.configuration).toMatchObject({ voters: ['n1', 'n2', 'n3'], learners: [] });
});

test('a leader ignores a stale rejection even if it names the index being probed (§5.5)', () => {
  const core = makeLeader();
  core.step(...commands(8));
  core.step(messageFrom('n2', refusal(1, 5, at(1, 1))));
  expect(sentTo(core, 'n2')).toEqual([[1, 4]]);
  core.step(messageFrom('n2', refusal(1, 1, at(0, 0))));
  expect(sentTo(core, 'n2')).toEqual([]);
});

test('a leader probes at the new log base after compaction (§7)', () => {
  const core = new SingleCoreFixture({ entries: logOf(1, 1, 1, 1, 1, 1, 1, 1) });
  core.winElection();
  core.step(messageFrom('n2', makeAppendSuccess(2, 9)));
  core.step(messageFrom('n3', refusal(2, 8, at(4, 1))));
  expect(sentTo(core, 'n3')).toEqual([[4, 4]]);
  core.step({ type: 'compact', upTo: logIndex(5) });
  expect(sentTo(core, 'n3')).toEqual([[5, 4]]);
  expect(
    core.step({ type: 'compact', upTo: logIndex(5) }).logChange,
    'a repeated compaction changes nothing',
  ).toBeUndefined();
});

/** Returns the leader of term 2, with 10 applied entries of term 1, compacted up to `base`. */
function compactedUpTo(base: number): SingleCoreFixture {
  const core = new SingleCoreFixture({ entries: logOf(1, 1, 1, 1, 1, 1, 1, 1, 1, 1) });
  core.step(messageFrom('n2', makeAppendEntries(1, [10, 1], { leaderCommit: logIndex(10) })));
  core.step({ type: 'compact', upTo: logIndex(base) });
  core.winElection();
  return core;
}

test('a leader sends a snapshot only to a follower that lacks the entry at the log base (§7)', () => {
  const core = compactedUpTo(8);
  expect(core.step(messageFrom('n2', refusal(2, 10, at(9, 1)))).needSnapshot).toEqual([]);
  expect(sentTo(core, 'n2')).toEqual([[9, 2]]);
  expect(core.step(messageFrom('n2', refusal(2, 9, at(8, 1), roundTo(core)))).needSnapshot).toEqual(
    [],
  );
  expect(sentTo(core, 'n2')).toEqual([[8, 3]]);
  // The follower has a conflicting entry at the base.
  core.step(messageFrom('n2', refusal(2, 8, at(8, 0), roundTo(core))));
  expect(core.ready.needSnapshot).toEqual([{ to: 'n2', matchIndex: 0 }]);

  const early = compactedUpTo(1);
  early.step(messageFrom('n2', refusal(2, 10, at(0, 0))));
  expect(early.ready.needSnapshot).toEqual([{ to: 'n2', matchIndex: 0 }]);
});

test('a follower needs a snapshot until it acknowledges the current log base (§7)', () => {
  const core = compactedUpTo(8);
  core.step(messageFrom('n2', refusal(2, 10, at(3, 1))));
  expect(core.ready.needSnapshot).toEqual([{ to: 'n2', matchIndex: 0 }]);
  core.step(messageFrom('n2', makeAppendSuccess(2, 3, 9)));
  expect(core.ready.needSnapshot, 'the match index follows the acknowledgement').toEqual([
    { to: 'n2', matchIndex: 3 },
  ]);
  core.step({ type: 'compact', upTo: logIndex(10) });
  expect(core.ready.needSnapshot).toEqual([{ to: 'n2', matchIndex: 3 }]);
  core.step(messageFrom('n2', makeAppendSuccess(2, 10, 9)));
  expect(core.ready.needSnapshot).toEqual([]);
  expect(sentTo(core, 'n2')).toEqual([[10, 1]]);
});

test('a stale rejection does not cancel a snapshot that a follower needs (§7)', () => {
  const core = compactedUpTo(8);
  core.step(messageFrom('n2', refusal(2, 10, at(3, 1))));
  core.step(messageFrom('n2', refusal(2, 10, at(9, 1))));
  expect(core.ready.needSnapshot).toEqual([{ to: 'n2', matchIndex: 0 }]);
});
