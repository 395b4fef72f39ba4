import { expect, test } from 'vitest';
import { makeRandom } from '../../lib/prng.ts';
import {
  makeAppendSuccess,
  makeAppendEntries,
  makeProposalInput,
  messageFrom,
} from './testing/messages.ts';
import {
  type InFlightMessage,
  HEARTBEAT_NS,
  logOf,
  TestNetwork,
  type TestNode,
} from './testing/network.ts';
import { type RaftCoreInput, logIndex, type NodeId, toTerm } from './types.ts';

function others(network: TestNetwork, leader: TestNode): NodeId[] {
  return [...network.nodes.keys()].filter((id) => id !== leader.id);
}

test('a leader never overwrites or deletes entries of its own log (Leader Append-Only, §5.3)', () => {
  const network = new TestNetwork({ size: 3, seed: 1, logs: { n1: logOf(1, 1), n2: logOf(1) } });
  const leader = network.runUntilElected();
  network.deliverUntilIdle();
  const before = network.logOf(leader.id);
  const [peer = leader.id] = others(network, leader);
  const at = leader.ready.term;
  const foreign = logOf(at, at, at);
  const ready = network.step(
    leader.id,
    messageFrom(peer, makeAppendEntries(at, [0, 0], { entries: foreign })),
  );
  expect(ready).toMatchObject({ role: 'leader', entries: [], messages: [] });
  expect(network.logOf(leader.id)).toEqual(before);
});

test('a follower appends only entries that are not yet in its log (Figure 2, AppendEntries 4)', () => {
  const network = new TestNetwork({ size: 3, seed: 1, logs: { n1: logOf(1, 1, 1) } });
  const entries = logOf(1, 1, 1, 2, 2).slice(1);
  const ready = network.step('n1', messageFrom('n2', makeAppendEntries(2, [1, 1], { entries })));
  expect(ready.entries.map((entry) => entry.index)).toEqual([4, 5]);
});

test('a duplicate AppendEntries writes nothing and gets the same response (§5.5)', () => {
  const network = new TestNetwork({ size: 3, seed: 1 });
  const message = messageFrom(
    'n2',
    makeAppendEntries(1, [0, 0], { entries: logOf(1, 1), leaderCommit: logIndex(1) }),
  );
  network.step('n1', message);
  network.flushNodeDisk('n1');
  expect(network.inFlight).toHaveLength(1);
  const again = network.step('n1', message);
  expect(again).toMatchObject({ entries: [], hardState: undefined, committed: [] });
  expect(again.messages.map((envelope) => envelope.message)).toEqual(
    network.inFlight.slice(0, 1).map((flight) => flight.message),
  );
});

test('an append that would leave a gap is rejected until the gap is filled (§5.3)', () => {
  const network = new TestNetwork({ size: 3, seed: 1 });
  const later = messageFrom(
    'n2',
    makeAppendEntries(1, [2, 1], { entries: logOf(1, 1, 1).slice(2) }),
  );
  const refused = network.step('n1', later);
  expect(refused.messages).toMatchObject([{ message: { result: { success: false } } }]);
  expect(refused.lastIndex).toBe(0);
  network.step('n1', messageFrom('n2', makeAppendEntries(1, [0, 0], { entries: logOf(1, 1) })));
  expect(network.step('n1', later).lastIndex).toBe(3);
});

test('entries that are overwritten within the same step are not written to disk (§5.3)', () => {
  const network = new TestNetwork({ size: 3, seed: 1, logs: { n1: logOf(1, 1) } });
  const ready = network.step(
    'n1',
    messageFrom('n2', makeAppendEntries(2, [2, 1], { entries: logOf(1, 1, 2, 2).slice(2) })),
    messageFrom('n3', makeAppendEntries(3, [2, 1], { entries: logOf(1, 1, 3).slice(2) })),
  );
  expect(ready.entries.map((entry) => [entry.index, entry.term])).toEqual([[3, 3]]);
  network.flushNodeDisk('n1');
  expect(network.node('n1').disk.entries.map((entry) => entry.term)).toEqual([1, 1, 3]);
  expect(network.inFlight.at(-1)?.message).toMatchObject({ term: 3, result: { matchIndex: 3 } });
});

