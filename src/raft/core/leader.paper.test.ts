import { expect, test } from 'vitest';
import { makeConfiguration } from './configuration.ts';
import { LoneCore } from './testing/lone-core.ts';
import {
  acknowledge,
  answersOf,
  append,
  change,
  command,
  from,
  installSnapshot,
  vote,
} from './testing/messages.ts';
import { ELECTION_NS, HEARTBEAT_NS, logOf } from './testing/network.ts';
import {
  type AppendEntries,
  type Input,
  logIndex,
  type LogPosition,
  type Message,
  nodeId,
  term,
} from './types.ts';

const at = (index: number, of: number): LogPosition => ({ index: logIndex(index), term: term(of) });

function appendsTo(one: LoneCore, name: string): readonly AppendEntries[] {
  return one.to(name).filter((message) => message.type === 'append-entries');
}

/** Returns the previous index and the entry count of each AppendEntries sent to the node. */
function sentTo(one: LoneCore, name: string): readonly (readonly [prev: number, count: number])[] {
  return appendsTo(one, name).map(({ prev, entries }) => [prev.index, entries.length]);
}

function refusal(of: number, prevIndex: number, hint: LogPosition, round = 0): Message {
  const result = { success: false, prevIndex: logIndex(prevIndex), hint } as const;
  return { type: 'append-response', term: term(of), round, result };
}

function commands(count: number): readonly Input[] {
  return Array.from({ length: count }, (_, i) => command(i + 1));
}

/** Returns the leader of term 1. n2 has acknowledged the no-op entry, and n3 has not responded. */
function leading(): LoneCore {
  const one = new LoneCore();
  one.lead();
  one.step(from('n2', acknowledge(1, 1)));
  expect(one.ready.commitIndex).toBe(1);
  return one;
}

test('a new leader appends a no-op entry and then sends heartbeats at the heartbeat interval (§5.2, §8)', () => {
  const one = new LoneCore();
  one.pass(ELECTION_NS.maxNs);
  one.step(from('n2', vote(1, true, true)));
  const { entries } = one.step(from('n2', vote(1, true)));
  expect(entries).toEqual([{ ...at(1, 1), kind: 'noop', data: new Uint8Array(0) }]);
  expect([sentTo(one, 'n2'), sentTo(one, 'n3')]).toEqual([[[0, 1]], [[0, 1]]]);
  expect(one.sync().messages, 'no heartbeat is due yet').toEqual([]);
  const dueNs = one.nowNs + HEARTBEAT_NS;
  expect(one.ready.deadlineNs).toBe(dueNs);
  one.pass(HEARTBEAT_NS - 1);
  expect(one.ready.messages).toEqual([]);
  one.pass(1);
  expect([sentTo(one, 'n2'), sentTo(one, 'n3')], 'only the first probe carries entries').toEqual([
    [[0, 0]],
    [[0, 0]],
  ]);
  expect(one.ready.deadlineNs).toBe(dueNs + HEARTBEAT_NS);
});

test('a leader pipelines full appends up to the in-flight limit, and each response frees a slot (§5.3)', () => {
  const one = leading();
  one.step(...commands(25));
  expect(sentTo(one, 'n2')).toEqual([
    [1, 4],
    [5, 4],
    [9, 4],
  ]);
  one.step(from('n2', acknowledge(1, 5)));
  expect(sentTo(one, 'n2'), 'one append was acknowledged').toEqual([[13, 4]]);
  one.step(from('n2', acknowledge(1, 13)));
  expect(sentTo(one, 'n2'), 'two appends were acknowledged').toEqual([
    [17, 4],
    [21, 4],
  ]);
});

test('a leader sends queued entries without waiting for a response once they fill a batch (RFC 896)', () => {
  const one = leading();
  one.step(command(1));
  expect(sentTo(one, 'n2')).toEqual([[1, 1]]);
  one.step(...commands(3));
  expect(sentTo(one, 'n2')).toEqual([]);
  one.step(command(5));
  expect(sentTo(one, 'n2')).toEqual([[2, 4]]);
});

