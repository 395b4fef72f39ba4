import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { realpath } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';

/** Git may take seconds on a busy machine, but a hung git must not block the nightly run. */
const GIT_TIMEOUT_MS = 30_000;
const COMMIT_PATTERN = /^[\da-f]{40}(?:[\da-f]{24})?$/;
/**
 * Prints the full hashes of the changed files. Unlike the text of a patch, they depend neither on the
 * version and the settings of git, nor on an encoding.
 */
const DIFF_ARGS = [
  '-c',
  'core.quotePath=true',
  'diff-index',
  '--patch',
  '--unified=0',
  '--full-index',
  '--no-renames',
  '--submodule=short',
  '--ignore-submodules=untracked',
  'HEAD',
];
const DIFF_HEADER_PATTERN = /^(?:diff --git|index|(?:old|new|new file|deleted file) mode) /;

/** The state of the user's repository. */
export interface Commit {
  readonly id: string;
  /** Whether tracked files differed from the commit; null if that is unknown. */
  readonly hasChanges: boolean | null;
  /** A hash of those differences. Older logs lack it and the next two fields. */
  readonly changes?: string | undefined;
  readonly branch?: string | undefined;
  /** The committer's date, in seconds since 1970. */
  readonly committedS?: number | undefined;
}

/** Whether two results tested the same tracked files. Changes without a hash cannot be compared. */
export function isSameCode(one: Commit, other: Commit): boolean {
  if (one.id !== other.id) return false;
  if (one.hasChanges !== true && other.hasChanges !== true) return true;
  return one.changes !== undefined && one.changes === other.changes;
}

/** Whether two results are known to have tested different files. Release 0.6.0 did not hash its changes. */
export function isOtherCode(one: Commit, other: Commit): boolean {
  const lacksHash = ({ hasChanges, changes }: Commit): boolean =>
    hasChanges === true && changes === undefined;
  return lacksHash(one) && lacksHash(other) ? one.id !== other.id : !isSameCode(one, other);
}

/** Returns the output of a command that only reads, or undefined if it fails. */
export async function queryGit(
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

/**
 * Without git, or in a checkout that git refuses to read, the variables of GitHub and GitLab name the commit.
 *
 * @param outputs - the directories that Gong writes. Their files are no code, even if git tracks them
 */
export async function readCommit(
  directory = '.',
  env: NodeJS.ProcessEnv = process.env,
  outputs: readonly string[] = [],
): Promise<Commit | undefined> {
  const id = await queryGit(directory, 'rev-parse', '--verify', 'HEAD');
  const namedBranch = env['GITHUB_REF_NAME'] ?? env['CI_COMMIT_REF_NAME'];
  if (!isCommitId(id)) {
    const named = [env['GITHUB_SHA'], env['CI_COMMIT_SHA']].find(isCommitId);
    return named === undefined ? undefined : { id: named, hasChanges: null, branch: namedBranch };
  }
  const diff = await describeChanges(directory, outputs);
  const branch = await queryGit(directory, 'symbolic-ref', '--quiet', '--short', 'HEAD');
  const date = await queryGit(
    directory,
    'show',
    '--no-patch',
    '--no-show-signature',
    '--format=%ct',
    id,
  );
  return {
    id,
    hasChanges: diff === undefined ? null : diff !== '',
    ...(diff && { changes: createHash('sha256').update(diff).digest('hex').slice(0, 12) }),
    branch: branch ?? namedBranch,
    committedS: Number(date) || undefined,
  };
}

/** Returns a text that identifies the changes to tracked files; undefined if git fails. */
async function describeChanges(
  directory: string,
  outputs: readonly string[],
): Promise<string | undefined> {
  const root = await queryGit(directory, 'rev-parse', '--show-toplevel');
  if (root === undefined) return undefined;
  const excluded: string[] = [];
  for (const output of outputs) {
    // Git names real paths. A directory that was deleted may still have tracked files.
    const absolute = path.resolve(await realpath(directory), output);
    const relative = path.relative(root, await realpath(absolute).catch(() => absolute));
    if (!/^(?:\.\.(?:\/|$)|$)/.test(relative)) excluded.push(`:(exclude,literal)${relative}`);
  }
  const readHeaders = async (...args: readonly string[]): Promise<string[] | undefined> =>
    (await queryGit(root, ...args))?.split('\n').filter((line) => DIFF_HEADER_PATTERN.test(line));
  const own = await readHeaders(...DIFF_ARGS, '--', '.', ...excluded);
  if (own === undefined) return undefined;
  if (own.length === 0) return '';
  // Of a submodule with changed files, the lines above show only the name.
  const inEach = ['submodule', 'foreach', '--quiet', '--recursive', 'git'];
  const nested = await readHeaders(...inEach, ...DIFF_ARGS);
  return [...own, ...(nested ?? [])].join('\n');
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
