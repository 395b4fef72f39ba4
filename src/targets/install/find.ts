import { existsSync, globSync, readdirSync } from 'node:fs';
import { homedir } from 'node:os';
import path from 'node:path';
import { UserError } from '../../lib/user-error.ts';
import { type PackageSource, type ServerPackageSpec, findInCatalog } from './catalog.ts';
import { findInPath, isExecutable } from './command.ts';
import { probeVersion, isOlder } from './program-version.ts';

export interface FoundProgram {
  readonly file: string;
  /** The environment variables that the program needs. */
  readonly env: Readonly<Record<string, string>>;
  /** True when the program came from `gong target fetch`. */
  readonly isFetched: boolean;
  /** The directory of the unpacked packages. A program from PATH has none. */
  readonly root?: string;
  /** The other program that this one needs, such as Java. */
  readonly runtime?: FoundProgram;
}

/** A program in PATH that Gong passes over. */
export interface OutdatedProgram {
  readonly file: string;
  readonly version: string;
  readonly leastVersion: string;
}

/** The subdirectory for scripts that start a program with a newer C library than the machine's. */
export const LAUNCH_SCRIPTS_SUBDIR = 'launchers';

/** Returns the directory of all programs that Gong has fetched or built. */
export function programsCacheDirectory(): string {
  const cache = process.env['XDG_CACHE_HOME'] ?? '';
  return path.resolve(cache === '' ? path.join(homedir(), '.cache') : cache, 'gong', 'programs');
}

/** Returns the root directory into which a program's packages are unpacked. */
export function unpackedPackagesDirectory(
  { target, version }: ServerPackageSpec,
  source: PackageSource,
): string {
  const release = source.type === 'debian' ? source.suite : `${version}-conda-forge`;
  return path.join(programsCacheDirectory(), `${target}-${release}`);
}

/** Searches PATH and then the cache. Returns undefined if the program or its runtime is missing. */
export function findProgram(program: ServerPackageSpec): FoundProgram | undefined {
  const found = findProgramInPath(program) ?? findCachedProgram(program);
  if (found === undefined || program.runtime === undefined) return found;
  const runtime = findProgram(program.runtime);
  return runtime === undefined ? undefined : { ...found, runtime };
}

function findProgramInPath(program: ServerPackageSpec): FoundProgram | undefined {
  const file = findCandidateInPath(program);
  if (file === undefined || findOutdatedProgram(program) !== undefined) return undefined;
  return { file, env: {}, isFetched: false };
}

function findCandidateInPath({
  command,
  leastVersion,
  isNamed,
}: ServerPackageSpec): string | undefined {
  return leastVersion === undefined || isNamed === true ? undefined : findInPath(command);
}

/** Returns the program's copy in PATH if that copy is too old. */
export function findOutdatedProgram(program: ServerPackageSpec): OutdatedProgram | undefined {
  const { leastVersion } = program;
  const file = findCandidateInPath(program);
  if (file === undefined || leastVersion === undefined) return undefined;
  const { version } = probeVersion(file);
  if (version === undefined || !isOlder(version, leastVersion)) return undefined;
  return { file, version, leastVersion };
}

export function describeOutdatedProgram({ file, version, leastVersion }: OutdatedProgram): string {
  return `${file} is not used, because its version ${version} is older than ${leastVersion}`;
}

function findCachedProgram(program: ServerPackageSpec): FoundProgram | undefined {
  return program.sources
    .map((source) => findProgramIn(unpackedPackagesDirectory(program, source), program, source))
    .find((found) => found !== undefined);
}

/** Finds a program, without its runtime, in the unpacked packages of one source. */
export function findProgramIn(
  root: string,
  program: ServerPackageSpec,
  source: PackageSource,
): FoundProgram | undefined {
  const file = findExecutableIn(root, program, source);
  if (file === undefined) return undefined;
  const launcher = path.join(root, LAUNCH_SCRIPTS_SUBDIR, program.command);
  if (isExecutable(launcher)) return { file: launcher, env: {}, isFetched: true, root };
  const libraries = listLibraryDirectories(root);
  const env = libraries.length === 0 ? {} : { LD_LIBRARY_PATH: libraries.join(path.delimiter) };
  return { file: path.join(root, file), env, isFetched: true, root };
}

/** Returns the executable's path relative to the unpacked packages, if they contain it. */
export function findExecutableIn(
  root: string,
  { command }: ServerPackageSpec,
  source: PackageSource,
): string | undefined {
  const folder = source.type === 'debian' ? (source.folder ?? 'usr/bin') : 'bin';
  const files = globSync(`${folder}/${command}`, { cwd: root });
  return files.find((file) => isExecutable(path.join(root, file)));
}

/** Explains why `findProgram` finds nothing. */
export function explainMissingProgram(program: ServerPackageSpec): string {
  const { command, runtime, leastVersion, isNamed } = program;
  if (runtime !== undefined && findProgram({ ...program, runtime: undefined }) !== undefined)
    return explainMissingProgram(runtime);
  if (leastVersion === undefined || isNamed === true) return 'the program has not been fetched';
  const outdated = findOutdatedProgram(program);
  return outdated === undefined
    ? `${command} is not in PATH and has not been fetched`
    : `${describeOutdatedProgram(outdated)}, and ${command} has not been fetched`;
}

/**
 * Finds a target's program.
 *
 * @param version - by default, whichever version this machine has
 * @throws UserError (`infrastructure`, GONG-E402) when the program is not installed
 */
export function requireProgram(target: string, version?: string): FoundProgram {
  const program = findInCatalog(target, version);
  const found = program === undefined ? undefined : findProgram(program);
  if (found !== undefined) return found;
  const name = version === undefined ? target : `${target}@${version}`;
  throw new UserError({
    kind: 'infrastructure',
    code: 'GONG-E402',
    what: `${name} is not installed`,
    why: program === undefined ? 'no package is known for it' : explainMissingProgram(program),
    fix: `run npx gong target fetch ${name}, or pass an existing cluster with --endpoints URL,…`,
  });
}

/** Lists Debian's per-architecture library directories, such as `usr/lib/x86_64-linux-gnu`. */
export function listLibraryDirectories(root: string): readonly string[] {
  return ['usr/lib', 'lib'].flatMap((name) => {
    const folder = path.join(root, name);
    if (!existsSync(folder)) return [];
    const found = readdirSync(folder).filter((one) => one.includes('-linux-gnu'));
    return found.map((one) => path.join(folder, one));
  });
}
