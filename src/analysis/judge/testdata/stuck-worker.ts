// A live checking thread that hangs when the verdict is requested.
import { WorkerRequestServer } from '../../../lib/threads/host.ts';
import type { LiveThreadProtocol } from '../background-judge.ts';

new WorkerRequestServer<LiveThreadProtocol>().serve(
  () => new Promise(() => {}),
  ({ type }) => {
    if (type === 'end') for (;;);
  },
);
