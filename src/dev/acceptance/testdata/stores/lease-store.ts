import type { TargetDefinition } from 'gong/target';
import { defineJsonStore } from './json-store.ts';

/** The setting `lease` is in seconds. The default outlasts the failover. */
export const target: TargetDefinition = {
  ...defineJsonStore('/usr/bin/python3', '-B', './lease_store.py'),
  resolveSettings: (settings) => ({ lease: '2', ...settings }),
};
