import { expect, test } from 'vitest';
import { makeConfiguration } from './configuration.ts';
import { SingleCoreFixture } from './testing/single-core.ts';
import {
  makeAppendEntries,
  messageFrom,
  makeRequestVote,
  voteResponse,
} from './testing/messages.ts';
import { ELECTION_TIMEOUT_RANGE_NS, HEARTBEAT_NS, logOf } from './testing/network.ts';
import { logIndex, nodeId, toTerm } from './types.ts';

/** An election timeout that is fixed to within one nanosecond of the minimum. */
const FIXED_TIMEOUT = {
  electionTimeout: {
    minNs: ELECTION_TIMEOUT_RANGE_NS.minNs,
    maxNs: ELECTION_TIMEOUT_RANGE_NS.minNs + 1,
  },
} as const;

/** Returns the match index and heartbeat round of each acknowledgement sent in the last step. */
function acknowledged(
  core: SingleCoreFixture,
): readonly (readonly [matchIndex: number, round: number])[] {
  return core.messagesTo('n2').flatMap((message) => {
    if (message.type !== 'append-response' || !message.result.success) return [];
    return [[message.result.matchIndex, message.round]];
  });
}

test('a delayed AppendEntries lowers neither the acknowledged index nor the round (§5.3, §5.5)', () => {
  const core = new SingleCoreFixture({ entries: logOf(1, 1, 1) });
  core.step(messageFrom('n2', makeAppendEntries(1, [3, 1], { round: 5 })));
  expect(acknowledged(core)).toEqual([[3, 5]]);
  core.step(messageFrom('n2', makeAppendEntries(1, [0, 0], { entries: logOf(1), round: 4 })));
  expect(acknowledged(core)).toEqual([[3, 5]]);
});

test('a follower responds to every heartbeat while its entries wait for a slow disk (thesis §6.2)', () => {
  const core = new SingleCoreFixture();
  core.step(messageFrom('n2', makeAppendEntries(1, [0, 0], { entries: logOf(1, 1) })));
  expect(acknowledged(core)).toEqual([]);
  for (const _twice of [1, 2]) {
    core.step(messageFrom('n2', makeAppendEntries(1, [2, 1], {})));
    expect(acknowledged(core)).toEqual([[0, 0]]);
  }
});

test('a follower acknowledges the entries before a conflict once they are durable (§5.3)', () => {
  const stored = new SingleCoreFixture({ entries: logOf(1, 1, 1) });
  stored.step(
    messageFrom('n2', makeAppendEntries(2, [2, 1], { entries: logOf(1, 1, 2).slice(2), round: 7 })),
  );
  expect(acknowledged(stored)).toEqual([[2, 7]]);

  const core = new SingleCoreFixture();
  const first = core.step(
    messageFrom('n3', makeAppendEntries(1, [0, 0], { entries: logOf(1, 1, 1) })),
  ).write;
  const second = core.step(
    messageFrom('n2', makeAppendEntries(2, [2, 1], { entries: logOf(1, 1, 2).slice(2) })),
  ).write;
  core.step({ type: 'synced', write: first ?? 0 });
  expect(acknowledged(core)).toEqual([[2, 0]]);
  core.step({ type: 'synced', write: second ?? 0 });
  expect(acknowledged(core)).toEqual([[3, 0]]);
});

test('an unrelated fsync does not make a follower repeat an acknowledgement (§5.3)', () => {
  const core = new SingleCoreFixture();
  core.step(messageFrom('n2', makeAppendEntries(1, [0, 0], { entries: logOf(1) })));
  core.markWritesDurable();
  expect(acknowledged(core)).toEqual([[1, 0]]);
  core.markWritesDurable();
  expect(acknowledged(core)).toEqual([]);
  core.step(messageFrom('n2', makeAppendEntries(1, [1, 1], {})));
  expect(acknowledged(core), 'a heartbeat').toEqual([[1, 0]]);
  core.markWritesDurable();
  expect(acknowledged(core)).toEqual([]);
});

