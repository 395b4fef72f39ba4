// A thread that takes a key and holds more and more, until its heap is full.
import { Host } from '../../../lib/threads/host.ts';
import type { PoolThread } from '../pool-messages.ts';
import { take } from '../work-queue.ts';

const host = new Host<PoolThread>();
const { busy, lane } = host.data;
const held: object[] = [];
host.serve(({ queue }) => {
  busy[lane] = lane;
  take(queue);
  for (;;) held.push({ held: [held.length] });
});
