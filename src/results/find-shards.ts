import { existsSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { isDirectory, listDirectoryEntries } from '../lib/directories.ts';

const SHARD_DEPTH_MAX = 6;
/** The suite to which outdated sweeps are moved, so that no merge includes them. */
export const ARCHIVED_SWEEPS_SUITE = 'sweep-earlier';

/**
 * Searches a directory, and the results directories and CI artifacts below it, for the inputs of
 * `gong merge`. A directory that is also reached through a link, such as `latest`, is found once.
 */
export function findShards(
  root: string,
  isShard: (directory: string) => boolean,
): readonly string[] {
  const seen = new Set<string>();
  const search = (directory: string, depth: number): readonly string[] => {
    if (!isDirectory(directory) || seen.has(realpathSync(directory))) return [];
    seen.add(realpathSync(directory));
    if (isShard(directory)) return [directory];
    if (depth === SHARD_DEPTH_MAX || isSweepDirectory(directory)) return [];
    return listDirectoryEntries(directory)
      .map(({ name }) => name)
      .filter(
        (name) => !name.startsWith('.') && !['node_modules', ARCHIVED_SWEEPS_SUITE].includes(name),
      )
      .flatMap((name) => search(join(directory, name), depth + 1));
  };
  return search(root, 0);
}

export function isSweepDirectory(directory: string): boolean {
  return existsSync(join(directory, 'sweep.json'));
}