test('a delayed acknowledgement does not lower the match index (§5.3)', () => {
  const one = leading();
  one.step(...commands(4));
  one.step(from('n2', acknowledge(1, 5)), from('n2', acknowledge(1, 3)));
  expect(one.ready.commitIndex, 'the leader has not synced its own log yet').toBe(1);
  expect(one.sync().commitIndex).toBe(5);
});

test('after a disconnect the leader probes the follower, and a delayed response only raises the match index', () => {
  const one = leading();
  one.step(...commands(8));
  expect(sentTo(one, 'n2')).toHaveLength(2);
  one.step({ type: 'disconnected', peer: nodeId('n2') });
  expect(sentTo(one, 'n2')).toEqual([[1, 4]]);
  one.step(from('n2', acknowledge(1, 2)));
  expect(sentTo(one, 'n2'), 'the response belongs to an append from before the probe').toEqual([]);
  one.pass(HEARTBEAT_NS);
  expect(sentTo(one, 'n2'), 'the match index has advanced by one').toEqual([[2, 0]]);
  const [probe] = appendsTo(one, 'n2');
  one.step(from('n2', acknowledge(1, 5, probe?.round)));
  expect(sentTo(one, 'n2')).toEqual([[5, 4]]);
});

test('a leader resends the whole log to a follower that lost its entries', () => {
  const one = new LoneCore({ entries: logOf(1, 1, 1, 1, 1, 1, 1, 1) });
  one.lead();
  one.step(from('n2', acknowledge(2, 9)));
  one.step(command(1));
  expect(sentTo(one, 'n2')).toEqual([[9, 1]]);
  const round = (): number => appendsTo(one, 'n2').at(-1)?.round ?? 0;
  // The first rejection might be stale; the second one rejects a probe.
  one.step(from('n2', refusal(2, 9, at(0, 0), round())));
  expect(sentTo(one, 'n2')).toEqual([[9, 1]]);
  one.step(from('n2', refusal(2, 9, at(0, 0), round())));
  expect(sentTo(one, 'n2')).toEqual([[0, 4]]);
  for (const [match, next] of [
    [4, [4, 4]],
    [8, [8, 2]],
  ] as const) {
    one.step(from('n2', acknowledge(2, match, round())));
    expect(sentTo(one, 'n2')).toEqual([next]);
  }
});

test('after a rejection the leader retries from the last index at which the logs can match (§5.3)', () => {
  const one = new LoneCore({ entries: logOf(1, 1, 2, 2, 2, 4, 4) });
  one.lead();
  expect(one.step(from('n2', refusal(5, 7, at(6, 3)))).needSnapshot).toEqual([]);
  expect(sentTo(one, 'n2'), 'entries of term 4 cannot match').toEqual([[5, 3]]);
  const [probe] = appendsTo(one, 'n2');
  one.step(from('n2', refusal(5, 7, at(3, 2), probe?.round)));
  expect(sentTo(one, 'n2'), 'the rejection does not belong to the current probe').toEqual([]);
  one.step(from('n2', refusal(5, 5, at(3, 2), probe?.round)));
  expect(sentTo(one, 'n2')).toEqual([[3, 4]]);
});

test("a leader fills a gap in pipelined appends starting from the follower's hint (§5.3)", () => {
  const one = leading();
  one.step(...commands(8));
  // The follower has only three entries of the first append when the second one arrives.
  one.step(from('n2', refusal(1, 5, at(4, 1))));
  expect(sentTo(one, 'n2')).toEqual([[4, 4]]);
});

test('a leader ignores responses from non-members (§6)', () => {
  const one = leading();
  const response = {
    type: 'snapshot-response',
    term: term(1),
    last: at(1, 1),
    nextOffset: 0,
    isDamaged: false,
  } as const;
  expect(one.step(from('n9', acknowledge(1, 1)), from('n9', response))).toMatchObject({
    role: 'leader',
    commitIndex: 1,
    messages: [],
  });
});

test('a deposed leader waits a full election timeout before it campaigns (§5.2)', () => {
  const one = leading();
  for (let waitedNs = 0; waitedNs < 2 * ELECTION_NS.maxNs; waitedNs += HEARTBEAT_NS) {
    one.pass(HEARTBEAT_NS);
    one.step(from('n2', acknowledge(1, 1)));
  }
  one.step(from('n2', vote(7, false)));
  expect(one.pass(1)).toMatchObject({ role: 'follower', term: 7 });
});

