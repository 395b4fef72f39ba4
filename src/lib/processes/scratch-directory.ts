import { spawn } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** Waits for the end of its input. Children of the killed process may still write for a moment. */
const REMOVAL_SCRIPT = 'read -r line; rm -rf -- "$0"; sleep 3; rm -rf -- "$0"';

export interface ScratchDirectory extends AsyncDisposable {
  readonly path: string;
}

/** Creates a temporary directory that is removed on disposal, and also if this process is killed. */
export async function createScratchDirectory(prefix: string): Promise<ScratchDirectory> {
  const path = await mkdtemp(join(tmpdir(), prefix));
  // In its own process group, the watchdog outlives a signal to the group of this process.
  const watchdog = spawn('/bin/sh', ['-c', REMOVAL_SCRIPT, path], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  });
  // Without a shell, only disposal removes the directory.
  watchdog.on('error', () => {});
  return {
    path,
    async [Symbol.asyncDispose]() {
      await rm(path, { recursive: true, force: true }).finally(() => watchdog.kill());
    },
  };
}
