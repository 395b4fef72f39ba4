import type { NodeId } from '../../contracts/names.ts';
import { defined } from '../../lib/assert.ts';
import { claimPorts, listConsecutivePorts, requireFreePorts } from '../local/ports.ts';

/** One port on 127.0.0.1 per node, forwarded to the node's client port. */
export interface ForwardedClientPorts extends AsyncDisposable {
  portOf(node: NodeId): number;
}

/**
 * Reserves free ports. No other Gong cluster gets them until they are disposed.
 *
 * @param basePort - selects the ports that a local cluster with this base port would use
 * @throws UserError: GONG-E032 (`usage`) for a base port out of range, GONG-E031 for a port in use
 */
export async function claimHostPorts(
  nodes: readonly NodeId[],
  basePort: number | undefined,
): Promise<ForwardedClientPorts> {
  const claimed = basePort === undefined ? await claimPorts(nodes.length) : undefined;
  const ports =
    claimed?.ports ?? listConsecutivePorts(basePort ?? 0, nodes.length).slice(0, nodes.length);
  const layout = nodes.map((node, i) => {
    const port = defined(ports[i], `no port was reserved for ${node}`);
    return { node, clientPort: port, peerPort: port };
  });
  // Only the client ports of the local cluster layout are used.
  const dialerPort = defined(ports[0], 'the cluster has no nodes');
  if (claimed === undefined) await requireFreePorts({ nodes: layout, links: [], dialerPort });
  const byNode = new Map(layout.map(({ node, clientPort }) => [node, clientPort]));
  return {
    portOf: (node) => defined(byNode.get(node), `unknown node ${node}`),
    [Symbol.asyncDispose]: async () => claimed?.[Symbol.asyncDispose](),
  };
}
