import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';

/** Processes of this program that run: none outlives it, however it ends. */
const running = new Set<ChildProcess>();
process.on('exit', () => {
  for (const child of running) child.kill('SIGKILL');
});

/** So long a process has to end by itself, as it must to write its profile. */
const STOP_LIMIT_MS = 3000;

/** A server that is measured: one process, started here and ended here, gently on disposal. */
export interface ServerProcess extends AsyncDisposable {
  readonly pid: number;
  /** Writes to its standard input. */
  tell(text: string): void;
  /** SIGKILL, and its end. */
  kill(): Promise<void>;
}

/**
 * @param logFile - gets what it prints, appended
 * @throws Error when the command cannot be run
 */
export async function startProcess(
  command: string,
  args: readonly string[],
  logFile: string,
): Promise<ServerProcess> {
  const log = openSync(logFile, 'a');
  // Its standard input stays open as long as this process lives: nodes end with it.
  const child = spawn(command, args, { stdio: ['pipe', log, log] });
  closeSync(log);
  running.add(child);
  const ended = once(child, 'exit').finally(() => running.delete(child));
  // Rejects when the command cannot be run, which `spawn` below tells of.
  ended.catch(() => {});
  await once(child, 'spawn');
  const kill = async (): Promise<void> => {
    child.kill('SIGKILL');
    await ended;
  };
  if (child.pid === undefined) throw new Error(`${command} has no process id`);
  const stop = async (): Promise<void> => {
    const giveUp = setTimeout(() => child.kill('SIGKILL'), STOP_LIMIT_MS);
    child.kill('SIGTERM');
    await ended;
    clearTimeout(giveUp);
  };
  const tell = (text: string): void => void child.stdin?.write(text);
  return { pid: child.pid, tell, kill, [Symbol.asyncDispose]: stop };
}
