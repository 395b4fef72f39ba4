import { constants, existsSync } from 'node:fs';
import { copyFile, cp, realpath, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { usageError } from '../../lib/failure-message.ts';
import { type CommandError, runCommand } from '../../lib/processes/command.ts';
import { UserError } from '../../lib/user-error.ts';
import { isCommitId } from '../nightly/commit.ts';
import type { BisectionRange } from './search.ts';

/** A hook or an alias of git sets these. They would direct every command to the user's checkout. */
export const REPOSITORY_ENV_VARS: readonly string[] = [
  'GIT_DIR',
  'GIT_WORK_TREE',
  'GIT_INDEX_FILE',
  'GIT_COMMON_DIR',
  'GIT_OBJECT_DIRECTORY',
  'GIT_SHALLOW_FILE',
];

/** The user's settings that must not apply to the clone. */
const OVERRIDDEN_SETTINGS = {
  'core.bare': 'false',
  'core.hooksPath': '/dev/null',
  'core.sparseCheckout': 'false',
  'core.fsmonitor': 'false',
  'submodule.recurse': 'false',
  'gc.auto': '0',
  'maintenance.auto': 'false',
};

export function rangeError(what: string, why: string, fix: string): UserError {
  return usageError({ code: 'GONG-E418', what, why, fix });
}

/** A working tree of git. */
export class Repository {
  readonly root: string;
  readonly #signal: AbortSignal;

  constructor(root: string, signal: AbortSignal) {
    this.root = root;
    this.#signal = signal;
  }

  /** Returns the repository of the working directory. @throws UserError (`usage`, GONG-E418) */
  static async find(signal: AbortSignal): Promise<Repository> {
    const here = new Repository('.', signal);
    const root = await here.git(['rev-parse', '--show-toplevel']).catch((error: UserError) => {
      throw rangeError('gong bisect needs a git repository', error.why, 'run it in your project');
    });
    return new Repository(root, signal);
  }

  /** @throws UserError (`infrastructure`, GONG-E419) */
  async git(args: readonly string[], input?: string): Promise<string> {
    const options = { signal: this.#signal, input };
    const output = await runCommand('git', ['-C', this.root, ...args], options).catch(
      (cause: CommandError) => {
        throw new UserError({
          kind: 'infrastructure',
          code: 'GONG-E419',
          what: `git ${args[0]} failed`,
          why: cause.stderr?.trim() || cause.message,
          fix: 'correct the cause that git names, or fetch the history yourself',
          cause,
        });
      },
    );
    return output.trimEnd();
  }

  /** Returns the id of a commit, or undefined if the repository lacks it. */
  resolve(name: string): Promise<string | undefined> {
    const args = ['rev-parse', '--verify', '--quiet', '--end-of-options', `${name}^{commit}`];
    return this.git(args).catch(() => undefined);
  }

  /**
   * Creates a clone that borrows the objects and the settings, such as the remotes and their logins.
   * Unlike a worktree, it leaves no record here, and has a history of its own to deepen.
   */
  async cloneTo(root: string): Promise<Repository> {
    const locate = async (name: string): Promise<string> =>
      path.resolve(this.root, await this.git(['rev-parse', '--git-path', name]));
    const format = await this.git(['rev-parse', '--show-object-format']);
    await this.git(['init', '--quiet', '--template=', `--object-format=${format}`, root]);
    const clone = new Repository(root, this.#signal);
    await writeFile(path.join(root, '.git/objects/info/alternates'), await locate('objects'));
    const shallow = await locate('shallow');
    if (existsSync(shallow)) await copyFile(shallow, path.join(root, '.git/shallow'));
    const settings = Object.entries(OVERRIDDEN_SETTINGS).map(([name, value]) =>
      name.replace(/(.*)\.(.*)/, `[$1]\n$2 = ${value}\n`),
    );
    const include = `[include]\npath = ${JSON.stringify(await locate('config'))}\n`;
    await writeFile(path.join(root, '.git/config'), include + settings.join(''), { flag: 'a' });
    // A build may read the tags, and a fetch skips what the remote branches have.
    const refs = ['--format=create %(refname) %(objectname)', 'refs/tags', 'refs/remotes'];
    const listed = await this.git(['for-each-ref', ...refs]);
    await clone.git(['update-ref', '--no-deref', '--stdin'], listed && `${listed}\n`);
    return clone;
  }

  /**
   * Fetches what is missing between the ends. If `good` is on another branch, the range starts at the
   * common ancestor.
   *
   * @throws UserError (`usage`, GONG-E418)
   */
  async findRange(
    ends: { readonly good: string; readonly bad: string },
    report: (text: string) => void,
  ): Promise<BisectionRange> {
    const failures: string[] = [];
    const fetch = (...args: readonly string[]): Promise<unknown> =>
      this.git(['fetch', '--quiet', '--no-recurse-submodules', ...args]).catch((error: UserError) =>
        failures.push(error.why),
      );
    const isShallow = () => existsSync(path.join(this.root, '.git/shallow'));
    const listMissing = async (): Promise<readonly string[]> => {
      const names = [ends.good, ends.bad];
      const ids = await Promise.all(names.map((name) => this.resolve(name)));
      return names.filter((_, i) => ids[i] === undefined);
    };
    for (const remote of (await this.git(['remote'])).split('\n').filter(Boolean)) {
      if (!isShallow() && (await listMissing()).length === 0) break;
      report(`fetching the history from ${remote} into the temporary clone`);
      await fetch(...(isShallow() ? ['--unshallow'] : []), '--', remote);
      // No branch has the merge commit of a pull request.
      for (const id of (await listMissing()).filter(isCommitId)) await fetch('--', remote, id);
    }
    const [missing] = await listMissing();
    if (missing !== undefined)
      throw rangeError(
        `cannot find the commit ${missing}`,
        failures[0] ?? 'neither the repository nor its remotes have it',
        'fetch the commit, or name another one',
      );
    const bad = (await this.resolve(ends.bad)) ?? '';
    const good = await this.git(['merge-base', ends.good, bad]).catch(() => undefined);
    if (good === undefined || good === bad)
      throw rangeError(
        `no commits lie between ${ends.good} and ${ends.bad}`,
        good === undefined
          ? (failures[0] ?? 'they have no common ancestor')
          : 'the good commit already contains the bad one',
        'pass an ancestor of the bad commit to --good',
      );
    // The edge of a shallow history would hide the commits before it.
    const edges = await this.git(['rev-list', '--max-parents=0', `${good}..${bad}`]);
    if (isShallow() && edges !== '')
      throw rangeError(
        `the shallow clone lacks commits between ${ends.good} and ${ends.bad}`,
        failures[0] ?? 'no remote has the whole history',
        'run the command in a complete clone',
      );
    const listSuspects: BisectionRange['listSuspects'] = async (newest, excluded) => {
      const lines = await this.git(['rev-list', '--bisect-all', newest, '--not', ...excluded]);
      return lines.match(/^[\da-f]+/gm) ?? [];
    };
    return { good, bad, listSuspects };
  }

  /** Removes the output of the previous build, which an older commit might otherwise run. */
  async checkOut(commit: string): Promise<void> {
    const clean = ['clean', '-ffdxq', '--exclude=node_modules'];
    await this.git(['checkout', '--quiet', '--force', '--detach', commit]);
    await this.git(clean);
    if (!existsSync(path.join(this.root, '.gitmodules'))) return;
    await this.git(['submodule', 'update', '--quiet', '--init', '--recursive', '--force']);
    await this.git(['submodule', 'foreach', '--quiet', '--recursive', 'git', ...clean]);
  }

  /**
   * Copies the installed packages, which the target file and the build import. Through a link, a build
   * could change the user's packages, and the links of a workspace would lead to the user's sources.
   */
  async copyPackagesTo(clone: Repository): Promise<void> {
    const untracked = await this.git(['ls-files', '-z', '--others', '--directory']);
    for (const entry of untracked.split('\0')) {
      if (path.basename(entry) !== 'node_modules') continue;
      const options = { recursive: true, verbatimSymlinks: true, mode: constants.COPYFILE_FICLONE };
      await cp(await realpath(path.join(this.root, entry)), path.join(clone.root, entry), options);
    }
  }
}
