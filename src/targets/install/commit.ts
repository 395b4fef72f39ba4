import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { bundleProgram } from '../../clusters/docker/images/bundle.ts';
import { runCommand } from '../../lib/processes/command.ts';
import { UserError } from '../../lib/user-error.ts';
import type { FetchOptions } from './sources.ts';
import { programsCacheDirectory } from './find.ts';

/**
 * Bundles one of Gong's programs from a Git commit into the user's cache, using the currently
 * installed npm packages. Returns the path of the bundle.
 *
 * @param entry - the program's source file in a clone
 * @throws UserError (`usage`, GONG-E522) outside a clone, or if the commit lacks the program
 */
export async function buildProgramAtCommit(
  { entry, commit }: { readonly entry: string; readonly commit: string },
  { signal, onProgress }: FetchOptions = {},
): Promise<string> {
  const { root, source, hash } = await locateInGitClone(entry, commit);
  const fileName = `${source.replaceAll('/', '-')}.mjs`;
  const built = path.join(programsCacheDirectory(), `commit-${hash}`, fileName);
  if (existsSync(built)) return built;
  onProgress?.(`building ${source} of commit ${commit}`);
  await mkdir(path.dirname(built), { recursive: true });
  const scratch = await mkdtemp(`${built}-`);
  try {
    const archive = path.join(scratch, 'sources.tar');
    await runCommand('git', ['-C', root, 'archive', `--output=${archive}`, hash], { signal });
    await runCommand('tar', ['-xf', archive, '-C', scratch], { signal });
    await symlink(path.join(root, 'node_modules'), path.join(scratch, 'node_modules'));
    const unfinished = path.join(scratch, 'built.mjs');
    await writeFile(unfinished, await bundleProgram(pathToFileURL(path.join(scratch, source))));
    await rename(unfinished, built);
    return built;
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

/** Finds the clone's root, the program's path in it, and the commit's full hash. */
async function locateInGitClone(entry: string, commit: string) {
  const git = async (why: string, ...args: readonly string[]): Promise<string> => {
    try {
      return (await runCommand('git', ['-C', path.dirname(entry), ...args])).trim();
    } catch (cause) {
      throw new UserError({
        kind: 'usage',
        code: 'GONG-E522',
        what: `cannot build the Raft node of commit ${commit}`,
        why,
        fix: 'pass a commit of Gong, and run from a clone with full history (git fetch --unshallow)',
        cause,
      });
    }
  };
  const noClone = 'Gong is not running from a Git clone, or git is not installed';
  const source = await git(noClone, 'ls-files', '--full-name', '--error-unmatch', entry);
  const root = await git(noClone, 'rev-parse', '--show-toplevel');
  const named = ['--verify', '--end-of-options', `${commit}^{commit}`];
  const hash = await git('the clone has no such commit', 'rev-parse', ...named);
  await git(`the commit does not contain ${source}`, 'cat-file', '-e', `${hash}:${source}`);
  return { root, source, hash };
}
