// A live checking thread that throws when the verdict is requested.
import { Host } from '../../../lib/threads/host.ts';
import type { LiveThread } from '../background-judge.ts';

new Host<LiveThread>().serve(
  () => new Promise(() => {}),
  ({ type }) => {
    if (type === 'end') throw new Error('planted in the thread');
  },
);
