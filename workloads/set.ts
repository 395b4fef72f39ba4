import type { Workload } from '../src/contracts/workload.ts';
import { growing, GROWING_SETTINGS, growingEffects } from './elements.ts';
import { readOf } from './register-keys.ts';

export const set: Workload = {
  name: 'set',
  about: 'adds elements to sets and reads each set in full',
  finds: 'lost or spurious elements, stale reads',
  model: 'set',
  functions: ['read', 'add'],
  mutations: ['add'],
  settings: GROWING_SETTINGS,
  effects: growingEffects,
  lookAt: readOf,
  generator: (options, random) => growing({ put: 'add', look: 'read' }, options, random),
};
