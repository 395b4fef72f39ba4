import type { Defect } from './defect.ts';
import { resealed } from './resealed.ts';

/** The WAL marks its batches with a predictable salt. */
export const guessableSalt: Defect = {
  name: 'guessable-salt',
  source: 'Raft Figure 2 (persistent state)',
  clientSees:
    'a node fails to start after a power failure because a client wrote a crafted value',
  breaks: 'safety',
  sought: { nodes: 1, faults: ['forged-values', 'power-failure'] },
  disk: (disk) => resealed(disk, (_, { synced }) => ({ salt: 1, synced })),
};
