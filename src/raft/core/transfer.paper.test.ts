import { expect, test } from 'vitest';
import { defined } from '../../lib/assert.ts';
import { makeConfiguration } from './configuration.ts';
import { SingleCoreFixture } from './testing/single-core.ts';
import {
  makeAppendSuccess,
  acknowledgementsFrom,
  makeAppendEntries,
  makeMembershipChangeInput,
  makeProposalInput,
  messageFrom,
  makeRequestVote,
  voteResponse,
} from './testing/messages.ts';
import {
  ELECTION_TIMEOUT_RANGE_NS,
  type InFlightMessage,
  HEARTBEAT_NS,
  TestNetwork,
  type TestNode,
} from './testing/network.ts';
import {
  type RaftCoreInput,
  type Message,
  type NodeId,
  nodeId,
  type Ready,
  toTerm,
} from './types.ts';

const transfer = (to?: NodeId): RaftCoreInput => ({ type: 'transfer', id: 1, to });
const timeoutNow = (at: number): Message => ({ type: 'timeout-now', term: toTerm(at) });
const isTimeoutNow = ({ message }: { readonly message: Message }): boolean =>
  message.type === 'timeout-now';

interface TransferFixture {
  readonly network: TestNetwork;
  readonly leader: TestNode;
  readonly followers: readonly [NodeId, NodeId];
  /** The outcomes of all transfers so far. */
  readonly ends: Ready['transfers'][number][];
}

function makeTransferFixture(size = 3): TransferFixture {
  const ends: Ready['transfers'][number][] = [];
  const onReady = (_node: TestNode, ready: Ready): void => void ends.push(...ready.transfers);
  const network = new TestNetwork({ size, seed: 4, onReady });
  const leader = network.runUntilElected();
  network.runUntil(() => leader.ready.commitIndex === leader.ready.lastIndex);
  const [first, second] = [...network.nodes.keys()].filter((id) => id !== leader.id);
  return {
    network,
    leader,
    followers: [defined(first, 'a follower'), defined(second, 'another')],
    ends,
  };
}

/** Delivers a heartbeat, so that the followers reject ordinary vote requests. */
function deliverHeartbeat(network: TestNetwork): void {
  network.advanceClock(HEARTBEAT_NS);
  network.deliverUntilIdle();
}

test('an up-to-date transfer target is sent TimeoutNow immediately and is elected (thesis §3.10)', () => {
  const { network, leader, followers, ends } = makeTransferFixture();
  const [target] = followers;
  deliverHeartbeat(network);
  const before = leader.ready.term;
  const ready = network.step(leader.id, transfer(target));
  expect(ready).toMatchObject({ role: 'leader', transferee: target });
  expect(ready.messages.filter(isTimeoutNow)).toEqual([
    { to: target, message: timeoutNow(before) },
  ]);
  network.deliverUntilIdle();
  expect(network.node(target).ready).toMatchObject({ role: 'leader', term: before + 1 });
  expect(leader.ready).toMatchObject({ role: 'follower', leader: target, transferee: undefined });
  expect(ends).toEqual([{ id: 1, type: 'done', leader: target }]);
});

test('a transfer election skips PreVote and gets votes from nodes in contact with the leader (thesis §3.10)', () => {
  const { network, leader, followers } = makeTransferFixture();
  const [target, voter] = followers;
  deliverHeartbeat(network);
  network.step(leader.id, transfer(target));
  network.deliverAll(isTimeoutNow);
  const { ready } = network.node(target);
  expect(ready).toMatchObject({ role: 'candidate', term: leader.ready.term + 1 });
  const requests = ready.messagesAfterSync.map(({ message }) => message);
  expect(requests).toMatchObject([
    { type: 'request-vote', preVote: false, transfer: true },
    { type: 'request-vote', preVote: false, transfer: true },
  ]);
  const [request] = requests;
  const ordinary = { ...makeRequestVote(ready.term, 9, 9) };
  expect(network.step(voter, messageFrom(target, ordinary)).term, 'a disturbance').toBe(
    ready.term - 1,
  );
  const granted = network.step(voter, messageFrom(target, defined(request, 'asked')));
  expect(granted.messagesAfterSync).toEqual([
    { to: target, message: voteResponse(ready.term, true) },
  ]);
});

