import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { usageError } from '../../lib/failure-message.ts';

/**
 * Locks a directory, so that two processes cannot perform the same runs and disturb each other. A
 * lock left by a dead process is ignored.
 *
 * @param what - names the activity in the error message, such as `this sweep`
 * @throws UserError (`usage`, GONG-E364) if another process holds the lock
 */
export async function lockFolder(root: string, what: string): Promise<AsyncDisposable> {
  const path = join(root, 'running.pid');
  const owner = Number(await readFile(path, 'utf8').catch(() => ''));
  if (owner > 0 && owner !== process.pid && isAlive(owner)) {
    throw usageError({
      code: 'GONG-E364',
      what: `${what} is already running in process ${owner}`,
      why: `the lock file ${path} contains the id of a running process`,
      fix: 'wait for that process or stop it; if it is not Gong, delete the lock file',
    });
  }
  await writeFile(path, String(process.pid));
  return { [Symbol.asyncDispose]: () => rm(path, { force: true }) };
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return error instanceof Error && 'code' in error && error.code === 'EPERM';
  }
}
