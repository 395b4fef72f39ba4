import type { TargetDefinition } from 'gong/target';
import { defineJsonStore } from './json-store.ts';

export const target: TargetDefinition = {
  ...defineJsonStore('/usr/bin/python3', '-B', './pysyncobj_store.py'),
  protocol: 'raft',
  // The journal of 0.3.11 doubles only once for an entry, and a longer entry ends the node's thread.
  valueBytesMax: 100,
  resolveSettings: ({ snapshotEvery = '5000' }) => ({ snapshotEvery }),
  huntSettings: { always: { snapshotEvery: '100' } },
};
