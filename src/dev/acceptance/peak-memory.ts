import { readFileSync } from 'node:fs';
import type { StartedProcess } from './gong.ts';
import { must } from './scenario.ts';

/** Polls the kernel's record of peak memory until the process exits, and returns it in bytes. */
export async function pollPeakMemory({ child, ended }: StartedProcess): Promise<number> {
  let peak = 0;
  while (child.exitCode === null && child.signalCode === null) {
    try {
      const status = readFileSync(`/proc/${child.pid}/status`, 'utf8');
      peak = Math.max(peak, Number(/^VmHWM:\s+(\d+) kB/m.exec(status)?.[1] ?? 0) * 1024);
    } catch {
      // The process has just exited.
    }
    await Promise.race([ended, new Promise((resolve) => setTimeout(resolve, 1000))]);
  }
  must(peak > 0, 'its memory could not be read');
  return peak;
}
