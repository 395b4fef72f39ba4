// A judge's thread that holds more and more, until its heap is full.
import { Host } from '../../../lib/threads/host.ts';
import type { LiveThread } from '../live-messages.ts';

const held: object[] = [];
new Host<LiveThread>().serve(() => {
  for (;;) held.push({ held: [held.length] });
});
