// A pool worker that takes every key and reports no result, as if each had thrown.
import { Host } from '../../../lib/threads/host.ts';
import type { PoolThread } from '../pool.ts';
import { claimNextKey } from '../work-queue.ts';

new Host<PoolThread>().serve(({ queue }) => {
  while (claimNextKey(queue) !== undefined);
});
