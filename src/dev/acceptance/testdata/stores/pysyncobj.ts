import type { TargetDefinition } from 'gong/target';
import { definePythonStore } from './python-store.ts';

export const target: TargetDefinition = {
  ...definePythonStore('pysyncobj_store.py'),
  protocol: 'raft',
};
