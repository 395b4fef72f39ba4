import { isInsideNamespaces, rerunInNamespaces } from '../clusters/netns/enter.ts';
import type { RunFlags } from '../experiments/run/options.ts';
import { forwardSignals } from './signals.ts';

/**
 * Runs this command again in the namespaces of `--cluster netns`, and exits with its exit code.
 * Returns only in the process that is already inside.
 *
 * @param run - the flags of `gong run`, whose programs must be fetched while the network is reachable
 */
export async function enterNamespaces(run: RunFlags | undefined): Promise<void> {
  if (isInsideNamespaces()) return;
  if (run?.from !== undefined) {
    const { readRunConfig } = await import('../experiments/run/options.ts');
    const { prepareVersions } = await import('../experiments/run/start-cluster.ts');
    const print = (text: string): void => void process.stderr.write(text);
    await prepareVersions(await readRunConfig(run), new AbortController().signal, print);
  }
  process.exit(await rerunInNamespaces(forwardSignals));
}
