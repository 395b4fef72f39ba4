import type { TargetDefinition } from 'gong/target';
import { defineJsonStore } from './json-store.ts';

export const target: TargetDefinition = {
  ...defineJsonStore('/usr/bin/python3', '-B', './pysyncobj_store.py'),
  protocol: 'raft',
  resolveSettings: ({ snapshotEvery = '5000' }) => ({ snapshotEvery }),
  huntSettings: { always: { snapshotEvery: '100' } },
};
