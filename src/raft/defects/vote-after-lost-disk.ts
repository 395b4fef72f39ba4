import type { Defect } from './defect.ts';

/**
 * A node that starts with an empty directory votes normally, although it may have lost its disk.
 */
export const voteAfterLostDisk: Defect = {
  name: 'vote-after-lost-disk',
  source: 'Raft §5.4.1, Figure 2 (persistent state)',
  clientSees: 'an acknowledged write is lost after one node loses its disk',
  breaks: 'safety',
  sought: { nodes: 3, faults: ['lost-directory'] },
  rules: { newcomerMayElect: () => true },
};
