// The worker thread that runs seeds. A simulated run is independent of the thread that runs it.
import { MICROSECOND } from '../../lib/duration.ts';
import { WorkerRequestServer } from '../../lib/threads/host.ts';
import { makeDefectOptions } from './planted.ts';
import type { SeedWorkerProtocol } from './pool.ts';
import { summarizeRun, runSeed } from './run-seed.ts';

const PROGRESS_INTERVAL_MS = 200;

const host = new WorkerRequestServer<SeedWorkerProtocol>();
host.serve(async ({ seed, constraints, defect }) => {
  const before = threadCpuTimeNs();
  let reportedMs = performance.now();
  const onProgress = (simulatedNs: number): void => {
    const nowMs = performance.now();
    if (nowMs - reportedMs < PROGRESS_INTERVAL_MS) return;
    reportedMs = nowMs;
    host.reportProgress(simulatedNs);
  };
  const run = await runSeed(seed, constraints, { ...makeDefectOptions(defect), onProgress });
  return summarizeRun(seed, run, threadCpuTimeNs() - before);
});

function threadCpuTimeNs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) * MICROSECOND;
}
