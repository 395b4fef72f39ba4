import { expect, test } from 'vitest';
import { defined } from '../../lib/assert.ts';
import { PAPER_RULES } from './rules.ts';
import {
  makeAppendSuccess,
  makeAppendEntries,
  makeProposalInput,
  messageFrom,
  makeRequestVote,
} from './testing/messages.ts';
import {
  ELECTION_TIMEOUT_RANGE_NS,
  HEARTBEAT_NS,
  TestNetwork,
  type TestNode,
} from './testing/network.ts';
import {
  type RaftCoreInput,
  logIndex,
  type Message,
  type NodeId,
  type ReadIndexRequest,
  type Ready,
  toTerm,
} from './types.ts';

const read = (id: number): RaftCoreInput => ({ type: 'read', id });

interface ReadFixture {
  readonly network: TestNetwork;
  readonly leader: TestNode;
  readonly followers: readonly NodeId[];
  /** The reads served so far. */
  readonly served: Ready['reads'][number][];
}

/** Returns a cluster whose leader has committed an entry of its term. */
function makeReadFixture(size: number): ReadFixture {
  const served: Ready['reads'][number][] = [];
  const onReady = (_node: TestNode, ready: Ready): void => void served.push(...ready.reads);
  const network = new TestNetwork({ size, seed: 1, onReady });
  const leader = network.runUntilElected();
  network.deliverUntilIdle();
  const followers = [...network.nodes.keys()].filter((id) => id !== leader.id);
  return { network, leader, followers, served };
}

/** Returns the newest heartbeat round among the sent messages. */
function roundOf({ messages }: Ready): number {
  const rounds = messages.map(({ message }) =>
    message.type === 'append-entries' ? message.round : 0,
  );
  return Math.max(...rounds);
}

test('the read index is the commit index at the time the read arrived (thesis §6.4)', () => {
  const { network, leader, followers, served } = makeReadFixture(3);
  const [follower = leader.id] = followers;
  const before = leader.ready.commitIndex;
  const round = roundOf(network.step(leader.id, read(1)));
  network.step(leader.id, makeProposalInput(7));
  network.flushNodeDisk(leader.id);
  const at = leader.ready.term;
  network.step(leader.id, messageFrom(follower, makeAppendSuccess(at, before + 1, round - 1)));
  expect(leader.ready.commitIndex).toBe(before + 1);
  expect(served).toEqual([]);
  network.step(leader.id, messageFrom(follower, makeAppendSuccess(at, before + 1, round)));
  expect(served).toEqual([{ id: 1, readIndex: before }]);
});

test('reads that arrive in one step share one heartbeat round (thesis §6.4)', () => {
  const { network, leader, followers, served } = makeReadFixture(5);
  const ready = network.step(leader.id, read(1), read(2), read(3));
  expect(ready.messages.map(({ to }) => to)).toEqual(followers);
  network.deliverUntilIdle();
  expect(served.map(({ id }) => id)).toEqual([1, 2, 3]);
});

test('a read is confirmed only by a majority, which includes the leader (thesis §6.4)', () => {
  const { network, leader, followers, served } = makeReadFixture(5);
  const [first = leader.id, second = leader.id] = followers;
  const at = leader.ready.term;
  const round = roundOf(network.step(leader.id, read(1)));
  network.step(leader.id, messageFrom(first, makeAppendSuccess(at, 1, round)));
  network.step(leader.id, messageFrom(first, makeAppendSuccess(at, 1, round)));
  expect(served).toEqual([]);
  network.step(leader.id, messageFrom(second, makeAppendSuccess(at, 1, round)));
  expect(served).toHaveLength(1);
});

