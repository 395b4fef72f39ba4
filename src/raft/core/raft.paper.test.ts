import { makeConfiguration } from './configuration.ts';
import { expect, test } from 'vitest';
import { makeRandom } from '../../lib/prng.ts';
import { PAPER_RULES, isUpToDate } from './rules.ts';
import { ELECTION_TIMEOUT_RANGE_NS, HEARTBEAT_NS, logOf, TestNetwork } from './testing/network.ts';
import {
  makeAppendEntries,
  makeProposalInput,
  messageFrom,
  makeRequestVote,
} from './testing/messages.ts';
import { logIndex, type Message, nodeId, toTerm } from './types.ts';

const n1 = nodeId('n1');
const n2 = nodeId('n2');
const n3 = nodeId('n3');

test('a leader becomes a follower when it receives AppendEntries with a higher term (§5.1)', () => {
  const network = new TestNetwork({ size: 3, seed: 1 });
  const leader = network.runUntilElected();
  const other = [n1, n2, n3].find((id) => id !== leader.id) ?? n1;
  const after = network.step(leader.id, messageFrom(other, makeAppendEntries(9, [0, 0], {})));
  expect(after).toMatchObject({ role: 'follower', term: 9, leader: other });
});

test('a node accepts messages from a non-member, which may know a newer configuration (§6)', () => {
  const network = new TestNetwork({ size: 3, seed: 1 });
  const leader = network.runUntilElected();
  const ready = network.step(leader.id, messageFrom('n9', makeAppendEntries(9, [0, 0], {})));
  expect(ready).toMatchObject({ role: 'follower', term: 9, leader: 'n9' });
});

test('a request from an older term gets a response with the current term (§5.1)', () => {
  const network = new TestNetwork({
    size: 3,
    seed: 1,
    hardStates: { n1: { term: toTerm(5), votedFor: undefined } },
  });
  const toAppend = network.step('n1', messageFrom('n2', makeAppendEntries(3, [0, 0], {})));
  expect(toAppend.messages).toEqual([
    { to: n2, message: expect.objectContaining({ type: 'append-response', term: 5 }) },
  ]);
  const toVote = network.step('n1', messageFrom('n2', makeRequestVote(4, 0, 0)));
  expect(toVote.messagesAfterSync).toEqual([
    { to: n2, message: expect.objectContaining({ granted: false, term: 5 }) },
  ]);
});

test('a follower without a leader starts PreVote after a random election timeout (§5.2)', () => {
  const waits = new Set<number>();
  for (let seed = 1; seed <= 30; seed++) {
    const network = new TestNetwork({ size: 3, seed });
    const { deadlineNs } = network.step('n1');
    expect(deadlineNs).toBeGreaterThanOrEqual(ELECTION_TIMEOUT_RANGE_NS.minNs);
    expect(deadlineNs).toBeLessThanOrEqual(ELECTION_TIMEOUT_RANGE_NS.maxNs);
    waits.add(deadlineNs);
    network.nowNs = deadlineNs;
    const before = network.step('n1', { type: 'tick' });
    expect(before).toMatchObject({ role: 'pre-candidate', term: 0 });
    expect(before.hardState, 'PreVote does not increment the term').toBeUndefined();
    expect(before.deadlineNs - network.nowNs, 'the next timeout is drawn again').not.toBe(
      deadlineNs,
    );
  }
  expect(waits.size).toBeGreaterThan(25);
});

test('a node grants one vote per term, first come first served, even across a restart (§5.2)', () => {
  const network = new TestNetwork({ size: 3, seed: 1 });
  const first = network.step('n1', messageFrom('n2', makeRequestVote(1, 0, 0)));
  expect(first.hardState).toEqual({ term: 1, votedFor: n2 });
  expect(first.messages, 'the vote is sent only after it is durable').toEqual([]);
  expect(first.messagesAfterSync).toMatchObject([{ to: n2, message: { granted: true } }]);
  network.flushNodeDisk('n1');
  network.crash('n1');
  network.restart('n1');
  network.nowNs += ELECTION_TIMEOUT_RANGE_NS.minNs;
  const second = network.step('n1', messageFrom('n3', makeRequestVote(1, 0, 0)));
  expect(second.messagesAfterSync).toMatchObject([{ to: n3, message: { granted: false } }]);
  const again = network.step('n1', messageFrom('n2', makeRequestVote(1, 0, 0)));
  expect(again.messagesAfterSync).toMatchObject([{ to: n2, message: { granted: true } }]);
});

