import { expect, test } from 'vitest';
import { makeConfiguration } from './configuration.ts';
import { encodeConfiguration } from './configuration-codec.ts';
import {
  makeAppendSuccess,
  acknowledgementsFrom,
  makeAppendEntries,
  makeMembershipChangeInput,
  makeProposalInput,
  messageFrom,
  makeRequestVote,
} from './testing/messages.ts';
import {
  ELECTION_TIMEOUT_RANGE_NS,
  type InFlightMessage,
  HEARTBEAT_NS,
  TestNetwork,
} from './testing/network.ts';
import {
  type MembershipRequestOutcome,
  type Entry,
  logIndex,
  type Message,
  nodeId,
  type Ready,
  toTerm,
} from './types.ts';

/** Formats the configuration as `OLD VOTERS -> NEW VOTERS + LEARNERS`. */
function formatConfiguration({ configuration: { voters, outgoing, learners } }: Ready): string {
  const old = outgoing.length === 0 ? '' : `${outgoing.join(' ')} -> `;
  return old + voters.join(' ') + (learners.length === 0 ? '' : ` + ${learners.join(' ')}`);
}

/** Returns a network that records the outcome of every membership change. */
function makeRecordingNetwork(size: number, spares: number, seed: number = 1) {
  const changes: MembershipRequestOutcome[] = [];
  const network = new TestNetwork({
    size,
    spares,
    seed,
    onReady: (_, ready) => void changes.push(...ready.changes),
  });
  return { network, changes };
}

const among =
  (...names: readonly string[]) =>
  ({ from: sender, to }: InFlightMessage): boolean =>
    names.some((name) => name === sender) && names.some((name) => name === to);

/** Drops appends that carry entries after the given index. */
const isUpTo =
  (last: number) =>
  ({ message }: InFlightMessage): boolean =>
    message.type !== 'append-entries' || message.entries.every(({ index }) => index <= last);

/** Returns the initial three members except the leader. */
function followersOf(leader: string): readonly string[] {
  return ['n1', 'n2', 'n3'].filter((name) => name !== leader);
}

/** Starts replacing n1, n2, n3 with n4, n5, n6, and stops when only the leader has C_old,new. */
function startJointConsensus(seed: number = 1) {
  const { network, changes } = makeRecordingNetwork(3, 3, seed);
  const leader = network.runUntilElected();
  network.step(leader.id, makeMembershipChangeInput(1, 'n4', 'n5', 'n6'));
  // Every message is delivered except those that carry C_old,new.
  network.runUntil(
    () => changes.some(({ type }) => type === 'appended'),
    ({ message }) => message.type !== 'append-entries' || message.entries.every(isNotJoint),
  );
  network.inFlight = [];
  expect(formatConfiguration(leader.ready)).toBe('n1 n2 n3 -> n4 n5 n6');
  return { network, changes, leader };
}

function isNotJoint({ kind, data }: Entry): boolean {
  const other = encodeConfiguration(
    makeConfiguration(['n4', 'n5', 'n6'].map(nodeId), { outgoing: ['n1', 'n2', 'n3'].map(nodeId) }),
  );
  return kind !== 'configuration' || !other.every((byte, i) => byte === data[i]);
}

function isRefusal(message: Message): boolean {
  return message.type === 'append-response' && !message.result.success;
}

test('C_old can elect a leader that truncates an unreplicated C_old,new entry (§6, Figure 11)', () => {
  const { network, leader } = startJointConsensus();
  const rest = followersOf(leader.id);
  network.runUntil(() => network.leaders.some(({ id }) => id !== leader.id), among(...rest));
  const next = network.leaders.find(({ id }) => id !== leader.id);
  if (next === undefined) throw new Error('the two remaining old voters did not elect a leader');
  network.step(next.id, makeProposalInput(7));
  network.deliverUntilIdle(among(...rest));
  expect(next.applied.at(-1)).toMatchObject({ kind: 'command', data: Uint8Array.of(7) });
  network.runUntil(() => leader.ready.commitIndex === next.ready.commitIndex);
  // The new leader truncated the old leader's C_old,new, which restored the previous configuration.
  expect(leader.ready.role).toBe('follower');
  expect(formatConfiguration(leader.ready)).toBe('n1 n2 n3 + n4 n5 n6');
});

