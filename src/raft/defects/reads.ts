import { hasQuorum } from '../core/configuration.ts';
import { leaseEndNs } from '../core/rules.ts';
import type { Defect } from './defect.ts';

export const READ_DEFECTS: readonly Defect[] = [
  // A new leader serves reads before it has committed an entry of its term.
  {
    name: 'read-before-own-commit',
    source: 'Raft §8, thesis §6.4; etcd#7331, redisraft#18',
    clientSees: 'a read just after an election misses an acknowledged write',
    breaks: 'safety',
    rules: { mayStartReadRound: () => true },
  },
  // A node serves a confirmed read before it has applied the read index.
  {
    name: 'read-before-applied',
    source: 'thesis §6.4; jepsen.io/analyses/etcd-3.4.3',
    clientSees: 'a read returns a stale value',
    breaks: 'safety',
    rules: { mayServeRead: () => true },
    seenWith: '--nodes 3 --set raft.maxInflightAppends=1 --set raft.maxEntriesPerAppend=1',
  },
  // A leader confirms a read with responses to the previous heartbeat round.
  {
    name: 'read-by-earlier-round',
    source: 'thesis §6.4; etcd#20418, d-engine#381',
    clientSees: 'a read returns a stale value',
    breaks: 'safety',
    rules: {
      isReadConfirmed: ({ configuration, round, acknowledgedRound }) =>
        hasQuorum(configuration, (voter) => acknowledgedRound(voter) >= round - 1),
    },
  },
  // A leader keeps serving lease reads after it has sent TimeoutNow.
  {
    name: 'lease-while-handing-over',
    source: 'thesis §3.10, §6.4.1; openraft PR#1749',
    clientSees: 'a lease read returns a stale value',
    breaks: 'safety',
    sought: { readsByLease: true },
    rules: { holdsLease: ({ nowNs, leaseEndNs }) => nowNs < leaseEndNs },
  },
  // A lease does not allow for clock drift.
  {
    name: 'lease-without-drift',
    source: 'thesis §6.4.1',
    clientSees: 'a lease read returns a stale value when clocks drift',
    breaks: 'safety',
    sought: { readsByLease: true },
    rules: {
      leaseEndNs: ({ sentNs, patienceNs }) => sentNs + patienceNs,
    },
  },
  // A lease lasts longer than the followers wait before they elect a new leader.
  {
    name: 'lease-too-long',
    source: 'thesis §6.4.1; Consul 2014 (aphyr.com/posts/316)',
    clientSees: 'a lease read returns a stale value',
    breaks: 'safety',
    sought: { readsByLease: true },
    rules: {
      // Otherwise a partitioned leader would step down before its lease expires.
      mustStepDown: ({ nowNs, quorumHeardNs, electionTimeoutNsMin }) =>
        nowNs - quorumHeardNs >= 3 * electionTimeoutNsMin,
      leaseEndNs: ({ sentNs, patienceNs }) => sentNs + 3 * patienceNs,
    },
  },
  // A leader assumes that every voter has its own election timeout, whatever the voter reports.
  {
    name: 'lease-by-own-timeout',
    source: 'thesis §6.4.1',
    clientSees:
      'a lease read returns a stale value during a rolling change of `raft.electionTimeout`',
    breaks: 'safety',
    sought: { readsByLease: true, changesTimeout: true },
    rules: {
      leaseEndNs: (state) => leaseEndNs({ ...state, patienceNs: state.electionTimeoutNsMin }),
    },
  },
  // A follower grants votes while the lease of its leader relies on it not to.
  {
    name: 'vote-against-a-lease',
    source: 'Raft §6, thesis §6.4.1',
    clientSees: 'a lease read returns a stale value',
    breaks: 'safety',
    sought: { readsByLease: true },
    rules: { rejectsDisruptiveVote: () => false },
  },
];