test('a response to an older heartbeat round does not confirm a newer round (thesis §6.4)', () => {
  const { network, leader, followers, served } = makeReadFixture(5);
  const [first = leader.id, second = leader.id, third = leader.id] = followers;
  const at = leader.ready.term;
  const older = roundOf(network.step(leader.id, read(1)));
  const newer = roundOf(network.step(leader.id, read(2)));
  expect(newer).toBeGreaterThan(older);
  const ids = (): number[] => served.map(({ id }) => id);
  network.step(leader.id, messageFrom(first, makeAppendSuccess(at, 1, newer)));
  network.step(leader.id, messageFrom(first, makeAppendSuccess(at, 1, older)));
  expect(ids()).toEqual([]);
  network.step(leader.id, messageFrom(second, makeAppendSuccess(at, 1, older)));
  expect(ids(), 'a response to the newer round also counts for the older one').toEqual([1]);
  network.step(leader.id, messageFrom(third, makeAppendSuccess(at, 1, newer)));
  expect(ids()).toEqual([1, 2]);
});

test('a response from an older term does not confirm a read (§5.1, thesis §6.4)', () => {
  const { network, leader, followers, served } = makeReadFixture(3);
  const [follower = leader.id] = followers;
  network.step(leader.id, read(1));
  network.step(leader.id, messageFrom(follower, makeAppendSuccess(leader.ready.term - 1, 1, 1000)));
  expect(served).toEqual([]);
});

test('a rejected append still confirms its heartbeat round (thesis §6.4)', () => {
  const { network, leader, followers, served } = makeReadFixture(3);
  const [follower = leader.id] = followers;
  const round = roundOf(network.step(leader.id, read(1)));
  const index = logIndex(9);
  const hint = { index: logIndex(0), term: network.node('n1').disk.hardState.term };
  network.step(
    leader.id,
    messageFrom(follower, {
      type: 'append-response',
      term: leader.ready.term,
      round,
      result: { success: false, prevIndex: index, hint },
    }),
  );
  expect(served).toHaveLength(1);
});

test('a read that arrives before the first commit of the term is served after that commit (§8)', () => {
  const served: number[] = [];
  const network = new TestNetwork({
    size: 3,
    seed: 1,
    onReady: (_node, ready) => served.push(...ready.reads.map(({ id }) => id)),
  });
  network.runUntil(
    () => network.leaders.length === 1,
    ({ message }) => message.type !== 'append-entries',
  );
  const leader = defined(network.leaders[0], 'elected');
  const { refusedReads } = network.step(leader.id, read(1));
  expect(refusedReads).toEqual([]);
  network.runUntil(() => served.length > 0);
  expect(leader.ready.commitIndex).toBe(1);
});

test('a deposed leader rejects its unconfirmed reads (thesis §6.4)', () => {
  const { network, leader, followers, served } = makeReadFixture(3);
  const [follower = leader.id] = followers;
  network.step(leader.id, read(1));
  const later = makeAppendEntries(leader.ready.term + 1, [1, 1], {});
  const ready = network.step(leader.id, read(2), messageFrom(follower, later));
  expect(ready).toMatchObject({ role: 'follower', refusedReads: [1, 2] });
  network.deliverUntilIdle();
  expect(served).toEqual([]);
});

test('a re-elected leader does not reuse heartbeat round numbers (thesis §6.4)', () => {
  const { network, leader, followers } = makeReadFixture(3);
  const [follower = leader.id] = followers;
  const first = roundOf(network.step(leader.id, read(1)));
  network.step(
    leader.id,
    messageFrom(follower, makeAppendEntries(leader.ready.term + 1, [1, 1], {})),
  );
  network.inFlight = [];
  network.runUntil(
    () => leader.ready.role === 'leader',
    ({ from: sender, message }) => message.type !== 'request-vote' || sender === leader.id,
  );
  network.runUntil(() => leader.ready.commitIndex === leader.ready.lastIndex);
  expect(roundOf(network.step(leader.id, read(2)))).toBeGreaterThan(first);
});

