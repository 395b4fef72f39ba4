import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { throughLink } from '../relay/announced.ts';
import type { Place } from '../relay/tcp.ts';

/** The addresses of one node. */
export interface Member {
  readonly name: string;
  /** Where its Galera listens, and dials from. */
  readonly listens: string;
  /** Where the others dial it. Its relay listens there. */
  readonly announced: string;
  /** What the proxy calls it. */
  readonly proxyHost: string;
}

export interface RelayPlan {
  readonly own: Member;
  readonly others: readonly Member[];
  /** The port at all addresses of the members. */
  readonly port: number;
  /** The SOCKS5 proxy that leads to the links. */
  readonly proxy: Place;
  /** Where connections arrive that came through a link. */
  readonly behindLinks: Place;
}

/**
 * Leads Galera's group traffic through the links.
 *
 * Two nodes share one connection, whoever dialled it, but a link has a direction. So the relay sends the bytes of
 * each direction through that direction's link, whose far end echoes them, and then passes them on.
 */
export async function startRelay(plan: RelayPlan): Promise<void> {
  await listen(plan.behindLinks, (socket) => forward(socket, socket));
  await listen({ host: plan.own.announced, port: plan.port }, (socket) => {
    join(plan, socket).catch(() => socket.destroy());
  });
}

async function join({ own, others, port, proxy }: RelayPlan, socket: Socket): Promise<void> {
  const caller = others.find(({ listens }) => listens === socket.remoteAddress);
  if (caller === undefined) throw new Error(`${socket.remoteAddress} is no other node`);
  const inward = await throughLink({ proxy, proxyHost: own.proxyHost }, caller.name);
  forward(socket, inward);
  const outward = await throughLink({ proxy, proxyHost: caller.proxyHost }, own.name);
  forward(outward, socket);
  // Galera takes the source of a connection for the caller's address, and tells it to the others.
  const server = connect({
    host: own.listens,
    port,
    localAddress: caller.announced,
    noDelay: true,
  });
  forward(inward, server);
  forward(server, outward);
}

/** A broken socket is passed on as an end, which waits at a cut link as bytes do. */
function forward(from: Socket, to: Socket): void {
  for (const socket of [from, to]) socket.on('error', () => socket.destroy());
  from.pipe(to);
  from.on('close', () => to.end());
  if (from.destroyed) to.end();
  // Read on, so that its end is seen.
  to.on('close', () => from.resume());
}

async function listen({ host, port }: Place, accept: (socket: Socket) => void): Promise<void> {
  const server = createServer({ noDelay: true }, (socket) => accept(socket.on('error', () => {})));
  await once(server.listen(port, host), 'listening');
}
