import { createServer, type Server } from 'node:net';
import type { Link, NodeId } from '../../contracts/names.ts';
import { assert, defined } from '../../lib/assert.ts';
import { isBlockedByFetch } from '../../lib/blocked-ports.ts';
import { usageError } from '../../lib/failure-message.ts';
import { UserError } from '../../lib/user-error.ts';
import { describePortOwner } from './port-owner.ts';
import { HOST } from './protocol.ts';

/** Higher ports are ephemeral: the kernel assigns them to outgoing connections. */
const PORT_MAX = 32_767;
/** The search for free ports starts here, above the ports of well-known services. */
const PORT_SEARCH_START = 10_000;
/** The number of ports reserved together: enough for five nodes, plus one as the lock. */
const PORTS_PER_BLOCK = 32;
const PORT_BLOCK_COUNT = Math.floor((PORT_MAX + 1 - PORT_SEARCH_START) / PORTS_PER_BLOCK);
const PORT_MIN = 1_024;

export interface NodePorts {
  readonly node: NodeId;
  /** The node's own address, if it has one. By default it is `HOST`. */
  readonly host?: string;
  readonly clientPort: number;
  readonly peerPort: number;
}

export interface LinkPort extends Link {
  readonly port: number;
}

export interface PortLayout {
  readonly nodes: readonly NodePorts[];
  readonly links: readonly LinkPort[];
  /** The port of the shared SOCKS proxy (see `LinkSocksProxy`). */
  readonly dialerPort: number;
}

/** Counts two ports per node, one per directed link, and one for the SOCKS proxy. */
export function countRequiredPorts(nodes: number): number {
  return 2 * nodes + nodes * (nodes - 1) + 1;
}

/** Assigns ports in a fixed order: client ports, peer ports, links (by `from`, `to`), dialer. */
export function assignPorts(nodes: readonly NodeId[], ports: readonly number[]): PortLayout {
  assert(ports.length === countRequiredPorts(nodes.length), 'wrong number of ports for the nodes');
  const at = (index: number): number => defined(ports[index], 'the port index is out of range');
  const pairs = nodes.flatMap((from) =>
    nodes.filter((to) => to !== from).map((to) => ({ from, to })),
  );
  return {
    nodes: nodes.map((node, i) => ({ node, clientPort: at(i), peerPort: at(nodes.length + i) })),
    links: pairs.map((link, i) => ({ ...link, port: at(2 * nodes.length + i) })),
    dialerPort: at(ports.length - 1),
  };
}

/**
 * Returns the address that a node advertises when peers connect through `LinkSocksProxy`. It is
 * unroutable (RFC 5737), so bypassing the dialer fails. A host name would trigger a DNS lookup, and
 * programs skip their proxy for local addresses.
 */
export function advertisedPeerHost(nodes: readonly NodeId[], node: NodeId): string {
  return `192.0.2.${nodes.indexOf(node) + 1}`;
}

/**
 * Returns the consecutive ports from `basePort + 1` that a cluster needs.
 *
 * @throws UserError (`usage`, GONG-E032) when they do not fit between 1024 and 32767
 */
export function listConsecutivePorts(basePort: number, nodes: number): readonly number[] {
  const count = countRequiredPorts(nodes);
  if (!Number.isInteger(basePort) || basePort + 1 < PORT_MIN || basePort + count > PORT_MAX) {
    throw usageError({
      code: 'GONG-E032',
      what: `--base-port ${basePort} does not leave room for ${nodes} nodes`,
      why: `the next ${count} ports are needed, and all must be between ${PORT_MIN} and ${PORT_MAX}`,
      fix: `pass --base-port with a number from ${PORT_MIN - 1} to ${PORT_MAX - count}`,
    });
  }
  return Array.from({ length: count }, (_, i) => basePort + 1 + i);
}

/** Ports that no other Gong cluster gets until disposal, even while nothing listens on them. */
export interface ClaimedPorts extends AsyncDisposable {
  readonly ports: readonly number[];
}

