import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { openTcpConnection, type TcpAddress, startTcpRelay } from './tcp.ts';

const host = '127.0.0.1';
const serverAddress = (server: Server): TcpAddress => ({
  host,
  port: (server.address() as AddressInfo).port,
});

test('the relay delivers bytes that are queued for a slow caller after the server has closed', async () => {
  await using server = createServer({ allowHalfOpen: true }, (socket) => {
    socket.resume().on('end', () => socket.end('last words'));
  });
  await once(server.listen(0, host), 'listening');
  await using between = await startTcpRelay({ host, port: 0 }, async (caller) => {
    const upstream = await openTcpConnection(serverAddress(server));
    holdWrites(caller, once(upstream, 'close'));
    return upstream;
  });
  const client = await openTcpConnection(serverAddress(between));
  client.end();
  expect(await text(client)).toBe('last words');
});

/** Simulates a full send buffer. */
function holdWrites(socket: Socket, until: Promise<unknown>): void {
  const write = socket['_write'].bind(socket);
  socket['_write'] = (...args) => void until.then(() => write(...args));
}
