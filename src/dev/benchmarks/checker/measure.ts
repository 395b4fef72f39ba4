import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readdirSync, readFileSync, writeSync } from 'node:fs';
import type { HistoryOptions } from './simulated-object.ts';
import { generateHistory } from './history.ts';

export interface ProcessOutputAndUsage {
  readonly code: number | null;
  readonly stdout: string;
  readonly seconds: number;
  /** The peak memory of the process and its children, sampled every 10 ms from /proc. */
  readonly mebibytes: number;
}

export function writeGeneratedHistory(options: HistoryOptions, file: string): void {
  writeChunks(generateHistory(options), file);
}

export function writeChunks(chunks: Iterable<string>, file: string): void {
  const descriptor = openSync(file, 'w');
  try {
    for (const text of chunks) writeSync(descriptor, text);
  } finally {
    closeSync(descriptor);
  }
}

const MEMORY_POLL_INTERVAL_MS = 10;

/**
 * Runs a program in its own process group, and measures its time and memory.
 *
 * @param limitMs - the program is killed after this time, and its exit code is null
 */
export async function measureProcess(
  command: string,
  args: readonly string[],
  limitMs: number,
  env: NodeJS.ProcessEnv = process.env,
): Promise<ProcessOutputAndUsage> {
  const began = performance.now();
  const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'ignore'], detached: true, env });
  let stdout = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => (stdout += text));
  let mebibytes = 0;
  const { pid } = child;
  const sample = (): void => {
    if (pid !== undefined) mebibytes = Math.max(mebibytes, readPeakKibibytes(pid) / 1024);
  };
  const kill = (): void => {
    if (pid !== undefined) process.kill(-pid, 'SIGKILL');
  };
  const sampling = setInterval(sample, MEMORY_POLL_INTERVAL_MS);
  const limit = setTimeout(kill, limitMs);
  try {
    await once(child, 'close');
  } finally {
    clearInterval(sampling);
    clearTimeout(limit);
  }
  const seconds = (performance.now() - began) / 1000;
  return { code: child.exitCode, stdout, seconds, mebibytes };
}

/** Sums the peak resident memory of a process and its descendants, in KiB. */
function readPeakKibibytes(group: number): number {
  let sum = 0;
  for (const pid of [group, ...listDescendants(group)]) {
    try {
      const status = readFileSync(`/proc/${pid}/status`, 'utf8');
      sum += Number(/^VmHWM:\s+(\d+)/m.exec(status)?.[1] ?? 0);
    } catch {
      // The process has exited, or there is no /proc.
    }
  }
  return sum;
}

function listDescendants(pid: number): readonly number[] {
  try {
    const tasks = readdirSync(`/proc/${pid}/task`);
    const children = tasks.flatMap((task) =>
      readFileSync(`/proc/${pid}/task/${task}/children`, 'utf8').split(' '),
    );
    const direct = children.filter((text) => text.trim() !== '').map(Number);
    return [...direct, ...direct.flatMap(listDescendants)];
  } catch {
    return [];
  }
}

export function median(numbers: readonly number[]): number {
  const sorted = numbers.toSorted((a, b) => a - b);
  const middle = sorted.length >>> 1;
  const upper = sorted[middle] ?? NaN;
  return sorted.length % 2 === 1 ? upper : (upper + (sorted[middle - 1] ?? NaN)) / 2;
}