test('the transfer flag does not help a pre-vote or a candidate with an outdated log (§5.4.1)', () => {
  const { network, leader, followers } = makeTransferFixture();
  const [target, voter] = followers;
  deliverHeartbeat(network);
  const at = leader.ready.term + 1;
  const preVote = { ...makeRequestVote(at, 9, 9, true), transfer: true } as const;
  expect(network.step(voter, messageFrom(target, preVote)).messages).toEqual([]);
  const behind = { ...makeRequestVote(at, 0, 0), transfer: true } as const;
  const { messagesAfterSync } = network.step(voter, messageFrom(target, behind));
  expect(messagesAfterSync).toEqual([{ to: target, message: voteResponse(at, false) }]);
});

test('a leader catches up a lagging transfer target first and rejects proposals in the meantime', () => {
  const { network, leader, followers, ends } = makeTransferFixture();
  const [target, other] = followers;
  network.step(leader.id, makeProposalInput(5));
  network.deliverUntilIdle(({ to }) => to !== target);
  const began = network.step(leader.id, transfer(target), makeProposalInput(6));
  expect(began).toMatchObject({ refused: [6], accepted: [], transferee: target });
  expect(
    began.messages.filter(isTimeoutNow),
    'TimeoutNow waits for the target to catch up',
  ).toEqual([]);
  network.runUntil(
    () => ends.length > 0,
    ({ from: sender, to }) => sender !== other || to !== target,
  );
  expect(ends).toEqual([{ id: 1, type: 'done', leader: target }]);
  expect(network.node(target).disk.entries.map(({ data }) => data[0])).toContain(5);
  expect(network.step(target, makeProposalInput(7)).accepted).toHaveLength(1);
});

test('a transfer fails if the target does not catch up in time, and the leader resumes', () => {
  const { network, leader, followers, ends } = makeTransferFixture();
  const [target] = followers;
  const isAway = ({ to }: InFlightMessage): boolean => to !== target;
  network.step(leader.id, makeProposalInput(5));
  network.deliverUntilIdle(isAway);
  const { ready } = leader;
  const { deadlineNs } = network.step(leader.id, transfer(target));
  expect(deadlineNs).toBeLessThanOrEqual(network.nowNs + ELECTION_TIMEOUT_RANGE_NS.minNs);
  network.runUntil(() => ends.length > 0, isAway);
  expect(ends).toMatchObject([{ id: 1, type: 'refused' }]);
  expect(leader.ready).toMatchObject({ role: 'leader', term: ready.term, transferee: undefined });
  expect(network.step(leader.id, makeProposalInput(6)).accepted).toHaveLength(1);
});

test('a transfer has an unknown outcome if TimeoutNow is lost, and the leader resumes', () => {
  const { network, leader, followers, ends } = makeTransferFixture();
  const [target] = followers;
  network.step(leader.id, transfer(target));
  network.runUntil(
    () => ends.length > 0,
    (flight) => !isTimeoutNow(flight),
  );
  expect(ends).toMatchObject([{ id: 1, type: 'unknown' }]);
  expect(leader.ready).toMatchObject({ role: 'leader', transferee: undefined });
  expect(network.step(leader.id, makeProposalInput(6)).accepted).toHaveLength(1);
});

test('a node ignores TimeoutNow from an older term or from a node that is not its leader (thesis §3.10)', () => {
  const { network, leader, followers } = makeTransferFixture();
  const [target, other] = followers;
  const at = leader.ready.term;
  expect(network.step(target, messageFrom(other, timeoutNow(at)))).toMatchObject({
    role: 'follower',
  });
  expect(network.step(target, messageFrom(leader.id, timeoutNow(at - 1))).term).toBe(at);
  network.step(target, messageFrom(other, makeAppendEntries(at + 1, [1, 1], {})));
  expect(network.step(target, messageFrom(leader.id, timeoutNow(at)))).toMatchObject({
    role: 'follower',
    term: at + 1,
  });
});

