import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';

export interface TcpAddress {
  readonly host: string;
  readonly port: number;
}

/**
 * Listens and pipes each connection to the one that `dial` opens. Nothing is read before that, and
 * half-closes are forwarded. Rejects when the port is in use.
 */
export async function startTcpRelay(
  address: TcpAddress,
  dial: (socket: Socket) => Promise<Socket>,
): Promise<Server> {
  const options = { allowHalfOpen: true, pauseOnConnect: true, noDelay: true };
  const server = createServer(options, (socket) => {
    socket.on('error', () => socket.destroy());
    dial(socket).then(
      (other) => pipeBothWays(socket, other),
      () => socket.destroy(),
    );
  });
  server.listen(address.port, address.host);
  await once(server, 'listening');
  return server;
}

export async function openTcpConnection({ host, port }: TcpAddress): Promise<Socket> {
  const socket = connect({ host, port, noDelay: true, allowHalfOpen: true });
  await once(socket, 'connect');
  return socket;
}

function pipeBothWays(one: Socket, other: Socket): void {
  for (const [from, to] of [
    [one, other],
    [other, one],
  ] as const) {
    from.on('error', () => from.destroy());
    // A pipe forwards only a clean close. After one, `to` may still have bytes to send.
    from.on('close', (hadError) => (hadError ? to.destroy() : to.destroySoon()));
    if (from.destroyed) to.destroy();
    from.pipe(to);
  }
}
