/**
 * A mark identifies all descendants of a process on Linux, even a daemon that has left its session,
 * lost its parent and overwritten its environment. The mark is the soft limit on file locks, which
 * every child inherits, every user can read, and the kernel does not enforce. See getrlimit(2).
 */
import { spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { readFileSync } from 'node:fs';

const MARK_MIN = 2 ** 40;
const MARK_MAX = 2 ** 47;

/** The start of the line of `/proc/PID/limits` that holds the mark. */
export const MARK_LINE_PREFIX = 'Max file locks';
const SOFT_LIMIT_PATTERN = new RegExp(`^${MARK_LINE_PREFIX} +(\\w+)`, 'm');

function readSoftLimit(pid: number): string | undefined {
  try {
    return SOFT_LIMIT_PATTERN.exec(readFileSync(`/proc/${pid}/limits`, 'utf8'))?.[1];
  } catch {
    return undefined;
  }
}

/** Sets this process's soft limit, a number or `unlimited`, and returns whether that has worked. */
export type LockLimitSetter = (limit: string) => boolean;

function runPrlimit(limit: string): boolean {
  const args = [`--pid=${process.pid}`, `--locks=${limit}:`];
  return spawnSync('prlimit', args, { stdio: 'ignore' }).status === 0;
}

export function hasMark(pid: number, mark: string): boolean {
  return readSoftLimit(pid) === mark;
}

/** Returns undefined for a child that was not started by `spawnMarked`. */
export function readChildMark(pid: number): string | undefined {
  const limit = readSoftLimit(pid);
  return Number(limit) >= MARK_MIN && limit !== readSoftLimit(process.pid) ? limit : undefined;
}

/**
 * Gives a new mark to the process that `spawn` starts synchronously. The mark is undefined without
 * `/proc` or `prlimit`, and if the hard limit is too low.
 *
 * @param setOwnSoftLimit - a faster replacement for `prlimit`
 */
export function spawnMarked<T>(
  spawn: () => T,
  setOwnSoftLimit: LockLimitSetter = runPrlimit,
): { child: T; mark: string | undefined } {
  const [own, mark] = [readSoftLimit(process.pid), String(randomInt(MARK_MIN, MARK_MAX))];
  if (own === undefined || !setOwnSoftLimit(mark)) return { child: spawn(), mark: undefined };
  try {
    return { child: spawn(), mark };
  } finally {
    setOwnSoftLimit(own);
  }
}