test.each([
  ['old', ['n1', 'n2', 'n3']],
  ['new', ['n4', 'n5', 'n6']],
])('during joint consensus the %s voters alone cannot commit (§6)', (_, half) => {
  const { network, leader } = startJointConsensus();
  const { commitIndex } = leader.ready;
  network.step(leader.id, makeProposalInput(7));
  for (let round = 0; round < 8; round++) {
    network.advanceClock(HEARTBEAT_NS);
    network.deliverUntilIdle(among(leader.id, ...half));
  }
  expect(leader.ready).toMatchObject({ role: 'leader', commitIndex });
  network.runUntil(() => leader.ready.commitIndex > commitIndex);
});

test.each([
  ['old', ['n1', 'n2', 'n3']],
  ['new', ['n4', 'n5', 'n6']],
])(
  'once C_old,new is committed the %s voters alone cannot elect a leader (§6, Figure 11)',
  (_, half) => {
    const { network, leader } = startJointConsensus();
    const own = leader.ready.lastIndex;
    // C_old,new is committed, but only the leader has C_new.
    network.runUntil(() => leader.ready.commitIndex >= own, isUpTo(own));
    expect(formatConfiguration(leader.ready)).toBe('n4 n5 n6');
    network.crash(leader.id);
    network.inFlight = [];
    for (
      let waitedNs = 0;
      waitedNs < 10 * ELECTION_TIMEOUT_RANGE_NS.maxNs;
      waitedNs += HEARTBEAT_NS
    ) {
      network.advanceClock(HEARTBEAT_NS);
      network.deliverUntilIdle(among(...half));
      expect(network.leaders).toEqual([]);
    }
    // The two halves together elect a leader, which completes the change.
    network.runUntil(() => network.leaders.length === 1);
    const next = network.leaders[0];
    network.runUntil(() => next?.ready.configuration.outgoing.length === 0);
  },
);

test('C_new commits without the old voters, and a removed leader does not count itself (§6, Figure 11)', () => {
  const { network, leader, changes } = startJointConsensus();
  const own = leader.ready.lastIndex;
  network.runUntil(() => leader.ready.commitIndex >= own, undefined);
  const cNew = leader.ready.configurationIndex;
  expect(cNew).toBeGreaterThan(own);
  expect(changes).toEqual([expect.objectContaining({ type: 'appended', id: 1, index: own })]);
  // The other old voters receive no more messages.
  network.runUntil(
    () => (['n4', 'n5', 'n6'] as const).some((name) => network.node(name).ready.role === 'leader'),
    among(leader.id, 'n4', 'n5', 'n6'),
  );
  expect(leader.ready.commitIndex).toBeGreaterThanOrEqual(cNew);
});

