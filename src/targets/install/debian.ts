import { globSync } from 'node:fs';
import { mkdir, readdir, readlink, rm, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type AptGet, extractPackages, openDebianSuite } from '../../lib/apt/apt.ts';
import type { DebianSource } from './catalog.ts';
import type { FetchOptions } from './sources.ts';
import { LAUNCH_SCRIPTS_SUBDIR, listLibraryDirectories } from './find.ts';
import { isOlder, readLibcVersion } from './program-version.ts';

/**
 * Unpacks Debian's packages into `root`.
 *
 * @param scratch - an empty directory for downloads
 */
export async function installDebianPackages(
  source: DebianSource,
  { scratch, root }: { readonly scratch: string; readonly root: string },
  { signal, onProgress }: FetchOptions,
): Promise<void> {
  const { suite, packages } = source;
  const aptGet = await openDebianSuite(suite, scratch, signal, (uri) =>
    onProgress?.(`fetching ${packages.join(', ')} (Debian ${suite}) from ${uri}`),
  );
  await aptGet('download', ...new Set([...packages, ...(await listDependencies(source, aptGet))]));
  await extractPackages(scratch, root, signal);
}

/** Lists the dependencies to fetch. This includes the C library if the machine's is older. */
async function listDependencies(
  { packages, dependencies }: DebianSource,
  aptGet: AptGet,
): Promise<readonly string[]> {
  if (dependencies === undefined) return [];
  const plan = await aptGet('install', '--simulate', '--no-install-recommends', ...packages);
  return Array.from(plan.matchAll(/^Inst (\S+) \((\d+\.\d+)?/gm))
    .filter(([, name, version = '']) => name !== 'libc6' || isOlder(readLibcVersion(), version))
    .map(([, name = '']) => name)
    .filter((name) => dependencies.test(name));
}

/**
 * Makes unpacked packages work from any directory.
 *
 * @param file - the executable's path, relative to `root`
 */
export async function makePackagesRelocatable(root: string, file: string): Promise<void> {
  await makeLinksRelative(root);
  const [loader] = globSync('{usr/,}lib/*/ld-linux*.so.*', { cwd: root });
  if (loader === undefined) return;
  // A C library works only with its own loader, so a script starts the program through it.
  const libraries = listLibraryDirectories(root).map((dir) => `$root/${path.relative(root, dir)}`);
  const lines = [
    '#!/bin/sh',
    'root=${0%/*}/..',
    `exec "$root/${loader}" --library-path "${libraries.join(':')}" "$root/${file}" "$@"`,
  ];
  await mkdir(path.join(root, LAUNCH_SCRIPTS_SUBDIR));
  const launcher = path.join(root, LAUNCH_SCRIPTS_SUBDIR, path.basename(file));
  await writeFile(launcher, `${lines.join('\n')}\n`, { mode: 0o755 });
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
