import { spawnSync } from 'node:child_process';
import { statSync } from 'node:fs';
import path from 'node:path';

const VERSION_TIMEOUT_MS = 10_000;

/** A run looks its program up for each launch of a node, so each file is asked only once. */
const versionByFile = new Map<string, string | undefined>();

/** Returns the version that an executable prints, such as `7.0.15`, or undefined if it prints none. */
export function readProgramVersion(file: string): string | undefined {
  const key = `${file} ${statSync(file).mtimeMs}`;
  if (!versionByFile.has(key)) {
    // Java 8 knows only this form, and answers on stderr.
    const flag = path.basename(file) === 'java' ? '-version' : '--version';
    const { status, stdout, stderr } = spawnSync(file, [flag], {
      encoding: 'utf8',
      timeout: VERSION_TIMEOUT_MS,
      killSignal: 'SIGKILL',
    });
    versionByFile.set(key, status === 0 ? parseVersion(`${stdout}\n${stderr}`) : undefined);
  }
  return versionByFile.get(key);
}

/** Java quotes its version, and may print other numbers before it. */
function parseVersion(output: string): string | undefined {
  return (/version "(\d+(?:\.\d+)*)/.exec(output) ?? /(\d+(?:\.\d+)+)/.exec(output))?.[1];
}

/** Orders versions by their numeric components, oldest first. */
export function compareVersions(a: string, b: string): number {
  return a.localeCompare(b, 'en', { numeric: true });
}

/** An unknown version is not older, because a development build may print none. */
export function isOlder(version: string | undefined, leastVersion: string): boolean {
  return version !== undefined && compareVersions(version, leastVersion) < 0;
}
