/** Downloads Debian's packages with apt, without privileges and without changing the machine. */
import { glob, mkdir, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { errorMessage } from '../text.ts';
import { runCommand } from '../processes/command.ts';
import { DEBIAN_ARCHIVE_KEYS } from './debian-keys.ts';
import { DEFAULT_DEBIAN_MIRROR, findDebianMirror } from './debian-mirror.ts';

/** Runs `apt-get` and returns its stdout. Downloads go to `archives` in the scratch directory. */
export type AptGet = (...args: readonly string[]) => Promise<string>;

/** Debian's archive of releases that the mirrors no longer carry. */
const DEBIAN_ARCHIVE_URL = 'http://archive.debian.org/debian';

/** The machine's settings for reaching a mirror: proxies, certificates, and tolerance of its clock. */
const INHERITED_SETTING_PATTERN =
  /^Acquire::(https?::|ftp::|ForceIPv[46] |Check-Date |Check-Valid-Until )/i;

/** Returns an `apt-get` that has this machine's sources and writes only to `scratch`. */
export async function openApt(
  scratch: string,
  signal: AbortSignal | undefined,
  variables: Readonly<Record<string, string>> = {},
): Promise<AptGet> {
  const archives = path.resolve(scratch, 'archives');
  await mkdir(path.join(archives, 'partial'), { recursive: true });
  const flags = [
    // With an empty dpkg status, apt selects all dependencies.
    'Dir::State::status=/dev/null',
    'Debug::NoLocking=1',
    `Dir::Cache=${path.resolve(scratch)}`,
    'APT::Sandbox::User=',
    'Acquire::Retries=2',
    'Acquire::http::Timeout=20',
  ].flatMap((option) => ['-o', option]);
  const env = { DEBIAN_FRONTEND: 'noninteractive', ...variables };
  // `apt-get download` writes to its working directory.
  return (...args) =>
    runCommand('env', [`--chdir=${archives}`, 'apt-get', ...args, ...flags], { signal, env });
}

/**
 * Returns an `apt-get` whose only source is one Debian suite, with verified package lists. The
 * machine's pins, hooks, foreign architectures and trusted keys do not apply to it.
 *
 * @param onMirror - called with each mirror that is tried, without its password
 */
export async function openDebianSuite(
  suite: string,
  scratch: string,
  signal: AbortSignal | undefined,
  onMirror?: (uri: string) => void,
): Promise<AptGet> {
  const state = path.resolve(scratch, 'apt');
  const aptGet = await openApt(scratch, signal, { APT_CONFIG: await writeAptState(state, signal) });
  let failure: unknown;
  const mirrors = [await findDebianMirror(signal), DEFAULT_DEBIAN_MIRROR, DEBIAN_ARCHIVE_URL];
  for (const uri of new Set(mirrors)) {
    onMirror?.(uri.replace(/\/\/[^/]*@/, '//'));
    // Archived releases are not signed again, so they are past their date of validity.
    const options = uri === DEBIAN_ARCHIVE_URL ? '[check-valid-until=no] ' : '';
    await writeFile(path.join(state, 'sources.list'), `deb ${options}${uri} ${suite} main\n`);
    try {
      await aptGet('update', '--error-on=any');
      return aptGet;
    } catch (error) {
      signal?.throwIfAborted();
      // The next mirror helps only if this one reported that it lacks the release.
      if (!/(does not have|no longer has) a Release file/.test(String(error))) throw error;
      failure ??= error;
    }
  }
  throw failure;
}

/** Creates the configuration and state of a private apt, and returns the file for `APT_CONFIG`. */
async function writeAptState(state: string, signal: AbortSignal | undefined): Promise<string> {
  const keys = path.join(state, 'trusted.gpg.d');
  for (const name of ['lists/partial', 'apt.conf.d', 'preferences.d', 'sources.list.d', keys])
    await mkdir(path.resolve(state, name), { recursive: true });
  await writeFile(path.join(keys, 'gong.asc'), DEBIAN_ARCHIVE_KEYS);
  const host = (await runCommand('apt-config', ['dump'], { signal })).split('\n');
  const read = (name: string): string =>
    host.find((line) => line.startsWith(`${name} "`))?.split('"')[1] ?? '';
  const ofHost = (name: string): string => path.resolve(read('Dir'), read('Dir::Etc'), read(name));
  const settings = {
    'Dir::Etc': state,
    'Dir::State': state,
    'Dir::Etc::netrc': ofHost('Dir::Etc::netrc'),
    'Dir::Etc::netrcparts': ofHost('Dir::Etc::netrcparts'),
    'APT::Architectures::': read('APT::Architecture'),
    'Acquire::Languages': 'none',
  };
  const lines = [
    ...host.filter((line) => INHERITED_SETTING_PATTERN.test(line)),
    ...Object.entries(settings).map(([name, value]) => `${name} "${value}";`),
  ];
  const file = path.join(state, 'private.conf');
  await writeFile(file, `${lines.join('\n')}\n`, { mode: 0o600 });
  return file;
}

/** Unpacks the packages that were downloaded to `scratch` into `root`, and deletes them. */
export async function extractPackages(
  scratch: string,
  root: string,
  signal: AbortSignal | undefined,
): Promise<void> {
  for await (const name of glob('archives/*.deb', { cwd: scratch })) {
    await runCommand('dpkg-deb', ['--extract', path.join(scratch, name), root], { signal });
    await rm(path.join(scratch, name));
  }
}

/** Returns apt's own error message from a failed command, or else the first line of the error. */
export function describeAptFailure(cause: unknown): string {
  const lines = errorMessage(cause).split('\n');
  return lines.find((line) => line.startsWith('E: '))?.slice('E: '.length) ?? lines[0] ?? '';
}