test('a vote lost in a crash before fsync was never sent, so the node may vote again (§5.2)', () => {
  const network = new TestNetwork({ size: 3, seed: 1 });
  network.step('n1', messageFrom('n2', makeRequestVote(1, 0, 0)));
  network.crash('n1');
  network.restart('n1');
  expect(network.inFlight).toEqual([]);
  network.nowNs += ELECTION_TIMEOUT_RANGE_NS.minNs;
  const other = network.step('n1', messageFrom('n3', makeRequestVote(1, 0, 0)));
  expect(other.messagesAfterSync).toMatchObject([{ to: n3, message: { granted: true } }]);
});

test('a node votes only for a candidate whose log is at least as up to date as its own (§5.4.1)', () => {
  const at = (t: number, i: number) => ({ term: toTerm(t), index: logIndex(i) });
  expect(isUpToDate(at(2, 1), at(1, 9))).toBe(true);
  expect(isUpToDate(at(1, 9), at(2, 1))).toBe(false);
  expect(isUpToDate(at(2, 3), at(2, 3))).toBe(true);
  expect(isUpToDate(at(2, 2), at(2, 3))).toBe(false);
  const network = new TestNetwork({ size: 3, seed: 1, logs: { n1: logOf(1, 1, 2) } });
  const behind = network.step('n1', messageFrom('n2', makeRequestVote(3, 2, 2)));
  expect(behind.messagesAfterSync).toMatchObject([{ message: { granted: false } }]);
  const equal = network.step('n1', messageFrom('n3', makeRequestVote(3, 2, 3)));
  expect(equal.messagesAfterSync).toMatchObject([{ message: { granted: true } }]);
});

test('granting a pre-vote does not change the term, the vote or the election timer (thesis §9.6)', () => {
  const network = new TestNetwork({ size: 3, seed: 1 });
  const before = network.step('n1');
  const ready = network.step('n1', messageFrom('n2', makeRequestVote(1, 0, 0, true)));
  expect(ready.messages).toMatchObject([{ to: n2, message: { granted: true, preVote: true } }]);
  expect(ready.hardState).toBeUndefined();
  expect(ready).toMatchObject({ role: 'follower', term: 0, deadlineNs: before.deadlineNs });
});

test('a node rejects votes within the minimum election timeout of its last leader contact (§6)', () => {
  const network = new TestNetwork({ size: 3, seed: 1 });
  network.step('n1', messageFrom('n2', makeAppendEntries(1, [0, 0], {})));
  network.nowNs += ELECTION_TIMEOUT_RANGE_NS.minNs - 1;
  for (const preVote of [true, false]) {
    const refused = network.step('n1', messageFrom('n3', makeRequestVote(7, 9, 9, preVote)));
    expect(refused.messagesAfterSync).toMatchObject([{ message: { granted: false, term: 1 } }]);
    expect(refused.term).toBe(1);
  }
  network.nowNs += 1;
  const granted = network.step('n1', messageFrom('n3', makeRequestVote(7, 9, 9)));
  expect(granted.messagesAfterSync).toMatchObject([{ message: { granted: true, term: 7 } }]);
});

test('a new leader commits a no-op entry and sends heartbeats (§5.2, §8)', () => {
  const network = new TestNetwork({ size: 3, seed: 4 });
  const leader = network.runUntilElected();
  expect(leader.applied).toMatchObject([{ kind: 'noop', index: 1, term: leader.ready.term }]);
  network.advanceClock(HEARTBEAT_NS);
  const beats = network.inFlight.filter(({ message }) => message.type === 'append-entries');
  expect(beats.map(({ to }) => to).toSorted()).toEqual(
    [n1, n2, n3].filter((id) => id !== leader.id),
  );
});

test('an entry is committed when a majority has it on disk, the leader included (§5.3)', () => {
  const network = new TestNetwork({ size: 3, seed: 1 });
  const leader = network.runUntilElected();
  const ready = network.step(leader.id, makeProposalInput(7));
  expect(ready.accepted).toEqual([{ id: 7, index: 2, term: leader.ready.term }]);
  // Both followers receive the entry, but no node has synced it yet.
  for (const flight of network.inFlight) network.deliver(flight);
  expect(network.inFlight, 'followers acknowledge only durable entries').toEqual([]);
  const [follower] = [...network.nodes.values()].filter((node) => node !== leader);
  network.flushNodeDisk(follower?.id ?? '');
  for (const flight of network.inFlight) network.deliver(flight);
  expect(leader.applied, 'one follower is not a majority').toHaveLength(1);
  network.flushNodeDisk(leader.id);
  expect(leader.applied).toHaveLength(2);
});

