import { endpointsCluster } from '../../clusters/endpoints/endpoints-cluster.ts';
import { addressOf, describeEndpoint } from '../../lib/endpoint.ts';
import type { ClusterKind } from './kind.ts';

export function createEndpointsKind(urls: readonly string[]): ClusterKind {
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
    recordedSettings: { endpoints: urls.map(addressOf) },
    describe: (nodes) => `${nodes}, already running: ${urls.map(describeEndpoint).join(', ')}`,
    launch: async () => endpointsCluster(urls),
  };
}
