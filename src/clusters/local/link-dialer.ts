import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import type { Link, NodeId } from '../../contracts/names.ts';
import { HOST, type SocksProxySpec } from './protocol.ts';
import { readSocksGreeting, readSocksLogin, readSocksRequest, SOCKS_RESPONSES } from './socks.ts';

/** An upper bound on the size of a SOCKS greeting, login and request together. */
const HANDSHAKE_BYTES_MAX = 1024;

/**
 * A SOCKS5 proxy shared by all nodes, for stores whose members advertise one address to all peers.
 * The user name identifies the source node and the destination address identifies the target, which
 * together select the link. The handshake succeeds even if the link is cut; the link then holds the
 * connection.
 */
export class LinkSocksProxy implements Disposable {
  readonly #server: Server;
  readonly #handshaking = new Set<Socket>();

  private constructor(spec: SocksProxySpec, take: (link: Link, socket: Socket) => void) {
    const nodes = new Map(spec.hosts.map(({ host, node }) => [host, node]));
    this.#server = createServer({ allowHalfOpen: true }, (socket) => {
      this.#handshaking.add(socket);
      const done = (): boolean => this.#handshaking.delete(socket);
      // A connection that fails during the handshake does not belong to any link yet.
      socket.on('error', () => {});
      socket.once('close', done);
      performHandshake(socket, nodes, (link) => {
        done();
        take(link, socket);
      });
    });
  }

  /**
   * @param take - hands a connection to its link
   * @throws the system error, with `code` and `port`, when listening fails
   */
  static async listen(
    spec: SocksProxySpec,
    take: (link: Link, socket: Socket) => void,
  ): Promise<LinkSocksProxy> {
    const dialer = new LinkSocksProxy(spec, take);
    dialer.#server.listen({ host: HOST, port: spec.port });
    await once(dialer.#server, 'listening');
    return dialer;
  }

  /** Stops listening. Connections that were handed to links stay open. */
  [Symbol.dispose](): void {
    this.#server.close();
    for (const socket of this.#handshaking) socket.destroy();
  }
}

/** Performs the server side of the SOCKS5 handshake. Clients wait for each step's response. */
function performHandshake(
  socket: Socket,
  nodes: ReadonlyMap<string, NodeId>,
  take: (link: Link) => void,
): void {
  let received = Buffer.alloc(0);
  let from: NodeId | undefined;
  let step: 'greeting' | 'login' | 'request' = 'greeting';
  const known = new Set(nodes.values());
  const refuse = (response?: Buffer): void => {
    socket.off('data', onData);
    if (response === undefined) socket.destroy();
    else socket.end(response, () => socket.destroy());
  };
  const next = (used: number, response: Buffer): void => {
    received = received.subarray(used);
    socket.write(response);
  };
  function onData(chunk: Buffer): void {
    received = Buffer.concat([received, chunk]);
    if (received.length > HANDSHAKE_BYTES_MAX) return refuse();
    if (step === 'greeting') {
      const greeting = readSocksGreeting(received);
      if (greeting === undefined) return;
      if (greeting === 'malformed') return refuse();
      if (!greeting.supportsLogin) return refuse(SOCKS_RESPONSES.noMethod);
      step = 'login';
      next(greeting.bytes, SOCKS_RESPONSES.useLogin);
    }
    if (step === 'login') {
      const login = readSocksLogin(received);
      if (login === undefined) return;
      if (login === 'malformed') return refuse();
      from = [...known].find((node) => node === login.user);
      if (from === undefined) return refuse(SOCKS_RESPONSES.loginRefused);
      step = 'request';
      next(login.bytes, SOCKS_RESPONSES.loginAccepted);
    }
    const request = readSocksRequest(received);
    if (request === undefined) return;
    if (request === 'malformed') return refuse();
    const to = nodes.get(request.host);
    if (from === undefined || to === undefined || to === from)
      return refuse(SOCKS_RESPONSES.unreachable);
    socket.off('data', onData);
    const rest = received.subarray(request.bytes);
    if (rest.length > 0) socket.unshift(rest);
    socket.write(SOCKS_RESPONSES.connected);
    take({ from, to });
  }
  socket.on('data', onData);
}
