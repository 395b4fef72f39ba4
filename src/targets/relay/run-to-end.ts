import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants } from 'node:os';

/** A program that runs behind a relay. */
export interface KeptProgram {
  readonly command: string;
  readonly args: readonly string[];
  /** Added to the environment of the program alone. */
  readonly env: Readonly<Record<string, string>>;
}

/** Runs a store's program, and ends this process as that ended. */
export async function runToEnd({ command, args, env }: KeptProgram): Promise<never> {
  const child = spawn(command, args, {
    stdio: ['ignore', 'inherit', 'inherit'],
    env: { ...process.env, ...env },
  });
  // Signals reach the whole process group, the program as well. This process ends with it, and not before.
  process.on('SIGTERM', () => {
    // In a container only the first process gets the signal.
    if (process.pid === 1) child.kill('SIGTERM');
  });
  process.stdin.on('close', () => child.kill('SIGKILL'));
  process.stdin.resume();
  await once(child, 'close');
  const { signalCode, exitCode } = child;
  if (signalCode === null || signalCode === 'SIGTERM') process.exit(exitCode ?? 0);
  process.kill(process.pid, signalCode);
  // The first process of a container survives its own signal.
  process.exit(128 + constants.signals[signalCode]);
}
