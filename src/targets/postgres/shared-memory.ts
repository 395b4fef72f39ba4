import { spawnSync } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import type { NonRootUserSetup } from './other-user.ts';

/**
 * Marks the server's System V segment as removed, so that the kernel frees it with the last
 * process, even after SIGKILL. The seventh line of the lock file holds the segment's key and id.
 * At its shutdown, the server then logs a harmless `shmctl(…) failed`.
 *
 * @param released - the id that the previous call returned, to wait for the next server
 */
export async function markSharedMemoryForRemoval(
  lockFile: string,
  access: NonRootUserSetup,
  released?: string,
): Promise<string> {
  let id: string | undefined;
  while (id === undefined || id === released) {
    await sleep(released === undefined ? 10 : 50);
    const text = await readFile(lockFile, 'utf8').catch(() => '');
    id = /^(?:.*\n){6} *\d+ +(\d+)\n/.exec(text)?.[1];
  }
  const { uid, gid } = access.options;
  spawnSync('ipcrm', ['-m', id], { uid, gid });
  return id;
}
