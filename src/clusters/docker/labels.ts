import { createHash } from 'node:crypto';
import { readFileSync, readlinkSync } from 'node:fs';
import { hostname } from 'node:os';
import { identify, isAlive } from '../local/proc.ts';

/** The labels on every Docker resource that Gong creates, so that any process can clean them up. */
export const LABEL = {
  /** The value is always `1`. */
  ours: 'gong',
  /** The id of the run that owns the resource. */
  run: 'gong.run',
  /** On a reaper container, the id of the run that the reaper cleans up. */
  reaper: 'gong.reaper',
  /** The owning process and its start time, in clock ticks since boot. */
  pid: 'gong.pid',
  pidStart: 'gong.pid-start',
  /** Identifies the machine, boot and PID namespace in which the pid is valid. */
  home: 'gong.home',
} as const;

/**
 * Returns a run id that is unique within an engine, even if several machines or containers share
 * the engine and use the same pid and seed.
 */
export function runIdOf(seed: string, pid: number = process.pid): string {
  const word = seed.replaceAll(/[^A-Za-z0-9]+/g, '-').slice(0, 32);
  return `gong-${word}-${pid}-${homeOfPids().slice(0, 6)}`;
}

/** Returns the labels for all Docker resources that this process creates for a run. */
export function labelsOf(runId: string): Record<string, string> {
  const { pid, startTicks } = identify(process.pid);
  return {
    [LABEL.ours]: '1',
    [LABEL.run]: runId,
    [LABEL.pid]: String(pid),
    [LABEL.pidStart]: startTicks ?? '',
    [LABEL.home]: homeOfPids(),
  };
}

/**
 * Returns whether the process that owns a resource is running. Returns undefined if the process ran
 * on another machine, in another container, or before the last boot.
 */
export function isOwnerAlive(labels: Readonly<Record<string, string>>): boolean | undefined {
  const pid = Number(labels[LABEL.pid]);
  if (labels[LABEL.home] !== homeOfPids() || !Number.isSafeInteger(pid) || pid < 1)
    return undefined;
  const start = labels[LABEL.pidStart];
  return isAlive({ pid, startTicks: start === '' ? undefined : start });
}

/** Hashes the host name, boot id and PID namespace, which together make a pid unique. */
function homeOfPids(): string {
  const parts = [hostname()];
  try {
    parts.push(readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim());
    parts.push(readlinkSync('/proc/self/ns/pid'));
  } catch {
    // Outside Linux, only the host name is available.
  }
  return createHash('sha256').update(parts.join('\n')).digest('hex').slice(0, 16);
}
