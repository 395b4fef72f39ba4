import { execFile } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';

/** A process, so that a later one with the same pid is not taken for it. */
export interface ProcessIdentity {
  readonly pid: number;
  /** When it started, in clock ticks since boot; undefined where there is no `/proc`. */
  readonly startTicks: string | undefined;
}

interface ProcessStat {
  /** One letter: `R`unning, `S`leeping, s`T`opped, `Z`ombie, … See proc_pid_stat(5). */
  readonly state: string;
  readonly parent: number;
  /** The id of its process group. */
  readonly group: number;
  readonly threads: number;
  readonly startTicks: string;
}

/** Linux only; undefined elsewhere, and when there is no such process. */
export function readStat(pid: number): ProcessStat | undefined {
  let text: string;
  try {
    text = readFileSync(`/proc/${pid}/stat`, 'utf8');
  } catch {
    return undefined;
  }
  // The second field is the command in parentheses, and may itself hold spaces and parentheses.
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  const [state, startTicks] = [fields[0], fields[19]];
  if (state === undefined || startTicks === undefined) return undefined;
  const [parent, group] = [Number(fields[1]), Number(fields[2])];
  return { state, parent, group, threads: Number(fields[17]), startTicks };
}

/** A zombie runs nothing and holds nothing open, once all of its threads have ended. */
export function hasEnded({ state, threads }: ProcessStat): boolean {
  return (state === 'Z' || state === 'X') && threads <= 1;
}

/** Whether a signal (SIGSTOP) keeps the process from running; false when there is no such process. */
export async function isStopped(pid: number): Promise<boolean> {
  if (existsSync('/proc/self/stat')) return readStat(pid)?.state === 'T';
  return isStoppedByPs(pid);
}

/** The same where there is no `/proc`. */
export async function isStoppedByPs(pid: number): Promise<boolean> {
  try {
    const { stdout } = await promisify(execFile)('ps', ['-o', 'stat=', '-p', String(pid)]);
    return stdout.trim().startsWith('T');
  } catch {
    // ps ends with 1 when it finds none.
    return false;
  }
}

/** To be asked while the process certainly runs. */
export function identify(pid: number): ProcessIdentity {
  return { pid, startTicks: readStat(pid)?.startTicks };
}

/** False for a zombie, too. */
export function isAlive(identity: ProcessIdentity): boolean {
  try {
    process.kill(identity.pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
  if (identity.startTicks === undefined) return true;
  const stat = readStat(identity.pid);
  if (stat === undefined || stat.startTicks !== identity.startTicks) return false;
  return !hasEnded(stat);
}

/** Whether a process of that group runs, zombies left out. Linux only; false elsewhere. */
export function isGroupRunning(group: number): boolean {
  if (!existsSync('/proc/self/stat')) return false;
  return readdirSync('/proc').some((name) => {
    const stat = /^\d+$/.test(name) ? readStat(Number(name)) : undefined;
    return stat?.group === group && !hasEnded(stat);
  });
}

/**
 * Signals the descendants of a group's leader that have left the group, and returns them. Linux only.
 * It stops the group first, so that it starts no more of them: the caller signals the group next.
 */
export function signalDetached(leader: number, signal: NodeJS.Signals): readonly ProcessIdentity[] {
  if (!existsSync('/proc/self/stat')) return [];
  trySignal(-leader, 'SIGSTOP');
  const all = readdirSync('/proc').flatMap((name) => {
    const stat = /^\d+$/.test(name) ? readStat(Number(name)) : undefined;
    return stat === undefined ? [] : [{ pid: Number(name), ...stat }];
  });
  const children = Map.groupBy(all, ({ parent }) => parent);
  const family = new Set(all.filter(({ group }) => group === leader));
  for (const { pid } of family) for (const child of children.get(pid) ?? []) family.add(child);
  const detached = [...family].filter(({ group }) => group !== leader);
  for (const { pid } of detached) trySignal(pid, signal);
  return detached;
}

/** SIGKILL, if it is still that process; resolves to whether it was gone within `limitMs`. */
export async function killAndWait(identity: ProcessIdentity, limitMs: number): Promise<boolean> {
  const deadline = performance.now() + limitMs;
  if (isAlive(identity)) {
    // First what it started, if it leads a group.
    signalDetached(identity.pid, 'SIGKILL');
    trySignal(-identity.pid, 'SIGKILL');
    trySignal(identity.pid, 'SIGKILL');
  }
  while (isAlive(identity)) {
    if (performance.now() > deadline) return false;
    // Not our child: the kernel has no event for its end.
    await sleep(10);
  }
  return true;
}

/** Sends a signal; that the process may be gone already is no error. */
export function trySignal(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}