test('a leader retries until every follower has every entry, also after it is committed (§5.3, §5.5)', () => {
  const network = new TestNetwork({ size: 3, seed: 1 });
  const leader = network.runUntilElected();
  const [lossy = leader.id, crashed = leader.id] = others(network, leader);
  network.deliverUntilIdle();
  network.crash(crashed);
  network.step(leader.id, makeProposalInput(1), makeProposalInput(2));
  const random = makeRandom('loss');
  const oneOfThree = ({ to }: InFlightMessage): boolean =>
    to === leader.id || random.float() < 0.33;
  network.runUntil(() => leader.applied.length === 3, oneOfThree);
  network.restart(crashed);
  network.runUntil(
    () => [lossy, crashed].every((id) => network.node(id).applied.length === 3),
    oneOfThree,
  );
  expect(network.node(crashed).disk.entries).toEqual(leader.disk.entries);
});

test('a delayed leaderCommit does not lower the commit index (Figure 2)', () => {
  const network = new TestNetwork({ size: 3, seed: 1 });
  const entries = logOf(1, 1, 1);
  const first = makeAppendEntries(1, [0, 0], { entries, leaderCommit: logIndex(3) });
  expect(network.step('n1', messageFrom('n2', first)).committed).toHaveLength(3);
  const late = makeAppendEntries(1, [0, 0], { entries, leaderCommit: logIndex(1) });
  expect(network.step('n1', messageFrom('n2', late))).toMatchObject({
    commitIndex: 3,
    committed: [],
  });
});

test('a follower applies stored entries only after the leader reports them committed (§5.3)', () => {
  const network = new TestNetwork({ size: 3, seed: 1 });
  network.step('n1', messageFrom('n2', makeAppendEntries(1, [0, 0], { entries: logOf(1, 1, 1) })));
  network.flushNodeDisk('n1');
  expect(network.node('n1').applied).toEqual([]);
  network.step(
    'n1',
    messageFrom('n2', makeAppendEntries(1, [3, 1], { leaderCommit: logIndex(2) })),
  );
  expect(network.node('n1').applied.map((entry) => entry.index)).toEqual([1, 2]);
});

test('commitIndex is volatile: a restarted server applies its log again, in order (Figure 2)', () => {
  const network = new TestNetwork({ size: 3, seed: 1 });
  const leader = network.runUntilElected();
  network.step(leader.id, makeProposalInput(1), makeProposalInput(2));
  network.deliverUntilIdle();
  const [follower = leader.id] = others(network, leader);
  network.runUntil(() => network.node(follower).applied.length === 3);
  network.crash(follower);
  network.restart(follower);
  expect(network.node(follower).ready.commitIndex).toBe(0);
  network.runUntil(() => network.node(follower).applied.length === 3);
  expect(network.node(follower).applied.map((entry) => entry.index)).toEqual([1, 2, 3]);
});

test('a restarted node acknowledges only the entries that survived on disk (§5.3)', () => {
  const network = new TestNetwork({ size: 3, seed: 1 });
  network.step('n1', messageFrom('n2', makeAppendEntries(1, [0, 0], { entries: logOf(1) })));
  network.flushNodeDisk('n1');
  network.step(
    'n1',
    messageFrom('n2', makeAppendEntries(1, [1, 1], { entries: logOf(1, 1).slice(1) })),
  );
  network.crash('n1');
  network.restart('n1');
  const lost = network.step('n1', messageFrom('n2', makeAppendEntries(1, [2, 1], {})));
  expect(lost.messages).toMatchObject([
    { message: { result: { success: false, prevIndex: 2, hint: { index: 1, term: 1 } } } },
  ]);
  const survived = network.step('n1', messageFrom('n2', makeAppendEntries(1, [1, 1], {})));
  expect(survived.messages).toMatchObject([{ message: { result: { matchIndex: 1 } } }]);
});

test('acknowledgements of an older term commit nothing (§5.1, §5.3)', () => {
  const hardStates = { n1: { term: toTerm(4), votedFor: undefined } };
  const network = new TestNetwork({ size: 3, seed: 1, hardStates });
  network.runUntil(
    () => network.node('n1').ready.role === 'leader',
    ({ to, message }) => to === 'n1' || message.type === 'request-vote',
  );
  const leader = network.node('n1');
  network.flushNodeDisk('n1');
  const at = leader.ready.term;
  network.step('n1', messageFrom('n2', makeAppendSuccess(at - 1, 1)));
  expect(leader.ready.commitIndex).toBe(0);
  network.step('n1', messageFrom('n2', makeAppendSuccess(at, 1)));
  expect(leader.ready.commitIndex).toBe(1);
});

