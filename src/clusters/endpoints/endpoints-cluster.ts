import type { Cluster } from '../../contracts/cluster.ts';
import { nodeId, type NodeId } from '../../contracts/names.ts';
import { defined } from '../../lib/assert.ts';

/** Wraps a cluster that Gong neither starts nor stops. Nodes are named n1, n2, … by URL order. */
export function endpointsCluster(urls: readonly string[]): Cluster {
  const nodes = urls.map((_, i) => nodeId(`n${i + 1}`));
  return {
    nodes,
    url: (node: NodeId) => defined(urls[nodes.indexOf(node)], `unknown node ${node}`),
    // Process exits are not observable; probes and clients only see that a node does not respond.
    onUnexpectedExit: () => {},
    [Symbol.asyncDispose]: async () => {},
  };
}
