import { endpointsCluster } from '../../clusters/endpoints/endpoints-cluster.ts';
import { addressOf, describeEndpoint } from '../../lib/endpoint.ts';
import type { ClusterKind } from './kind.ts';

/** @param urls - the URLs of the nodes, if the listed servers have named further ones */
export function createEndpointsKind(
  listed: readonly string[],
  urls: readonly string[] = listed,
): ClusterKind {
  return {
    name: 'endpoints',
    flag: '--endpoints',
    about: 'a running cluster that Gong does not manage (--endpoints URL,…)',
    // Only the user's scripts can inject faults.
    capabilities: new Set(['hooks']),
    startsNodes: false,
    runsLocalPrograms: false,
    mayHaveKeys: true,
    nodeCount: urls.length,
    recordedSettings: {
      endpoints: listed.map(addressOf),
      ...(urls !== listed && { nodeAddresses: urls.map(addressOf) }),
    },
    describe: (nodes) => `${nodes}, already running: ${listed.map(describeEndpoint).join(', ')}`,
    withDiscoveredNodes: (all) => createEndpointsKind(listed, all),
    launch: async () => endpointsCluster(urls),
  };
}
