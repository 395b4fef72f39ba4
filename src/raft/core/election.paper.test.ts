import { expect, test } from 'vitest';
import { maxAcceptedTerm } from './rules.ts';
import {
  makeAppendSuccess,
  makeAppendEntries,
  messageFrom,
  makeRequestVote,
  voteResponse,
} from './testing/messages.ts';
import {
  ELECTION_TIMEOUT_RANGE_NS,
  type InFlightMessage,
  HEARTBEAT_NS,
  logOf,
  TestNetwork,
} from './testing/network.ts';
import { logIndex, type Message, nodeId, type Ready, toTerm, type Term } from './types.ts';

/** Returns a network in which n1 is a candidate in term 1 and has received no votes yet. */
function candidate(size: number): TestNetwork {
  const network = new TestNetwork({ size, seed: 1 });
  network.nowNs += ELECTION_TIMEOUT_RANGE_NS.maxNs;
  network.step('n1', { type: 'tick' });
  for (let peer = 2; peer <= size; peer++)
    network.step('n1', messageFrom(`n${peer}`, voteResponse(1, true, true)));
  network.flushNodeDisk('n1');
  expect(network.node('n1').ready).toMatchObject({ role: 'candidate', term: 1 });
  return network;
}

test('term and vote are persisted on every change, and a new term clears the vote (Figure 2)', () => {
  const network = new TestNetwork({ size: 3, seed: 1 });
  const voted = network.step('n1', messageFrom('n2', makeRequestVote(1, 0, 0)));
  expect(voted.hardState).toEqual({ term: 1, votedFor: 'n2' });
  const same = network.step('n1', messageFrom('n2', makeRequestVote(1, 0, 0)));
  expect(same.hardState, 'an unchanged hard state is not persisted again').toBeUndefined();
  const newer = network.step('n1', messageFrom('n3', makeAppendEntries(4, [0, 0], {})));
  expect(newer.hardState).toEqual({ term: 4, votedFor: undefined });
});

test('a message with an implausibly high term is dropped and advances the term by a bounded step (§5.1)', () => {
  const network = new TestNetwork({ size: 3, seed: 1 });
  const furthest = maxAcceptedTerm(toTerm(0));
  const voted = network.step('n1', messageFrom('n2', makeRequestVote(furthest, 0, 0)));
  expect(voted.hardState, 'the furthest allowed term is accepted').toEqual({
    term: furthest,
    votedFor: 'n2',
  });
  const beyond = furthest + 1;
  expect(network.step('n2', messageFrom('n3', makeRequestVote(beyond, 0, 0)))).toMatchObject({
    hardState: { term: furthest, votedFor: undefined },
    messagesAfterSync: [],
  });
  expect(network.step('n2', messageFrom('n3', makeRequestVote(beyond, 0, 0)))).toMatchObject({
    hardState: { term: beyond, votedFor: 'n3' },
  });
  const heard = messageFrom('n2', makeAppendEntries(beyond, [0, 0], {}));
  expect(network.step('n3', heard)).toMatchObject({ term: furthest, leader: undefined });
  expect(network.step('n3', heard)).toMatchObject({ term: beyond, leader: 'n2' });
});

test('a candidate becomes a follower when a response carries a higher term (§5.1)', () => {
  const network = candidate(3);
  const ready = network.step('n1', messageFrom('n2', voteResponse(7, false)));
  expect(ready).toMatchObject({ role: 'follower', term: 7, leader: undefined });
  expect(ready.hardState).toEqual({ term: 7, votedFor: undefined });
});

/** Messages of various types, all with term 7. */
const HIGHER_TERM_MESSAGES: readonly Message[] = [
  makeAppendSuccess(7, 0),
  voteResponse(7, false),
  voteResponse(7, false, true),
  { type: 'timeout-now', term: toTerm(7) },
  { type: 'read-index', term: toTerm(7), ask: 1, lease: false },
  { type: 'read-index-response', term: toTerm(7), ask: 1, readIndex: undefined, lease: false },
  {
    type: 'snapshot-response',
    term: toTerm(7),
    last: { index: logIndex(1), term: toTerm(1) },
    nextOffset: 0,
    isDamaged: false,
  },
];

test('a leader becomes a follower when any message carries a higher term (§5.1)', () => {
  for (const message of HIGHER_TERM_MESSAGES) {
    const network = new TestNetwork({ size: 3, seed: 1 });
    const leader = network.runUntilElected();
    const peer = leader.id === nodeId('n2') ? 'n3' : 'n2';
    expect(network.step(leader.id, messageFrom(peer, message)), message.type).toMatchObject({
      role: 'follower',
      term: 7,
      leader: undefined,
    });
  }
});

test('a node ignores messages from itself', () => {
  for (const message of HIGHER_TERM_MESSAGES) {
    const network = new TestNetwork({ size: 3, seed: 1 });
    const { id, ready } = network.runUntilElected();
    expect(network.step(id, messageFrom(id, message))).toMatchObject({
      role: 'leader',
      term: ready.term,
    });
  }
});