test('a transfer to the leader itself succeeds; one to a non-voter, on a follower or during another fails', () => {
  const { network, leader, followers, ends } = makeTransferFixture();
  const [target, other] = followers;
  network.step(leader.id, transfer(leader.id));
  expect(ends).toEqual([{ id: 1, type: 'done', leader: leader.id }]);
  network.step(leader.id, transfer(nodeId('n9')));
  network.step(target, transfer(other));
  expect(ends.slice(1)).toEqual([
    { id: 1, type: 'refused', why: 'n9 is not a voter' },
    { id: 1, type: 'refused', why: 'this node is not the leader' },
  ]);
  expect(leader.ready.transferee).toBeUndefined();
  network.step(leader.id, transfer(target), { ...transfer(other), id: 2 } as RaftCoreInput);
  expect(ends.slice(3)).toMatchObject([{ id: 2, type: 'refused' }]);
  expect(leader.ready.transferee).toBe(target);
});

test('a transfer without a target picks the most up-to-date voter', () => {
  const { network, leader, followers, ends } = makeTransferFixture();
  const [behind, ahead] = followers;
  network.step(leader.id, makeProposalInput(5));
  network.deliverUntilIdle(({ to }) => to !== behind);
  network.step(leader.id, transfer());
  expect(leader.ready.transferee).toBe(ahead);
  network.deliverUntilIdle();
  expect(ends).toEqual([{ id: 1, type: 'done', leader: ahead }]);
});

test('a transfer fails if a different node is elected', () => {
  const { network, leader, followers, ends } = makeTransferFixture();
  const [target, other] = followers;
  network.step(leader.id, transfer(target));
  network.step(leader.id, messageFrom(other, makeAppendEntries(leader.ready.term + 1, [1, 1], {})));
  expect(ends).toEqual([{ id: 1, type: 'refused', why: `${other} was elected` }]);
});

test('a transfer fails if the leader loses its quorum (thesis §3.10, §6.2)', () => {
  const core = new SingleCoreFixture();
  core.winElection();
  core.advanceClock(ELECTION_TIMEOUT_RANGE_NS.minNs / 2);
  core.step(transfer(nodeId('n2')));
  expect(core.advanceClock(ELECTION_TIMEOUT_RANGE_NS.minNs / 2)).toMatchObject({
    role: 'follower',
    transfers: [],
  });
  expect(core.advanceClock(ELECTION_TIMEOUT_RANGE_NS.minNs / 2).transfers).toEqual([
    { id: 1, type: 'refused', why: 'this node is no longer the leader' },
  ]);
});

test('a transfer without a target fails if no other voter was seen within an election timeout (thesis §3.10)', () => {
  const refused = [{ id: 1, type: 'refused', why: 'no other voter is responding to the leader' }];
  const core = new SingleCoreFixture({}, { checkQuorum: false });
  core.winElection();
  core.nowNs += ELECTION_TIMEOUT_RANGE_NS.minNs;
  expect(core.step(transfer()).transfers).toEqual(refused);
  const alone = new SingleCoreFixture({ configuration: makeConfiguration([nodeId('n1')]) });
  expect(alone.advanceClock(ELECTION_TIMEOUT_RANGE_NS.maxNs).role).toBe('leader');
  expect(alone.step(transfer()).transfers).toEqual(refused);
});

test('a transfer fails if its target is removed from the cluster (§6)', () => {
  const core = new SingleCoreFixture();
  core.winElection();
  core.step(messageFrom('n2', makeAppendSuccess(1, 1)));
  core.step(transfer(nodeId('n3')), makeMembershipChangeInput(2, 'n1', 'n2'));
  expect(core.ready).toMatchObject({ transferee: 'n3', transfers: [] });
  core.step(...acknowledgementsFrom(core, 1, 'n2'));
  core.markWritesDurable();
  core.step(messageFrom('n2', makeAppendSuccess(1, 2)));
  expect(core.ready.transfers).toEqual([
    { id: 1, type: 'refused', why: 'n3 is no longer a voter' },
  ]);
});
