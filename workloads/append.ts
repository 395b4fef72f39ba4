import type { Workload } from '../src/contracts/workload.ts';
import { growingCollections, GROWING_SETTINGS, growingEffects } from './elements.ts';
import { finalRead } from './register-keys.ts';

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
  finalReadsFor: finalRead,
  generator: (options, random) =>
    growingCollections({ put: 'append', read: 'read' }, options, random),
};
