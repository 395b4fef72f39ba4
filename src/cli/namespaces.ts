import { findStartedKind } from '../plan/cluster-kinds/index.ts';
import { requireSupportedPlatform } from '../plan/platform.ts';
import { hasCaller } from './output.ts';
import { forwardSignals } from './signals.ts';
import { type GivenOptions, DEFAULT_RUN_FLAGS } from '../lib/options/values.ts';
import { type ChildRequest, buildChildArgs } from '../experiments/run/child-run.ts';

/**
 * If the cluster needs it, performs the request in new namespaces, and exits with its exit code.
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
  const namespaces = findStartedKind(flags)?.namespaces;
  if (flags.dryRun === true || namespaces === undefined || namespaces.isInside()) return;
  requireSupportedPlatform(flags);
  if (isSingleRun && flags.from !== undefined) {
    const { planRun } = await import('../plan/run-plan.ts');
    const { prepareVersions } = await import('../experiments/run/start-cluster.ts');
    const print = (text: string): void => void process.stderr.write(text);
    await prepareVersions(await planRun(flags), new AbortController().signal, print);
  }
  process.exit(
    await namespaces.rerun(buildChildArgs({ ...request, hasCaller: hasCaller() }), forwardSignals),
  );
}
