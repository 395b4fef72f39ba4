import { readdirSync, readFileSync } from 'node:fs';

/** The clock tick rate of Linux on every architecture that Node supports (`getconf CLK_TCK`). */
const TICKS_PER_SECOND = 100;
const KIBIBYTE = 1024;

/** The resource usage of all processes of a server so far. */
export interface ProcessUsage {
  /** The total CPU time, including exited children. */
  readonly cpuSeconds: number;
  /** The CPU time per thread. One saturated thread can limit a server that has idle cores. */
  readonly threadSeconds: ReadonlyMap<string, number>;
  /** Resident memory. Shared memory and mapped files count once, not once for each process. */
  readonly memoryBytes: number;
}

/** Returns the fields of proc_pid_stat(5), starting with the third (the state). */
function readStatFields(file: string): readonly string[] {
  const text = readFileSync(file, 'utf8');
  // The second field is the command in parentheses, and may itself hold spaces and parentheses.
  return text.slice(text.lastIndexOf(')') + 2).split(' ');
}

function ownCpuSeconds(stat: readonly string[]): number {
  return (Number(stat[11]) + Number(stat[12])) / TICKS_PER_SECOND;
}

function childCpuSeconds(stat: readonly string[]): number {
  return (Number(stat[13]) + Number(stat[14])) / TICKS_PER_SECOND;
}

/** Returns the user and system CPU time of a process, with 10 ms resolution. Linux only. */
export function readCpuSeconds(pid: number): number {
  return ownCpuSeconds(readStatFields(`/proc/${pid}/stat`));
}

/** Returns the CPU time of a process's exited descendants, in seconds. */
export function readChildCpuSeconds(pid: number): number {
  return childCpuSeconds(readStatFields(`/proc/${pid}/stat`));
}

/** Returns whether a process is in a PID namespace below this one, as those of a container are. */
export function isInNestedPidNamespace(pid: number): boolean {
  try {
    return /^NSpid:\t\d+\t\d/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'));
  } catch {
    return false;
  }
}

/** The CPU time of all processes of the machine, including steal time. Linux only. */
export function cpuSecondsOfMachine(): number {
  const [user, nice, system, , , irq, softirq, steal] = readMachineTicks();
  const ticks = [user, nice, system, irq, softirq, steal];
  return ticks.reduce<number>((sum, value) => sum + (value ?? 0), 0) / TICKS_PER_SECOND;
}

/** The time during which the hypervisor withheld a CPU that had work to do. Linux only. */
export function stealSecondsOfMachine(): number {
  return (readMachineTicks()[7] ?? 0) / TICKS_PER_SECOND;
}

function readMachineTicks(): readonly number[] {
  return readFileSync('/proc/stat', 'utf8').slice(0, 400).split(/\s+/).slice(1).map(Number);
}

/** Returns the ids of all processes, or none if `/proc` is unavailable. */
export function listProcesses(): readonly number[] {
  try {
    return readdirSync('/proc').map(Number).filter(Number.isInteger);
  } catch {
    return [];
  }
}

export interface ParentAndGroupIds {
  readonly parent: number;
  readonly group: number;
}

/** Returns the parent and process group of a process, or undefined if it has exited. */
export function readParentAndGroup(pid: number): ParentAndGroupIds | undefined {
  try {
    const [, parent, group] = readStatFields(`/proc/${pid}/stat`);
    return { parent: Number(parent), group: Number(group) };
  } catch {
    return undefined;
  }
}

/** Sums the usage of the processes. Undefined if `/proc` is unavailable or all have exited. */
export function readUsage(pids: readonly number[]): ProcessUsage | undefined {
  let cpuSeconds = 0;
  let privateBytes = 0;
  let sharedBytes = 0;
  const threadSeconds = new Map<string, number>();
  const remaining: number[] = [];
  for (const pid of pids) {
    try {
      const stat = readStatFields(`/proc/${pid}/stat`);
      remaining.push(pid);
      cpuSeconds += ownCpuSeconds(stat) + childCpuSeconds(stat);
      const status = readFileSync(`/proc/${pid}/status`, 'utf8');
      const resident = parseStatusBytes(status, /^VmRSS:\s+(\d+) kB/m) ?? 0;
      const anonymous = parseStatusBytes(status, /^RssAnon:\s+(\d+) kB/m) ?? resident;
      privateBytes += anonymous;
      sharedBytes = Math.max(sharedBytes, resident - anonymous);
      // This runs under load, and a server may have hundreds of processes with one thread each.
      if (stat[17] === '1') threadSeconds.set(String(pid), ownCpuSeconds(stat));
      else {
        for (const thread of readdirSync(`/proc/${pid}/task`)) {
          const threadStat = readStatFields(`/proc/${pid}/task/${thread}/stat`);
          threadSeconds.set(thread, ownCpuSeconds(threadStat));
        }
      }
    } catch {
      // The process or thread has exited in the meantime.
    }
  }
  // The CPU time of an exited child moves to its parent, which may have been read before that.
  if (remaining.length < pids.length) return readUsage(remaining);
  const memoryBytes = privateBytes + sharedBytes;
  return memoryBytes === 0 ? undefined : { cpuSeconds, threadSeconds, memoryBytes };
}

/**
 * Returns the time for which each thread has been running or has waited for a core. A thread that never
 * sleeps is saturated, even if other programs take most of its core. Empty without scheduler statistics.
 */
export function readRunnableSeconds(pids: readonly number[]): ReadonlyMap<string, number> {
  const seconds = new Map<string, number>();
  for (const pid of pids) {
    try {
      for (const thread of readdirSync(`/proc/${pid}/task`)) {
        const text = readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8');
        const [runningNs = 0, waitingNs = 0] = text.split(' ').map(Number);
        seconds.set(thread, (runningNs + waitingNs) / 1e9);
      }
    } catch {
      // The process or thread has exited in the meantime.
    }
  }
  return seconds;
}

function parseStatusBytes(status: string, field: RegExp): number | undefined {
  const kibibytes = field.exec(status)?.[1];
  return kibibytes === undefined ? undefined : Number(kibibytes) * KIBIBYTE;
}
