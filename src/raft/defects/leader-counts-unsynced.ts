import type { Defect } from './defect.ts';

/** A leader counts itself for entries that it has not synced. */
export const leaderCountsUnsynced: Defect = {
  name: 'leader-counts-unsynced',
  source: 'Raft §5.3, thesis §10.2.1; etcd#14370',
  clientSees: 'an acknowledged write is lost after a power failure',
  breaks: 'safety',
  rules: { leaderMatchIndex: ({ lastIndex }) => lastIndex },
};
