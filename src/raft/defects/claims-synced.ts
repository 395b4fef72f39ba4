import type { Defect } from './defect.ts';
import { resealed } from './resealed.ts';

/** Each WAL batch claims that all earlier batches were synced, regardless of `raft.fsync`. */
export const claimsSynced: Defect = {
  name: 'claims-synced',
  source: 'Raft Figure 2 (persistent state)',
  clientSees: 'a node fails to start after a power failure if `raft.fsync` is not `always`',
  breaks: 'safety',
  sought: { syncsLazily: true, faults: ['power-failure'] },
  disk: (disk) => resealed(disk, (number, { salt }) => ({ salt, synced: number })),
};