test('two followers can commit an entry before the leader has synced it (thesis §10.2.1)', () => {
  const network = new TestNetwork({ size: 3, seed: 1 });
  const leader = network.runUntilElected();
  network.step(leader.id, makeProposalInput(1));
  for (const flight of network.inFlight) network.deliver(flight);
  for (const node of network.nodes.values()) if (node !== leader) network.flushNodeDisk(node.id);
  for (const flight of network.inFlight) network.deliver(flight);
  expect(leader.writes).not.toEqual([]);
  expect(leader.applied).toHaveLength(2);
});

test('a follower rejects an append that does not match its log and returns a conflict hint (§5.3)', () => {
  const network = new TestNetwork({ size: 3, seed: 1, logs: { n1: logOf(1, 1, 2, 2, 2) } });
  const short = network.step('n1', messageFrom('n2', makeAppendEntries(5, [9, 4], {})));
  expect(short.messages).toMatchObject([
    { message: { result: { success: false, prevIndex: 9, hint: { index: 5, term: 2 } } } },
  ]);
  const conflict = network.step('n1', messageFrom('n2', makeAppendEntries(5, [4, 1], {})));
  expect(conflict.messages, 'the hint skips a whole term').toMatchObject([
    { message: { result: { success: false, hint: { index: 2, term: 1 } } } },
  ]);
});

test('the follower logs of Figure 7 converge to the log of the leader (§5.3)', () => {
  const leaderLog = logOf(1, 1, 1, 4, 4, 5, 5, 6, 6, 6);
  const followers = {
    a: logOf(1, 1, 1, 4, 4, 5, 5, 6, 6),
    b: logOf(1, 1, 1, 4),
    c: logOf(1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6),
    d: logOf(1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7),
    e: logOf(1, 1, 1, 4, 4, 4, 4),
    f: logOf(1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3),
  };
  for (const [name, log] of Object.entries(followers)) {
    const network = new TestNetwork({
      size: 3,
      seed: name,
      logs: { n1: leaderLog, n2: log, n3: leaderLog },
      hardStates: { n1: { term: toTerm(7), votedFor: undefined } },
    });
    network.nowNs += ELECTION_TIMEOUT_RANGE_NS.maxNs;
    network.step('n1', { type: 'tick' });
    network.runUntil(
      () => network.node('n2').applied.length === 11,
      ({ message }) => message.type !== 'request-vote' || message.term >= 8,
    );
    expect(network.node('n2').disk.entries, name).toEqual(network.node('n1').disk.entries);
    expect(network.node('n1').ready.role, name).toBe('leader');
  }
});

test('a delayed, shorter AppendEntries does not truncate later entries (§5.3)', () => {
  const network = new TestNetwork({ size: 3, seed: 1 });
  const entries = logOf(1, 1, 1);
  network.step('n1', messageFrom('n2', makeAppendEntries(1, [0, 0], { entries })));
  network.flushNodeDisk('n1');
  const late = network.step(
    'n1',
    messageFrom('n2', makeAppendEntries(1, [0, 0], { entries: entries.slice(0, 1) })),
  );
  expect(late.entries).toEqual([]);
  expect(late.lastIndex).toBe(3);
});

test('a follower resets its verified log prefix when the same leader returns in a newer term (§5.3)', () => {
  const network = new TestNetwork({ size: 3, seed: 1 });
  const entries = logOf(1, 1, 1);
  network.step('n1', messageFrom('n2', makeAppendEntries(1, [0, 0], { entries, round: 50 })));
  network.flushNodeDisk('n1');
  // n2 crashed before it synced these entries, and is elected again without them.
  const ready = network.step('n1', messageFrom('n2', makeAppendEntries(3, [0, 0], { round: 1 })));
  expect(ready.messages).toMatchObject([
    { message: { round: 1, result: { success: true, matchIndex: 0 } } },
  ]);
});

