// A thread in which every key makes something throw.
import { Host } from '../../../lib/threads/host.ts';
import type { PoolThread } from '../pool-messages.ts';
import { take } from '../work-queue.ts';

new Host<PoolThread>().serve(({ queue }) => {
  while (take(queue) !== undefined);
});
