import { connect } from 'node:net';
import { networkInterfaces } from 'node:os';
import type { NodeId } from '../../contracts/names.ts';
import { UserError } from '../../lib/user-error.ts';
import type { ForwardedClientPorts } from './host-ports.ts';
import type { EnclosingContainer } from './enclosing-container.ts';
import type { PodSandbox } from './pod.ts';
import type { PodProcessManager } from './pods.ts';
import { subnetsOverlap, parseSubnet } from './subnets.ts';

/** A local network responds in under a millisecond or not at all. */
const REACHABILITY_TIMEOUT_MS = 500;
/** The timeout when there is no fallback route. It allows for a busy machine. */
const ONLY_ROUTE_PROBE_TIMEOUT_MS = 30_000;

/**
 * Returns each node's client URL, preferring the pod's own address. There, a stopped node refuses
 * connections, which proves that an operation was never sent. On a published port, Docker accepts
 * the connection even if the node is down.
 *
 * @param inside - the container that Gong runs in, from which published ports are unreachable
 * @throws UserError (`infrastructure`, GONG-E216) when the pods are unreachable too
 */
export async function resolveNodeUrls(
  pods: PodProcessManager,
  ports: ForwardedClientPorts,
  inside?: EnclosingContainer,
): Promise<ReadonlyMap<NodeId, string>> {
  const all = pods.nodes.map((node) => pods.getPod(node));
  const addresses = all.map(({ address }) => address);
  const limitMs = inside === undefined ? REACHABILITY_TIMEOUT_MS : ONLY_ROUTE_PROBE_TIMEOUT_MS;
  const isDirectlyReachable =
    addresses.every(isOnLocalSubnet) &&
    (await Promise.all(all.map((pod) => isReachable(pod, limitMs)))).every(Boolean);
  if (!isDirectlyReachable && inside !== undefined) throw unreachableNodesError(inside, addresses);
  return new Map(
    all.map(({ node, address, clientPort }) => [
      node,
      isDirectlyReachable
        ? `http://${address}:${clientPort}`
        : `http://127.0.0.1:${ports.portOf(node)}`,
    ]),
  );
}

function unreachableNodesError(
  { name }: EnclosingContainer,
  addresses: readonly string[],
): UserError {
  const networks = Object.values(networkInterfaces()).flatMap((all) => all ?? []);
  const own = networks.flatMap(({ cidr }) => cidr ?? []).join(', ');
  return new UserError({
    kind: 'infrastructure',
    code: 'GONG-E216',
    what: `Gong runs in container ${name} and cannot reach its nodes`,
    why: `the container joined the network of the nodes (${addresses.join(', ')}); its own addresses are ${own}`,
    fix: 'start that container with --network host, or run gong outside a container',
  });
}

/** Without a local interface in the pod's subnet, a firewall or other host might respond. */
function isOnLocalSubnet(address: string): boolean {
  const pod = parseSubnet(`${address}/32`);
  return Object.values(networkInterfaces())
    .flat()
    .some((one) => {
      const subnet = parseSubnet(one?.cidr ?? '');
      return pod !== undefined && subnet !== undefined && subnetsOverlap(subnet, pod);
    });
}

/** A refused connection also proves that the pod is reachable. */
function isReachable({ address, clientPort }: PodSandbox, timeout: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host: address, port: clientPort, timeout });
    const end = (isThere: boolean): void => {
      socket.destroy();
      resolve(isThere);
    };
    socket.on('connect', () => end(true));
    socket.on('timeout', () => end(false));
    socket.on('error', (error: NodeJS.ErrnoException) => end(error.code === 'ECONNREFUSED'));
  });
}
