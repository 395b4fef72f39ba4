// A pool worker that takes a key and exits.
import { Host } from '../../../lib/threads/host.ts';
import type { PoolThread } from '../pool.ts';
import { claimNextKey } from '../work-queue.ts';

new Host<PoolThread>().serve(({ queue }) => {
  claimNextKey(queue);
  process.exit(1);
});
