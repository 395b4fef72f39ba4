import { isInsideNamespaces, rerunInNamespaces } from '../clusters/netns/enter.ts';
import { forwardSignals } from './signals.ts';
import { type GivenOptions, DEFAULT_RUN_FLAGS } from '../lib/options/values.ts';
import { type ChildRequest, buildChildArgs } from '../experiments/run/child-run.ts';

/**
 * With `--cluster netns`, performs the request in new namespaces, and exits with its exit code.
 * Returns only if this process is to perform the request itself.
 *
 * @param isSingleRun - whether to fetch the programs of the run while the network is reachable
 */
export async function enterNamespaces(
  options: GivenOptions,
  request: ChildRequest,
  isSingleRun = false,
): Promise<void> {
  const flags = { ...DEFAULT_RUN_FLAGS, ...options };
  const startsNodes = flags.dryRun !== true && (flags.endpoints ?? flags.kubeconfig) === undefined;
  if (flags.cluster !== 'netns' || !startsNodes || isInsideNamespaces()) return;
  if (isSingleRun && flags.from !== undefined) {
    const { readRunConfig } = await import('../experiments/run/options.ts');
    const { prepareVersions } = await import('../experiments/run/start-cluster.ts');
    const print = (text: string): void => void process.stderr.write(text);
    await prepareVersions(await readRunConfig(flags), new AbortController().signal, print);
  }
  process.exit(await rerunInNamespaces(buildChildArgs(request), forwardSignals));
}
