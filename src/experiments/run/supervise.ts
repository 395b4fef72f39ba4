/** Applies the deadline of a child run to its processes. */
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { identifyProcess, isAlive, readStat, trySignal } from '../../clusters/local/proc.ts';
import { defined } from '../../lib/assert.ts';
import { ProcessTree } from '../../lib/processes/tree.ts';
import { type Heartbeat, type Overdue, RunDeadline } from './deadline.ts';

const TICK_MS = 1000;
/** A background process of a target file may keep the output of an ended run open. */
const OUTPUT_TICKS_MAX = 5;
const HELPER_WAIT = { polls: 600, intervalMs: 100 };

export interface SupervisedRun {
  readonly exit: number | null;
  readonly directory: string | undefined;
  readonly overdue: Overdue | undefined;
}

/** Interrupts a run once, because a second signal would end it without a heal. */
export function interruptRun(child: ChildProcess): void {
  if (!child.killed) child.kill('SIGINT');
}

/**
 * Waits until a run has ended, and ends it if it is overdue.
 *
 * A busy machine does not use up the time of a run. A tick counts at most its nominal length, even if
 * this process was suspended, and the time that the run has waited for a core does not count.
 *
 * @param tickMs - the length of one second of the deadline
 */
export async function superviseRun(
  child: ChildProcess,
  tickMs: number = TICK_MS,
): Promise<SupervisedRun> {
  const deadline = new RunDeadline();
  let [pid, directory]: [number | undefined, string | undefined] = [child.pid, undefined];
  child.on('message', (message) => {
    if (!isHeartbeat(message)) return;
    [pid, directory] = [message.pid, message.directory ?? directory];
    deadline.hear(message);
  });
  let helpers: Promise<boolean> | undefined;
  let before = { atMs: performance.now(), waitedMs: 0 };
  let ticksAfterExit = 0;
  using _ticks = setInterval(() => {
    if ((child.exitCode ?? child.signalCode) !== null) {
      if (++ticksAfterExit >= OUTPUT_TICKS_MAX) child.stdout?.destroy();
      return;
    }
    const now = { atMs: performance.now(), waitedMs: readCoreWaitMs(pid) };
    const usableMs = now.atMs - before.atMs - Math.max(0, now.waitedMs - before.waitedMs);
    before = now;
    const action = deadline.advance(Math.min(1, Math.max(0, usableMs / tickMs)));
    if (action === 'interrupt') interruptRun(child);
    if (action === 'kill') helpers = killRun(child);
  }, tickMs);
  const [exit] = (await once(child, 'close')) as [number | null];
  return { exit, directory, overdue: deadline.conclude((await helpers) ?? true) };
}

/**
 * Kills a run and the commands that block it. The helpers that stop nodes and heal faults have process
 * groups of their own, and act when the run dies.
 *
 * @returns whether they have finished, so that they cannot disturb the next run
 */
async function killRun(child: ChildProcess): Promise<boolean> {
  const pid = defined(child.pid, 'the run has not started');
  const group = readStat(pid)?.group;
  const family = new ProcessTree(pid).members().map(identifyProcess);
  for (const one of family) if (readStat(one.pid)?.group === group) trySignal(one.pid, 'SIGKILL');
  child.kill('SIGKILL');
  for (let i = 0; i < HELPER_WAIT.polls && family.some(isAlive); i++)
    await sleep(HELPER_WAIT.intervalMs);
  return !family.some(isAlive);
}

/** Returns the time for which the main thread of a process has waited for a core; 0 outside Linux. */
function readCoreWaitMs(pid: number | undefined): number {
  try {
    return Number(readFileSync(`/proc/${pid}/schedstat`, 'utf8').split(' ')[1]) / 1e6 || 0;
  } catch {
    return 0;
  }
}

export function isHeartbeat(message: unknown): message is Heartbeat {
  return (message as Partial<Heartbeat> | null)?.type === 'gong-heartbeat';
}
