import { readdirSync, readFileSync, readlinkSync } from 'node:fs';

/** The environment variable that tags every process of a scenario, including its children. */
const MARK = 'GONG_ACCEPTANCE';

export function marked(id: string): NodeJS.ProcessEnv {
  return { ...process.env, [MARK]: id };
}

export interface Left {
  readonly pid: number;
  readonly command: string;
}

/** Lists the running processes with this tag, except the current process. */
export function processesOf(id: string): readonly Left[] {
  return processesWhere((pid) =>
    readFileSync(`/proc/${pid}/environ`, 'utf8').split('\0').includes(`${MARK}=${id}`),
  );
}

/**
 * Lists processes by working directory. Redis and PostgreSQL overwrite their environment with a
 * process title.
 */
export function processesIn(folder: string): readonly Left[] {
  return processesWhere((pid) => readlinkSync(`/proc/${pid}/cwd`).startsWith(folder));
}

function processesWhere(isMeant: (pid: string) => boolean): readonly Left[] {
  const found: Left[] = [];
  for (const name of readdirSync('/proc')) {
    if (!/^\d+$/.test(name) || Number(name) === process.pid) continue;
    try {
      if (!isMeant(name)) continue;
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
export async function until(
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

export function signalAll(id: string, signal: NodeJS.Signals): void {
  for (const { pid } of processesOf(id)) {
    try {
      process.kill(pid, signal);
    } catch {
      // The process has already exited.
    }
  }
}

/** The time for the cleanup after SIGINT. It takes two seconds on an idle machine. */
const INTERRUPTED_MS = 30_000;

/**
 * Stops every process with this tag: first with SIGINT, so that it cleans up, then with SIGKILL.
 */
export async function endAll(id: string): Promise<void> {
  signalAll(id, 'SIGINT');
  await until('processes to end', INTERRUPTED_MS, () => processesOf(id).length === 0).catch(() =>
    signalAll(id, 'SIGKILL'),
  );
}

/** Throws if a process with this tag is still running after `limitMs`. */
export async function nothingLeft(id: string, limitMs: number = 30_000): Promise<void> {
  try {
    await until('every process to end', limitMs, () => processesOf(id).length === 0);
  } catch (cause) {
    const left = processesOf(id).map(({ pid, command }) => `${pid} ${command}`);
    throw new Error(`processes left running: ${left.join('; ')}`, { cause });
  }
}