test('the leader of a two-node cluster needs the other node to confirm a read (thesis §6.4)', () => {
  const { network, leader, served } = makeReadFixture(2);
  network.step(leader.id, read(1));
  expect(served).toEqual([]);
  network.deliverUntilIdle();
  expect(served).toHaveLength(1);
});

test('mayServeRead allows a read only once its read index is applied (thesis §6.4)', () => {
  const at = (readIndex: number, appliedIndex: number): boolean =>
    PAPER_RULES.mayServeRead({
      readIndex: logIndex(readIndex),
      appliedIndex: logIndex(appliedIndex),
    });
  expect([at(5, 4), at(5, 5), at(5, 6)]).toEqual([false, true, true]);
});

/** Returns the single ReadIndex request in a follower's Ready. */
function readIndexRequest({ messages }: Ready): ReadIndexRequest {
  const questions = messages.flatMap(({ message }) =>
    message.type === 'read-index' ? [message] : [],
  );
  expect(questions, 'exactly one ReadIndex request is sent').toHaveLength(1);
  return defined(questions[0], 'asked');
}

function readIndex(at: number, ask: number, index: number | undefined): Message {
  const found = index === undefined ? undefined : logIndex(index);
  return { type: 'read-index-response', term: toTerm(at), ask, readIndex: found, lease: false };
}

test('a follower sends one ReadIndex request for all reads of a step (thesis §6.4)', () => {
  const { network, leader, followers, served } = makeReadFixture(3);
  const [follower = leader.id] = followers;
  const ready = network.step(follower, read(1), read(2), read(3));
  expect(ready.messages.map(({ to }) => to)).toEqual([leader.id]);
  expect(ready.reads).toEqual([]);
  network.deliverUntilIdle();
  const { commitIndex } = leader.ready;
  expect(served).toEqual([1, 2, 3].map((id) => ({ id, readIndex: commitIndex })));
});

test('the leader confirms a ReadIndex request with a heartbeat round that starts after it (thesis §6.4)', () => {
  const { network, leader, followers } = makeReadFixture(5);
  const [requester = leader.id, first = leader.id, second = leader.id] = followers;
  const at = leader.ready.term;
  const before = leader.ready.commitIndex;
  const { ask } = readIndexRequest(network.step(requester, read(1)));
  const round = roundOf(
    network.step(
      leader.id,
      messageFrom(requester, { type: 'read-index', term: at, ask, lease: false }),
    ),
  );
  network.step(leader.id, messageFrom(first, makeAppendSuccess(at, before, round - 1)));
  expect(
    network.step(leader.id, messageFrom(first, makeAppendSuccess(at, before, round))).messages,
  ).toEqual([]);
  const { messages, reads } = network.step(
    leader.id,
    messageFrom(second, makeAppendSuccess(at, before, round)),
  );
  expect(messages).toEqual([{ to: requester, message: readIndex(at, ask, before) }]);
  expect(reads, 'the read is not served on the leader').toEqual([]);
});

test('reads that arrive while a ReadIndex request is in flight share the next request (thesis §6.4)', () => {
  const { network, leader, followers, served } = makeReadFixture(3);
  const [follower = leader.id] = followers;
  const at = leader.ready.term;
  const first = readIndexRequest(network.step(follower, read(1)));
  expect(network.step(follower, read(2), read(3)).messages).toEqual([]);
  const second = readIndexRequest(
    network.step(follower, messageFrom(leader.id, readIndex(at, first.ask, 1))),
  );
  expect(second.ask).toBeGreaterThan(first.ask);
  expect(served.map(({ id }) => id)).toEqual([1]);
  network.step(follower, messageFrom(leader.id, readIndex(at, first.ask, 1)));
  expect(served, 'a response to an older request does not resolve a newer one').toHaveLength(1);
  network.step(follower, messageFrom(leader.id, readIndex(at, second.ask, 1)));
  expect(served.map(({ id }) => id)).toEqual([1, 2, 3]);
});

