import { existsSync } from 'node:fs';
import { mkdir, rm, symlink } from 'node:fs/promises';
import path from 'node:path';
import { UserError } from '../../../lib/user-error.ts';
import {
  describeAptFailure,
  extractPackages,
  openApt,
  openDebianSuite,
} from '../../../lib/apt/apt.ts';
import { isPromiseFulfilled } from '../../../lib/await-all-settled.ts';
import { runCommand } from '../../../lib/processes/command.ts';

/** The Debian packages that an image needs. */
export interface DebianPackageSelection {
  readonly names: readonly string[];
  /** A Debian suite such as `trixie`. The default is this machine's suite. */
  readonly suite?: string;
}

/**
 * Unpacks packages and their dependencies into a merged-`/usr` root file system and returns its
 * path. This installs nothing on the machine and needs no privileges.
 *
 * @param scratch - an empty directory for downloads
 * @throws UserError (`infrastructure`, GONG-E205) when the packages cannot be downloaded
 */
export async function unpackPackages(
  packages: DebianPackageSelection,
  scratch: string,
  signal?: AbortSignal,
): Promise<string> {
  const root = path.join(scratch, 'root');
  await mkdir(root, { recursive: true });
  try {
    await downloadPackages(packages, scratch, signal);
  } catch (cause) {
    signal?.throwIfAborted();
    throw downloadError(packages, cause);
  }
  await extractPackages(scratch, root, signal);
  // Packages of older suites still have files outside `usr`.
  for (const name of ['bin', 'sbin', 'lib', 'lib64']) {
    const [old, merged] = [path.join(root, name), path.join(root, 'usr', name)];
    await mkdir(merged, { recursive: true });
    if (existsSync(old)) await runCommand('cp', ['--archive', `${old}/.`, merged]);
    await rm(old, { recursive: true, force: true });
    await symlink(`usr/${name}`, old);
  }
  return root;
}

async function downloadPackages(
  { names, suite }: DebianPackageSelection,
  scratch: string,
  signal: AbortSignal | undefined,
): Promise<void> {
  const install = ['install', '--yes', '--download-only', '--no-install-recommends', ...names];
  if (suite !== undefined) {
    const aptGet = await openDebianSuite(suite, scratch, signal);
    await aptGet(...install);
    return;
  }
  const aptGet = await openApt(scratch, signal);
  // Try the machine's own package lists first; they may be missing or stale.
  if (await isPromiseFulfilled(aptGet(...install))) return;
  signal?.throwIfAborted();
  const lists = path.resolve(scratch, 'lists');
  await mkdir(path.join(lists, 'partial'), { recursive: true });
  const ownLists = ['-o', `Dir::State::Lists=${lists}`];
  await aptGet('update', ...ownLists);
  await aptGet(...install, ...ownLists);
}

function downloadError({ names, suite }: DebianPackageSelection, cause: unknown): UserError {
  const isDebian = existsSync('/usr/bin/apt-get');
  return new UserError({
    kind: 'infrastructure',
    code: 'GONG-E205',
    what: `could not download Debian packages: ${names.join(', ')}${suite === undefined ? '' : ` from ${suite}`}`,
    why: isDebian
      ? describeAptFailure(cause)
      : 'Docker cannot reach an image registry, and this machine has no apt-get to build without one',
    fix: isDebian
      ? 'check that `apt-get update` works, or that Docker can reach a registry (`docker pull node`)'
      : 'give Docker access to an image registry: `docker pull node` must work',
    cause,
  });
}
