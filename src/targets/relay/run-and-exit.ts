import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants } from 'node:os';

/** A program that runs behind a relay. */
export interface WrappedProgram {
  readonly command: string;
  readonly args: readonly string[];
  /** Environment variables for the program only, not for the wrapper. */
  readonly env: Readonly<Record<string, string>>;
}

/**
 * Runs a store's program, then exits this process with the same status.
 *
 * @param restartCode - the exit code after which the program is started again
 */
export async function runAndExit(
  { command, args, env }: WrappedProgram,
  restartCode?: number,
): Promise<never> {
  const start = (): ChildProcess =>
    spawn(command, args, {
      stdio: ['ignore', 'inherit', 'inherit'],
      env: { ...process.env, ...env },
    });
  let child = start();
  let isEnding = false;
  // Signals reach the whole process group, so ignore SIGTERM and wait for the program's exit.
  process.on('SIGTERM', () => {
    isEnding = true;
    // In a container, only PID 1 gets the signal.
    if (process.pid === 1) child.kill('SIGTERM');
  });
  process.stdin.on('close', () => child.kill('SIGKILL'));
  process.stdin.resume();
  for (;;) {
    await once(child, 'close');
    if (isEnding || child.exitCode !== restartCode) break;
    child = start();
  }
  const { signalCode, exitCode } = child;
  if (signalCode === null || signalCode === 'SIGTERM') process.exit(exitCode ?? 0);
  process.kill(process.pid, signalCode);
  // PID 1 in a container survives its own signal.
  process.exit(128 + constants.signals[signalCode]);
}
