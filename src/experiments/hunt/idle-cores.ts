import { availableParallelism, cpus } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';

/** A shorter time could fall between two trials, or into one fault that blocks the clients. */
const MEASUREMENT_MS = 3_000;
/** A further trial with an open loop needs up to half a core. */
const IDLE_CORES_MIN = 0.4;

/** Resolves when the machine has had room for another trial for a while, or when `signal` aborts. */
export async function waitForIdleCores(signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    const before = readCpuTimes();
    await sleep(MEASUREMENT_MS, undefined, { signal }).catch(() => undefined);
    const after = readCpuTimes();
    const busyCores = (after.busyMs - before.busyMs) / (after.atMs - before.atMs);
    if (availableParallelism() - busyCores >= IDLE_CORES_MIN) return;
  }
}

function readCpuTimes(): { readonly atMs: number; readonly busyMs: number } {
  const busyMs = cpus().reduce(
    (sum, { times }) => sum + times.user + times.nice + times.sys + times.irq,
    0,
  );
  return { atMs: performance.now(), busyMs };
}
