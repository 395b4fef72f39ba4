import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { open, readFile } from 'node:fs/promises';
import { ProcessWatchdog } from '../../lib/processes/watchdog.ts';

const QUOTED_LINES_MAX = 10;

/**
 * Runs the user's build in the working directory. An abort kills it with its children.
 *
 * @param log - receives the output; a pipe would stay open as long as a daemon of the build lives
 * @returns the reason of a failure, with the end of the output; undefined after a success
 */
export async function runBuild(
  command: string,
  log: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  await using output = await open(log, 'w');
  await using watchdog = new ProcessWatchdog();
  const child = spawn('/bin/sh', ['-c', command], {
    detached: true,
    stdio: ['ignore', output.fd, output.fd],
  });
  watchdog.watch(child);
  const [code, killer] = await once(child, 'exit', { signal });
  if (code === 0) return undefined;
  const lines = (await readFile(log, 'utf8')).split('\n').filter((line) => line.trim() !== '');
  const ending = code === null ? `was killed by ${killer}` : `exited with ${code}`;
  return [`the build ${ending}`, ...lines.slice(-QUOTED_LINES_MAX)].join('\n');
}
