import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { connectThroughLink } from '../relay/announced.ts';
import type { TcpAddress } from '../relay/tcp.ts';

/** The addresses of one Galera node. */
export interface GaleraMemberAddresses {
  readonly name: string;
  /** The address on which Galera listens and from which it connects. */
  readonly listens: string;
  /** The address to which other nodes connect, and on which the node's relay listens. */
  readonly announced: string;
  /** The node's address in the SOCKS proxy. */
  readonly proxyHost: string;
}

export interface RelayConfig {
  readonly own: GaleraMemberAddresses;
  readonly others: readonly GaleraMemberAddresses[];
  /** The port that all member addresses use. */
  readonly port: number;
  /** The SOCKS5 proxy that leads to the links. */
  readonly proxy: TcpAddress;
  /** The address at which connections arrive from a link. */
  readonly behindLinks: TcpAddress;
}

/**
 * Routes Galera's group traffic through the links. Two nodes share one connection, but links are
 * directed. So each direction's bytes pass through that direction's link, whose far end echoes
 * them, before they are forwarded.
 */
export async function startRelay(plan: RelayConfig): Promise<void> {
  await listen(plan.behindLinks, (socket) => pipeSockets(socket, socket));
  await listen({ host: plan.own.announced, port: plan.port }, (socket) => {
    routeConnection(plan, socket).catch(() => socket.destroy());
  });
}

async function routeConnection(
  { own, others, port, proxy }: RelayConfig,
  socket: Socket,
): Promise<void> {
  const caller = others.find(({ listens }) => listens === socket.remoteAddress);
  if (caller === undefined)
    throw new Error(`${socket.remoteAddress} is not the address of another node`);
  const inward = await connectThroughLink({ proxy, proxyHost: own.proxyHost }, caller.name);
  pipeSockets(socket, inward);
  const outward = await connectThroughLink({ proxy, proxyHost: caller.proxyHost }, own.name);
  pipeSockets(outward, socket);
  // Galera takes a connection's source as the caller's address and advertises it to others.
  const server = connect({
    host: own.listens,
    port,
    localAddress: caller.announced,
    noDelay: true,
  });
  pipeSockets(inward, server);
  pipeSockets(server, outward);
}

/** Forwards a broken socket as a FIN, which a cut link holds back like data. */
function pipeSockets(from: Socket, to: Socket): void {
  for (const socket of [from, to]) socket.on('error', () => socket.destroy());
  from.pipe(to);
  from.on('close', () => to.end());
  if (from.destroyed) to.end();
  // Keep reading, so that the source's close is noticed.
  to.on('close', () => from.resume());
}

async function listen({ host, port }: TcpAddress, accept: (socket: Socket) => void): Promise<void> {
  const server = createServer({ noDelay: true }, (socket) => accept(socket.on('error', () => {})));
  await once(server.listen(port, host), 'listening');
}
