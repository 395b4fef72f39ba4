import { readdirSync, readFileSync, readlinkSync } from 'node:fs';

/** The environment variable that tags every process of a scenario, including its children. */
const PROCESS_TAG_ENV_VAR = 'GONG_ACCEPTANCE';

export function createTaggedEnv(id: string): NodeJS.ProcessEnv {
  return { ...process.env, [PROCESS_TAG_ENV_VAR]: id };
}

export interface ProcessInfo {
  readonly pid: number;
  readonly command: string;
}

/** Lists the running processes with this tag, except the current process. */
export function listTaggedProcesses(id: string): readonly ProcessInfo[] {
  return listProcesses((pid) =>
    readFileSync(`/proc/${pid}/environ`, 'utf8')
      .split('\0')
      .includes(`${PROCESS_TAG_ENV_VAR}=${id}`),
  );
}

/**
 * Lists processes by working directory. Redis and PostgreSQL overwrite their environment with a
 * process title.
 */
export function listProcessesInFolder(folder: string): readonly ProcessInfo[] {
  return listProcesses((pid) => readlinkSync(`/proc/${pid}/cwd`).startsWith(folder));
}

export function listProcesses(matches: (pid: string) => boolean): readonly ProcessInfo[] {
  const found: ProcessInfo[] = [];
  for (const name of readdirSync('/proc')) {
    if (!/^\d+$/.test(name) || Number(name) === process.pid) continue;
    try {
      if (!matches(name)) continue;
      // A zombie has an empty command line.
      const command = readFileSync(`/proc/${name}/cmdline`, 'utf8').replaceAll('\0', ' ').trim();
      if (command !== '') found.push({ pid: Number(name), command });
    } catch {
      // The process exited during the scan.
    }
  }
  return found;
}

/** Polls `isDone` every 50 ms, and throws after `limitMs`. */
export async function waitUntil(
  what: string,
  limitMs: number,
  isDone: () => boolean | Promise<boolean>,
): Promise<void> {
  const end = performance.now() + limitMs;
  while (!(await isDone())) {
    if (performance.now() > end)
      throw new Error(`timed out after ${limitMs} ms while waiting for ${what}`);
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}

function signalTaggedProcesses(id: string, signal: NodeJS.Signals): void {
  for (const { pid } of listTaggedProcesses(id)) sendSignal(pid, signal);
}

export function sendSignal(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch {
    // The process has already exited.
  }
}

/** The time for the cleanup after SIGINT. It takes two seconds on an idle machine. */
const SIGINT_CLEANUP_MS_MAX = 30_000;

/**
 * Stops every process with this tag: first with SIGINT, so that it cleans up, then with SIGKILL.
 */
export async function stopTaggedProcesses(id: string): Promise<void> {
  signalTaggedProcesses(id, 'SIGINT');
  // A suspended process handles SIGINT only after it resumes.
  signalTaggedProcesses(id, 'SIGCONT');
  await waitUntil(
    'processes to end',
    SIGINT_CLEANUP_MS_MAX,
    () => listTaggedProcesses(id).length === 0,
  ).catch(() => signalTaggedProcesses(id, 'SIGKILL'));
}

/** Throws if a process with this tag is still running after `limitMs`. */
export async function assertNoProcessLeft(id: string, limitMs: number = 30_000): Promise<void> {
  try {
    await waitUntil('every process to end', limitMs, () => listTaggedProcesses(id).length === 0);
  } catch (cause) {
    const left = listTaggedProcesses(id).map(({ pid, command }) => `${pid} ${command}`);
    throw new Error(`processes left running: ${left.join('; ')}`, { cause });
  }
}