test('a lost ReadIndex request is followed by a new one, whose response resolves both (thesis §6.4)', () => {
  const { network, leader, followers, served } = makeReadFixture(3);
  const [follower = leader.id] = followers;
  const at = leader.ready.term;
  const lost = readIndexRequest(network.step(follower, read(1)));
  expect(network.node(follower).ready.deadlineNs).toBe(network.nowNs + HEARTBEAT_NS);
  network.nowNs += HEARTBEAT_NS;
  const again = readIndexRequest(network.step(follower, { type: 'tick' }, read(2)));
  expect(again.ask).toBeGreaterThan(lost.ask);
  network.step(follower, messageFrom(leader.id, readIndex(at, again.ask, 1)));
  expect(served.map(({ id }) => id)).toEqual([1, 2]);
});

test('a ReadIndex response advances the commit index of the follower', () => {
  const { network, leader, followers, served } = makeReadFixture(3);
  const [follower = leader.id] = followers;
  network.step(leader.id, makeProposalInput(7));
  network.deliverUntilIdle(
    ({ to, message }) => to !== follower || message.type === 'append-entries',
  );
  const index = leader.ready.commitIndex;
  expect(network.node(follower).ready).toMatchObject({
    commitIndex: index - 1,
    lastIndex: index,
  });
  network.step(follower, read(1));
  network.deliverUntilIdle(
    ({ to, message }) => to !== follower || message.type === 'read-index-response',
  );
  expect(served).toEqual([{ id: 1, readIndex: index }]);
  expect(network.node(follower).applied.at(-1)?.index).toBe(index);
});

test('a ReadIndex response does not commit entries that the follower lacks (§5.3)', () => {
  const { network, leader, followers } = makeReadFixture(3);
  const [follower = leader.id] = followers;
  const at = leader.ready.term;
  const { lastIndex } = network.node(follower).ready;
  const { ask } = readIndexRequest(network.step(follower, read(1)));
  const ready = network.step(follower, messageFrom(leader.id, readIndex(at, ask, lastIndex + 5)));
  expect(ready.commitIndex).toBe(lastIndex);
  expect(ready.reads).toEqual([{ id: 1, readIndex: lastIndex + 5 }]);
});

test('a follower rejects reads when it has no leader or loses the leader', () => {
  const { network, leader, followers, served } = makeReadFixture(3);
  const [follower = leader.id] = followers;
  const at = leader.ready.term;
  const { ask } = readIndexRequest(network.step(follower, read(1)));
  const later = network.step(follower, read(2), messageFrom('n9', makeRequestVote(at + 1, 9, 9)));
  expect(later.refusedReads, 'the vote request is rejected while the leader is in contact').toEqual(
    [],
  );
  network.nowNs += ELECTION_TIMEOUT_RANGE_NS.minNs;
  const deposed = network.step(follower, messageFrom('n9', makeRequestVote(at + 1, 9, 9)));
  expect(deposed).toMatchObject({ term: at + 1, leader: undefined, refusedReads: [1, 2] });
  expect(network.step(follower, read(3)).refusedReads).toEqual([3]);
  network.step(follower, messageFrom(leader.id, readIndex(at, ask, 1)));
  expect(served, 'the response of the old leader is ignored').toEqual([]);
});

test('a non-leader rejects a ReadIndex request and returns its current term (§5.1)', () => {
  const { network, leader, followers } = makeReadFixture(3);
  const [first = leader.id, second = leader.id] = followers;
  const at = leader.ready.term;
  const question = (of: number): Message => {
    return { type: 'read-index', term: toTerm(of), ask: 77, lease: false };
  };
  for (const requestTerm of [at, at - 1]) {
    expect(network.step(first, messageFrom(second, question(requestTerm))).messages).toEqual([
      { to: second, message: readIndex(at, 77, undefined) },
    ]);
  }
  const { refusedReads } = network.step(
    second,
    read(1),
    messageFrom(first, readIndex(at, 77, undefined)),
  );
  expect(refusedReads, 'the response matches no pending request').toEqual([]);
});

