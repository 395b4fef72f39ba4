import { allVoters } from '../core/configuration.ts';
import { logIndex } from '../core/types.ts';
import type { Defect } from './defect.ts';

/** A leader commits only entries that all voters have. */
export const commitNeedsEverybody: Defect = {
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
};