test('a candidate does not count votes from an older term (§5.1)', () => {
  const network = candidate(3);
  network.nowNs += ELECTION_TIMEOUT_RANGE_NS.maxNs;
  network.step('n1', { type: 'tick' });
  network.step('n1', messageFrom('n2', voteResponse(2, true, true)));
  expect(network.node('n1').ready).toMatchObject({ role: 'candidate', term: 2 });
  expect(network.step('n1', messageFrom('n2', voteResponse(1, true)))).toMatchObject({
    role: 'candidate',
  });
  expect(network.step('n1', messageFrom('n2', voteResponse(2, true)))).toMatchObject({
    role: 'leader',
  });
});

test('a candidate persists its own vote before it sends RequestVote to all peers (§5.2)', () => {
  const network = new TestNetwork({ size: 5, seed: 1 });
  network.nowNs += ELECTION_TIMEOUT_RANGE_NS.maxNs;
  network.step('n1', { type: 'tick' });
  network.step('n1', messageFrom('n2', voteResponse(1, true, true)));
  const ready = network.step('n1', messageFrom('n3', voteResponse(1, true, true)));
  expect(ready.hardState).toEqual({ term: 1, votedFor: 'n1' });
  expect(ready.messages).toEqual([]);
  const requests = ready.messagesAfterSync.map(({ to, message }) => [to, message.type]);
  expect(requests).toEqual(['n2', 'n3', 'n4', 'n5'].map((id) => [id, 'request-vote']));
});

test('a candidate needs votes from a majority of the cluster, and duplicate votes count once (§5.2, §5.5)', () => {
  const network = candidate(5);
  for (const _twice of [1, 2]) {
    expect(network.step('n1', messageFrom('n2', voteResponse(1, true)))).toMatchObject({
      role: 'candidate',
    });
    expect(network.step('n1', messageFrom('n5', voteResponse(1, false)))).toMatchObject({
      role: 'candidate',
    });
  }
  expect(network.step('n1', messageFrom('n3', voteResponse(1, true)))).toMatchObject({
    role: 'leader',
    term: 1,
  });
});

test('a two-node cluster needs both nodes to elect a leader (§5.2)', () => {
  const network = new TestNetwork({ size: 2, seed: 1 });
  network.crash('n2');
  for (let round = 0; round < 10; round++) network.advanceClock(ELECTION_TIMEOUT_RANGE_NS.maxNs);
  expect(network.node('n1').ready).toMatchObject({ role: 'pre-candidate', term: 0 });
  network.restart('n2');
  expect(network.runUntilElected().ready.term).toBeGreaterThan(0);
});

test('a candidate follows a leader of its own term and rejects a leader of an older term (§5.2)', () => {
  const network = candidate(3);
  const older = network.step('n1', messageFrom('n2', makeAppendEntries(0, [0, 0], {})));
  expect(older).toMatchObject({ role: 'candidate', term: 1, leader: undefined });
  expect(older.messages).toMatchObject([{ to: 'n2', message: { term: 1 } }]);
  const equal = network.step('n1', messageFrom('n2', makeAppendEntries(1, [0, 0], {})));
  expect(equal).toMatchObject({ role: 'follower', term: 1, leader: 'n2' });
  expect(equal.hardState, 'the vote for this term is unchanged').toBeUndefined();
});

test('a split vote leads to a new election after the election timeout (§5.2)', () => {
  const network = candidate(3);
  network.step('n1', messageFrom('n2', voteResponse(1, false)));
  network.step('n1', messageFrom('n3', voteResponse(1, false)));
  network.nowNs += ELECTION_TIMEOUT_RANGE_NS.maxNs;
  network.step('n1', { type: 'tick' });
  const again = network.step('n1', messageFrom('n2', voteResponse(2, true, true)));
  expect(again).toMatchObject({ role: 'candidate', term: 2 });
  expect(again.hardState).toEqual({ term: 2, votedFor: 'n1' });
});

test('a candidate retries unanswered pre-vote and vote requests (§5.1)', () => {
  const network = new TestNetwork({ size: 3, seed: 1 });
  const requests = ({ messages, messagesAfterSync }: Ready): unknown[] =>
    [...messages, ...messagesAfterSync].map(({ to, message }) => [
      to,
      message.type === 'request-vote' && [message.preVote, message.term],
    ]);
  const wait = (): Ready => {
    network.nowNs += HEARTBEAT_NS;
    expect(network.node('n1').ready.deadlineNs, 'the next deadline is the time of the retry').toBe(
      network.nowNs,
    );
    return network.step('n1', { type: 'tick' });
  };
  network.nowNs += ELECTION_TIMEOUT_RANGE_NS.maxNs;
  network.step('n1', { type: 'tick' });
  const preVotes = [
    ['n2', [true, 1]],
    ['n3', [true, 1]],
  ];
  expect(requests(wait())).toEqual(preVotes);
  expect(requests(wait()), 'the pre-vote requests are retried a second time').toEqual(preVotes);
  network.step('n1', messageFrom('n2', voteResponse(1, true, true)));
  network.flushNodeDisk('n1');
  expect(requests(wait()), 'both vote requests are retried').toEqual([
    ['n2', [false, 1]],
    ['n3', [false, 1]],
  ]);
  network.step('n1', messageFrom('n2', voteResponse(1, true)));
  expect(network.node('n1').ready.role).toBe('leader');
});

