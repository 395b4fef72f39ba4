// A node that listens only on 127.0.0.1 for its commands, and sends messages to its peers over TCP and UDP.
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { connect, createServer, type Socket } from 'node:net';
import type { LaunchRequest } from '../../../contracts/target.ts';

const { node, host, clientPort, peerPort, peers }: LaunchRequest = JSON.parse(
  process.argv[2] ?? '',
);
const received: string[] = [];
const sockets = new Set<Socket>();

function track(socket: Socket): void {
  sockets.add(socket.setNoDelay());
  socket.on('data', (data) => received.push(...String(data).split('\n').filter(Boolean)));
  socket.on('error', () => {}).on('close', () => sockets.delete(socket));
}

const udp = createSocket('udp4', (data) => received.push(String(data))).bind(peerPort, host);
await once(createServer(track).listen(peerPort, host), 'listening');

async function execute([command, text = '']: readonly string[]): Promise<unknown> {
  if (command === 'dial') {
    const socket = connect(peerPort, text);
    track(socket);
    return once(socket, 'connect').then(
      () => 'connected',
      (error: NodeJS.ErrnoException) => error.code,
    );
  }
  if (command === 'send') {
    for (const socket of sockets) socket.write(`${node} tcp ${text}\n`);
    for (const peer of peers) udp.send(`${node} udp ${text}`, peer.port, peer.host);
  }
  return { received, connections: sockets.size };
}

createHttpServer((request, response) => {
  void execute((request.url ?? '').split('/').slice(1)).then((result) =>
    response.end(JSON.stringify(result)),
  );
}).listen(clientPort, '127.0.0.1');
