import { isInsideNamespaces, rerunInNamespaces } from '../../clusters/netns/enter.ts';
import type { RunFlags } from './options.ts';

/**
 * Runs this command again in the namespaces of `--cluster netns`, and exits with its exit code.
 * Returns only in the process that is already inside.
 *
 * @param run - the flags of `gong run`, whose programs must be fetched while the network is reachable
 */
export async function enterNamespaces(run: RunFlags | undefined): Promise<void> {
  if (isInsideNamespaces()) return;
  if (run?.from !== undefined) {
    const { readRunConfig } = await import('./options.ts');
    const { prepareVersions } = await import('./start-cluster.ts');
    const print = (text: string): void => void process.stderr.write(text);
    await prepareVersions(await readRunConfig(run), new AbortController().signal, print);
  }
  process.exit(await rerunInNamespaces());
}