test('syncing a write makes all earlier writes durable (§5.3)', () => {
  const core = new SingleCoreFixture();
  core.step(messageFrom('n2', makeAppendEntries(1, [0, 0], { entries: logOf(1) })));
  core.step(messageFrom('n2', makeAppendEntries(1, [1, 1], { entries: logOf(1, 1).slice(1) })));
  core.step({ type: 'synced', write: core.ready.write ?? 0 });
  expect(acknowledged(core)).toEqual([[2, 0]]);
  expect(
    core.step(messageFrom('n2', makeAppendEntries(1, [2, 1], {}))).write,
    'a heartbeat causes no write',
  ).toBeUndefined();
});

test('a follower rejects AppendEntries from an older term and returns its own term (§5.1)', () => {
  const core = new SingleCoreFixture({ hardState: { term: toTerm(5), votedFor: undefined } });
  core.step(messageFrom('n2', makeAppendEntries(3, [4, 3], { round: 9 })));
  expect(core.ready).toMatchObject({ term: 5, leader: undefined });
  expect(core.messagesTo('n2')).toEqual([
    {
      type: 'append-response',
      term: 5,
      round: 0,
      result: { success: false, prevIndex: 4, hint: { index: 0, term: 0 } },
    },
  ]);
});

test('without PreVote a node becomes a candidate at once and stays one for an election timeout (§5.2)', () => {
  const core = new SingleCoreFixture({}, { preVote: false });
  core.advanceClock(ELECTION_TIMEOUT_RANGE_NS.maxNs);
  expect(core.ready).toMatchObject({ role: 'candidate', term: 1 });
  expect(core.ready.messagesAfterSync).toEqual(
    ['n2', 'n3'].map((to) => ({ to, message: makeRequestVote(1, 0, 0) })),
  );
  expect(core.advanceClock(ELECTION_TIMEOUT_RANGE_NS.minNs - 1)).toMatchObject({
    role: 'candidate',
    term: 1,
  });
  expect(
    core.step(messageFrom('n2', makeRequestVote(1, 0, 0))),
    'the candidate has already voted for itself',
  ).toMatchObject({
    role: 'candidate',
    messagesAfterSync: [{ to: 'n2', message: voteResponse(1, false) }],
  });
});

test('a follower in contact with a leader rejects vote requests only if CheckQuorum is on (§6)', () => {
  for (const checkQuorum of [true, false]) {
    const core = new SingleCoreFixture({}, { checkQuorum });
    core.advanceClock(ELECTION_TIMEOUT_RANGE_NS.minNs);
    core.step(messageFrom('n2', makeAppendEntries(1, [0, 0], {})));
    const { messagesAfterSync } = core.step(messageFrom('n3', makeRequestVote(2, 0, 0)));
    const [granted, at] = checkQuorum ? [false, 1] : [true, 2];
    expect(messagesAfterSync).toEqual([{ to: 'n3', message: voteResponse(at, granted) }]);
  }
});

test('a follower rejects its pending reads when it starts an election (thesis §6.4)', () => {
  const following = (): SingleCoreFixture => {
    const core = new SingleCoreFixture({}, FIXED_TIMEOUT);
    core.step(messageFrom('n2', makeAppendEntries(1, [0, 0], {})));
    core.advanceClock(ELECTION_TIMEOUT_RANGE_NS.minNs - 1);
    expect(core.step({ type: 'read', id: 1 }).refusedReads).toEqual([]);
    return core;
  };
  expect(following().advanceClock(2)).toMatchObject({
    role: 'pre-candidate',
    refusedReads: [1],
  });
  const timeoutNow = messageFrom('n2', { type: 'timeout-now', term: toTerm(1) });
  expect(following().step(timeoutNow)).toMatchObject({ role: 'candidate', refusedReads: [1] });
});

