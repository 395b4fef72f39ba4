// A pool worker that takes a key and hangs.
import { WorkerRequestServer } from '../../../lib/threads/host.ts';
import type { PoolThreadProtocol } from '../pool.ts';
import { claimNextKey } from '../work-queue.ts';

const host = new WorkerRequestServer<PoolThreadProtocol>();
const { busy, lane } = host.data;
host.serve(({ queue }) => {
  busy[lane] = lane;
  claimNextKey(queue);
  for (;;);
});