/**
 * Reserves free ports, skipping those that browsers and `fetch` block. Listening on the first port
 * of a block locks the whole block, so a stopped node's ports stay reserved.
 *
 * @param start - the first block to try; random by default, to avoid races between clusters
 * @throws UserError (`infrastructure`, GONG-E031) when there are not enough free ports
 */
export async function claimPorts(
  count: number,
  start: number = Math.floor(Math.random() * PORT_BLOCK_COUNT),
): Promise<ClaimedPorts> {
  const claims: Server[] = [];
  const free: number[] = [];
  const release = async (): Promise<void> => {
    await Promise.all(claims.splice(0).map((server) => server[Symbol.asyncDispose]()));
  };
  for (let i = 0; i < PORT_BLOCK_COUNT && free.length < count; i++) {
    const first = PORT_SEARCH_START + ((start + i) % PORT_BLOCK_COUNT) * PORTS_PER_BLOCK;
    const claim = await tryListen(first);
    if (claim instanceof Error) continue;
    claims.push(claim);
    for (let port = first + 1; port < first + PORTS_PER_BLOCK && free.length < count; port++) {
      if (!isBlockedByFetch(port) && (await probePortBindError(port)) === undefined)
        free.push(port);
    }
  }
  if (free.length === count) return { ports: free, [Symbol.asyncDispose]: release };
  await release();
  throw new UserError({
    kind: 'infrastructure',
    code: 'GONG-E031',
    what: `only ${free.length} of ${count} ports are free`,
    why: `every port from ${PORT_SEARCH_START} to ${PORT_MAX} on ${HOST} was tried`,
    fix: 'stop the processes that listen on these ports (see ss -ltnp), or run fewer nodes',
  });
}

/** @throws UserError (`infrastructure`, GONG-E031) for the first port that is in use */
export async function requireFreePorts(layout: PortLayout): Promise<void> {
  for (const { port } of listPortRoles(layout)) {
    const error = await probePortBindError(port);
    if (error !== undefined) throw await portInUseError(port, layout, error);
  }
}

/** Returns the error for a port that could not be bound, naming its process if possible. */
export async function portInUseError(
  port: number,
  layout: PortLayout,
  cause: Error,
): Promise<UserError> {
  const role = listPortRoles(layout).find((entry) => entry.port === port)?.role ?? 'the cluster';
  const owner = await describePortOwner(port);
  return new UserError({
    kind: 'infrastructure',
    code: 'GONG-E031',
    what: `port ${port} for ${role} is in use`,
    why: owner === undefined ? cause.message : `port ${port} is held by ${owner}`,
    fix: 'stop that process, pass another --base-port, or omit --base-port to use free ports',
    cause,
  });
}

function listPortRoles(
  layout: PortLayout,
): readonly { readonly port: number; readonly role: string }[] {
  return [
    ...layout.nodes.map(({ node, clientPort: port }) => ({ port, role: `${node}'s clients` })),
    ...layout.nodes.map(({ node, peerPort }) => ({ port: peerPort, role: `${node}'s peers` })),
    ...layout.links.map(({ from, to, port }) => ({ port, role: `the link ${from}->${to}` })),
    { port: layout.dialerPort, role: 'the SOCKS proxy between nodes' },
  ];
}

/** Returns the error from listening on the port, or undefined if the port is free. */
export async function probePortBindError(port: number): Promise<Error | undefined> {
  const server = await tryListen(port);
  if (server instanceof Error) return server;
  await server[Symbol.asyncDispose]();
  return undefined;
}

/** Occupies a port with a server that drops connections and does not keep the process alive. */
function tryListen(port: number): Promise<Server | Error> {
  return new Promise((resolve) => {
    const server = createServer((connection) => connection.destroy());
    server.once('error', resolve);
    server.listen({ host: HOST, port }, () => resolve(server.unref()));
  });
}
