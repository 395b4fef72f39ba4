import { expect, test } from 'vitest';
import { makeConfiguration } from './configuration.ts';
import {
  acknowledgedIndex,
  followerCommitIndex,
  snapshotHidesOutcome,
  maxAcceptedTerm,
  holdsLease,
  isReadConfirmed,
  isSnapshotDue,
  isUpToDate,
  leaderCommitIndex,
  leaseEndNs,
  mayAppendCommands,
  sortMembersForSnapshot,
  mayChangeMembership,
  mayEndJointConsensus,
  mayGrantPreVote,
  mayGrantVote,
  mayServeRead,
  mayCampaign,
  mustInstallSnapshot,
  mustStepDownOnRemoval,
  mustStepDown,
  needsSnapshot,
  newNodeMayVoteFor,
  rejectsDisruptiveVote,
} from './rules.ts';
import { logIndex, type LogPosition, nodeId, type NodeId, toTerm } from './types.ts';

// These tests check each rule just below, at and just above its boundary.

const [n1, n2, n3] = [nodeId('n1'), nodeId('n2'), nodeId('n3')];
const at = (index: number, of: number): LogPosition => ({
  index: logIndex(index),
  term: toTerm(of),
});
const simple = makeConfiguration([n1, n2, n3]);
const joint = makeConfiguration([n1, n2], { outgoing: [n1, n2, n3] });

test('logs are compared by last term first and by length second (§5.4.1)', () => {
  const own = at(5, 2);
  const candidates = [at(4, 2), at(5, 2), at(6, 2), at(9, 1), at(1, 3)];
  expect(candidates.map((log) => isUpToDate(log, own))).toEqual([false, true, true, false, true]);
});

test('a node votes for one candidate per term, and only in its current term (§5.2)', () => {
  const granted = (own: number, votedFor: NodeId | undefined): boolean =>
    mayGrantVote({
      own: { term: toTerm(own), votedFor },
      ownLog: at(5, 2),
      candidate: n2,
      candidateTerm: toTerm(3),
      candidateLog: at(5, 2),
    });
  expect([granted(3, undefined), granted(3, n2), granted(3, n3)]).toEqual([true, true, false]);
  expect([granted(2, undefined), granted(4, undefined)]).toEqual([false, false]);
});

test('a pre-vote is granted only for a future term (thesis §9.6)', () => {
  const granted = [2, 3, 4].map((candidateTerm) =>
    mayGrantPreVote({
      ownTerm: toTerm(3),
      ownLog: at(5, 2),
      candidateTerm: toTerm(candidateTerm),
      candidateLog: at(5, 2),
    }),
  );
  expect(granted).toEqual([false, false, true]);
});

test('vote rejection ends and a leader steps down exactly at the minimum election timeout (§6, thesis §6.2)', () => {
  const times = [99, 100, 101];
  const refused = (isTransfer: boolean): boolean[] =>
    times.map((nowNs) =>
      rejectsDisruptiveVote({ isTransfer, nowNs, leaderHeardNs: 0, electionTimeoutNsMin: 100 }),
    );
  expect(refused(false)).toEqual([true, false, false]);
  expect(refused(true), 'a leadership transfer is exempt').toEqual([false, false, false]);
  const stepsDown = times.map((nowNs) =>
    mustStepDown({ nowNs, quorumHeardNs: 0, electionTimeoutNsMin: 100 }),
  );
  expect(stepsDown).toEqual([false, true, true]);
});

test('a follower acknowledges only verified, durable entries and commits only verified, committed ones (§5.3)', () => {
  const index = logIndex;
  expect(acknowledgedIndex({ verified: index(4), durable: index(5) })).toBe(4);
  expect(acknowledgedIndex({ verified: index(5), durable: index(4) })).toBe(4);
  const committed = (leaderCommit: number, verified: number): number =>
    followerCommitIndex({
      commitIndex: index(3),
      leaderCommit: index(leaderCommit),
      verified: index(verified),
    });
  expect([committed(5, 4), committed(4, 5), committed(2, 9), committed(9, 2)]).toEqual([
    4, 4, 3, 3,
  ]);
});

test('counting replicas commits only entries of the current term and never lowers the commit index (§5.4.2)', () => {
  const committed = (counted: number): number =>
    leaderCommitIndex({
      configuration: simple,
      matchIndex: () => logIndex(counted),
      commitIndex: logIndex(5),
      currentTerm: toTerm(3),
      termAt: (index) => toTerm(index === 6 ? 2 : 3),
    });
  expect([committed(4), committed(5), committed(6), committed(7)]).toEqual([5, 5, 5, 7]);
});

test('a read is ready exactly when its round is acknowledged and its read index is applied (thesis §6.4)', () => {
  const confirmed = [6, 7, 8].map((acknowledged) =>
    isReadConfirmed({ configuration: simple, round: 7, acknowledgedRound: () => acknowledged }),
  );
  expect(confirmed).toEqual([false, true, true]);
  const served = [4, 5, 6].map((applied) =>
    mayServeRead({ readIndex: logIndex(5), appliedIndex: logIndex(applied) }),
  );
  expect(served).toEqual([false, true, true]);
});

test('a lease expires before any voter may vote again, under worst-case clock drift (thesis §6.4.1)', () => {
  const lease = { sentNs: 7, patienceNs: 1_005_000_000, electionTimeoutNsMin: 2e9 };
  // With 5000 ppm of drift each way, 995 ms on the leader are 1005 ms on the voters.
  expect(leaseEndNs({ ...lease, clockDriftPpm: 5000 })).toBe(7 + 995_000_000);
  expect(leaseEndNs({ ...lease, clockDriftPpm: 0 })).toBe(7 + 1_005_000_000);
  const isHasty = { electionTimeoutNsMin: 1e9, clockDriftPpm: 0 };
  expect(
    leaseEndNs({ ...lease, ...isHasty }),
    'the election timeout of the leader also limits the lease',
  ).toBe(7 + 1e9);
  const held = (isHandingOver: boolean): boolean[] =>
    [99, 100, 101].map((nowNs) => holdsLease({ nowNs, leaseEndNs: 100, isHandingOver }));
  expect(held(false)).toEqual([true, false, false]);
  expect(held(true), 'a leadership transfer voids the lease').toEqual([false, false, false]);
});

