import { allVoters } from '../core/configuration.ts';
import { logIndex } from '../core/types.ts';
import type { Defect } from './defect.ts';

/** A leader commits and acknowledges an entry that only one node has stored. */
export const commitWithoutQuorum: Defect = {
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
};
