import { existsSync } from 'node:fs';
import { glob, mkdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { errorMessage } from '../../../lib/text.ts';
import { UserError } from '../../../lib/user-error.ts';
import { runCommand, isPromiseFulfilled } from './command.ts';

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
  await mkdir(path.join(scratch, 'archives/partial'), { recursive: true });
  try {
    await downloadPackages(packages, scratch, signal);
  } catch (cause) {
    signal?.throwIfAborted();
    throw downloadError(packages, cause);
  }
  for await (const file of glob(path.join(scratch, 'archives/*.deb'))) {
    await runCommand('dpkg-deb', ['--extract', file, root]);
    await rm(file);
  }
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

/** Returns apt options that need no privileges, write only to `scratch`, and take no lock. */
export function aptOptions(scratch: string): readonly string[] {
  return [
    // With an empty dpkg status, apt selects all dependencies.
    'Dir::State::status=/dev/null',
    'Debug::NoLocking=1',
    `Dir::Cache=${scratch}`,
    'APT::Sandbox::User=',
    'Acquire::Retries=2',
    'Acquire::http::Timeout=20',
  ];
}

async function downloadPackages(
  packages: DebianPackageSelection,
  scratch: string,
  signal: AbortSignal | undefined,
): Promise<void> {
  const options = aptOptions(scratch);
  const fetchAll = async (more: readonly string[]): Promise<void> => {
    const flags = [...options, ...more].flatMap((option) => ['-o', option]);
    const install = ['install', '--yes', '--download-only', '--no-install-recommends'];
    await runCommand('apt-get', [...install, ...flags, ...packages.names], signal);
  };
  if (packages.suite === undefined) {
    // Try the machine's own package lists first; they may be missing or stale.
    const isDone = await isPromiseFulfilled(fetchAll([]));
    signal?.throwIfAborted();
    if (isDone) return;
  }
  const lists = path.join(scratch, 'lists');
  await mkdir(path.join(lists, 'partial'), { recursive: true });
  const own = [
    `Dir::State::Lists=${lists}`,
    ...(await aptOptionsForSuite(packages.suite, scratch)),
  ];
  const update = [...options, ...own].flatMap((option) => ['-o', option]);
  await runCommand('apt-get', ['update', ...update], signal);
  await fetchAll(own);
}

/** Returns apt options that select a suite on this machine's Debian mirror. */
async function aptOptionsForSuite(
  suite: string | undefined,
  scratch: string,
): Promise<readonly string[]> {
  if (suite === undefined) return [];
  const uri = await debianMirror();
  if (uri === undefined) throw new Error('no Debian mirror is configured in /etc/apt');
  const keyring = '/usr/share/keyrings/debian-archive-keyring.gpg';
  const list = path.join(scratch, 'suite.list');
  await writeFile(list, `deb [signed-by=${keyring}] ${uri} ${suite} main\n`);
  return [`Dir::Etc::sourcelist=${list}`, 'Dir::Etc::sourceparts=-'];
}

/** Returns the URL of this machine's Debian mirror, if it has one. */
export async function debianMirror(): Promise<string | undefined> {
  for await (const file of glob('/etc/apt/{sources.list,sources.list.d/*.{list,sources}}')) {
    const text = await readFile(file, 'utf8');
    const uri = /^(?:URIs:|deb(?: \[[^\]]*\])?) +(\S+\/debian\/?)(?: |$)/m.exec(text)?.[1];
    if (uri !== undefined) return uri;
  }
  return undefined;
}

function downloadError({ names, suite }: DebianPackageSelection, cause: unknown): UserError {
  const message = errorMessage(cause);
  const isDebian = existsSync('/usr/bin/apt-get');
  return new UserError({
    kind: 'infrastructure',
    code: 'GONG-E205',
    what: `could not download Debian packages: ${names.join(', ')}${suite === undefined ? '' : ` from ${suite}`}`,
    why: isDebian
      ? (message.split('\n').find((line) => line.startsWith('E: ')) ?? message).replace(/^E: /, '')
      : 'Docker cannot reach an image registry, and this machine has no apt-get to build without one',
    fix: isDebian
      ? 'check that `apt-get update` works, or that Docker can reach a registry (`docker pull node`)'
      : 'give Docker access to an image registry: `docker pull node` must work',
    cause,
  });
}
