import { Thread } from '../../../lib/threads/thread.ts';
import type { Constraints } from '../swarm/swarm.ts';
import type { TraceThread } from './trace-thread.ts';

const PROGRAM = new URL('./trace-thread.ts', import.meta.url);

/** Runs a seed on a separate thread and returns what `--trace-level full` would write. */
export async function traceOnThread(seed: string, constraints: Constraints): Promise<string> {
  await using thread = new Thread<TraceThread>(PROGRAM, { name: 'trace', heapMebibytesMax: 1024 });
  return await thread.request({ seed, constraints });
}
