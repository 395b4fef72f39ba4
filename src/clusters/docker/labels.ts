import { createHash } from 'node:crypto';
import { readFileSync, readlinkSync } from 'node:fs';
import { hostname } from 'node:os';
import { identifyProcess, isAlive } from '../local/proc.ts';

/** The labels on every Docker resource that Gong creates, so that any process can clean them up. */
export const DOCKER_LABEL_KEYS = {
  /** The value is always `1`. */
  managed: 'gong',
  /** The id of the run that owns the resource. */
  run: 'gong.run',
  /** On a reaper container, the id of the run that the reaper cleans up. */
  reaper: 'gong.reaper',
  /** The owning process and its start time, in clock ticks since boot. */
  pid: 'gong.pid',
  pidStart: 'gong.pid-start',
  /** Identifies the machine, boot and PID namespace in which the pid is valid. */
  pidNamespace: 'gong.home',
} as const;

/**
 * Returns a run id that is unique within an engine, even if several machines or containers share
 * the engine and use the same pid and seed.
 */
export function createRunId(seed: string, pid: number = process.pid): string {
  const slug = seed.replaceAll(/[^A-Za-z0-9]+/g, '-').slice(0, 32);
  return `gong-${slug}-${pid}-${pidNamespaceId().slice(0, 6)}`;
}

/** Returns the labels for all Docker resources that this process creates for a run. */
export function createRunLabels(runId: string): Record<string, string> {
  const { pid, startTicks } = identifyProcess(process.pid);
  return {
    [DOCKER_LABEL_KEYS.managed]: '1',
    [DOCKER_LABEL_KEYS.run]: runId,
    [DOCKER_LABEL_KEYS.pid]: String(pid),
    [DOCKER_LABEL_KEYS.pidStart]: startTicks ?? '',
    [DOCKER_LABEL_KEYS.pidNamespace]: pidNamespaceId(),
  };
}

/**
 * Returns whether the process that owns a resource is running. Returns undefined if the process ran
 * on another machine, in another container, or before the last boot.
 */
export function isOwnerAlive(labels: Readonly<Record<string, string>>): boolean | undefined {
  const pid = Number(labels[DOCKER_LABEL_KEYS.pid]);
  if (
    labels[DOCKER_LABEL_KEYS.pidNamespace] !== pidNamespaceId() ||
    !Number.isSafeInteger(pid) ||
    pid < 1
  )
    return undefined;
  const start = labels[DOCKER_LABEL_KEYS.pidStart];
  return isAlive({ pid, startTicks: start === '' ? undefined : start });
}

/** Hashes the host name, boot id and PID namespace, which together make a pid unique. */
function pidNamespaceId(): string {
  const options = [hostname()];
  try {
    options.push(readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim());
    options.push(readlinkSync('/proc/self/ns/pid'));
  } catch {
    // Outside Linux, only the host name is available.
  }
  return createHash('sha256').update(options.join('\n')).digest('hex').slice(0, 16);
}
