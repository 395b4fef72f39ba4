/** Linux assigns pids in a cycle, so the recent ones form a range. See pid_namespaces(7). */
import { readFileSync } from 'node:fs';

/** The state of the assignment of pids. A value that the system does not report is NaN. */
export interface PidCycle {
  readonly forks: number;
  readonly lastPid: number;
  readonly pidMax: number;
}

function readNumber(file: string, pattern = /^(\d+)$/m): number {
  try {
    return Number(pattern.exec(readFileSync(`/proc/${file}`, 'latin1'))?.[1]);
  } catch {
    return NaN;
  }
}

/** Returns how many processes and threads the machine has created, or NaN. */
export function readForkCount(): number {
  return readNumber('stat', /^processes (\d+)$/m);
}

function readPidCycle(): PidCycle {
  const lastPid = readNumber('sys/kernel/ns_last_pid');
  return { lastPid, pidMax: readNumber('sys/kernel/pid_max'), forks: readForkCount() };
}

/**
 * Omits pids that were certainly assigned before that of the first process.
 *
 * @param first - `forksBefore` is the result of `readForkCount` before the process was created
 * @param cycle - must have been read after `pids`
 */
export function omitOlderPids(
  pids: readonly number[],
  { pid: first, forksBefore = NaN }: { readonly pid: number; readonly forksBefore?: number },
  { forks, lastPid, pidMax }: PidCycle = readPidCycle(),
): readonly number[] {
  const created = forks - forksBefore;
  // SAFETY: after a whole cycle, any pid may be new. The cycle skips the pids in use, hence the margin.
  if (!(created > 0 && created < pidMax / 8 && lastPid > 0)) return pids;
  return pids.filter((pid) =>
    first <= lastPid ? first <= pid && pid <= lastPid : first <= pid || pid <= lastPid,
  );
}
