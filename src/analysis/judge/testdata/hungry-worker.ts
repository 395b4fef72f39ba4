// A live checking thread that allocates until its heap is exhausted.
import { WorkerRequestServer } from '../../../lib/threads/host.ts';
import type { LiveThreadProtocol } from '../background-judge.ts';

const held: object[] = [];
new WorkerRequestServer<LiveThreadProtocol>().serve(() => {
  for (;;) held.push({ held: [held.length] });
});
