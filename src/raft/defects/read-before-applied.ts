import type { Defect } from './defect.ts';

/** A node serves a confirmed read before it has applied the read index. */
export const readBeforeApplied: Defect = {
  name: 'read-before-applied',
  source: 'thesis §6.4; jepsen.io/analyses/etcd-3.4.3',
  clientSees: 'a read returns a stale value',
  breaks: 'safety',
  rules: { mayServeRead: () => true },
  seenWith: '--nodes 3 --set raft.maxInflightAppends=1 --set raft.maxEntriesPerAppend=1',
};
