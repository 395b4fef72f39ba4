import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readlink, rename, rm, rmdir, symlink } from 'node:fs/promises';
import { dirname, join, relative, resolve } from 'node:path';
import { systemErrorCode } from '../lib/text.ts';
import { type RunPaths, runPaths } from './paths.ts';
import { makeDirectories, makeDirectory } from './make-directories.ts';
import { makeFileWriteError } from './write-error.ts';

const UNIQUE_NAME_TRIES_MAX = 100;

export interface RunDirectoryOptions {
  /** The root of all run directories, usually `results`. */
  readonly resultsDir: string;
  /** `run` for a single run, or the name of the suite. */
  readonly suite: string;
  readonly seed: string;
  /** The start time, which is part of the directory name. */
  readonly startedAt: Date;
}

export const BENCH_SUITE_NAME = 'bench';

/** The suite name for the output of simulations, whose directories are not run directories. */
export const SIM_SUITE_NAME = 'sim';

/**
 * Creates `results/<suite>/<utc>-<seed>/logs/` and points `results/latest` at the run. A second run
 * with the same second and seed gets the suffix `-2`. Throws GONG-E041.
 */
export async function createRunDir(request: RunDirectoryOptions): Promise<RunPaths> {
  const root = await createUniqueDirectory(request);
  try {
    await mkdir(join(root, 'logs'));
  } catch (cause) {
    throw makeFileWriteError(root, cause);
  }
  await updateLatestLink(request.resultsDir, root);
  return runPaths(root);
}

/** A new run directory that can be removed if the run cannot start. */
export interface DiscardableRunDir extends RunPaths {
  /** Removes the directory and the empty parents that were made for it, and restores `results/latest`. */
  discard(): Promise<void>;
}

/** Like `createRunDir`, but the directory can be discarded. */
export async function createDiscardableRunDir(
  request: RunDirectoryOptions,
): Promise<DiscardableRunDir> {
  const { resultsDir, suite } = request;
  const latest = join(resultsDir, 'latest');
  const readLatest = (): Promise<string | undefined> => readlink(latest).catch(() => undefined);
  const previous = await readLatest();
  const newParents = [join(resultsDir, toSafeFileName(suite)), resultsDir].filter(
    (one) => !existsSync(one),
  );
  const paths = await createRunDir(request);
  return {
    ...paths,
    async discard() {
      // Another run may have moved the link, or may be using the parents.
      if ((await readLatest()) === relative(resultsDir, paths.root)) {
        if (previous === undefined) await rm(latest, { force: true });
        else await updateLatestLink(resultsDir, resolve(resultsDir, previous));
      }
      await rm(paths.root, { recursive: true, force: true });
      for (const parent of newParents) await rmdir(parent).catch(() => undefined);
    },
  };
}

/** Creates `results/sim/<utc>-<seed>/` without changing `results/latest`. Throws GONG-E041. */
export async function createSimDir(request: Omit<RunDirectoryOptions, 'suite'>): Promise<string> {
  return createUniqueDirectory({ ...request, suite: SIM_SUITE_NAME });
}

/** The suite name for comparisons, whose runs are stored in one subdirectory per variant. */
export const COMPARE_SUITE_NAME = 'compare';

/**
 * Creates `results/compare/<utc>-<seed>/` with a subdirectory for each variant name, without
 * changing `results/latest`. Throws GONG-E041.
 */
export async function createComparisonDir(
  request: Omit<RunDirectoryOptions, 'suite'>,
  variants: readonly [string, string],
): Promise<{ readonly root: string; readonly folders: readonly [string, string] }> {
  const root = await createUniqueDirectory({ ...request, suite: COMPARE_SUITE_NAME });
  const [base, other] = variants.map(toSafeFileName);
  const folders = [
    join(root, base ?? ''),
    join(root, base === other ? `${other}-2` : (other ?? '')),
  ] as const;
  for (const folder of folders) await makeDirectory(folder);
  return { root, folders };
}

/** Like `createComparisonDir`, for a comparison of stored runs, which has no runs of its own. */
export function createStoredComparisonDir(resultsDir: string, startedAt: Date): Promise<string> {
  return createUniqueDirectory({
    resultsDir,
    startedAt,
    seed: 'stored',
    suite: COMPARE_SUITE_NAME,
  });
}

/** Creates `results/<suite>/<utc>-<seed>/` without changing `results/latest`. Throws GONG-E041. */
export async function createUniqueDirectory({
  resultsDir,
  suite,
  seed,
  startedAt,
}: RunDirectoryOptions): Promise<string> {
  const parent = join(resultsDir, toSafeFileName(suite));
  const name = `${formatUtcDirName(startedAt)}-${toSafeFileName(seed)}`;
  let root = join(parent, name);
  try {
    await makeDirectories(parent);
    for (let attempt = 2; !(await tryCreateDirectory(root)); attempt++) {
      if (attempt > UNIQUE_NAME_TRIES_MAX)
        throw new Error(`${UNIQUE_NAME_TRIES_MAX} directories with this name already exist`);
      root = join(parent, `${name}-${attempt}`);
    }
    return root;
  } catch (cause) {
    throw makeFileWriteError(root, cause);
  }
}

/** Creates a directory. Returns false if the name is taken. */
async function tryCreateDirectory(path: string): Promise<boolean> {
  try {
    await mkdir(path);
    return true;
  } catch (error) {
    if (systemErrorCode(error) === 'EEXIST') return false;
    throw error;
  }
}

/** Replaces the `latest` symlink atomically, so that it always points at a run. */
async function updateLatestLink(resultsDir: string, root: string): Promise<void> {
  const latest = join(resultsDir, 'latest');
  const temporary = `${latest}.${randomBytes(6).toString('hex')}.tmp`;
  try {
    await symlink(relative(dirname(latest), root), temporary);
    await rename(temporary, latest);
  } catch (cause) {
    await rm(temporary, { force: true }).catch(() => undefined);
    throw makeFileWriteError(latest, cause);
  }
}

/** `20261121T082207Z` sorts correctly and is safe in shells and file names. */
function formatUtcDirName(date: Date): string {
  return date.toISOString().replace(/\.\d+/, '').replaceAll(/[-:]/g, '');
}

function toSafeFileName(text: string): string {
  const safe = text.replaceAll(/[^A-Za-z0-9._-]/g, '_').slice(0, 40);
  // A name of only dots would refer to the directory itself or to its parent.
  return /^\.*$/.test(safe) ? '_' : safe;
}
