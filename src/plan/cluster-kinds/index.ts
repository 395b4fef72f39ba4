import { defined } from '../../lib/assert.ts';
import { readComposeFlags } from '../flags/compose-flags.ts';
import { requireOneOf } from '../flags/flag-values.ts';
import { readMaelstromFlags } from '../flags/maelstrom-flags.ts';
import { readRemoteFlags } from '../flags/remote-flags.ts';
import { createComposeKind } from './compose.ts';
import { DOCKER_CLUSTER_KIND } from './docker.ts';
import { createEndpointsKind } from './endpoints.ts';
import type { ClusterKind, ClusterKindSummary } from './kind.ts';
import { LOCAL_CLUSTER_KIND } from './local.ts';
import { createMaelstromKind, MAELSTROM_SUMMARY } from './maelstrom.ts';
import { NETNS_CLUSTER_KIND } from './netns.ts';
import { createRemoteKind, REMOTE_SUMMARY } from './remote.ts';
import { SIMULATED_CLUSTER_KIND } from './simulated.ts';
import { namesRunningCluster } from '../flags/endpoints-flag.ts';
import type { RunFlags } from '../../lib/options/values.ts';

const byName = <Kind extends ClusterKindSummary>(kinds: readonly Kind[]): Map<string, Kind> =>
  new Map(kinds.map((kind) => [kind.name, kind]));

/** The values of `--cluster`. */
export const STARTABLE_CLUSTERS: ReadonlyMap<string, ClusterKind> = byName([
  LOCAL_CLUSTER_KIND,
  DOCKER_CLUSTER_KIND,
  NETNS_CLUSTER_KIND,
]);

export const CLUSTER_KINDS: ReadonlyMap<string, ClusterKindSummary> = byName([
  ...STARTABLE_CLUSTERS.values(),
  createEndpointsKind([]),
  REMOTE_SUMMARY,
  MAELSTROM_SUMMARY,
  SIMULATED_CLUSTER_KIND,
]);

/** Returns the kind that `--cluster` names, or undefined if the options name a running cluster. */
export function findStartedKind(flags: RunFlags): ClusterKind | undefined {
  return namesRunningCluster(flags) ? undefined : STARTABLE_CLUSTERS.get(flags.cluster);
}

/** Returns whether the options name the user's own nodes, without loading any file. */
export function namesUserNodes(options: {
  readonly [Name in keyof RunFlags]?: unknown;
}): boolean {
  return (
    (options.start ?? options.bin ?? options.compose) !== undefined || namesRunningCluster(options)
  );
}

/**
 * Returns the kind that the options select.
 *
 * @param endpoints - the URLs of a running cluster
 * @throws UserError (`usage`)
 */
export async function selectClusterKind(
  flags: RunFlags,
  endpoints: readonly string[] | undefined,
): Promise<ClusterKind> {
  const name = requireOneOf('--cluster', flags.cluster, STARTABLE_CLUSTERS.keys());
  const maelstrom = readMaelstromFlags(flags);
  const stack = await readComposeFlags(flags);
  const remote = await readRemoteFlags(flags, endpoints);
  if (remote !== undefined) return createRemoteKind(remote);
  if (endpoints !== undefined) return createEndpointsKind(endpoints);
  if (maelstrom !== undefined) return createMaelstromKind(maelstrom);
  if (stack !== undefined) return createComposeKind(stack);
  return defined(STARTABLE_CLUSTERS.get(name), `unknown cluster kind ${name}`);
}
