import { once } from 'node:events';
import type { Socket } from 'node:net';
import type { LaunchRequest } from '../../contracts/target.ts';
import { open, type Place, relay } from './tcp.ts';

/** Leads what nodes say to each other through their links. */
export interface RelayPlan {
  readonly node: string;
  /** Where this node's server listens. */
  readonly server: Place;
  /** Where all others dial it. */
  readonly announced: Place;
  /** Where connections arrive that came through a link. */
  readonly behindLinks: Place;
  /** A SOCKS5 proxy that takes a connection to the link of whoever its user name says. */
  readonly proxy: Place;
  /** What this node is called there: an IPv4 address. */
  readonly proxyHost: string;
  /** Nodes by the address that they dial from. */
  readonly callers: Readonly<Record<string, string>>;
}

/** The loopback addresses of a cluster whose nodes tell each other where they are. */
export interface Addresses {
  /** Where all others dial this node. */
  readonly announcedBy: (node: string) => Place;
  /** The address that this node must dial from. */
  readonly sourceOf: (node: string) => string;
  /** The plan for the node of the request, whose server listens there. */
  readonly planFor: (server: Place) => RelayPlan;
}

/**
 * For servers that know one address of each other, the same for all, and cannot use a proxy. Each node gets two
 * addresses of this machine: it dials from one and announces the other. There a relay sees from the caller's
 * address which link a connection belongs to.
 *
 * @returns undefined where `peers` says the same to all nodes
 */
export function addressesOf({
  node,
  common,
  host,
  peerPort,
}: LaunchRequest): Addresses | undefined {
  if (common === undefined) return undefined;
  const names = Object.keys(common.hosts);
  const proxy = new URL(common.proxy);
  const port = Number(proxy.port);
  const announcedBy = (name: string) => ({ host: addressAt(port, 1 + names.indexOf(name)), port });
  const sourceOf = (name: string) => addressAt(port, 128 + names.indexOf(name));
  const planFor = (server: Place): RelayPlan => ({
    node,
    server,
    announced: announcedBy(node),
    behindLinks: { host, port: peerPort },
    proxy: { host: proxy.hostname, port },
    proxyHost: common.hosts[node] ?? '',
    callers: Object.fromEntries(names.map((name) => [sourceOf(name), name])),
  });
  return { announcedBy, sourceOf, planFor };
}

/** Linux answers on all of 127.0.0.0/8. A port that belongs to this cluster alone makes the address its own. */
export function addressAt(port: number, last: number): string {
  return `127.${64 + (port >> 9)}.${(port >> 1) & 255}.${last}`;
}

/** A loopback address for the node with this peer port alone, in a cluster without links. */
export function directAddress(peerPort: number): Place {
  // Two neighbouring ports differ only in the last byte of the address.
  return { host: addressAt(peerPort, 1 + (peerPort % 2)), port: peerPort };
}

/** Listens in place of the server. Rejects when a port is taken. */
export async function startRelay(plan: RelayPlan): Promise<void> {
  await relay(plan.announced, async (socket) => {
    const caller = plan.callers[socket.remoteAddress ?? ''];
    if (caller === undefined) throw new Error(`${socket.remoteAddress} is no node`);
    return caller === plan.node ? open(plan.server) : throughLink(plan, caller);
  });
  await relay(plan.behindLinks, () => open(plan.server));
}

/** The client's half of SOCKS5 with a user name (RFC 1928, RFC 1929). */
export async function throughLink(
  { proxy, proxyHost }: Pick<RelayPlan, 'proxy' | 'proxyHost'>,
  caller: string,
): Promise<Socket> {
  const socket = await open(proxy);
  try {
    const user = Buffer.from(caller);
    await ask(socket, [5, 1, 2], 2);
    await ask(socket, [1, user.length, ...user, 1, 0x67], 2);
    const host = proxyHost.split('.').map(Number);
    const answer = await ask(socket, [5, 1, 0, 1, ...host, 0, 1], 10);
    if (answer[1] !== 0) throw new Error(`the proxy refused with ${answer[1]}`);
    return socket;
  } catch (error) {
    socket.destroy();
    throw error;
  }
}

async function ask(socket: Socket, bytes: readonly number[], answerBytes: number): Promise<Buffer> {
  socket.write(Buffer.from(bytes));
  for (;;) {
    const answer: unknown = socket.read(answerBytes);
    if (Buffer.isBuffer(answer) && answer.length === answerBytes) return answer;
    if (socket.readableEnded || socket.destroyed)
      throw new Error('the proxy closed the connection');
    await once(socket, 'readable');
  }
}
