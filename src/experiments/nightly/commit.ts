import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

/** Git may take seconds on a busy machine, but a hung git must not block the nightly run. */
const GIT_TIMEOUT_MS = 30_000;
const COMMIT_PATTERN = /^[\da-f]{40}(?:[\da-f]{24})?$/;

/** The state of the user's repository. */
export interface Commit {
  readonly id: string;
  /** Whether tracked files differed from the commit; null if that is unknown. */
  readonly hasChanges: boolean | null;
}

/** Returns the output of a command that only reads, or undefined if it fails. */
async function queryGit(
  directory: string,
  ...args: readonly string[]
): Promise<string | undefined> {
  // Otherwise `git status` rewrites the index.
  const env = { ...process.env, GIT_OPTIONAL_LOCKS: '0' };
  const options = { cwd: directory, env, timeout: GIT_TIMEOUT_MS, maxBuffer: Infinity };
  return promisify(execFile)('git', args, options).then(
    ({ stdout }) => stdout.trimEnd(),
    () => undefined,
  );
}

export function isCommitId(text: unknown): text is string {
  return typeof text === 'string' && COMMIT_PATTERN.test(text);
}

/** Without git, or in a checkout that git refuses to read, the variables of GitHub and GitLab name the commit. */
export async function readCommit(
  directory = '.',
  env: NodeJS.ProcessEnv = process.env,
): Promise<Commit | undefined> {
  const id = await queryGit(directory, 'rev-parse', '--verify', 'HEAD');
  if (!isCommitId(id)) {
    const named = [env['GITHUB_SHA'], env['CI_COMMIT_SHA']].find(isCommitId);
    return named === undefined ? undefined : { id: named, hasChanges: null };
  }
  const status = await queryGit(directory, 'status', '--porcelain', '--untracked-files=no');
  return { id, hasChanges: status === undefined ? null : status !== '' };
}

/** Returns undefined if the checkout is shallow or lacks one of the commits. */
export async function countCommits(good: string, bad: string): Promise<number | undefined> {
  if ((await queryGit('.', 'rev-parse', '--is-shallow-repository')) !== 'false') return undefined;
  return Number(await queryGit('.', 'rev-list', '--count', `${good}..${bad}`)) || undefined;
}

/** Returns the path of the working directory below the root of its repository. */
export async function findRepositoryPrefix(): Promise<string> {
  return (await queryGit('.', 'rev-parse', '--show-prefix')) ?? '';
}

export function formatCommit({ id, hasChanges }: Commit): string {
  return `${id.slice(0, 12)}${hasChanges === true ? ' with local changes' : ''}`;
}
