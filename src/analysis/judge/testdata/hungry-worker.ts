// A live checking thread that allocates until its heap is exhausted.
import { Host } from '../../../lib/threads/host.ts';
import type { LiveThread } from '../background-judge.ts';

const held: object[] = [];
new Host<LiveThread>().serve(() => {
  for (;;) held.push({ held: [held.length] });
});
