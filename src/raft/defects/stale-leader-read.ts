import type { Defect } from './defect.ts';

/**
 * A leader serves reads without confirming its leadership, and never steps down. CheckQuorum is
 * disabled too, because it would depose the leader in time to hide most stale reads.
 */
export const staleLeaderRead: Defect = {
  name: 'stale-leader-read',
  source: 'Raft §8, thesis §6.2, §6.4; etcd 0.4.1 (jepsen.io/analyses/etcd-3.4.3)',
  clientSees: 'a read returns a stale value',
  breaks: 'safety',
  rules: { isReadConfirmed: () => true, mustStepDown: () => false },
  seenWith:
    '--nodes 3 --nemesis partition:leader --nemesis-interval 4s --set raft.electionTimeout=300..600ms --set raft.heartbeatInterval=50ms',
};
