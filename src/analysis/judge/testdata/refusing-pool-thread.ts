// A pool worker that takes every key and reports no result, as if each had thrown.
import { WorkerRequestServer } from '../../../lib/threads/host.ts';
import type { PoolThreadProtocol } from '../pool.ts';
import { claimNextKey } from '../work-queue.ts';

new WorkerRequestServer<PoolThreadProtocol>().serve(({ queue }) => {
  while (claimNextKey(queue) !== undefined);
});
