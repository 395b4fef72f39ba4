import { globSync } from 'node:fs';
import { mkdir, readdir, readlink, rm, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { LAUNCHERS_DIRECTORY, listLibraryDirectories } from './find.ts';

/**
 * Makes unpacked packages work from any directory.
 *
 * @param file - the executable's path, relative to `root`
 */
export async function relocate(root: string, file: string): Promise<void> {
  await makeLinksRelative(root);
  const [loader] = globSync('{usr/,}lib/*/ld-linux*.so.*', { cwd: root });
  if (loader !== undefined) await writeLauncher({ root, file, loader });
}

/** Packages assume that they are installed at `/`, so absolute links would point to host files. */
async function makeLinksRelative(root: string, folder: string = root): Promise<void> {
  // SAFETY: a recursive readdir would follow such links into the host's directories.
  for (const entry of await readdir(folder, { withFileTypes: true })) {
    if (entry.isDirectory()) await makeLinksRelative(root, path.join(folder, entry.name));
    if (!entry.isSymbolicLink()) continue;
    const link = path.join(entry.parentPath, entry.name);
    const target = await readlink(link);
    if (!path.isAbsolute(target)) continue;
    await rm(link);
    await symlink(path.relative(entry.parentPath, path.join(root, target)), link);
  }
}

/** A C library works only with its own loader, so a script starts the program through it. */
async function writeLauncher(options: {
  readonly root: string;
  readonly file: string;
  readonly loader: string;
}): Promise<void> {
  const { root, file, loader } = options;
  const libraries = listLibraryDirectories(root).map(
    (folder) => `$root/${path.relative(root, folder)}`,
  );
  const lines = [
    '#!/bin/sh',
    'root=${0%/*}/..',
    `exec "$root/${loader}" --library-path "${libraries.join(':')}" "$root/${file}" "$@"`,
  ];
  await mkdir(path.join(root, LAUNCHERS_DIRECTORY));
  const launcher = path.join(root, LAUNCHERS_DIRECTORY, path.basename(file));
  await writeFile(launcher, `${lines.join('\n')}\n`, { mode: 0o755 });
}