test('a deposed leader rejects the pending ReadIndex requests of its followers (thesis §6.4)', () => {
  const { network, leader, followers } = makeReadFixture(5);
  const [requester = leader.id, other = leader.id] = followers;
  const at = leader.ready.term;
  network.step(
    leader.id,
    messageFrom(requester, { type: 'read-index', term: toTerm(at), ask: 5, lease: false }),
  );
  const { messages } = network.step(
    leader.id,
    messageFrom(other, makeAppendEntries(at + 1, [1, 1], {})),
  );
  expect(messages).toContainEqual({ to: requester, message: readIndex(at + 1, 5, undefined) });
});

test('a restarted node ignores a ReadIndex response to its previous incarnation', () => {
  const { network, leader, followers, served } = makeReadFixture(3);
  const [follower = leader.id] = followers;
  const at = leader.ready.term;
  const earlier = readIndexRequest(network.step(follower, read(1)));
  network.flushNodeDisk(follower);
  network.crash(follower);
  network.nowNs += 1;
  network.restart(follower);
  network.step(follower, messageFrom(leader.id, makeAppendEntries(at, [1, at], {})));
  const { ask } = readIndexRequest(network.step(follower, read(2)));
  expect(ask).not.toBe(earlier.ask);
  network.step(follower, messageFrom(leader.id, readIndex(at, earlier.ask, 1)));
  expect(served).toEqual([]);
});

test('a follower rejects a read whose ReadIndex request is unanswered for an election timeout', () => {
  const { network, leader, followers } = makeReadFixture(3);
  const [follower = leader.id] = followers;
  network.step(follower, read(1));
  const refused: number[] = [];
  for (let ns = 0; ns < ELECTION_TIMEOUT_RANGE_NS.minNs; ns += HEARTBEAT_NS) {
    network.nowNs += HEARTBEAT_NS;
    const heard = messageFrom(
      leader.id,
      makeAppendEntries(leader.ready.term, [1, leader.ready.term], {}),
    );
    refused.push(...network.step(follower, { type: 'tick' }, heard).refusedReads);
  }
  expect(refused).toEqual([1]);
});

const leaseRead = (id: number): RaftCoreInput => ({ type: 'read', id, lease: true });
const ids = (reads: Ready['reads']): number[] => reads.map(({ id }) => id);

/** Returns a cluster whose leader has acquired a lease through one confirmed read. */
function makeLeaseFixture(
  size = 3,
  elections: { leaseDriftPpm?: number; checkQuorum?: boolean } = {},
) {
  const served: Ready['reads'][number][] = [];
  const onReady = (_node: TestNode, ready: Ready): void => void served.push(...ready.reads);
  const network = new TestNetwork({ size, seed: 1, onReady, elections });
  const leader = network.runUntilElected();
  network.deliverUntilIdle();
  const openedNs = network.nowNs;
  network.step(leader.id, leaseRead(1));
  network.deliverUntilIdle();
  expect(served).toMatchObject([{ id: 1 }]);
  const followers = [...network.nodes.keys()].filter((id) => id !== leader.id);
  return { network, leader, followers, served, openedNs };
}

test('a lease read is served immediately and carries the expiry time of the lease (thesis §6.4.1)', () => {
  const { network, leader, openedNs, served } = makeLeaseFixture();
  expect(served[0], 'the first read found no lease').not.toHaveProperty('leaseEndNs');
  const { reads, messages, commitIndex } = network.step(leader.id, leaseRead(2));
  const leaseEndNs = openedNs + ELECTION_TIMEOUT_RANGE_NS.minNs;
  expect(reads).toEqual([{ id: 2, readIndex: commitIndex, leaseEndNs }]);
  expect(messages).toEqual([]);
});