test('a removed leader broadcasts the commit index and sends TimeoutNow to the most recently seen voter (§6, thesis §4.2.2)', () => {
  const one = leading();
  one.step(from('n3', acknowledge(1, 1)));
  one.step(change(1, 'n2', 'n3'));
  expect(one.ready.entries, 'no learners have to be added first').toEqual([]);
  one.step(...answersOf(one, 1, 'n2', 'n3'));
  expect(one.ready.changes).toMatchObject([{ type: 'appended', index: 2 }]);
  one.sync();
  one.step(from('n2', acknowledge(1, 2)), from('n3', acknowledge(1, 2)));
  expect(one.ready.configuration).toMatchObject({ voters: ['n2', 'n3'], outgoing: [] });
  one.step(from('n2', acknowledge(1, 3)));
  expect(one.ready.commitIndex, 'the removed leader does not count itself').toBe(2);
  one.nowNs += 1;
  one.step(from('n3', acknowledge(1, 3)));
  expect(one.ready).toMatchObject({ role: 'leader', commitIndex: 3, deadlineNs: one.nowNs });
  expect([...appendsTo(one, 'n2'), ...appendsTo(one, 'n3')]).toMatchObject([
    { leaderCommit: 3, entries: [] },
    { leaderCommit: 3, entries: [] },
  ]);
  const asked = one.ready.messages.filter(({ message }) => message.type === 'timeout-now');
  expect(asked).toEqual([{ to: 'n3', message: { type: 'timeout-now', term: 1 } }]);
  expect(one.step()).toMatchObject({ role: 'follower', term: 1 });
});

test('a removed leader appends nothing after C_new, so that its successor has the whole log (thesis §4.2.2)', () => {
  const one = leading();
  one.step(change(1, 'n2', 'n3'));
  one.step(...answersOf(one, 1, 'n2', 'n3'));
  one.step(command(1));
  expect(one.ready.accepted, 'the leader is still a voter in C_old,new').toHaveLength(1);
  one.sync();
  one.step(from('n2', acknowledge(1, 3)), from('n3', acknowledge(1, 3)));
  expect(one.ready.entries).toMatchObject([{ index: 4, kind: 'configuration' }]);
  expect(one.step(command(2)).refused).toEqual([2]);
  one.step(from('n2', acknowledge(1, 4)), from('n3', acknowledge(1, 4)));
  expect(one.ready).toMatchObject({ commitIndex: 4, lastIndex: 4 });
  expect(one.ready.messages.map(({ message }) => message.type)).toContain('timeout-now');
});

test('a membership change starts only if a majority of the new voters responds', () => {
  const one = leading();
  one.step(change(1, 'n1', 'n3'));
  one.step(...answersOf(one, 1, 'n2'));
  expect(one.ready.changes, 'n2 is not one of the new voters').toEqual([]);
  one.step(from('n3', acknowledge(1, 1)));
  expect(one.ready.changes, 'the response belongs to an earlier round').toEqual([]);
  one.nowNs += ELECTION_NS.minNs;
  one.step(from('n2', acknowledge(1, 1)));
  expect(one.ready).toMatchObject({
    changes: [{ id: 1, type: 'refused', why: 'unheard' }],
    configuration: { voters: ['n1', 'n2', 'n3'], outgoing: [] },
    entries: [],
  });
  one.step(change(2, 'n1', 'n3'));
  one.step(...answersOf(one, 1, 'n3'));
  expect(one.ready.changes).toMatchObject([{ id: 2, type: 'appended' }]);
});

test('a membership change without new members does not wait for leftover learners (§6)', () => {
  const configuration = makeConfiguration(['n1', 'n2', 'n3'].map(nodeId), {
    learners: [nodeId('n4')],
  });
  const one = new LoneCore({}, { configuration });
  one.lead();
  one.step(from('n2', acknowledge(1, 1)));
  one.step(change(1, 'n1', 'n2'));
  one.step(...answersOf(one, 1, 'n2'));
  expect(one.ready).toMatchObject({
    changes: [{ id: 1, type: 'appended' }],
    configuration: { voters: ['n1', 'n2'], learners: [] },
  });
});