test('an election succeeds in the same term although vote responses are lost (§5.1)', () => {
  const network = new TestNetwork({ size: 3, seed: 1 });
  let lost = 0;
  const isOpen = ({ message }: InFlightMessage): boolean =>
    message.type !== 'vote-response' || message.preVote || ++lost > 2;
  network.runUntil(() => network.leaders.length > 0, isOpen);
  expect(network.leaders[0]?.ready.term).toBe(1);
  expect(lost).toBeGreaterThan(2);
});

test('granting a vote resets the election timer, and rejecting a vote does not (Figure 2)', () => {
  const network = new TestNetwork({ size: 3, seed: 1, logs: { n1: logOf(1, 1) } });
  const before = network.step('n1').deadlineNs;
  network.nowNs += ELECTION_TIMEOUT_RANGE_NS.minNs / 2;
  const refused = network.step('n1', messageFrom('n2', makeRequestVote(2, 1, 1)));
  expect(refused).toMatchObject({ term: 2, deadlineNs: before });
  const given = network.step('n1', messageFrom('n3', makeRequestVote(2, 1, 2)));
  expect(given.deadlineNs).toBeGreaterThanOrEqual(network.nowNs + ELECTION_TIMEOUT_RANGE_NS.minNs);
});

test('heartbeats prevent new elections (§5.2)', () => {
  const network = new TestNetwork({ size: 5, seed: 1 });
  const { id, ready } = network.runUntilElected();
  const until = network.nowNs + 20 * ELECTION_TIMEOUT_RANGE_NS.maxNs;
  network.runUntil(() => network.nowNs > until);
  for (const node of network.nodes.values()) {
    expect(node.ready).toMatchObject({ leader: id, term: ready.term });
  }
});

test('a leader in contact with a quorum rejects vote requests of any term (§6)', () => {
  const network = new TestNetwork({ size: 3, seed: 1 });
  const leader = network.runUntilElected();
  const peer = leader.id === nodeId('n2') ? 'n3' : 'n2';
  for (const preVote of [true, false]) {
    const ready = network.step(leader.id, messageFrom(peer, makeRequestVote(99, 98, 50, preVote)));
    expect(ready).toMatchObject({ role: 'leader', term: leader.ready.term });
    expect(ready.messagesAfterSync).toMatchObject([{ message: { granted: false } }]);
  }
});

test('a node grants pre-votes to several candidates, but only if their logs are up to date (thesis §9.6, Raft §5.4.1)', () => {
  const network = new TestNetwork({ size: 3, seed: 1, logs: { n1: logOf(1, 2) } });
  const granted = (sender: string, lastTerm: number, lastIndex: number): unknown => {
    const ready = network.step(
      'n1',
      messageFrom(sender, makeRequestVote(3, lastTerm, lastIndex, true)),
    );
    const [answer] = [...ready.messages, ...ready.messagesAfterSync];
    return answer?.message.type === 'vote-response' && answer.message.granted;
  };
  expect(granted('n2', 2, 2)).toBe(true);
  expect(granted('n3', 2, 3)).toBe(true);
  expect(granted('n2', 1, 9)).toBe(false);
  expect(granted('n2', 2, 1)).toBe(false);
});

test('a node never increments its term without a majority of pre-votes (thesis §9.6)', () => {
  const network = new TestNetwork({ size: 5, seed: 1 });
  const terms = new Set<Term>();
  for (let round = 0; round < 20; round++) {
    network.nowNs += ELECTION_TIMEOUT_RANGE_NS.maxNs;
    terms.add(network.step('n1', { type: 'tick' }).term);
    terms.add(network.step('n1', messageFrom('n2', voteResponse(1, true, true))).term);
  }
  expect([...terms]).toEqual([0]);
});

test('late pre-votes for an earlier term do not start an election (thesis §9.6)', () => {
  const network = new TestNetwork({
    size: 3,
    seed: 1,
    hardStates: { n1: { term: toTerm(1), votedFor: undefined } },
  });
  network.nowNs += ELECTION_TIMEOUT_RANGE_NS.maxNs;
  network.step('n1', { type: 'tick' });
  network.step('n1', messageFrom('n3', makeAppendEntries(3, [0, 0], {})));
  expect(network.step('n1', messageFrom('n2', voteResponse(2, true, true)))).toMatchObject({
    role: 'follower',
  });
  network.nowNs += ELECTION_TIMEOUT_RANGE_NS.maxNs;
  network.step('n1', { type: 'tick' });
  const late = network.step('n1', messageFrom('n2', voteResponse(2, true, true)));
  expect(late, 'the current pre-vote is for term 4').toMatchObject({
    role: 'pre-candidate',
    term: 3,
  });
});
