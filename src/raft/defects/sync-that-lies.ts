import type { Defect } from './defect.ts';

/** `sync` reports success without flushing anything. */
export const syncThatLies: Defect = {
  name: 'sync-that-lies',
  source:
    'Raft Figure 2 (persistent state); NATS 2.12.1 (jepsen.io/analyses/nats-2.12.1), etcd#14143',
  clientSees: 'an acknowledged write is lost after a power failure',
  breaks: 'safety',
  disk: (disk) => ({ ...disk, sync: async () => {} }),
  seenWith: '--nodes 3 --workload append --nemesis kill:all --duration 11s',
};
