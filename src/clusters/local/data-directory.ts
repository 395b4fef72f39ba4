import { spawnSync } from 'node:child_process';
import { readdirSync, rmSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { errorMessage } from '../../lib/text.ts';
import { UserError } from '../../lib/user-error.ts';

/** Node data is large and only a failed run keeps it, so it is stored outside the run directory. */
export async function makeDataDir(): Promise<string> {
  try {
    return await mkdtemp(path.join(tmpdir(), 'gong-'));
  } catch (cause) {
    throw new UserError({
      kind: 'infrastructure',
      code: 'GONG-E042',
      what: `cannot create a data directory for the nodes in ${tmpdir()}`,
      why: errorMessage(cause),
      fix: 'make the directory writable, or set TMPDIR to a writable directory',
      cause,
    });
  }
}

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
