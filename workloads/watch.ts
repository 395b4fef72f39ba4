import type { Workload } from '../src/contracts/workload.ts';
import { makeGrowOnlyWorkload } from './elements.ts';

/**
 * Lists that clients follow only through events. A `watch` returns all events from the start of the
 * list up to some moment during the operation. They must be exactly the appends up to then, in
 * order and once each, even if the watcher's node was down for a while.
 */
export const watch: Workload = makeGrowOnlyWorkload({
  name: 'watch',
  about: 'appends to lists that watchers follow through events only',
  finds: 'lost, duplicated or reordered events, and watchers that fall behind',
  model: 'append-list',
  put: 'append',
  read: 'watch',
});
