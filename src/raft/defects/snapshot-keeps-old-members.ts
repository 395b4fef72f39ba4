import type { Defect } from './defect.ts';

/** A node keeps its old configuration after it installs a snapshot. */
export const snapshotKeepsOldMembers: Defect = {
  name: 'snapshot-keeps-old-members',
  source: 'Raft §7; openraft#1808',
  clientSees: 'an acknowledged write is lost after a membership change',
  breaks: 'safety',
  sought: { changesMembers: true },
  rules: { installedConfiguration: ({ own }) => own },
};