test('a lease starts when the heartbeat round is sent, not when it is acknowledged (thesis §6.4.1)', () => {
  const { network, leader, openedNs } = makeLeaseFixture();
  network.nowNs = openedNs + ELECTION_TIMEOUT_RANGE_NS.minNs / 2;
  network.step(leader.id, read(2));
  network.deliverAll();
  network.nowNs += ELECTION_TIMEOUT_RANGE_NS.minNs / 4;
  network.deliverAll();
  const { reads } = network.step(leader.id, leaseRead(3));
  expect(reads[0]?.leaseEndNs).toBe(openedNs + 1.5 * ELECTION_TIMEOUT_RANGE_NS.minNs);
});

test('a lease is shortened by the worst-case drift of a slow leader clock and fast voter clocks (thesis §6.4.1)', () => {
  const end = (clockDriftPpm: number): number =>
    PAPER_RULES.leaseEndNs({
      sentNs: 1000,
      patienceNs: 1e9,
      electionTimeoutNsMin: 1e9,
      clockDriftPpm,
    });
  expect(end(0)).toBe(1000 + 1e9);
  for (const ppm of [1, 500, 10_000, 300_000]) {
    const slowest = (end(ppm) - 1000) / (1 - ppm / 1e6);
    const patience = 1e9 / (1 + ppm / 1e6);
    expect(slowest, `${ppm} ppm`).toBeLessThanOrEqual(patience);
    expect(slowest).toBeGreaterThan(patience - 10);
  }
  const { network, leader, openedNs } = makeLeaseFixture(3, { leaseDriftPpm: 100_000 });
  const { reads } = network.step(leader.id, leaseRead(2));
  expect(reads[0]?.leaseEndNs).toBe(
    openedNs + Math.floor((ELECTION_TIMEOUT_RANGE_NS.minNs * 0.9) / 1.1),
  );
});

test('a read after the lease has expired uses a heartbeat round, which renews the lease (thesis §6.4.1)', () => {
  const { network, leader, openedNs, served } = makeLeaseFixture();
  network.nowNs = openedNs + ELECTION_TIMEOUT_RANGE_NS.minNs - 1;
  expect(ids(network.step(leader.id, leaseRead(2)).reads)).toEqual([2]);
  // The followers stay in contact, but acknowledge only older rounds.
  for (const peer of network.nodes.keys()) {
    if (peer === leader.id) continue;
    network.step(leader.id, messageFrom(peer, makeAppendSuccess(leader.ready.term, 1, 0)));
  }
  network.inFlight = [];
  network.nowNs += 1;
  const lapsed = network.step(leader.id, leaseRead(3));
  expect(lapsed).toMatchObject({ role: 'leader', reads: [] });
  network.deliverUntilIdle();
  expect(ids(served)).toEqual([1, 2, 3]);
  expect(ids(network.step(leader.id, leaseRead(4)).reads)).toEqual([4]);
});

test('heartbeats renew a lease that is in use, and an unused lease expires (thesis §6.4.1)', () => {
  const { network, leader, openedNs } = makeLeaseFixture();
  const endAfter = (ns: number, isUsed: boolean): number => {
    let endNs = 0;
    for (let passed = 0; passed < ns; passed += HEARTBEAT_NS) {
      network.advanceClock(HEARTBEAT_NS);
      network.deliverUntilIdle();
      if (!isUsed) continue;
      endNs = network.step(leader.id, leaseRead(passed)).reads[0]?.leaseEndNs ?? 0;
    }
    return endNs;
  };
  const usedEndNs = endAfter(5 * ELECTION_TIMEOUT_RANGE_NS.minNs, true);
  expect(usedEndNs).toBeGreaterThanOrEqual(openedNs + 5.5 * ELECTION_TIMEOUT_RANGE_NS.minNs);
  endAfter(3 * ELECTION_TIMEOUT_RANGE_NS.minNs, false);
  expect(leader.ready.role).toBe('leader');
  expect(network.step(leader.id, leaseRead(900)).reads).toEqual([]);
});

