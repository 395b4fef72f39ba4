import type { Workload } from '../src/contracts/workload.ts';
import { growingCollections, GROWING_SETTINGS, growingEffects } from './elements.ts';
import { finalRead } from './register-keys.ts';

export const set: Workload = {
  name: 'set',
  about: 'adds elements to sets and reads each set in full',
  finds: 'lost or spurious elements, stale reads',
  model: 'set',
  functions: ['read', 'add'],
  mutations: ['add'],
  settings: GROWING_SETTINGS,
  effects: growingEffects,
  finalReadsFor: finalRead,
  generator: (options, random) => growingCollections({ put: 'add', read: 'read' }, options, random),
};
