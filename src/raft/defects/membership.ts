import type { Configuration } from '../core/types.ts';
import { hasQuorum } from '../core/configuration.ts';
import { leaderCommitIndex } from '../core/rules.ts';
import type { Defect } from './defect.ts';

export const MEMBERSHIP_DEFECTS: readonly Defect[] = [
  // During joint consensus a majority of the new voters alone decides.
  {
    name: 'joint-by-one-majority',
    source: 'Raft §6, Figure 11; redisraft#17, aphyr.com/posts/330',
    clientSees: 'an acknowledged write is lost after a membership change',
    breaks: 'safety',
    rules: {
      leaderCommitIndex: (state) =>
        leaderCommitIndex({ ...state, configuration: withoutOutgoingVoters(state.configuration) }),
      isElected: ({ configuration, hasVote }) =>
        hasQuorum(withoutOutgoingVoters(configuration), hasVote),
    },
  },
  // A leader appends C_new before C_old,new is committed.
  {
    name: 'end-joint-early',
    source: 'Raft §6, Figure 11',
    clientSees: 'an acknowledged write is lost after a membership change',
    breaks: 'safety',
    rules: { mayEndJointConsensus: () => true },
  },
  // A leader starts a membership change while another one is in progress.
  {
    name: 'overlapping-changes',
    source: 'Raft §6, thesis §4.1; openraft PR#2051, etcd#12359',
    clientSees: 'an acknowledged write is lost after two membership changes',
    breaks: 'safety',
    rules: { mayChangeMembership: () => true },
  },
  // A leader stays in office after its removal is committed.
  {
    name: 'removed-leader-stays',
    source: 'Raft §6',
    clientSees: 'a removed leader responds to writes late or never',
    breaks: 'safety',
    rules: { mustStepDownOnRemoval: () => false },
  },
  // A configuration takes effect when it is committed instead of when it is appended.
  {
    name: 'members-count-when-committed',
    source: 'Raft §6; valkey#3926, etcd#7625',
    clientSees: 'an acknowledged write is lost after a membership change',
    breaks: 'safety',
    rules: {
      configurationInForce: (configurations, commitIndex) => configurations.at(commitIndex),
    },
  },
  // A node keeps its old configuration after it installs a snapshot.
  {
    name: 'snapshot-keeps-old-members',
    source: 'Raft §7; openraft#1808',
    clientSees: 'an acknowledged write is lost after a membership change',
    breaks: 'safety',
    sought: { changesMembers: true },
    rules: { installedConfiguration: ({ own }) => own },
  },
  // A follower installs a snapshot that is older than its commit index.
  {
    name: 'install-older-snapshot',
    // Nodes lag more often in small clusters.
    sought: { nodes: 3 },
    source: 'Raft §7; NuRaft PR#407, NuRaft#185',
    clientSees: 'a node crashes when it receives an old snapshot, and again after each restart',
    breaks: 'safety',
    rules: { mustInstallSnapshot: () => true },
  },
  // A membership change stays pending after a snapshot covers its entry, and the next change is
  // mistaken for it.
  {
    name: 'change-confirmed-after-snapshot',
    source: 'Raft §6, §7',
    clientSees: 'a membership change that never happened is reported as successful',
    breaks: 'safety',
    sought: { changesMembers: true, compactsOften: true },
    rules: { snapshotHidesOutcome: () => false },
  },
];

function withoutOutgoingVoters(configuration: Configuration): Configuration {
  return { ...configuration, outgoing: [] };
}
