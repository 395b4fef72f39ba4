// A thread that runs seeds. A simulated run depends on nothing of the thread it runs on.
import { Host } from '../../lib/threads/host.ts';
import { planted } from './planted.ts';
import type { SeedThread } from './pool-messages.ts';
import { outcomeOf, runSeed } from './run-seed.ts';

/** Between two reports of a thread that is at work. */
const REPORT_MS = 200;
const NS_PER_US = 1000;

const host = new Host<SeedThread>();
host.serve(async ({ seed, constraints, defect }) => {
  const before = cpuNs();
  let reportedMs = performance.now();
  const onProgress = (simulatedNs: number): void => {
    const nowMs = performance.now();
    if (nowMs - reportedMs < REPORT_MS) return;
    reportedMs = nowMs;
    host.report(simulatedNs);
  };
  const run = await runSeed(seed, constraints, { ...planted(defect), onProgress });
  return outcomeOf(seed, run, cpuNs() - before);
});

/** Of this thread alone. */
function cpuNs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) * NS_PER_US;
}
