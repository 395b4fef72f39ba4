import type { Defect } from './defect.ts';

/** A follower installs a snapshot that is older than its commit index. */
export const installOlderSnapshot: Defect = {
  name: 'install-older-snapshot',
  // Nodes lag more often in small clusters.
  sought: { nodes: 3 },
  source: 'Raft §7; NuRaft PR#407, NuRaft#185',
  clientSees: 'a node crashes when it receives an old snapshot, and again after each restart',
  breaks: 'safety',
  rules: { mustInstall: () => true },
};
