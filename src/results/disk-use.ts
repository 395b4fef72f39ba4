import { lstat, readdir, stat, statfs } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { systemErrorCode } from '../lib/text.ts';

/** Returns the total size of files and directory trees. Missing or vanishing files count as 0. */
export async function measureDiskUsage(paths: readonly string[]): Promise<number> {
  const sizes = await Promise.all(paths.map(diskUsageBytes));
  return sizes.reduce((sum, size) => sum + size, 0);
}

/** Describes the file system on which a directory is or will be. Undefined if it cannot be read. */
export async function readFileSystem(
  directory: string,
): Promise<{ readonly device: number; readonly freeBytes: number } | undefined> {
  const path = resolve(directory);
  try {
    const [{ dev }, { bavail, bsize }] = await Promise.all([stat(path), statfs(path)]);
    return { device: dev, freeBytes: bavail * bsize };
  } catch {
    return dirname(path) === path ? undefined : readFileSystem(dirname(path));
  }
}

async function diskUsageBytes(path: string): Promise<number> {
  try {
    const status = await lstat(path);
    if (!status.isDirectory()) return status.size;
    const names = await readdir(path);
    return await measureDiskUsage(names.map((name) => join(path, name)));
  } catch (error) {
    if (systemErrorCode(error) === 'ENOENT') return 0;
    throw error;
  }
}
