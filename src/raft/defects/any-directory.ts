import type { Defect } from './defect.ts';

/** A node starts from any data directory, even that of another node. */
export const anyDirectory: Defect = {
  name: 'any-directory',
  source: 'Raft Figure 2 (persistent state)',
  clientSees: "an acknowledged write is lost after a node starts from another node's disk",
  breaks: 'safety',
  sought: { faults: ['copied-directory'] },
  rules: { isOwnDirectory: () => true },
};
