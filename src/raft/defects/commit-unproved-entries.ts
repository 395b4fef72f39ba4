import { logIndex } from '../core/types.ts';
import type { Defect } from './defect.ts';

/**
 * A follower commits up to `leaderCommit`, including entries not known to match the leader's log.
 */
export const commitUnprovedEntries: Defect = {
  name: 'commit-unproved-entries',
  source: 'Raft §5.3, Figure 2 (AppendEntries, step 5)',
  clientSees: 'a read returns a value that was never committed',
  breaks: 'safety',
  rules: {
    followerCommitIndex: ({ commitIndex, leaderCommit }) =>
      logIndex(Math.max(commitIndex, leaderCommit)),
  },
};