test('a learner forgets a silent leader but never starts an election (§6)', () => {
  const configuration = makeConfiguration(['n2', 'n3'].map(nodeId), { learners: [nodeId('n1')] });
  const core = new SingleCoreFixture({ configuration }, FIXED_TIMEOUT);
  core.step(messageFrom('n2', makeAppendEntries(1, [0, 0], {})));
  core.advanceClock(ELECTION_TIMEOUT_RANGE_NS.minNs - 1);
  core.step({ type: 'read', id: 1 });
  expect(core.step(messageFrom('n2', { type: 'timeout-now', term: toTerm(1) }))).toMatchObject({
    role: 'follower',
    leader: 'n2',
    term: 1,
  });
  expect(core.advanceClock(2)).toMatchObject({
    role: 'follower',
    leader: undefined,
    term: 1,
    messages: [],
    refusedReads: [1],
  });
  expect(core.ready.deadlineNs).toBeGreaterThanOrEqual(
    core.nowNs + ELECTION_TIMEOUT_RANGE_NS.minNs,
  );
});

test('a rejected ReadIndex request fails its reads and does not advance the commit index (thesis §6.4)', () => {
  const core = new SingleCoreFixture({ entries: logOf(1, 1) });
  core.step(messageFrom('n2', makeAppendEntries(1, [2, 1], {})), { type: 'read', id: 1 });
  const [question] = core.messagesTo('n2').filter((message) => message.type === 'read-index');
  const answer = { type: 'read-index-response', term: toTerm(1), lease: false } as const;
  const ask = question?.ask ?? 0;
  expect(core.step(messageFrom('n2', { ...answer, ask, readIndex: undefined }))).toMatchObject({
    refusedReads: [1],
    reads: [],
    commitIndex: 0,
  });
});

test('a ReadIndex response resolves only requests of the same kind up to its own id (thesis §6.4)', () => {
  const core = new SingleCoreFixture({ entries: logOf(1, 1) });
  const lease = { type: 'read', id: 2, lease: true } as const;
  core.step(messageFrom('n2', makeAppendEntries(1, [2, 1], {})), { type: 'read', id: 1 }, lease);
  const asks = core.messagesTo('n2').filter((message) => message.type === 'read-index');
  expect(asks.map((question) => question.lease)).toEqual([false, true]);
  for (const [i, question] of asks.toReversed().entries()) {
    core.step(
      messageFrom('n2', {
        type: 'read-index-response',
        term: toTerm(1),
        lease: question.lease,
        ask: question.ask,
        readIndex: logIndex(1),
      }),
    );
    expect(core.ready.reads).toEqual([{ id: 2 - i, readIndex: 1 }]);
  }
});

test('a candidate retries vote requests only to voters that have not responded (§5.1)', () => {
  const configuration = makeConfiguration(['n1', 'n2', 'n3', 'n4', 'n5'].map(nodeId));
  const core = new SingleCoreFixture({ configuration });
  core.advanceClock(ELECTION_TIMEOUT_RANGE_NS.maxNs);
  core.step(messageFrom('n3', voteResponse(1, true, true)));
  core.advanceClock(HEARTBEAT_NS);
  expect(core.ready.messages.map(({ to }) => to)).toEqual(['n2', 'n4', 'n5']);
});

test('pre-votes that arrive after a leader is back start no election (thesis §9.6)', () => {
  const core = new SingleCoreFixture();
  core.advanceClock(ELECTION_TIMEOUT_RANGE_NS.maxNs);
  core.step(messageFrom('n2', makeAppendEntries(0, [0, 0], {})));
  expect(core.ready).toMatchObject({ role: 'follower', leader: 'n2', term: 0 });
  core.step(
    messageFrom('n2', voteResponse(1, true, true)),
    messageFrom('n3', voteResponse(1, true, true)),
  );
  expect(core.ready).toMatchObject({ role: 'follower', leader: 'n2', term: 0 });
});

test('a snapshot of entries already in the log does not lower the acknowledged index (§7)', () => {
  const core = new SingleCoreFixture({ entries: logOf(1, 1, 1, 1, 1) });
  core.step(messageFrom('n2', makeAppendEntries(1, [5, 1], { leaderCommit: logIndex(2) })));
  const { configuration } = core.ready;
  const last = { index: logIndex(3), term: toTerm(1) };
  core.step({ type: 'snapshot-received', last, configuration });
  core.markWritesDurable();
  expect(acknowledged(core)).toEqual([[5, 0]]);
});