test('a membership change waits for the learner entry to commit, even if the learners have caught up (§6)', () => {
  const one = leading();
  one.step(change(1, 'n1', 'n2', 'n3', 'n4'));
  one.sync();
  one.step(from('n4', acknowledge(1, 2)));
  one.step(...answersOf(one, 1, 'n2', 'n3'));
  expect(one.ready).toMatchObject({ commitIndex: 1, changes: [] });
  one.step(from('n2', acknowledge(1, 2)));
  expect(one.ready).toMatchObject({ commitIndex: 2, changes: [] });
  one.step(...answersOf(one, 2, 'n2', 'n3'));
  expect(one.ready.changes).toMatchObject([{ id: 1, type: 'appended' }]);
});

test('a Ready does not repeat the outputs of the previous step', () => {
  const leader = leading();
  expect(leader.step(command(1)).accepted).toHaveLength(1);
  expect(leader.step().accepted).toEqual([]);
  const one = new LoneCore();
  const transfer: Input = { type: 'transfer', id: 3, to: undefined };
  const said = one.step(command(1), { type: 'read', id: 2 }, transfer, change(4, 'n1'));
  expect(said).toMatchObject({
    refused: [1],
    refusedReads: [2],
    transfers: [{ id: 3, type: 'refused' }],
    changes: [{ id: 4, type: 'refused', why: 'not-leader' }],
  });
  const silent = { refused: [], refusedReads: [], transfers: [], changes: [], chunks: [] };
  expect(one.step()).toMatchObject(silent);
  expect(one.step(from('n2', installSnapshot(1, at(9, 1)))).chunks).toHaveLength(1);
  expect(one.step()).toMatchObject(silent);
});

test('a rejected membership change reports the reason (§6)', () => {
  const why = (one: LoneCore, ...voters: readonly string[]): unknown =>
    one.step(change(1, ...voters)).changes.map((answer) => 'why' in answer && answer.why);
  expect(why(new LoneCore(), 'n1')).toEqual(['not-leader']);
  const one = new LoneCore();
  one.lead();
  expect(why(one, 'n1'), 'the leader has not committed an entry of its term').toEqual([
    'too-early',
  ]);
  one.step(from('n2', acknowledge(1, 1)));
  expect(why(one)).toEqual(['bad-voters']);
  expect(why(one, 'n1', 'n1')).toEqual(['bad-voters']);
  expect(why(one, 'n1', 'n4'), 'n4 learns').toEqual([]);
  expect(why(one, 'n1', 'n5')).toEqual(['change-under-way']);
  one.step(from('n3', vote(7, false)));
  expect(one.ready.changes, 'no new member has become a voter').toEqual([
    { id: 1, type: 'refused', why: 'leadership-lost' },
  ]);
});

test('a leader ignores appends and snapshots from another leader of the same term (§5.2)', () => {
  const one = leading();
  const chunk = installSnapshot(1, at(9, 1));
  for (const message of [append(1, [1, 1], {}), chunk]) {
    expect(one.step(from('n3', message))).toMatchObject({ role: 'leader', chunks: [] });
  }
  expect(one.step(from('n3', { ...chunk, term: term(2) }))).toMatchObject({
    role: 'follower',
    leader: 'n3',
    chunks: [{}],
  });
});

/** Returns the heartbeat round that the last step sent to n2. */
function roundTo(one: LoneCore): number {
  return appendsTo(one, 'n2').at(-1)?.round ?? 0;
}

test('the first read of a new leader also needs confirmation by a quorum (thesis §6.4)', () => {
  const one = leading();
  expect(one.step({ type: 'read', id: 1 }).reads).toEqual([]);
  expect(one.step(from('n2', acknowledge(1, 1, roundTo(one)))).reads).toEqual([
    { id: 1, readIndex: 1 },
  ]);
});

test('a read starts its heartbeat round only after the first entry of the term has committed (§8)', () => {
  const one = new LoneCore();
  one.lead();
  expect(one.step({ type: 'read', id: 1 }).messages).toEqual([]);
  one.step(from('n2', acknowledge(1, 1)));
  expect(one.ready).toMatchObject({ commitIndex: 1, reads: [] });
  one.step(from('n2', acknowledge(1, 1, roundTo(one))));
  expect(one.ready.reads).toEqual([{ id: 1, readIndex: 1 }]);
});

