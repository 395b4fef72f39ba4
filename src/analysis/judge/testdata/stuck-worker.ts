// A judge's thread that never comes back when it is asked for the verdict.
import { Host } from '../../../lib/threads/host.ts';
import type { LiveThread } from '../live-messages.ts';

new Host<LiveThread>().serve(
  () => new Promise(() => {}),
  ({ type }) => {
    if (type === 'end') for (;;);
  },
);
