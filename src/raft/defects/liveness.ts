import { allVoters } from '../core/configuration.ts';
import { needsSnapshot } from '../core/rules.ts';
import { logIndex } from '../core/types.ts';
import type { Defect } from './defect.ts';

export const LIVENESS_DEFECTS: readonly Defect[] = [
  // A leader commits only entries that all voters have.
  {
    name: 'commit-needs-everybody',
    source: 'Raft §5.3',
    clientSees: 'no write succeeds while one node is down',
    breaks: 'liveness',
    rules: {
      leaderCommitIndex: ({ configuration, matchIndex, commitIndex }) =>
        logIndex(Math.max(commitIndex, Math.min(...allVoters(configuration).map(matchIndex)))),
    },
    seenWith:
      "--nodes 5 --nemesis partition:ring --nemesis-interval 23s --duration 20s --threshold 'unavailable(mutations) < 2.5s'",
  },
  // A leader confirms a read only after all voters have responded.
  {
    name: 'reads-need-everybody',
    source: 'thesis §6.4; etcd#22214',
    clientSees: 'no read succeeds while one node is down',
    breaks: 'liveness',
    rules: {
      isReadConfirmed: ({ configuration, round, acknowledgedRound }) =>
        allVoters(configuration).every((voter) => acknowledgedRound(voter) >= round),
    },
    seenWith:
      "--nodes 5 --nemesis partition:ring --nemesis-interval 23s --duration 20s --threshold 'unavailable(read) < 2.5s'",
  },
  // A node grants a pre-vote only to a candidate with a strictly longer log.
  {
    name: 'pre-vote-for-longer-logs-only',
    source: 'thesis §9.6; hashicorp/raft PR#605',
    clientSees: 'the cluster is unavailable after the first leader fails, although a quorum is up',
    breaks: 'liveness',
    rules: {
      mayGrantPreVote: ({ ownLog, candidateLog }) =>
        candidateLog.index > ownLog.index || ownLog.index === 0,
    },
  },
  // A removed node keeps campaigning, and the other nodes grant its requests.
  {
    name: 'removed-server-disturbs',
    source: 'Raft §6, thesis §4.2.3; hashicorp/raft#524',
    clientSees: 'elections repeat, and requests fail between them',
    breaks: 'liveness',
    sought: { changesMembers: true },
    rules: {
      mayCampaign: () => true,
      rejectsDisruptiveVote: () => false,
      mayGrantPreVote: () => true,
    },
  },
  // A leader starts a membership change although the new voters do not respond.
  {
    name: 'change-without-quorum',
    source: 'Raft §6; etcd',
    clientSees:
      'the cluster is unavailable after a membership change request, although a quorum is up',
    breaks: 'liveness',
    sought: { changesMembers: true },
    rules: { newVotersRespond: () => true },
  },
  // A leader that is being removed keeps appending, so no follower can take over immediately.
  {
    name: 'leaves-while-busy',
    source: 'thesis §3.10, §4.2.2',
    clientSees: 'the cluster is unavailable for an election timeout after a busy leader is removed',
    breaks: 'liveness',
    sought: { changesMembers: true },
    rules: { mayAppendCommands: () => true },
  },
  // A snapshot lists the members in the node's configured order, which differs between nodes.
  {
    name: 'snapshot-in-own-order',
    source: 'Raft §7',
    clientSees: 'a snapshot transfer restarts from the beginning after every leader change',
    breaks: 'liveness',
    sought: { compactsOften: true },
    rules: { sortMembersForSnapshot: (configuration) => configuration },
  },
  // A leader ignores stale rejections when deciding to send a snapshot. With frequent compaction
  // all rejections are stale.
  {
    name: 'late-refusals-ignored',
    source: 'Raft §7',
    clientSees: 'a node that was offline for a while serves no reads until the write load drops',
    breaks: 'liveness',
    sought: { compactsOften: true, isFar: true },
    rules: { needsSnapshot: (state) => !state.isLate && needsSnapshot(state) },
  },
  // A node makes reads wait for a snapshot transfer to finish.
  {
    name: 'reads-await-snapshot',
    source: 'thesis §6.4; RATIS-2511, ratis#1444',
    clientSees: 'reads time out on a node that is receiving a snapshot',
    breaks: 'liveness',
    sought: { compactsOften: true, isFar: true },
    rules: { mayReadWaitForApply: () => true },
  },
  // A leader steps down after a twentieth of the election timeout without a quorum.
  {
    name: 'steps-down-at-once',
    source: 'thesis §6.2; blog.cloudflare.com/a-byzantine-failure-in-the-real-world',
    clientSees: 'elections repeat, and requests fail between them',
    breaks: 'liveness',
    rules: {
      mustStepDown: ({ nowNs, quorumHeardNs, electionTimeoutNsMin }) =>
        nowNs - quorumHeardNs >= electionTimeoutNsMin / 20,
    },
  },
];
