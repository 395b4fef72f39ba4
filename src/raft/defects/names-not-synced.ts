import type { Defect } from './defect.ts';

/** A node syncs its files but not their directory. */
export const namesNotSynced: Defect = {
  name: 'names-not-synced',
  source: 'Pillai et al., OSDI 2014; etcd#14140',
  clientSees: 'an acknowledged write is lost after a power failure',
  breaks: 'safety',
  disk: (disk) => ({ ...disk, syncDirectory: async () => {} }),
  seenWith: '--nodes 3 --workload append --nemesis kill:all --duration 11s',
};
