import { execFile, spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { hasMark } from '../../lib/processes/mark.ts';
import { omitOlderPids } from '../../lib/processes/new-pids.ts';
import { listProcesses } from '../../lib/processes/usage.ts';

/** Identifies a process even if its pid is reused later. */
export interface ProcessIdentity {
  readonly pid: number;
  /** The start time in clock ticks since boot, or undefined without `/proc`. */
  readonly startTicks: string | undefined;
}

/** The first process of a node, which leads its process group. */
export interface FamilyLeader extends ProcessIdentity {
  /** See `spawnMarked`. Without a mark, a descendant that has lost its parent cannot be found. */
  readonly mark?: string | undefined;
  /** See `omitOlderPids`. Without it, a search for descendants reads every process of the machine. */
  readonly forksBefore?: number;
}

interface ProcessStat {
  /** One letter: `R`unning, `S`leeping, s`T`opped, `Z`ombie, … See proc_pid_stat(5). */
  readonly state: string;
  readonly parent: number;
  readonly group: number;
  readonly threads: number;
  readonly startTicks: string;
}

/** Returns undefined outside Linux, and when the process does not exist. */
export function readStat(pid: number): ProcessStat | undefined {
  let text: string;
  try {
    text = readFileSync(`/proc/${pid}/stat`, 'utf8');
  } catch {
    return undefined;
  }
  // The second field is the command in parentheses, which may contain spaces and parentheses.
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  const [state, startTicks] = [fields[0], fields[19]];
  if (state === undefined || startTicks === undefined) return undefined;
  const [parent, group] = [Number(fields[1]), Number(fields[2])];
  return { state, parent, group, threads: Number(fields[17]), startTicks };
}

/** A zombie counts as exited once its threads are gone, because it then holds no resources. */
export function hasProcessExited({ state, threads }: ProcessStat): boolean {
  return (state === 'Z' || state === 'X') && threads <= 1;
}

/** Returns whether a signal such as SIGSTOP has stopped the process. False if it does not exist. */
export async function isSuspendedBySignal(pid: number): Promise<boolean> {
  if (existsSync('/proc/self/stat')) return readStat(pid)?.state === 'T';
  return isSuspendedUsingPs(pid);
}

/** The fallback of `isStopped` for systems without `/proc`. */
export async function isSuspendedUsingPs(pid: number): Promise<boolean> {
  try {
    const { stdout } = await promisify(execFile)('ps', ['-o', 'stat=', '-p', String(pid)]);
    return stdout.trim().startsWith('T');
  } catch {
    // ps exits with 1 when the process does not exist.
    return false;
  }
}

/** Call this only while the process is certainly running. */
export function identifyProcess(pid: number): ProcessIdentity {
  return { pid, startTicks: readStat(pid)?.startTicks };
}

/** Returns false for a zombie too. */
export function isAlive(identity: ProcessIdentity): boolean {
  try {
    process.kill(identity.pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
  if (identity.startTicks === undefined) return true;
  const stat = readStat(identity.pid);
  if (stat === undefined || stat.startTicks !== identity.startTicks) return false;
  return !hasProcessExited(stat);
}

interface ListedProcess extends ProcessIdentity, Pick<ProcessStat, 'parent' | 'group'> {
  readonly hasExited: boolean;
}

const PS_TIMEOUT_MS = 10_000;

/** @param leader - if given, older processes may be omitted */
function listAllProcesses(leader?: FamilyLeader): readonly ListedProcess[] {
  if (!existsSync('/proc/self/stat')) return listAllProcessesUsingPs();
  const pids = listProcesses();
  return (leader === undefined ? pids : omitOlderPids(pids, leader)).flatMap((pid) => {
    const stat = readStat(pid);
    return stat === undefined ? [] : { ...stat, pid, hasExited: hasProcessExited(stat) };
  });
}

/** Returns nothing if `ps` fails, because the callers must still signal the process group. */
function listAllProcessesUsingPs(): readonly ListedProcess[] {
  const columns = ['pid', 'ppid', 'pgid', 'stat'].flatMap((name) => ['-o', `${name}=`]);
  const options = { encoding: 'utf8', timeout: PS_TIMEOUT_MS, maxBuffer: Infinity } as const;
  const { status, stdout } = spawnSync('ps', ['-A', ...columns], options);
  if (status !== 0) return [];
  return Array.from(stdout.matchAll(/^ *(\d+) +(\d+) +(\d+) +(\S)/gm), (row) => ({
    pid: Number(row[1]),
    startTicks: undefined,
    parent: Number(row[2]),
    group: Number(row[3]),
    hasExited: row[4] === 'Z',
  }));
}

/** Returns whether the process group has a member that is not a zombie. */
export function isGroupRunning(group: number): boolean {
  return listAllProcesses().some((one) => one.group === group && !one.hasExited);
}

/** Lists the descendants of a node that have left its process group, parents first. */
function listDetachedChildren(first: FamilyLeader): ProcessIdentity[] {
  const { pid: leader, startTicks = '0', mark } = first;
  const all = listAllProcesses(first);
  const children = Map.groupBy(all, ({ parent }) => parent);
  const family = new Set(all.filter(({ group }) => group === leader));
  const addChildren = (): void => {
    for (const { pid } of family) for (const child of children.get(pid) ?? []) family.add(child);
  };
  addChildren();
  for (const one of mark === undefined ? [] : all) {
    const isCandidate = !family.has(one) && Number(one.startTicks) >= Number(startTicks);
    if (isCandidate && hasMark(one.pid, mark ?? '')) family.add(one);
  }
  addChildren();
  return [...family].filter(({ group, hasExited }) => group !== leader && !hasExited);
}

/**
 * Signals a node's process group and all other descendants, and returns those others. They are all
 * stopped first, so that none can fork a child that the signal misses.
 */
export function signalFamily(
  leader: FamilyLeader,
  signal: 'SIGSTOP' | 'SIGCONT' | 'SIGKILL',
): readonly ProcessIdentity[] {
  const detached = new Map<number, ProcessIdentity>();
  if (signal !== 'SIGCONT') trySignal(-leader.pid, 'SIGSTOP');
  for (let before = -1; detached.size > before;) {
    before = detached.size;
    for (const one of listDetachedChildren(leader)) {
      if (detached.has(one.pid)) continue;
      if (trySignal(one.pid, signal === 'SIGCONT' ? 0 : 'SIGSTOP')) detached.set(one.pid, one);
    }
    if (signal === 'SIGCONT') break;
  }
  // Children come first, because a parent such as `su` stops itself if it finds its child stopped.
  for (const pid of [...[...detached.keys()].toReversed(), -leader.pid]) trySignal(pid, signal);
  return [...detached.values()];
}

/** Sends SIGKILL unless the pid was reused. Returns whether the process exited within `limitMs`. */
export async function killAndWait(identity: FamilyLeader, limitMs: number): Promise<boolean> {
  const deadline = performance.now() + limitMs;
  if (isAlive(identity)) {
    signalFamily(identity, 'SIGKILL');
    trySignal(identity.pid, 'SIGKILL');
  } else if (identity.mark !== undefined) {
    // The process has left its descendants, and only their mark still identifies them.
    for (const { pid } of listAllProcesses())
      if (hasMark(pid, identity.mark)) trySignal(pid, 'SIGKILL');
  }
  while (isAlive(identity)) {
    if (performance.now() > deadline) return false;
    // Poll, because only a parent gets an exit event.
    await sleep(10);
  }
  return true;
}

/** Returns false if the process no longer exists, or belongs to another user. */
export function trySignal(pid: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(pid, signal);
  } catch {
    return false;
  }
}
