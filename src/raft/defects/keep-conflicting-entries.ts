import type { Defect } from './defect.ts';

/** A follower keeps its conflicting entries but acknowledges the leader's. */
export const keepConflictingEntries: Defect = {
  name: 'keep-conflicting-entries',
  source: 'Raft §5.3, Figure 2 (AppendEntries, step 3); NuRaft#185',
  clientSees: 'a failed or lost write is visible on some nodes',
  breaks: 'safety',
  rules: { mustTruncate: () => false },
  // Closed-loop clients would leave no uncommitted entries on the partitioned leader.
  seenWith:
    '--nodes 3 --workload append --rate 300/s --concurrency 200 --nemesis partition:leader --nemesis-interval 4s --set raft.electionTimeout=300..600ms --set raft.heartbeatInterval=50ms',
};
