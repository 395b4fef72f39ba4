import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { usageError } from '../../lib/failure-message.ts';

/**
 * Keeps two processes from doing the same runs: each would disturb those of the other. What a process left that was
 * killed does not count.
 *
 * @param what - is going on in the folder, for people: `this sweep`
 * @throws UserError (`usage`, GONG-E364) while another one does them
 */
export async function lockFolder(root: string, what: string): Promise<AsyncDisposable> {
  const path = join(root, 'running.pid');
  const owner = Number(await readFile(path, 'utf8').catch(() => ''));
  if (owner > 0 && owner !== process.pid && isAlive(owner)) {
    throw usageError({
      code: 'GONG-E364',
      what: `${what} is running already, in process ${owner}`,
      why: `${path} says so, and there is such a process`,
      fix: 'wait for it or end it; if that process is another program, remove the file',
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
