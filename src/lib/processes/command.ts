import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { promisify } from 'node:util';

const EXIT_GRACE_MS = 2000;

export interface CommandOptions {
  /** Ends the program. The promise rejects once the program has exited. */
  readonly signal?: AbortSignal | undefined;
  /** Changes to the program's environment, which has the C locale by default. */
  readonly env?: NodeJS.ProcessEnv;
  readonly input?: string | undefined;
  readonly timeoutMs?: number;
}

/** `code` is the exit code, or a system error such as ENOENT. */
export type CommandError = Error & { code?: number | string; stdout?: string; stderr?: string };

/**
 * Runs a local program and returns its stdout.
 *
 * @throws CommandError
 */
export async function runCommand(
  program: string,
  args: readonly string[],
  { signal, env: changes, input, timeoutMs: timeout }: CommandOptions = {},
): Promise<string> {
  const env = { ...process.env, LC_ALL: 'C.UTF-8', ...changes };
  const running = promisify(execFile)(program, args, { env, signal, timeout, maxBuffer: 2 ** 28 });
  const { child } = running;
  // The program may exit without reading its input.
  child.stdin?.on('error', () => {}).end(input);
  try {
    return (await running).stdout;
  } catch (error) {
    // Wait for the exit, because the program may still write to files that the caller removes.
    using _deadline = setTimeout(() => child.kill('SIGKILL'), EXIT_GRACE_MS);
    const isGone = child.pid === undefined || child.exitCode !== null || child.signalCode !== null;
    if (!isGone) await once(child, 'exit');
    throw error;
  }
}