test('an entry that was overwritten and appended again is durable only after its second write (§5.3)', () => {
  const network = new TestNetwork({ size: 3, seed: 1 });
  const first = logOf(2);
  const twice = logOf(2, 2, 2).slice(1);
  network.step('n1', messageFrom('n2', makeAppendEntries(2, [0, 0], { entries: first })));
  network.flushNodeDisk('n1');
  const { write = 0 } = network.step(
    'n1',
    messageFrom('n2', makeAppendEntries(2, [1, 2], { entries: twice })),
  );
  network.step(
    'n1',
    messageFrom('n3', makeAppendEntries(3, [1, 2], { entries: logOf(2, 3).slice(1) })),
  );
  network.step('n1', messageFrom('n2', makeAppendEntries(4, [1, 2], { entries: twice })));
  const ready = network.step('n1', { type: 'synced', write });
  expect(ready.messages).toMatchObject([{ message: { result: { matchIndex: 1 } } }]);
});

test('followers with slow disks still respond to heartbeats, so the leader stays in office (thesis §6.2)', () => {
  const network = new TestNetwork({ size: 3, seed: 1 });
  const leader = network.runUntilElected();
  network.deliverUntilIdle();
  network.step(leader.id, makeProposalInput(1));
  for (let ns = 0; ns < 3 * ELECTION_TIMEOUT_RANGE_NS.maxNs; ns += HEARTBEAT_NS) {
    network.advanceClock(HEARTBEAT_NS);
    while (network.inFlight[0] !== undefined) network.deliver(network.inFlight[0]);
  }
  expect(leader.ready.role).toBe('leader');
  expect(leader.applied, 'an entry is not committed before it is durable').toHaveLength(1);
  network.deliverUntilIdle();
  expect(leader.applied).toHaveLength(2);
});

test('a follower that lost acknowledged entries catches up again', () => {
  const network = new TestNetwork({ size: 3, seed: 1 });
  const leader = network.runUntilElected();
  network.step(leader.id, ...[1, 2, 3, 4, 5].map((id) => makeProposalInput(id)));
  network.deliverUntilIdle();
  const loser = [n1, n2, n3].find((id) => id !== leader.id) ?? n1;
  network.crash(loser);
  network.node(loser).disk.entries.length = 1;
  network.restart(loser);
  network.runUntil(() => network.node(loser).applied.length === 6);
  expect(network.node(loser).disk.entries).toEqual(leader.disk.entries);
});

test('a conflicting entry truncates the log, including entries that are still being written (§5.3)', () => {
  const network = new TestNetwork({ size: 3, seed: 1, logs: { n1: logOf(1, 1, 1) } });
  const inFlight = logOf(1, 1, 1, 2).slice(3);
  network.step('n1', messageFrom('n2', makeAppendEntries(2, [3, 1], { entries: inFlight })));
  const replacing = logOf(1, 3, 3).slice(1);
  const ready = network.step(
    'n1',
    messageFrom('n3', makeAppendEntries(3, [1, 1], { entries: replacing })),
  );
  expect(ready.entries).toEqual(replacing);
  network.flushNodeDisk('n1');
  expect(network.node('n1').disk.entries.map((entry) => entry.term)).toEqual([1, 3, 3]);
});

test('a follower commits only up to the index at which its log is known to match the leader (§5.3)', () => {
  const network = new TestNetwork({ size: 3, seed: 1, logs: { n1: logOf(1, 1, 1, 1) } });
  const ready = network.step(
    'n1',
    messageFrom('n2', makeAppendEntries(2, [2, 1], { leaderCommit: logIndex(4) })),
  );
  expect(ready.commitIndex).toBe(2);
});

