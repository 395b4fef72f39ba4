import type { Defect } from './defect.ts';

/** Followers and the leader count entries as stored before fsync. */
export const acknowledgeBeforeFsync: Defect = {
  name: 'acknowledge-before-fsync',
  source: 'Raft §5.3, Figure 2; etcd#14370, NATS 2.12.1 (jepsen.io/analyses/nats-2.12.1)',
  clientSees: 'an acknowledged write is lost after a power failure',
  breaks: 'safety',
  rules: {
    acknowledgedIndex: ({ verified }) => verified,
    leaderMatchIndex: ({ lastIndex }) => lastIndex,
  },
};