test('a lease serves only lease reads, and heartbeats renew it while it is in use (thesis §6.4.1)', () => {
  const one = leading();
  const lease = (id: number): Input => ({ type: 'read', id, lease: true });
  one.step(lease(1));
  one.step(from('n2', acknowledge(1, 1, roundTo(one))));
  expect(one.ready.reads, 'the first lease read finds no lease').toEqual([{ id: 1, readIndex: 1 }]);
  const leaseEndNs = one.nowNs + ELECTION_NS.minNs;
  one.step(lease(2), { type: 'read', id: 3 });
  expect(one.ready.reads).toEqual([{ id: 2, readIndex: 1, leaseEndNs }]);
  let round = roundTo(one);
  one.step(from('n2', acknowledge(1, 1, round)));
  expect(one.ready.reads).toEqual([{ id: 3, readIndex: 1 }]);
  /** Advances one heartbeat interval and returns whether the leader started a new round. */
  const opensRound = (): boolean => {
    one.pass(HEARTBEAT_NS);
    const before = round;
    round = roundTo(one);
    one.step(from('n2', acknowledge(1, 1, round)));
    return round > before;
  };
  const beats = Array.from({ length: ELECTION_NS.minNs / HEARTBEAT_NS }, opensRound);
  expect(beats.lastIndexOf(true), 'the lease is renewed for one election timeout').toBe(
    beats.length - 2,
  );
  expect(beats.filter((isOpened) => !isOpened)).toHaveLength(1);
  one.step({ type: 'read', id: 4 });
  round = roundTo(one);
  one.step(from('n2', acknowledge(1, 1, round)));
  expect(opensRound(), 'ordinary reads do not renew the lease').toBe(false);
});

test('a lease relies only on followers that reported a vote refusal period (thesis §6.4.1)', () => {
  const one = leading();
  const lease = (id: number): Input => ({ type: 'read', id, lease: true });
  one.step(lease(1));
  const answer = acknowledge(1, 1, roundTo(one));
  one.step(from('n2', { ...answer, patienceNs: undefined }));
  expect(one.ready.reads).toEqual([{ id: 1, readIndex: 1 }]);
  expect(one.step(lease(2)).reads).toEqual([]);
  // The follower has been upgraded and now responds to a heartbeat of the same round.
  one.step(from('n2', answer));
  expect(one.step(lease(3)).reads).toMatchObject([
    { id: 3, leaseEndNs: one.nowNs + ELECTION_NS.minNs },
  ]);
});

test('a removed member receives heartbeats for one more election timeout (§6)', () => {
  const one = leading();
  one.step(change(1, 'n1', 'n2'));
  one.step(...answersOf(one, 1, 'n2'));
  one.sync();
  one.step(from('n2', acknowledge(1, 2)));
  one.sync();
  one.step(from('n2', acknowledge(1, 3)));
  expect(one.ready).toMatchObject({ commitIndex: 3, configuration: { voters: ['n1', 'n2'] } });
  for (let beat = 1; beat <= 12; beat++) {
    one.pass(HEARTBEAT_NS);
    expect(one.to('n2')).toHaveLength(1);
    expect(one.to('n3')).toHaveLength(beat * HEARTBEAT_NS < ELECTION_NS.minNs ? 1 : 0);
    one.step(from('n2', acknowledge(1, 3)));
  }
});

test('a membership change blocks other changes and is aborted if a new member does not catch up in time (thesis §4.2.1)', () => {
  const one = new LoneCore({}, { catchUpTimeoutNs: 3 * HEARTBEAT_NS });
  one.lead();
  one.step(from('n2', acknowledge(1, 1)));
  one.step(change(1, 'n1', 'n2', 'n3', 'n4'));
  one.sync();
  one.step(from('n2', acknowledge(1, 2)));
  expect(one.ready).toMatchObject({ commitIndex: 2, configuration: { learners: ['n4'] } });
  expect(one.step(change(2, 'n1', 'n2')).changes).toEqual([
    { id: 2, type: 'refused', why: 'change-under-way' },
  ]);
  one.pass(3 * HEARTBEAT_NS - 1);
  expect(one.ready.changes).toEqual([]);
  one.pass(1);
  expect(one.ready.changes).toEqual([{ id: 1, type: 'refused', why: 'behind' }]);
  expect(one.ready.configuration).toMatchObject({ voters: ['n1', 'n2', 'n3'], learners: [] });
});

