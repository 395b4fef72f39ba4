import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';

/** The running child processes, which are killed when this process exits. */
const running = new Set<ChildProcess>();
process.on('exit', () => {
  for (const child of running) child.kill('SIGKILL');
});

/** The time a process gets to exit after SIGTERM, for example to write its profile. */
const SIGTERM_GRACE_MS = 3000;

/** A server process under measurement. Disposal stops it with SIGTERM. */
export interface ServerProcess extends AsyncDisposable {
  readonly pid: number;
  writeStdin(text: string): void;
}

/** Starts a command and appends its output to `logFile`. Throws if it cannot be started. */
export async function startProcess(
  command: string,
  args: readonly string[],
  logFile: string,
): Promise<ServerProcess> {
  const log = openSync(logFile, 'a');
  // Standard input stays open until this process exits, which makes the child exit too.
  const child = spawn(command, args, { stdio: ['pipe', log, log] });
  closeSync(log);
  running.add(child);
  const ended = once(child, 'exit').finally(() => running.delete(child));
  // A failure to start is reported by the wait for `spawn` below.
  ended.catch(() => {});
  await once(child, 'spawn');
  if (child.pid === undefined) throw new Error(`${command} has no process id`);
  const stop = async (): Promise<void> => {
    const giveUp = setTimeout(() => child.kill('SIGKILL'), SIGTERM_GRACE_MS);
    child.kill('SIGTERM');
    await ended;
    clearTimeout(giveUp);
  };
  const writeStdin = (text: string): void => void child.stdin?.write(text);
  return { pid: child.pid, writeStdin, [Symbol.asyncDispose]: stop };
}
