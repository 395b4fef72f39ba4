import type { Workload } from '../src/contracts/workload.ts';
import { growing, GROWING_SETTINGS, growingEffects } from './elements.ts';
import { readOf } from './register-keys.ts';

/** Appends to lists. A read returns the entire list, which reveals the order of the appends. */
export const append: Workload = {
  name: 'append',
  about: 'appends to lists and reads each list in full',
  finds: 'lost, duplicated or reordered elements, stale reads',
  model: 'append-list',
  functions: ['read', 'append'],
  mutations: ['append'],
  settings: GROWING_SETTINGS,
  effects: growingEffects,
  lookAt: readOf,
  generator: (options, random) => growing({ put: 'append', look: 'read' }, options, random),
};
