import { once } from 'node:events';
import type { Socket } from 'node:net';
import type { LaunchRequest } from '../../contracts/target.ts';
import { openTcpConnection, type TcpAddress, startTcpRelay } from './tcp.ts';

/** The configuration of a relay that routes a node's incoming peer traffic through the links. */
export interface RelayConfig {
  readonly node: string;
  /** The address on which this node's server listens. */
  readonly server: TcpAddress;
  /** The advertised address to which other nodes connect. */
  readonly announced: TcpAddress;
  /** The address at which connections arrive from a link. */
  readonly behindLinks: TcpAddress;
  /** The SOCKS5 proxy that selects a link by the caller's user name. */
  readonly proxy: TcpAddress;
  /** This node's IPv4 address in the SOCKS proxy. */
  readonly proxyHost: string;
  /** Node names by source address. */
  readonly callers: Readonly<Record<string, string>>;
}

/** The loopback addresses of a cluster whose nodes advertise their addresses to each other. */
export interface RelayAddressPlan {
  /** Returns the address to which other nodes connect. */
  readonly announcedAddress: (node: string) => TcpAddress;
  /** Returns the source address that a node must use. */
  readonly sourceAddress: (node: string) => string;
  /** Returns the relay configuration of the launched node, given its server's address. */
  readonly relayConfigFor: (server: TcpAddress) => RelayConfig;
}

/**
 * Assigns addresses for servers that advertise one address to all peers and cannot use a proxy.
 * Each node connects from one loopback address and advertises another, where a relay selects the
 * link by the caller's address.
 *
 * @returns undefined if the cluster has no link proxies
 */
export function planRelayAddresses(request: LaunchRequest): RelayAddressPlan | undefined {
  const { node, common, host, peerPort } = request;
  if (common === undefined) return undefined;
  const names = Object.keys(common.hosts);
  const proxy = new URL(common.proxy);
  const port = Number(proxy.port);
  const announcedAddress = (name: string) => ({
    host: loopbackHostForPort(port, 1 + names.indexOf(name)),
    port,
  });
  const sourceAddress = (name: string) => loopbackHostForPort(port, 128 + names.indexOf(name));
  const relayConfigFor = (server: TcpAddress): RelayConfig => ({
    node,
    server,
    announced: announcedAddress(node),
    behindLinks: { host, port: peerPort },
    proxy: { host: proxy.hostname, port },
    proxyHost: common.hosts[node] ?? '',
    callers: Object.fromEntries(names.map((name) => [sourceAddress(name), name])),
  });
  return { announcedAddress, sourceAddress, relayConfigFor };
}

/** Derives a loopback address from a port that the cluster owns. Linux routes all of 127/8. */
export function loopbackHostForPort(port: number, last: number): string {
  return `127.${64 + (port >> 9)}.${(port >> 1) & 255}.${last}`;
}

/** Returns an address whose host is unique to the node, in a cluster without link proxies. */
export function unproxiedPeerAddress({ host, port }: TcpAddress): TcpAddress {
  if (hasOwnAddress(host)) return { host, port };
  // Adjacent ports differ only in the last byte of the address.
  return { host: loopbackHostForPort(port, 1 + (port % 2)), port };
}

/** Returns whether a node has its own address, as in a container or a network namespace. */
export function hasOwnAddress(host: string): boolean {
  return host !== '127.0.0.1';
}

/** Listens on the advertised address instead of the server. Rejects when a port is in use. */
export async function startRelay(plan: RelayConfig): Promise<void> {
  await startTcpRelay(plan.announced, async (socket) => {
    const caller = plan.callers[socket.remoteAddress ?? ''];
    if (caller === undefined)
      throw new Error(`${socket.remoteAddress} is not the address of a node`);
    return caller === plan.node ? openTcpConnection(plan.server) : connectThroughLink(plan, caller);
  });
  await startTcpRelay(plan.behindLinks, () => openTcpConnection(plan.server));
}

/** Connects through a link, as a SOCKS5 client with a user name (RFC 1928, RFC 1929). */
export async function connectThroughLink(
  { proxy, proxyHost }: Pick<RelayConfig, 'proxy' | 'proxyHost'>,
  caller: string,
): Promise<Socket> {
  const socket = await openTcpConnection(proxy);
  try {
    const user = Buffer.from(caller);
    await sendAndReadBytes(socket, [5, 1, 2], 2);
    await sendAndReadBytes(socket, [1, user.length, ...user, 1, 0x67], 2);
    const host = proxyHost.split('.').map(Number);
    const response = await sendAndReadBytes(socket, [5, 1, 0, 1, ...host, 0, 1], 10);
    if (response[1] !== 0)
      throw new Error(`the SOCKS proxy refused the connection with code ${response[1]}`);
    return socket;
  } catch (error) {
    socket.destroy();
    throw error;
  }
}

async function sendAndReadBytes(
  socket: Socket,
  bytes: readonly number[],
  length: number,
): Promise<Buffer> {
  socket.write(Buffer.from(bytes));
  for (;;) {
    const response: unknown = socket.read(length);
    if (Buffer.isBuffer(response) && response.length === length) return response;
    if (socket.readableEnded || socket.destroyed)
      throw new Error('the proxy closed the connection');
    await once(socket, 'readable');
  }
}
