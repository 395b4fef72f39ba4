import { allVoters, quorumMatchIndex } from '../core/configuration.ts';
import { LOG_START } from '../core/log.ts';
import { mayGrantPreVote, mayGrantVote } from '../core/rules.ts';
import { logIndex } from '../core/types.ts';
import type { Defect } from './defect.ts';

export const REPLICATION_DEFECTS: readonly Defect[] = [
  // A node votes for several candidates in the same term.
  {
    name: 'vote-twice',
    source: 'Raft §5.2; akka-raft#56, canonical/raft#386',
    clientSees: 'two leaders of one term acknowledge different writes, and one of them is lost',
    breaks: 'safety',
    rules: {
      mayGrantVote: (question) =>
        mayGrantVote({ ...question, own: { ...question.own, votedFor: undefined } }),
    },
  },
  // A leader commits an entry of an older term by counting replicas.
  {
    name: 'commit-old-term',
    source: 'Raft §5.4.2, Figure 8; logcabin#44, async-raft#108, canonical/raft#220',
    clientSees: 'an acknowledged write is lost after the next election',
    breaks: 'safety',
    rules: {
      leaderCommitIndex: ({ configuration, matchIndex, commitIndex }) =>
        logIndex(Math.max(commitIndex, quorumMatchIndex(configuration, matchIndex))),
    },
  },
  // Followers and the leader count entries as stored before fsync.
  {
    name: 'acknowledge-before-fsync',
    source: 'Raft §5.3, Figure 2; etcd#14370, NATS 2.12.1 (jepsen.io/analyses/nats-2.12.1)',
    clientSees: 'an acknowledged write is lost after a power failure',
    breaks: 'safety',
    rules: {
      acknowledgedIndex: ({ verified }) => verified,
      leaderMatchIndex: ({ lastIndex }) => lastIndex,
    },
  },
  // A leader serves reads without confirming its leadership, and never steps down. CheckQuorum is
  // disabled too, because it would depose the leader in time to hide most stale reads.
  {
    name: 'stale-leader-read',
    source: 'Raft §8, thesis §6.2, §6.4; etcd 0.4.1 (jepsen.io/analyses/etcd-3.4.3)',
    clientSees: 'a read returns a stale value',
    breaks: 'safety',
    rules: { isReadConfirmed: () => true, mustStepDown: () => false },
    seenWith:
      '--nodes 3 --nemesis partition:leader --nemesis-interval 4s --set raft.electionTimeout=300..600ms --set raft.heartbeatInterval=50ms',
  },
  // A follower truncates its log after `prev` even without a conflict, so a delayed AppendEntries
  // removes acknowledged entries.
  {
    name: 'truncate-on-old-append',
    source: 'Raft §5.3, Figure 2 (AppendEntries, step 3)',
    clientSees: 'an acknowledged write is lost after the next election',
    breaks: 'safety',
    rules: { mustTruncate: () => true },
  },
  // A restarted node remembers its term but forgets its vote.
  {
    name: 'forget-vote',
    source: 'Raft §5.2, Figure 2 (persistent state); camunda#5356, hazelcast PR#16643',
    clientSees: 'two leaders of one term acknowledge different writes, and one of them is lost',
    breaks: 'safety',
    rules: { hardStateAfterRestart: ({ term }) => ({ term, votedFor: undefined }) },
  },
  // A node votes for a candidate with an outdated log. Clients of real nodes rarely see this,
  // because followers reject a leader that contradicts their committed entries.
  {
    name: 'vote-for-older-log',
    source: 'Raft §5.4.1',
    clientSees: 'an acknowledged write is lost after the next election',
    breaks: 'safety',
    rules: {
      mayGrantVote: (question) => mayGrantVote({ ...question, ownLog: LOG_START }),
      mayGrantPreVote: (question) => mayGrantPreVote({ ...question, ownLog: LOG_START }),
    },
  },
  // A follower keeps its conflicting entries but acknowledges the leader's.
  {
    name: 'keep-conflicting-entries',
    source: 'Raft §5.3, Figure 2 (AppendEntries, step 3); NuRaft#185',
    clientSees: 'a failed or lost write is visible on some nodes',
    breaks: 'safety',
    rules: { mustTruncate: () => false },
    // Closed-loop clients would leave no uncommitted entries on the partitioned leader.
    seenWith:
      '--nodes 3 --workload append --rate 300/s --concurrency 200 --nemesis partition:leader --nemesis-interval 4s --set raft.electionTimeout=300..600ms --set raft.heartbeatInterval=50ms',
  },
  // A follower accepts entries without checking the term of the previous entry.
  {
    name: 'skip-log-check',
    source: 'Raft §5.3, Figure 2 (AppendEntries, step 2); CCF PR#6016',
    clientSees: 'reads on different nodes disagree permanently',
    breaks: 'safety',
    rules: { logMatches: (_prev, ownTermAtPrev) => ownTermAtPrev !== undefined },
  },
  // A follower commits up to `leaderCommit`, including entries not known to match the leader's log.
  {
    name: 'commit-unproved-entries',
    source: 'Raft §5.3, Figure 2 (AppendEntries, step 5)',
    clientSees: 'a read returns a value that was never committed',
    breaks: 'safety',
    rules: {
      followerCommitIndex: ({ commitIndex, leaderCommit }) =>
        logIndex(Math.max(commitIndex, leaderCommit)),
    },
  },
  // A leader commits and acknowledges an entry that only one node has stored.
  {
    name: 'commit-without-quorum',
    source: 'Raft §5.3; jepsen.io/analyses (dirty reads)',
    clientSees: 'an acknowledged write is lost after the next election',
    breaks: 'safety',
    rules: {
      leaderCommitIndex: ({ configuration, matchIndex, commitIndex }) =>
        logIndex(Math.max(commitIndex, ...allVoters(configuration).map(matchIndex))),
    },
    // The open-loop load keeps writing to the partitioned leader.
    seenWith:
      '--nodes 3 --workload append --rate 300/s --concurrency 200 --nemesis partition:leader --nemesis-interval 4s --set raft.electionTimeout=300..600ms --set raft.heartbeatInterval=50ms',
  },
  // A leader counts itself for entries that it has not synced.
  {
    name: 'leader-counts-unsynced',
    source: 'Raft §5.3, thesis §10.2.1; etcd#14370',
    clientSees: 'an acknowledged write is lost after a power failure',
    breaks: 'safety',
    rules: { leaderMatchIndex: ({ lastIndex }) => lastIndex },
  },
];
