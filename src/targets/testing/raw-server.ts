import { once } from 'node:events';
import net from 'node:net';

export interface RawServer extends AsyncDisposable {
  readonly url: string;
  /** The chunks received. Requests in tests are small, so each is one chunk. */
  readonly seen: readonly string[];
  /** Returns the number of connections accepted so far. */
  readonly accepted: () => number;
  /** Resolves when no connection is open. */
  readonly idle: () => Promise<void>;
}

/** Starts a TCP server that gives `handle` full control of each socket, to inject faults. */
export async function startRawServer(handle: (socket: net.Socket) => void): Promise<RawServer> {
  const seen: string[] = [];
  const sockets = new Set<net.Socket>();
  let accepted = 0;
  let changed = Promise.withResolvers<void>();
  const server = net.createServer((socket) => {
    accepted++;
    sockets.add(socket);
    socket.on('error', () => {});
    socket.on('close', () => {
      sockets.delete(socket);
      changed.resolve();
      changed = Promise.withResolvers<void>();
    });
    socket.on('data', (chunk: Buffer) => seen.push(chunk.toString()));
    handle(socket);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as net.AddressInfo;
  return {
    url: `http://127.0.0.1:${port}`,
    seen,
    accepted: () => accepted,
    async idle() {
      while (sockets.size > 0) await changed.promise;
    },
    async [Symbol.asyncDispose]() {
      for (const socket of sockets) socket.destroy();
      if (!server.listening) return;
      server.close();
      await once(server, 'close');
    },
  };
}

/** Formats a complete HTTP response with a Content-Length. */
export function httpResponse(status: number, body: string, headers: string = ''): string {
  return `HTTP/1.1 ${status} X\r\n${headers}content-length: ${Buffer.byteLength(body)}\r\n\r\n${body}`;
}

/** Starts a server that gives each request the next scripted response, then drops connections. */
export function startScriptedRawServer(
  responses: readonly (string | ((socket: net.Socket) => void))[],
): Promise<RawServer> {
  let next = 0;
  return startRawServer((socket) => {
    socket.on('data', () => {
      const response = responses[next++];
      if (typeof response === 'string') socket.write(response);
      else if (response === undefined) socket.destroy();
      else response(socket);
    });
  });
}