test('an acknowledgement beyond the end of the leader log is clamped to the last index (§5.3)', () => {
  const network = new TestNetwork({ size: 3, seed: 1 });
  const leader = network.runUntilElected();
  const [peer = leader.id] = others(network, leader);
  network.step(leader.id, makeProposalInput(1));
  const ready = network.step(
    leader.id,
    messageFrom(peer, makeAppendSuccess(leader.ready.term, 99)),
  );
  expect(ready, 'the leader has not synced the entry yet').toMatchObject({
    commitIndex: 1,
    lastIndex: 2,
  });
  network.flushNodeDisk(leader.id);
  expect(leader.ready.commitIndex).toBe(2);
});

test('a write in a two-node cluster commits only after both nodes have synced it (§5.3)', () => {
  const network = new TestNetwork({ size: 2, seed: 1 });
  const leader = network.runUntilElected();
  const [follower = leader.id] = others(network, leader);
  network.step(leader.id, makeProposalInput(1));
  network.flushNodeDisk(leader.id);
  network.deliverAll();
  network.deliverAll();
  expect(leader.applied).toHaveLength(1);
  network.flushNodeDisk(follower);
  network.deliverAll();
  expect(leader.applied).toHaveLength(2);
});

test('a stale rejection does not undo later acknowledgements (§5.3, §5.5)', () => {
  // With one entry per append, every append is full and is therefore pipelined.
  const network = new TestNetwork({ size: 3, seed: 1, pipeline: { maxEntriesPerAppend: 1 } });
  const leader = network.runUntilElected();
  network.deliverUntilIdle();
  const [peer = leader.id, other = leader.id] = others(network, leader);
  network.crash(other);
  network.step(leader.id, makeProposalInput(1));
  const first = network.inFlight;
  network.inFlight = [];
  network.step(leader.id, makeProposalInput(2));
  network.deliverAll();
  const refusals = network.inFlight;
  expect(refusals).toMatchObject([{ from: peer, message: { result: { success: false } } }]);
  network.inFlight = [...first];
  network.deliverUntilIdle();
  network.advanceClock(HEARTBEAT_NS);
  network.deliverUntilIdle();
  const applied = leader.applied.length;
  for (const refusal of [...refusals, ...refusals]) network.deliver(refusal);
  network.deliverUntilIdle();
  network.step(leader.id, makeProposalInput(3));
  network.deliverUntilIdle();
  expect(leader.applied).toHaveLength(applied + 1);
});

test('while an append is in flight, the leader waits for a full batch or for the response (RFC 896)', () => {
  const network = new TestNetwork({ size: 3, seed: 1, pipeline: { maxEntriesPerAppend: 4 } });
  const leader = network.runUntilElected();
  network.deliverUntilIdle();
  const [peer = leader.id] = others(network, leader);
  /** Returns the entry count of each append sent to one follower. */
  const sent = (...inputs: readonly RaftCoreInput[]): number[] => {
    const { messages } = network.step(leader.id, ...inputs);
    return messages.flatMap(({ to, message }) =>
      to === peer && message.type === 'append-entries' ? message.entries.length : [],
    );
  };
  expect(sent(makeProposalInput(1)), 'no append is in flight').toEqual([1]);
  expect(sent(makeProposalInput(2), makeProposalInput(3))).toEqual([]);
  expect(
    sent(makeProposalInput(4), makeProposalInput(5), makeProposalInput(6)),
    'one batch is full',
  ).toEqual([4]);
  network.deliverUntilIdle();
  expect(leader.applied.length, 'the remaining entries were sent after the first response').toBe(7);
});

test('entries queued behind a lost append are sent after the next heartbeat (RFC 896, §5.3)', () => {
  const network = new TestNetwork({ size: 3, seed: 1 });
  const leader = network.runUntilElected();
  network.deliverUntilIdle();
  network.step(leader.id, makeProposalInput(1));
  network.inFlight = [];
  network.step(leader.id, makeProposalInput(2));
  expect(network.inFlight, 'the entry waits for the in-flight append').toEqual([]);
  network.runUntil(() => leader.applied.length === 3);
});

test('a follower does not respond to an append whose previous entry contradicts a committed entry (§5.4.3)', () => {
  const network = new TestNetwork({ size: 3, seed: 1 });
  const entries = logOf(1, 1);
  network.step(
    'n1',
    messageFrom('n2', makeAppendEntries(1, [0, 0], { entries, leaderCommit: logIndex(2) })),
  );
  for (const prev of [
    [2, 2],
    [1, 3],
  ] as [number, number][]) {
    const ready = network.step('n1', messageFrom('n3', makeAppendEntries(3, prev, {})));
    // A response would cause an endless retry loop.
    expect(ready).toMatchObject({ messages: [], commitIndex: 2 });
    expect(ready.rejected).toHaveLength(1);
  }
});
