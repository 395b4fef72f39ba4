import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { promisify } from 'node:util';

const run = promisify(execFile);

/**
 * Runs a local program in the C locale and returns its stdout.
 *
 * @param signal - kills the program; the promise rejects once the program has exited
 * @param variables - additions to the program's environment
 */
export async function runCommand(
  program: string,
  args: readonly string[],
  signal?: AbortSignal,
  variables: Readonly<Record<string, string>> = {},
): Promise<string> {
  const env = {
    ...process.env,
    LC_ALL: 'C.UTF-8',
    DEBIAN_FRONTEND: 'noninteractive',
    ...variables,
  };
  const running = run(program, [...args], {
    env,
    maxBuffer: 64 * 2 ** 20,
    ...(signal === undefined ? {} : { signal }),
  });
  try {
    return (await running).stdout;
  } catch (error) {
    // Wait for the exit, because the program may still write to files that the caller removes.
    const { child } = running;
    const isGone = child.pid === undefined || child.exitCode !== null || child.signalCode !== null;
    if (!isGone) await once(child, 'exit');
    throw error;
  }
}

export async function isPromiseFulfilled(promise: Promise<unknown>): Promise<boolean> {
  const [{ status }] = await Promise.allSettled([promise]);
  return status === 'fulfilled';
}
