import { once } from 'node:events';
import type { Server } from 'node:net';
import type { LaunchRequest } from '../../../contracts/target.ts';
import { usageError } from '../../../lib/failure-message.ts';
import { loopbackHostForPort } from '../../relay/announced.ts';
import { openTcpConnection, type TcpAddress, startTcpRelay } from '../../relay/tcp.ts';

/**
 * The addresses of one node. All nodes advertise the same unused host, each with its own port. A
 * node connects to its `gateway` instead of that host, where the port selects the link. So a
 * connection that bypasses the gateway fails and cannot cross a partition. etcd uses SOCKS instead.
 */
export interface PatroniNodeAddresses {
  readonly announced: TcpAddress;
  readonly gateway: string;
  readonly routes: readonly { readonly port: number; readonly to: TcpAddress }[];
  /** The address at which connections arrive from a link. */
  readonly behindLinks: TcpAddress;
  readonly postgres: TcpAddress;
  readonly restApi: TcpAddress;
  readonly etcdClients: TcpAddress;
  readonly etcdPeers: TcpAddress;
  readonly common: NonNullable<LaunchRequest['common']>;
  /** Every source or destination address of an etcd member's connections. */
  readonly etcdHosts: readonly string[];
}

/** @throws UserError (`usage`, GONG-E530) for a cluster without Gong's links */
export function planNodeAddresses(request: LaunchRequest): PatroniNodeAddresses {
  const { node, common, host, clientPort, peerPort, peers } = request;
  if (common === undefined) {
    throw usageError({
      code: 'GONG-E530',
      what: 'this command cannot start Patroni',
      why: "Patroni's nodes connect through Gong's link proxies, and this cluster has none",
      fix: 'use gong run, or pass an existing cluster with --endpoints URL,…',
    });
  }
  const names = Object.keys(common.hosts);
  const base = Number(new URL(common.proxy).port);
  // The cluster has reserved the ports below the proxy's, so no other program listens on them.
  const portOf = (name: string): number => base - 1 - names.indexOf(name);
  const hostOf = (name: string): string => loopbackHostForPort(base, 1 + names.indexOf(name));
  const behindLinks = { host, port: peerPort };
  return {
    announced: { host: loopbackHostForPort(base, 254), port: portOf(node) },
    gateway: loopbackHostForPort(base, 128 + names.indexOf(node)),
    routes: [{ id: node, ...behindLinks }, ...peers].map(({ id, ...to }) => ({
      port: portOf(id),
      to,
    })),
    behindLinks,
    postgres: { host, port: clientPort },
    restApi: { host: hostOf(node), port: base },
    etcdClients: { host: hostOf(node), port: clientPort },
    etcdPeers: { host: hostOf(node), port: peerPort },
    common,
    etcdHosts: [host, ...names.map(hostOf), ...Object.values(common.hosts)],
  };
}

/** Routes a link's connections by their first byte: TLS to etcd, 0 to PostgreSQL, else to REST. */
export function routeLinkByProtocol(
  to: Pick<PatroniNodeAddresses, 'behindLinks' | 'postgres' | 'restApi' | 'etcdPeers'>,
): Promise<Server> {
  return startTcpRelay(to.behindLinks, async (socket) => {
    await once(socket, 'readable');
    const first: unknown = socket.read();
    if (!Buffer.isBuffer(first))
      throw new Error('the peer closed the connection without sending data');
    socket.unshift(first);
    if (first[0] === 0x16) return openTcpConnection(to.etcdPeers);
    return openTcpConnection(first[0] === 0 ? to.postgres : to.restApi);
  });
}
