// A pool worker that takes a key and exits.
import { WorkerRequestServer } from '../../../lib/threads/host.ts';
import type { PoolThreadProtocol } from '../pool.ts';
import { claimNextKey } from '../work-queue.ts';

new WorkerRequestServer<PoolThreadProtocol>().serve(({ queue }) => {
  claimNextKey(queue);
  process.exit(1);
});
