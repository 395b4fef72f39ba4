import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import path from 'node:path';
import { describeAptFailure } from '../../lib/apt/apt.ts';
import { defined } from '../../lib/assert.ts';
import { UserError } from '../../lib/user-error.ts';
import type { PackageSource, ServerPackageSpec } from './catalog.ts';
import { describeCondaFailure, installCondaPackage } from './conda.ts';
import { installDebianPackages, makePackagesRelocatable } from './debian.ts';
import {
  describeOutdatedProgram,
  findExecutableIn,
  findOutdatedProgram,
  findProgram,
  findProgramIn,
  unpackedPackagesDirectory,
} from './find.ts';
import { probeVersion, isReleaseOf } from './program-version.ts';
import {
  chooseSource,
  describeSource,
  formatRemedies,
  noSourceError,
  type FetchOptions,
} from './sources.ts';

/** A program, and the source that was chosen for it. */
interface Download {
  readonly program: ServerPackageSpec;
  readonly source: PackageSource;
}

/**
 * Unpacks a program's packages into the user's cache, unless it is already available, and returns
 * the executable's path. This installs nothing and does not need root. The program appears in the
 * cache through one rename, so an interrupted fetch leaves nothing that a run would use.
 *
 * @throws UserError (`infrastructure`, GONG-E400) when the program cannot be fetched
 */
export async function fetchProgram(
  program: ServerPackageSpec,
  options: FetchOptions = {},
): Promise<string> {
  const outdated = findOutdatedProgram(program);
  if (outdated !== undefined) options.onProgress?.(describeOutdatedProgram(outdated));
  const own = { ...program, runtime: undefined };
  const file = findProgram(own)?.file ?? (await fetchIntoCache(own, options));
  if (program.runtime !== undefined) await fetchProgram(program.runtime, options);
  return file;
}

async function fetchIntoCache(program: ServerPackageSpec, options: FetchOptions): Promise<string> {
  const source = chooseSource(program);
  if (source === undefined) throw noSourceError(program);
  const download = { program, source };
  const to = unpackedPackagesDirectory(program, source);
  const scratch = await createScratchDirectory(download, to);
  try {
    const root = path.join(scratch, 'root');
    if (source.type === 'debian') await installDebianPackages(source, { scratch, root }, options);
    else await installCondaPackage(program, source, { scratch, root, to }, options);
    const file = findExecutableIn(root, program, source);
    if (file === undefined) throw new Error(`the packages do not contain ${program.command}`);
    if (source.type === 'debian') await makePackagesRelocatable(root, file);
    requireVersion(download, root);
    await rename(root, to).catch(async () => {
      // Another process may have fetched the program meanwhile, and may be running it.
      if (findProgramIn(to, program, source) !== undefined) return;
      await rm(to, { recursive: true, force: true });
      await rename(root, to);
    });
    return defined(findProgramIn(to, program, source), 'the unpacked program is missing').file;
  } catch (cause) {
    options.signal?.throwIfAborted();
    throw cause instanceof UserError ? cause : downloadError(download, cause);
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

async function createScratchDirectory(download: Download, to: string): Promise<string> {
  try {
    await mkdir(path.dirname(to), { recursive: true });
    return await mkdtemp(`${to}-`);
  } catch (cause) {
    const why = `the cache ${path.dirname(to)} is not writable`;
    throw fetchError(download, { why, fix: 'set XDG_CACHE_HOME to a writable directory', cause });
  }
}

/** Starts the unpacked program, because it may lack a library, and Debian sid changes versions. */
function requireVersion(download: Download, root: string): void {
  const { program, source } = download;
  if (program.leastVersion === undefined) return;
  const { file, env } = defined(findProgramIn(root, program, source), 'the program is missing');
  const { version, output } = probeVersion(file, env);
  if (version === undefined) {
    throw fetchError(download, {
      why: `${program.command} does not start on this machine: ${output.trim().split('\n')[0]}`,
      fix: 'run Gong on a later release of the operating system',
    });
  }
  if (isReleaseOf(version, program.version)) return;
  throw fetchError(download, {
    why: `the package now contains version ${version}, not ${program.version}`,
    fix: 'update Gong, or choose another version that gong target lists',
  });
}

function downloadError(download: Download, cause: unknown): UserError {
  if (download.source.type === 'conda') {
    const fix = 'check that `micromamba search -c conda-forge` finds the package, and try again';
    return fetchError(download, { why: describeCondaFailure(cause), fix, cause });
  }
  const fix = /NO_PUBKEY|Missing key/.test(String(cause))
    ? "update Gong, which contains Debian's keys, and check that the mirror is an unchanged copy of Debian"
    : "check that this machine reaches the mirror (apt's proxy settings apply), and try again";
  return fetchError(download, { why: describeAptFailure(cause), fix, cause });
}

function fetchError(
  { program, source }: Download,
  { why, fix, cause }: { readonly why: string; readonly fix: string; readonly cause?: unknown },
): UserError {
  const { target } = program;
  const packages = describeSource(program, source);
  return new UserError({
    kind: 'infrastructure',
    code: 'GONG-E400',
    what: `could not fetch ${target} (${packages})`,
    why,
    fix: formatRemedies(program, [fix]),
    cause,
  });
}