test('a leader ignores a stale rejection even if it names the index being probed (§5.5)', () => {
  const one = leading();
  one.step(...commands(8));
  one.step(from('n2', refusal(1, 5, at(1, 1))));
  expect(sentTo(one, 'n2')).toEqual([[1, 4]]);
  one.step(from('n2', refusal(1, 1, at(0, 0))));
  expect(sentTo(one, 'n2')).toEqual([]);
});

test('a leader probes at the new log base after compaction (§7)', () => {
  const one = new LoneCore({ entries: logOf(1, 1, 1, 1, 1, 1, 1, 1) });
  one.lead();
  one.step(from('n2', acknowledge(2, 9)));
  one.step(from('n3', refusal(2, 8, at(4, 1))));
  expect(sentTo(one, 'n3')).toEqual([[4, 4]]);
  one.step({ type: 'compact', upTo: logIndex(5) });
  expect(sentTo(one, 'n3')).toEqual([[5, 4]]);
  expect(
    one.step({ type: 'compact', upTo: logIndex(5) }).logChange,
    'a repeated compaction changes nothing',
  ).toBeUndefined();
});

/** Returns the leader of term 2, with 10 applied entries of term 1, compacted up to `base`. */
function compactedUpTo(base: number): LoneCore {
  const one = new LoneCore({ entries: logOf(1, 1, 1, 1, 1, 1, 1, 1, 1, 1) });
  one.step(from('n2', append(1, [10, 1], { leaderCommit: logIndex(10) })));
  one.step({ type: 'compact', upTo: logIndex(base) });
  one.lead();
  return one;
}

test('a leader sends a snapshot only to a follower that lacks the entry at the log base (§7)', () => {
  const one = compactedUpTo(8);
  expect(one.step(from('n2', refusal(2, 10, at(9, 1)))).needSnapshot).toEqual([]);
  expect(sentTo(one, 'n2')).toEqual([[9, 2]]);
  expect(one.step(from('n2', refusal(2, 9, at(8, 1), roundTo(one)))).needSnapshot).toEqual([]);
  expect(sentTo(one, 'n2')).toEqual([[8, 3]]);
  // The follower has a conflicting entry at the base.
  one.step(from('n2', refusal(2, 8, at(8, 0), roundTo(one))));
  expect(one.ready.needSnapshot).toEqual([{ to: 'n2', matchIndex: 0 }]);

  const early = compactedUpTo(1);
  early.step(from('n2', refusal(2, 10, at(0, 0))));
  expect(early.ready.needSnapshot).toEqual([{ to: 'n2', matchIndex: 0 }]);
});

test('a follower needs a snapshot until it acknowledges the current log base (§7)', () => {
  const one = compactedUpTo(8);
  one.step(from('n2', refusal(2, 10, at(3, 1))));
  expect(one.ready.needSnapshot).toEqual([{ to: 'n2', matchIndex: 0 }]);
  one.step(from('n2', acknowledge(2, 3, 9)));
  expect(one.ready.needSnapshot, 'the match index follows the acknowledgement').toEqual([
    { to: 'n2', matchIndex: 3 },
  ]);
  one.step({ type: 'compact', upTo: logIndex(10) });
  expect(one.ready.needSnapshot).toEqual([{ to: 'n2', matchIndex: 3 }]);
  one.step(from('n2', acknowledge(2, 10, 9)));
  expect(one.ready.needSnapshot).toEqual([]);
  expect(sentTo(one, 'n2')).toEqual([[10, 1]]);
});

test('a stale rejection does not cancel a snapshot that a follower needs (§7)', () => {
  const one = compactedUpTo(8);
  one.step(from('n2', refusal(2, 10, at(3, 1))));
  one.step(from('n2', refusal(2, 10, at(9, 1))));
  expect(one.ready.needSnapshot).toEqual([{ to: 'n2', matchIndex: 0 }]);
});