test('a membership change requires a committed configuration and a committed entry of the current term (§6)', () => {
  const may = (configurationIndex: number, committedTerm = 3, configuration = simple): boolean =>
    mayChangeMembership({
      configuration,
      configurationIndex: logIndex(configurationIndex),
      commitIndex: logIndex(5),
      currentTerm: toTerm(3),
      committedTerm: toTerm(committedTerm),
    });
  expect([may(4), may(5), may(6)]).toEqual([true, true, false]);
  expect(may(4, 2), 'no entry of the current term is committed').toBe(false);
  expect(may(4, 3, joint), 'the configuration is still joint').toBe(false);
});

test('joint consensus ends, and a removed node stops leading and campaigning, once the entry commits (§6)', () => {
  const indexes = [4, 5, 6].map((index) => ({
    configurationIndex: logIndex(index),
    commitIndex: logIndex(5),
  }));
  expect(indexes.map(mayEndJointConsensus)).toEqual([true, true, false]);
  const leaves = (isVoter: boolean): boolean[] =>
    indexes.map((position) => mustStepDownOnRemoval({ ...position, isVoter }));
  expect(leaves(false)).toEqual([true, true, false]);
  expect(leaves(true)).toEqual([false, false, false]);
  const stands = (isVoter: boolean, wasVoter: boolean): boolean[] =>
    indexes.map((position) => mayCampaign({ ...position, isVoter, wasVoter }));
  expect(stands(true, false)).toEqual([true, true, true]);
  expect(
    stands(false, true),
    'a removed voter campaigns until its removal is committed (thesis §4.2.2)',
  ).toEqual([false, false, true]);
  expect(stands(false, false)).toEqual([false, false, false]);
});

test('a snapshot is installed only if it extends beyond the commit index (§7)', () => {
  const installed = [4, 5, 6].map((index) =>
    mustInstallSnapshot({ last: at(index, 3), commitIndex: logIndex(5) }),
  );
  expect(installed).toEqual([false, false, true]);
});

test('a snapshot is due when the entry count or the byte count reaches its threshold (§7)', () => {
  const isDue = (appliedIndex: number, appliedBytes: number): boolean =>
    isSnapshotDue({
      appliedIndex: logIndex(appliedIndex),
      nextIndex: 5,
      appliedBytes,
      nextBytes: 70,
    });
  expect([4, 5, 6].map((index) => isDue(index, 0))).toEqual([false, true, true]);
  expect([69, 70, 71].map((bytes) => isDue(0, bytes))).toEqual([false, true, true]);
});

test('a follower needs a snapshot only if it may lack the log base and has not acknowledged it (§7)', () => {
  const needs = (matchIndex: number, prevIndex: number, hintIndex: number): boolean =>
    needsSnapshot({
      isLate: false,
      matchIndex: logIndex(matchIndex),
      baseIndex: logIndex(5),
      prevIndex: logIndex(prevIndex),
      hintIndex: logIndex(hintIndex),
    });
  expect([4, 5, 6].map((match) => needs(match, 5, 3))).toEqual([true, false, false]);
  expect([4, 5, 6].map((prev) => needs(0, prev, 5))).toEqual([true, true, false]);
  expect([4, 5, 6].map((hint) => needs(0, 9, hint))).toEqual([true, false, false]);
});

test('an installed snapshot makes the outcome unknown only for the entries that it covers (§7)', () => {
  const hidden = [4, 5, 6].map((index) =>
    snapshotHidesOutcome({ awaited: logIndex(index), last: logIndex(5) }),
  );
  expect(hidden).toEqual([true, true, false]);
});

test('a leader that is no longer a voter accepts no commands (§6)', () => {
  expect([true, false].map((isVoter) => mayAppendCommands({ isVoter }))).toEqual([true, false]);
});

test('a snapshot lists members in sorted order, whatever the configured order (§7)', () => {
  const addresses = new Map([[n1, 'a:1']]);
  const sorted = [
    [n1, n2, n3],
    [n3, n1, n2],
  ].map((voters) => sortMembersForSnapshot(makeConfiguration(voters, { addresses })));
  expect(sorted.map(({ voters }) => voters.join())).toEqual(['n1,n2,n3', 'n1,n2,n3']);
  expect(sorted[0]?.addresses).toEqual(addresses);
});

test('a node that started empty votes only for a candidate with every entry that it may have lost (§5.4)', () => {
  const elects = (index: number, forgotten?: LogPosition): boolean =>
    newNodeMayVoteFor({ candidateLog: at(index, index), forgotten });
  expect(
    [0, 1, 9].map((index) => elects(index)),
    'no leader has contacted the node yet',
  ).toEqual([true, false, false]);
  expect([0, 4, 5, 6].map((index) => elects(index, at(5, 5)))).toEqual([true, false, true, true]);
});

test('one message can advance the term by a century of elections, but no further (§5.1)', () => {
  const century = 100 * 365 * 24 * 3600;
  expect(maxAcceptedTerm(toTerm(7))).toBeGreaterThan(10 * century);
  expect(
    maxAcceptedTerm(toTerm(7)),
    'a thousand such messages do not exhaust the term range',
  ).toBeLessThan(2 ** 52 / 1000);
});