test('a leader that is not in C_new steps down once C_new is committed (§6)', () => {
  const { network, leader } = startJointConsensus();
  const own = leader.ready.lastIndex;
  network.runUntil(() => leader.ready.commitIndex >= own, isUpTo(own));
  network.inFlight = [];
  const cNew = leader.ready.configurationIndex;
  expect(formatConfiguration(leader.ready)).toBe('n4 n5 n6');
  const { term: led } = leader.ready;
  // Two new voters acknowledge C_new, which commits it.
  for (const name of ['n4', 'n5']) {
    expect(leader.ready.role).toBe('leader');
    network.step(leader.id, messageFrom(name, makeAppendSuccess(led, cNew)));
  }
  const committing = leader.ready;
  expect(committing).toMatchObject({ role: 'leader', commitIndex: cNew });
  const commitNotices = committing.messages.filter(
    ({ message }) => message.type === 'append-entries' && message.leaderCommit === cNew,
  );
  expect(
    new Set(commitNotices.map(({ to }) => to)),
    'removed members also learn the commit index',
  ).toEqual(new Set(['n1', 'n2', 'n3', 'n4', 'n5', 'n6'].filter((name) => name !== leader.id)));
  const successors = committing.messages.filter(({ message }) => message.type === 'timeout-now');
  expect(
    successors.map(({ to }) => to),
    'the successor need not wait for an election timeout (thesis §3.10)',
  ).toEqual(['n4']);
  expect(committing.deadlineNs, 'the next step is due immediately').toBe(network.nowNs);
  const afterStepDown = network.step(
    leader.id,
    makeMembershipChangeInput(2, 'n1', 'n2', 'n3'),
    makeProposalInput(8),
  );
  expect(afterStepDown).toMatchObject({ role: 'follower', term: led, entries: [], refused: [8] });
  expect(afterStepDown.changes).toEqual([{ type: 'refused', id: 2, why: 'not-leader' }]);
  // The old leader knows that it was removed and never campaigns again.
  for (let i = 0; i < 20; i++) {
    network.nowNs += ELECTION_TIMEOUT_RANGE_NS.maxNs;
    expect(network.step(leader.id, { type: 'tick' })).toMatchObject({
      role: 'follower',
      term: led,
    });
  }
});

test('a new leader completes a membership change that it finds in its log (§6)', () => {
  const { network, leader } = startJointConsensus();
  // Two old and two new voters have C_old,new when the leader crashes.
  const got = [followersOf(leader.id)[0] ?? '', 'n4', 'n5'];
  network.advanceClock(HEARTBEAT_NS);
  network.deliverUntilIdle(({ to, message }) => got.includes(to) || isRefusal(message));
  expect(got.map((name) => formatConfiguration(network.node(name).ready))).toEqual(
    got.map(() => 'n1 n2 n3 -> n4 n5 n6'),
  );
  network.crash(leader.id);
  network.inFlight = [];
  const names = ['n4', 'n5', 'n6'];
  network.runUntil(() =>
    names.every((name) => formatConfiguration(network.node(name).ready) === 'n4 n5 n6'),
  );
  const [last] = network.leaders;
  expect(last?.ready.term).toBeGreaterThan(leader.ready.term);
});

test('a removed voter campaigns until it knows that its removal is committed (thesis §4.2.2)', () => {
  const network = new TestNetwork({ size: 2, seed: 1 });
  const leader = network.runUntilElected();
  network.deliverUntilIdle();
  const stays = leader.id === 'n1' ? 'n2' : 'n1';
  network.step(leader.id, makeMembershipChangeInput(1, stays));
  const isHeartbeat = isUpTo(0);
  network.runUntil(() => leader.ready.configuration.outgoing.length > 0, isHeartbeat);
  const own = leader.ready.lastIndex;
  // The leader crashes when C_old,new is committed and only its own log has C_new.
  network.runUntil(() => leader.ready.commitIndex >= own, isUpTo(own));
  network.flushNodeDisk(leader.id);
  network.crash(leader.id);
  network.inFlight = [];
  network.restart(leader.id);
  expect(formatConfiguration(leader.ready)).toBe(stays);
  expect(formatConfiguration(network.node(stays).ready)).toBe(`n1 n2 -> ${stays}`);
  // The remaining voter needs the vote of the removed one, whose log is longer.
  network.runUntil(() => network.leaders.some(({ id }) => id === stays));
  expect(formatConfiguration(network.node(stays).ready)).toBe(stays);
});

