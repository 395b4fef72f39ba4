import { runCommand } from '../processes/command.ts';

export const DEFAULT_DEBIAN_MIRROR = 'http://deb.debian.org/debian';

/** Vendors name their suites after Debian's releases too, but have no suite of updates. */
const UPDATES_SUITE_PATTERN =
  /^(bullseye|bookworm|trixie|forky|duke|(old)*stable|testing)-updates$/;

/**
 * Returns the URI of the Debian mirror among this machine's apt sources, or else Debian's default
 * mirror. The URI may name a list of mirrors, as `mirror+file:` does.
 */
export async function findDebianMirror(signal?: AbortSignal): Promise<string> {
  const configured = await listSources(['--no-release-info'], signal);
  const withUpdates = configured.find(({ suite }) => UPDATES_SUITE_PATTERN.test(suite));
  if (withUpdates !== undefined) return withUpdates.uri;
  // apt knows the origin of a source only after `apt-get update`, and takes longer to print it.
  const [ofDebian] = await listSources(['Origin: Debian', 'Label: Debian'], signal);
  return ofDebian?.uri ?? DEFAULT_DEBIAN_MIRROR;
}

async function listSources(
  selection: readonly string[],
  signal: AbortSignal | undefined,
): Promise<readonly { readonly uri: string; readonly suite: string }[]> {
  const args = [
    ['indextargets', '--format', '$(REPO_URI) $(RELEASE)'],
    ['-o', 'Dir::Cache::pkgcache=', '-o', 'Dir::Cache::srcpkgcache='],
    ['Identifier: Packages', 'Component: main', ...selection],
  ].flat();
  // A malformed source on this machine must not prevent the download.
  const lines = await runCommand('apt-get', args, { signal }).catch(() => '');
  signal?.throwIfAborted();
  return Array.from(
    lines.matchAll(/^(?!cdrom:)(\S+?)\/? (\S+)$/gm),
    ([, uri = '', suite = '']) => ({ uri, suite }),
  );
}
