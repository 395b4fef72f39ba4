import { spawnSync } from 'node:child_process';
import { readdirSync, rmSync } from 'node:fs';
import path from 'node:path';

/** Removes the directory that holds the nodes' data, including the disks that are mounted in it. */
export function removeDataDirectory(directory: string): void {
  try {
    rmSync(directory, { recursive: true, force: true });
  } catch (error) {
    // Only `--cluster netns` has mounts, which are in its own mount namespace.
    if (process.platform !== 'linux') throw error;
    for (const name of readdirSync(directory))
      spawnSync('umount', ['--lazy', path.join(directory, name)]);
    rmSync(directory, { recursive: true, force: true });
  }
}