test('a learner receives the log but neither counts toward a quorum nor campaigns (§6, thesis §4.2.1)', () => {
  const { network, changes } = makeRecordingNetwork(3, 1);
  const leader = network.runUntilElected();
  network.step(leader.id, makeMembershipChangeInput(1, 'n1', 'n2', 'n3', 'n4'));
  const { commitIndex } = leader.ready;
  // The leader and the learner are two of four members, but only one of three voters.
  for (let i = 0; i < 12; i++) {
    network.advanceClock(HEARTBEAT_NS);
    network.deliverUntilIdle(among(leader.id, 'n4'));
  }
  expect(leader.ready).toMatchObject({ commitIndex, role: 'follower' });
  expect(network.logOf('n4').at(-1)?.index).toBe(leader.ready.lastIndex);
  expect(formatConfiguration(network.node('n4').ready)).toBe('n1 n2 n3 + n4');
  for (let i = 0; i < 5; i++) {
    network.nowNs += ELECTION_TIMEOUT_RANGE_NS.maxNs;
    expect(network.step('n4', { type: 'tick' })).toMatchObject({ role: 'follower', messages: [] });
  }
  expect(changes).toEqual([{ type: 'refused', id: 1, why: 'leadership-lost' }]);
});

test('a node votes for a candidate and follows a leader that are not in its configuration (§6)', () => {
  const { network } = makeRecordingNetwork(3, 1);
  const vote = network.step('n4', messageFrom('n2', makeRequestVote(3, 0, 0)));
  expect(vote.messagesAfterSync).toMatchObject([{ to: 'n2', message: { granted: true } }]);
  const heard = network.step('n1', messageFrom('n9', makeAppendEntries(3, [0, 0], {})));
  expect(heard).toMatchObject({ role: 'follower', term: 3, leader: 'n9' });
});

test('a membership change is aborted before the voters change if a new member does not catch up (thesis §4.2.1)', () => {
  const { network, changes } = makeRecordingNetwork(3, 1);
  const leader = network.runUntilElected();
  network.crash('n4');
  network.step(leader.id, makeMembershipChangeInput(1, 'n1', 'n2', 'n4'));
  network.deliverUntilIdle();
  expect(formatConfiguration(leader.ready)).toBe('n1 n2 n3 + n4');
  network.runUntil(() => changes.length > 0);
  expect(changes).toEqual([{ type: 'refused', id: 1, why: 'behind' }]);
  expect(formatConfiguration(leader.ready)).toBe('n1 n2 n3');
  // The next change is accepted.
  network.deliverUntilIdle();
  network.step(leader.id, makeMembershipChangeInput(2, 'n1', 'n2'));
  network.runUntil(() => changes.length > 1);
  expect(changes.at(-1)).toMatchObject({ type: 'appended', id: 2 });
});

test('a membership change is aborted after ten slow catch-up rounds (thesis §4.2.1)', () => {
  const { network, changes } = makeRecordingNetwork(1, 1);
  const leader = network.runUntilElected();
  const { term: led } = leader.ready;
  network.step(leader.id, makeMembershipChangeInput(1, 'n1', 'n2'));
  network.deliverUntilIdle(() => false);
  for (let round = 1; round <= 10; round++) {
    expect(changes, `round ${round}`).toEqual([]);
    const reached = leader.ready.lastIndex;
    network.step(leader.id, makeProposalInput(round));
    // The learner stays in contact, but each catch-up round takes it an election timeout.
    network.nowNs += ELECTION_TIMEOUT_RANGE_NS.minNs;
    network.step(leader.id, messageFrom('n2', makeAppendSuccess(led, reached)));
    network.deliverUntilIdle(() => false);
  }
  expect(changes).toEqual([{ type: 'refused', id: 1, why: 'behind' }]);
});

test('entries appended during a slow catch-up round are replicated in another round (thesis §4.2.1)', () => {
  const { network, changes } = makeRecordingNetwork(1, 1);
  const leader = network.runUntilElected();
  const { term: led } = leader.ready;
  network.step(leader.id, makeMembershipChangeInput(1, 'n1', 'n2'));
  network.deliverUntilIdle(() => false);
  const first = leader.ready.lastIndex;
  network.step(leader.id, makeProposalInput(1));
  network.deliverUntilIdle(() => false);
  network.nowNs += ELECTION_TIMEOUT_RANGE_NS.minNs;
  network.step(leader.id, messageFrom('n2', makeAppendSuccess(led, first)));
  expect(changes, 'the round took an election timeout, so another one follows').toEqual([]);
  network.step(leader.id, messageFrom('n2', makeAppendSuccess(led, first)));
  expect(changes, 'the learner still lacks the entry appended during the first round').toEqual([]);
  network.step(leader.id, messageFrom('n2', makeAppendSuccess(led, first + 1)));
  expect(changes, 'the leader first checks that the new voters respond').toEqual([]);
  network.step(leader.id, ...acknowledgementsFrom(leader, first + 1, 'n2'));
  expect(changes).toMatchObject([{ type: 'appended', id: 1 }]);
});