test('a leader never commits an older term by counting replicas (§5.4.2, Fig. 8)', () => {
  // S1 led term 2 and replicated (2, term 2) to S2; S5 led term 3; S1 leads term 4 now.
  const network = new TestNetwork({
    size: 5,
    seed: 8,
    logs: { n1: logOf(1, 2), n2: logOf(1, 2), n3: logOf(1), n4: logOf(1), n5: logOf(1, 3) },
    hardStates: {
      n1: { term: toTerm(3), votedFor: undefined },
      n2: { term: toTerm(3), votedFor: undefined },
      n3: { term: toTerm(3), votedFor: undefined },
      n4: { term: toTerm(3), votedFor: undefined },
      n5: { term: toTerm(3), votedFor: nodeId('n5') },
    },
  });
  network.nowNs += ELECTION_TIMEOUT_RANGE_NS.maxNs;
  network.step('n1', { type: 'tick' });
  const bringsTerm4 = (message: Message) =>
    message.type === 'append-entries' && message.entries.some((entry) => entry.term === 4);
  const leader = network.node('n1');
  // The no-op of term 4 is dropped, so only the entry of term 2 reaches a third server.
  network.deliverUntilIdle(({ to, message }) => to !== nodeId('n5') && !bringsTerm4(message));
  expect(leader.ready.role).toBe('leader');
  network.step('n1', {
    type: 'message',
    from: n3,
    message: {
      type: 'append-response',
      term: toTerm(4),
      round: 0,
      result: { success: true, matchIndex: logIndex(2) },
    },
  });
  expect(leader.ready.commitIndex, 'the entry is on a majority but belongs to term 2').toBe(0);
  network.advanceClock(HEARTBEAT_NS);
  network.runUntil(() => leader.ready.commitIndex > 0);
  expect(leader.ready.commitIndex, 'committed with the entry of term 4').toBe(3);
});

test('leaderCommitIndex returns the majority match index only for an entry of the current term', () => {
  const match: Record<string, number> = { n1: 5, n2: 4, n3: 3, n4: 1, n5: 0 };
  const commit = (currentTerm: number) =>
    PAPER_RULES.leaderCommitIndex({
      configuration: makeConfiguration(Object.keys(match).map((id) => nodeId(id))),
      matchIndex: (voter) => logIndex(match[voter] ?? 0),
      commitIndex: logIndex(1),
      currentTerm: toTerm(currentTerm),
      termAt: () => toTerm(2),
    });
  expect(commit(2)).toBe(3);
  expect(commit(3)).toBe(1);
});

test('a leader steps down after an election timeout without contact with a quorum (thesis §6.2)', () => {
  const network = new TestNetwork({ size: 3, seed: 1 });
  const leader = network.runUntilElected();
  const at = leader.ready.term;
  network.deliverUntilIdle();
  network.step(leader.id, { type: 'read', id: 1 });
  network.nowNs += ELECTION_TIMEOUT_RANGE_NS.minNs;
  const ready = network.step(leader.id, { type: 'tick' });
  expect(ready).toMatchObject({ role: 'follower', leader: undefined, term: at });
  expect(ready.refusedReads).toEqual([1]);
});

test('a partitioned node rejoins without deposing the leader (thesis §9.6)', () => {
  const network = new TestNetwork({ size: 3, seed: 1 });
  const leader = network.runUntilElected();
  const away = [n1, n2, n3].find((id) => id !== leader.id) ?? n1;
  const before = network.nowNs;
  network.runUntil(
    () => network.nowNs - before > 10 * ELECTION_TIMEOUT_RANGE_NS.maxNs,
    ({ from: sender, to }) => sender !== away && to !== away,
  );
  network.runUntil(() => network.node(away).ready.leader === leader.id);
  expect(network.node(away).ready.term).toBe(leader.ready.term);
  expect(leader.ready.role).toBe('leader');
});

test('a node with a higher term can rejoin although PreVote and CheckQuorum are on', () => {
  const network = new TestNetwork({
    size: 3,
    seed: 1,
    hardStates: { n3: { term: toTerm(9), votedFor: n3 } },
  });
  network.runUntil(
    () => network.leaders.length === 1,
    ({ from: sender, to }) => sender !== n3 && to !== n3,
  );
  network.runUntil(() => network.node('n3').ready.leader !== undefined);
  expect(network.node('n3').ready.term).toBeGreaterThan(9);
});

test('a read is confirmed only by a heartbeat round that started after the read arrived (thesis §6.4)', () => {
  const served: number[] = [];
  const network = new TestNetwork({
    size: 3,
    seed: 1,
    onReady: (_node, ready) => served.push(...ready.reads.map(({ id }) => id)),
  });
  const leader = network.runUntilElected();
  network.deliverUntilIdle();
  network.step(leader.id, { type: 'read', id: 1 });
  expect(served).toEqual([]);
  const rounds = network.inFlight;
  network.inFlight = [];
  network.step(leader.id, { type: 'read', id: 2 });
  for (const flight of rounds) network.deliver(flight);
  const answers = network.inFlight.filter(({ to }) => to === leader.id);
  const answer = answers[0];
  expect(answer).toBeDefined();
  if (answer !== undefined) network.deliver(answer);
  expect(served).toEqual([1]);
  network.deliverUntilIdle();
  expect(served).toEqual([1, 2]);
});

