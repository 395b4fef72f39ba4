import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { bundle } from '../../clusters/docker/images/bundle.ts';
import { output } from '../../clusters/docker/images/command.ts';
import { UserError } from '../../lib/user-error.ts';
import type { FetchOptions } from './fetch.ts';
import { programsCache } from './find.ts';

/**
 * Builds one of Gong's own programs as it was in a commit, as one file in the user's cache. It gets the npm
 * packages that are installed now.
 *
 * @param entry - the program's source file in a clone
 * @returns the file for Node to run
 * @throws UserError (`usage`, GONG-E522) outside of a clone, and for a commit that does not have the program
 */
export async function programOfCommit(
  { entry, commit }: { readonly entry: string; readonly commit: string },
  { signal, onProgress }: FetchOptions = {},
): Promise<string> {
  const { root, source, hash } = await locate(entry, commit);
  const built = path.join(programsCache(), `commit-${hash}`, `${source.replaceAll('/', '-')}.mjs`);
  if (existsSync(built)) return built;
  onProgress?.(`building ${source} of commit ${commit}`);
  await mkdir(path.dirname(built), { recursive: true });
  const scratch = await mkdtemp(`${built}-`);
  try {
    const archive = path.join(scratch, 'sources.tar');
    await output('git', ['-C', root, 'archive', `--output=${archive}`, hash], signal);
    await output('tar', ['-xf', archive, '-C', scratch], signal);
    await symlink(path.join(root, 'node_modules'), path.join(scratch, 'node_modules'));
    const unfinished = path.join(scratch, 'built.mjs');
    await writeFile(unfinished, await bundle(pathToFileURL(path.join(scratch, source))));
    await rename(unfinished, built);
    return built;
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

/** Finds the clone, the program's path in it, and the full name of the commit. */
async function locate(entry: string, commit: string) {
  const git = async (why: string, ...args: readonly string[]): Promise<string> => {
    try {
      return (await output('git', ['-C', path.dirname(entry), ...args])).trim();
    } catch (cause) {
      throw new UserError({
        kind: 'usage',
        code: 'GONG-E522',
        what: `the node of commit ${commit} cannot be built`,
        why,
        fix: 'name a commit of Gong, and run from a clone with its whole history (git fetch --unshallow)',
        cause,
      });
    }
  };
  const noClone = 'this Gong does not run from a clone, or git is not installed';
  const source = await git(noClone, 'ls-files', '--full-name', '--error-unmatch', entry);
  const root = await git(noClone, 'rev-parse', '--show-toplevel');
  const named = ['--verify', '--end-of-options', `${commit}^{commit}`];
  const hash = await git('the clone has no such commit', 'rev-parse', ...named);
  await git(`that commit has no ${source}`, 'cat-file', '-e', `${hash}:${source}`);
  return { root, source, hash };
}
