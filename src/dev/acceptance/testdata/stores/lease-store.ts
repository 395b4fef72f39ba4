import type { TargetDefinition } from 'gong/target';
import { definePythonStore } from './python-store.ts';

/** The setting `lease` is in seconds. The default outlasts the failover. */
export const target: TargetDefinition = {
  ...definePythonStore('lease_store.py'),
  resolveSettings: (settings) => ({ lease: '2', ...settings }),
};
