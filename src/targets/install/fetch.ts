import { existsSync, globSync } from 'node:fs';
import {
  glob,
  mkdir,
  mkdtemp,
  rename,
  rm,
  writeFile,
  readdir,
  readlink,
  symlink,
} from 'node:fs/promises';
import path from 'node:path';
import { runCommand } from '../../clusters/docker/images/command.ts';
import { aptOptions, debianMirror } from '../../clusters/docker/images/debian-packages.ts';
import { defined } from '../../lib/assert.ts';
import { errorMessage } from '../../lib/text.ts';
import { UserError } from '../../lib/user-error.ts';
import { type DebianSource, describeSource, type ServerPackageSpec } from './catalog.ts';
import { installCondaPackage } from './conda.ts';
import {
  unpackedPackagesDirectory,
  findExecutableIn,
  findProgram,
  LAUNCH_SCRIPTS_SUBDIR,
  listLibraryDirectories,
} from './find.ts';

export interface FetchOptions {
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: ((line: string) => void) | undefined;
}

/** Debian's archive of releases that the mirrors no longer carry. */
const DEBIAN_ARCHIVE_URL = 'http://archive.debian.org/debian';

/**
 * Unpacks a program's packages into the user's cache, unless it is already available, and returns
 * the executable's path. This installs nothing and does not need root.
 *
 * @throws UserError (`infrastructure`, GONG-E400) when a package cannot be downloaded
 */
export async function fetchProgram(
  program: ServerPackageSpec,
  options: FetchOptions = {},
): Promise<string> {
  if (program.runtime !== undefined) await fetchProgram(program.runtime, options);
  const found = findProgram(program);
  if (found !== undefined) return found.file;
  const to = unpackedPackagesDirectory(program);
  await mkdir(path.dirname(to), { recursive: true });
  const scratch = await mkdtemp(`${to}-`);
  try {
    const { source, version, command } = program;
    const root = path.join(scratch, 'root');
    if (source.type === 'debian') await downloadPackages(source, scratch, options);
    else await installCondaPackage({ source, version, command }, { scratch, root, to }, options);
    for await (const file of glob(path.join(scratch, 'packages/*.deb'))) {
      await runCommand('dpkg-deb', ['--extract', file, root], options.signal);
    }
    const file = findExecutableIn(root, program);
    if (file === undefined) throw new Error(`the packages do not contain ${program.command}`);
    if (source.type === 'debian') await makePackagesRelocatable(root, file);
    // Another process may have fetched the program meanwhile, and may be running it.
    if (findProgram(program) === undefined) {
      await rm(to, { recursive: true, force: true });
      await rename(root, to);
    }
    return defined(findProgram(program), 'the program is missing after it was unpacked').file;
  } catch (cause) {
    options.signal?.throwIfAborted();
    throw fetchError(program, cause);
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

/** Tries the machine's own mirror, then Debian's archive. */
async function downloadPackages(
  program: DebianSource,
  scratch: string,
  { signal, onProgress }: FetchOptions,
): Promise<void> {
  const mirror = await debianMirror();
  if (mirror === undefined) throw new Error('no Debian mirror is configured in /etc/apt');
  const packages = path.join(scratch, 'packages');
  await mkdir(path.join(scratch, 'lists/partial'), { recursive: true });
  await mkdir(packages);
  const list = path.join(scratch, 'debian.list');
  const flags = [
    `Dir::Etc::sourcelist=${list}`,
    'Dir::Etc::sourceparts=-',
    `Dir::State::Lists=${scratch}/lists`,
    ...aptOptions(scratch),
  ].flatMap((option) => ['-o', option]);
  const from = async (uri: string, more: string): Promise<void> => {
    onProgress?.(`fetching ${program.packages.join(', ')} (Debian ${program.suite}) from ${uri}`);
    const options = `[signed-by=/usr/share/keyrings/debian-archive-keyring.gpg${more}]`;
    await writeFile(list, `deb ${options} ${uri} ${program.suite} main\n`);
    await runCommand('apt-get', ['update', '--error-on=any', ...flags], signal);
    const dependencies = await listDependencies(program, flags, signal);
    const names = new Set([...program.packages, ...dependencies]);
    // `apt-get download` writes to its working directory.
    const get = ['apt-get', 'download', ...flags, ...names];
    await runCommand('env', [`--chdir=${packages}`, ...get], signal);
  };
  try {
    await from(mirror, '');
  } catch (error) {
    signal?.throwIfAborted();
    // The archive helps only if the mirror reported that it lacks the release.
    if (!/does not have a Release file|no longer has a Release file/.test(String(error)))
      throw error;
    // Archived releases are not signed again, so their signatures have expired.
    await from(DEBIAN_ARCHIVE_URL, ' check-valid-until=no');
  }
}

/** Lists the dependencies to fetch. This includes the C library if the machine's is older. */
async function listDependencies(
  { packages, dependencies }: DebianSource,
  flags: readonly string[],
  signal: AbortSignal | undefined,
): Promise<readonly string[]> {
  if (dependencies === undefined) return [];
  const simulate = ['install', '--simulate', '--no-install-recommends', ...flags, ...packages];
  const plan = await runCommand('apt-get', simulate, signal);
  const [, ownLibc] = (await runCommand('getconf', ['GNU_LIBC_VERSION'], signal)).split('.');
  return Array.from(plan.matchAll(/^Inst (\S+) \((?:2\.(\d+))?/gm))
    .filter(([, name, minor]) => name !== 'libc6' || Number(minor) > Number(ownLibc))
    .map(([, name = '']) => name)
    .filter((name) => dependencies.test(name));
}

function fetchError(program: ServerPackageSpec, cause: unknown): UserError {
  const { target } = program;
  const hasApt = existsSync('/usr/bin/apt-get');
  const message = errorMessage(cause);
  const line =
    message.split('\n').find((one) => one.startsWith('E: ')) ?? message.split('\n')[0] ?? '';
  return new UserError({
    kind: 'infrastructure',
    code: 'GONG-E400',
    what: `could not fetch ${target} (${describeSource(program)})`,
    why: hasApt ? line.replace(/^E: /, '') : 'this machine has no apt-get',
    fix: hasApt
      ? `check that \`apt-get update\` works and try again, or install ${target} in PATH`
      : `install ${target} in PATH`,
    cause,
  });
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