test('only the leader accepts membership changes, with valid voters and one at a time (§6)', () => {
  const { network, changes } = makeRecordingNetwork(3, 3);
  network.step('n2', makeMembershipChangeInput(1, 'n1'));
  expect(changes.pop()).toEqual({ type: 'refused', id: 1, why: 'not-leader' });
  const leader = network.runUntilElected();
  network.deliverUntilIdle();
  const own = leader.ready.lastIndex;
  expect(leader.ready.commitIndex).toBe(own);
  network.step(leader.id, makeMembershipChangeInput(2));
  expect(changes.pop()).toEqual({ type: 'refused', id: 2, why: 'bad-voters' });
  network.step(leader.id, makeMembershipChangeInput(3, 'n1', 'n1'));
  expect(changes.pop()).toEqual({ type: 'refused', id: 3, why: 'bad-voters' });
  network.step(
    leader.id,
    makeMembershipChangeInput(4, 'n1', 'n2', 'n4'),
    makeMembershipChangeInput(5, 'n1', 'n2', 'n5'),
  );
  expect(changes.pop()).toEqual({ type: 'refused', id: 5, why: 'change-under-way' });
  network.runUntil(() => changes.length > 0);
  expect(changes.pop()).toMatchObject({ type: 'appended', id: 4 });
  // The leader has stepped down if the change removed it.
  const why = leader.ready.role === 'leader' ? 'change-under-way' : 'not-leader';
  network.step(leader.id, makeMembershipChangeInput(6, 'n1'));
  expect(changes.pop()).toEqual({ type: 'refused', id: 6, why });
});

test('a leader rejects membership changes until it has committed an entry of its term (raft-dev 2015, etcd#12359)', () => {
  const { network, changes } = makeRecordingNetwork(3, 0);
  const noAppends = ({ message }: InFlightMessage): boolean => message.type !== 'append-entries';
  network.runUntil(() => network.leaders.length === 1, noAppends);
  const [leader] = network.leaders;
  network.step(leader?.id ?? '', makeMembershipChangeInput(1, 'n1', 'n2'));
  expect(changes).toEqual([{ type: 'refused', id: 1, why: 'too-early' }]);
});

test('a node that is unaware of its removal cannot depose the leader (§6)', () => {
  const { network } = makeRecordingNetwork(4, 0);
  const leader = network.runUntilElected();
  const gone = ['n1', 'n2', 'n3', 'n4'].find((name) => name !== leader.id) ?? '';
  const rest = ['n1', 'n2', 'n3', 'n4'].filter((name) => name !== gone);
  network.step(leader.id, makeMembershipChangeInput(1, ...rest));
  const isLost = ({ to }: InFlightMessage): boolean => to !== gone;
  network.runUntil(() => leader.ready.configuration.voters.length === 3, isLost);
  // The leader stops sending to the removed node.
  for (let waitedNs = 0; waitedNs < 2 * ELECTION_TIMEOUT_RANGE_NS.minNs; waitedNs += HEARTBEAT_NS) {
    network.advanceClock(HEARTBEAT_NS);
    network.deliverUntilIdle(isLost);
  }
  const { term: led } = leader.ready;
  for (
    let waitedNs = 0;
    waitedNs < 10 * ELECTION_TIMEOUT_RANGE_NS.maxNs;
    waitedNs += HEARTBEAT_NS
  ) {
    network.advanceClock(HEARTBEAT_NS);
    network.deliverUntilIdle();
  }
  expect(network.node(gone).ready.role, 'the removed node gets no further than PreVote').toBe(
    'pre-candidate',
  );
  expect(leader.ready).toMatchObject({ role: 'leader', term: led });
  expect(network.node(gone).ready.term).toBe(led);
});

