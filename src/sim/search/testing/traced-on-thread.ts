import { WorkerThreadClient } from '../../../lib/threads/thread.ts';
import type { ScenarioConstraints } from '../swarm/parameters.ts';
import type { TraceWorkerProtocol } from './trace-thread.ts';

const WORKER_SCRIPT_URL = new URL('./trace-thread.ts', import.meta.url);

/** Runs a seed on a separate thread and returns what `--trace-level full` would write. */
export async function traceSeedInWorker(
  seed: string,
  constraints: ScenarioConstraints,
): Promise<string> {
  await using thread = new WorkerThreadClient<TraceWorkerProtocol>(WORKER_SCRIPT_URL, {
    name: 'trace',
    heapMebibytesMax: 1024,
  });
  return await thread.request({ seed, constraints });
}