test('a new leader serves no read before an entry of its own term is committed (§8)', () => {
  const network = new TestNetwork({ size: 3, seed: 1 });
  network.runUntil(
    () => network.leaders.length === 1,
    ({ message }) => message.type !== 'append-entries' && message.type !== 'append-response',
  );
  const leader = network.leaders[0];
  expect(leader).toBeDefined();
  const served: number[] = [];
  network.step(leader?.id ?? '', { type: 'read', id: 1 });
  network.deliverUntilIdle(({ message }) => {
    served.push(...(leader?.ready.reads ?? []).map(({ id }) => id));
    return message.type === 'append-entries' && message.entries.length === 0;
  });
  expect(served).toEqual([]);
  network.advanceClock(HEARTBEAT_NS);
  network.runUntil(() => (leader?.ready.commitIndex ?? 0) > 0);
  network.deliverUntilIdle();
  expect(leader?.applied.map((entry) => entry.kind)).toEqual(['noop']);
});

test('a leader pipelines appends up to the in-flight limit', () => {
  const network = new TestNetwork({ size: 3, seed: 1 });
  const leader = network.runUntilElected();
  network.deliverUntilIdle();
  const ready = network.step(
    leader.id,
    ...Array.from({ length: 20 }, (_, i) => makeProposalInput(i)),
  );
  const appends = ready.messages.filter(({ to }) => to !== leader.id);
  const perPeer = new Map<string, number[]>();
  for (const { to, message } of appends) {
    if (message.type !== 'append-entries') continue;
    perPeer.set(to, [...(perPeer.get(to) ?? []), message.entries.length]);
  }
  expect([...perPeer.values()]).toEqual([
    [4, 4, 4],
    [4, 4, 4],
  ]);
  network.deliverUntilIdle();
  expect(leader.applied).toHaveLength(21);
});

test('reordered appends cause a linear, not quadratic, number of messages (§5.3, §5.5)', () => {
  for (let seed = 1; seed <= 5; seed++) {
    const random = makeRandom(`out of order/${seed}`);
    const pipeline = { maxEntriesPerAppend: 1, maxInflightAppends: 16 };
    const network = new TestNetwork({ size: 2, seed, pipeline });
    const leader = network.runUntilElected();
    network.step(leader.id, ...Array.from({ length: 40 }, (_, i) => makeProposalInput(i)));
    let delivered = 0;
    while (network.inFlight.length > 0) {
      for (const node of network.nodes.values())
        if (node.writes.length > 0) network.flushNodeDisk(node.id);
      network.deliver(random.pick(network.inFlight));
      delivered += 1;
    }
    network.deliverUntilIdle();
    expect(leader.applied).toHaveLength(41);
    expect(delivered, `seed ${seed}`).toBeLessThan(1200);
  }
});

test('a follower without a leader rejects proposals and reads', () => {
  const network = new TestNetwork({ size: 3, seed: 1 });
  const ready = network.step('n1', makeProposalInput(5), { type: 'read', id: 6 });
  expect(ready).toMatchObject({ refused: [5], refusedReads: [6], entries: [] });
});

test('a single-node cluster elects itself and commits after its own fsync', () => {
  const network = new TestNetwork({ size: 1, seed: 1 });
  const leader = network.runUntilElected();
  const ready = network.step(leader.id, makeProposalInput(1), { type: 'read', id: 2 });
  expect(ready.reads).toEqual([{ id: 2, readIndex: 1 }]);
  expect(leader.applied).toHaveLength(1);
  network.flushNodeDisk(leader.id);
  expect(leader.applied).toHaveLength(2);
});

test('a leader whose step-down rule is disabled does not busy-loop on the expired deadline (thesis §6.2)', () => {
  const rules = { ...PAPER_RULES, mustStepDown: () => false };
  const network = new TestNetwork({ size: 3, seed: 1, rules });
  const leader = network.runUntilElected();
  network.nowNs += 10 * ELECTION_TIMEOUT_RANGE_NS.maxNs;
  const { role, deadlineNs } = network.step(leader.id, { type: 'tick' });
  expect(role).toBe('leader');
  expect(deadlineNs).toBeGreaterThan(network.nowNs);
});