test('a new leader serves no lease read before an entry of its term is committed (§8)', () => {
  const network = new TestNetwork({ size: 3, seed: 1 });
  network.runUntil(
    () => network.leaders.length === 1,
    ({ message }) => message.type !== 'append-entries',
  );
  const leader = defined(network.leaders[0], 'elected');
  const [follower = leader.id] = [...network.nodes.keys()].filter((id) => id !== leader.id);
  const at = leader.ready.term;
  const round = roundOf(network.step(leader.id, { type: 'disconnected', peer: follower }));
  const { reads } = network.step(
    leader.id,
    messageFrom(follower, makeAppendSuccess(at, 0, round)),
    leaseRead(1),
  );
  expect(reads).toEqual([]);
});

test('without CheckQuorum a lease read falls back to a heartbeat round (thesis §6.4.1)', () => {
  const { network, leader, served } = makeLeaseFixture(3, { checkQuorum: false });
  expect(network.step(leader.id, leaseRead(2)).reads).toEqual([]);
  network.deliverUntilIdle();
  expect(ids(served)).toEqual([1, 2]);
});

test('the leader confirms a lease read of a follower without a heartbeat round (thesis §6.4.1)', () => {
  const { network, leader, followers, served } = makeLeaseFixture();
  const [follower = leader.id] = followers;
  const { messages } = network.step(follower, leaseRead(2));
  expect(messages).toMatchObject([{ to: leader.id, message: { type: 'read-index', lease: true } }]);
  network.deliverAll();
  expect(network.inFlight.map(({ message }) => message)).toMatchObject([
    { type: 'read-index-response', lease: true },
  ]);
  network.deliverUntilIdle();
  expect(ids(served)).toEqual([1, 2]);
});

test('a leader gives up its lease when it starts a leadership transfer, even if the transfer fails (thesis §3.10)', () => {
  const { network, leader, followers } = makeLeaseFixture();
  const [target = leader.id] = followers;
  expect(
    network.step(leader.id, { type: 'transfer', id: 9, to: target }, leaseRead(2)).reads,
  ).toEqual([]);
  network.inFlight = [];
  network.nowNs += ELECTION_TIMEOUT_RANGE_NS.minNs / 2;
  network.step(leader.id, read(3));
  network.deliverUntilIdle();
  network.nowNs += ELECTION_TIMEOUT_RANGE_NS.minNs / 2;
  const aborted = network.step(leader.id, { type: 'tick' });
  expect(aborted).toMatchObject({ role: 'leader', transfers: [{ id: 9, type: 'unknown' }] });
  network.step(leader.id, read(4));
  network.deliverUntilIdle();
  // The target may still receive TimeoutNow and be elected immediately.
  expect(network.step(leader.id, leaseRead(5)).reads).toEqual([]);
});

test('a restarted voter rejects votes for as long as a lease may rely on it (thesis §6.4.1)', () => {
  const { network, leader, followers } = makeLeaseFixture();
  const [voter = leader.id, candidate = leader.id] = followers;
  network.flushNodeDisk(voter);
  network.crash(voter);
  network.restart(voter);
  const voteRequest = makeRequestVote(leader.ready.term + 1, 9, 9);
  const early = network.step(voter, messageFrom(candidate, voteRequest));
  expect(early).toMatchObject({ term: leader.ready.term });
  expect(early.messagesAfterSync).toMatchObject([{ message: { granted: false } }]);
  expect(
    ids(network.step(leader.id, leaseRead(2)).reads),
    'the leader still holds its lease',
  ).toEqual([2]);
  network.nowNs += ELECTION_TIMEOUT_RANGE_NS.minNs;
  const late = network.step(voter, messageFrom(candidate, voteRequest));
  expect(late.messagesAfterSync).toMatchObject([{ message: { granted: true } }]);
});