test('a sole voter sends nothing to a learner until its term is durable (§5.2)', () => {
  const configuration = makeConfiguration([nodeId('n1')], { learners: [nodeId('n2')] });
  const entry: Entry = {
    index: logIndex(1),
    term: toTerm(1),
    kind: 'configuration',
    data: encodeConfiguration(configuration),
  };
  const network = new TestNetwork({ size: 1, spares: 1, seed: 1, logs: { n1: [entry] } });
  network.nowNs = network.step('n1').deadlineNs;
  const elected = network.step('n1', { type: 'tick' });
  expect(elected).toMatchObject({ role: 'leader', term: 2, messages: [] });
  network.flushNodeDisk('n1');
  expect(network.inFlight.map(({ to }) => to)).toEqual(['n2']);
});

test('overwriting configuration entries restores the earlier configuration, at any depth (§6)', () => {
  const network = new TestNetwork({ size: 3, seed: 1 });
  const of = (index: number, at: number, ...voters: readonly string[]): Entry => ({
    index: logIndex(index),
    term: toTerm(at),
    kind: 'configuration',
    data: encodeConfiguration(makeConfiguration(voters.map(nodeId))),
  });
  const two = [of(1, 1, 'n1', 'n2'), of(2, 1, 'n1')];
  expect(
    formatConfiguration(
      network.step('n3', messageFrom('n1', makeAppendEntries(1, [0, 0], { entries: two }))),
    ),
  ).toBe('n1');
  const other = [{ ...of(2, 2, 'n2', 'n3'), kind: 'command' as const }];
  const half = network.step(
    'n3',
    messageFrom('n2', makeAppendEntries(2, [1, 1], { entries: other })),
  );
  expect(formatConfiguration(half)).toBe('n1 n2');
  const none = [{ ...of(1, 3, 'n2'), kind: 'noop' as const }];
  const whole = network.step(
    'n3',
    messageFrom('n2', makeAppendEntries(3, [0, 0], { entries: none })),
  );
  expect(formatConfiguration(whole)).toBe('n1 n2 n3');
});

test.each([
  ['1 to 3', 1, ['n1', 'n2', 'n3']],
  ['3 to 5', 3, ['n1', 'n2', 'n3', 'n4', 'n5']],
  ['5 to 3', 5, ['n2', 'n4', 'n5']],
  ['3 to 1', 3, ['n2']],
  ['3 to 3 with one replaced', 3, ['n1', 'n2', 'n4']],
  ['3 to 4 with two replaced', 3, ['n1', 'n4', 'n5', 'n6']],
  ['3 to 3 with all replaced', 3, ['n4', 'n5', 'n6']],
  ['3 to 1 with all replaced', 3, ['n6']],
  ['3 to the same 3', 3, ['n3', 'n2', 'n1']],
] as const)(
  'the cluster keeps committing after its voters change from %s (§6)',
  (_, size, voters) => {
    for (let seed = 1; seed <= 8; seed++) {
      const { network } = makeRecordingNetwork(size, 6 - size, seed);
      const first = network.runUntilElected();
      network.step(first.id, makeProposalInput(1));
      network.deliverUntilIdle();
      network.step(first.id, makeMembershipChangeInput(1, ...voters));
      network.runUntil(() =>
        voters.every((name) => formatConfiguration(network.node(name).ready) === voters.join(' ')),
      );
      network.runUntil(() => network.leaders.some(({ id }) => voters.includes(id as never)));
      const leader = network.leaders.find(({ id }) => voters.includes(id as never)) ?? first;
      network.step(leader.id, makeProposalInput(2));
      network.deliverUntilIdle();
      const applied = leader.applied.filter(({ kind }) => kind === 'command');
      expect(applied.map(({ data }) => data[0])).toEqual([1, 2]);
    }
  },
);
