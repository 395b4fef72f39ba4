import { spawnSync } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Access } from './other-user.ts';

/**
 * The server makes one small System V segment, which would outlive SIGKILL. Once that is marked as removed, the
 * kernel frees it with the server's last process. The seventh line of the lock file has its key and its id.
 *
 * @param released - the id that the last call returned, to wait for the next server
 */
export async function releaseSharedMemory(
  lockFile: string,
  access: Access,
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
