import type { Defect } from './defect.ts';

/** Only the entry count triggers snapshots, not the size of the entries. */
export const snapshotsByEntriesOnly: Defect = {
  name: 'snapshots-by-entries-only',
  source: 'Raft §7',
  clientSees: 'nodes run out of memory when clients write large values',
  breaks: 'safety',
  sought: { boundsLog: true },
  rules: { isSnapshotDue: ({ appliedIndex, nextIndex }) => appliedIndex >= nextIndex },
};
