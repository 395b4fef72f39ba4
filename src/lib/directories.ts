import { type Dirent, existsSync, readdirSync, statSync } from 'node:fs';

/** Lists a directory in the order of the names. A directory that cannot be read counts as empty. */
export function listDirectoryEntries(directory: string): readonly Dirent[] {
  try {
    const entries = readdirSync(directory, { withFileTypes: true });
    return entries.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  } catch {
    return [];
  }
}

export function isDirectory(name: string): boolean {
  return existsSync(name) && statSync(name).isDirectory();
}
