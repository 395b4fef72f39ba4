import { lstat, readdir } from 'node:fs/promises';
import { join } from 'node:path';

/** Returns the total size of files and directory trees. Missing or vanishing files count as 0. */
export async function diskUse(places: readonly string[]): Promise<number> {
  const sizes = await Promise.all(places.map(sizeOf));
  return sizes.reduce((sum, size) => sum + size, 0);
}

async function sizeOf(place: string): Promise<number> {
  try {
    const status = await lstat(place);
    if (!status.isDirectory()) return status.size;
    const names = await readdir(place);
    return await diskUse(names.map((name) => join(place, name)));
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return 0;
    throw error;
  }
}
