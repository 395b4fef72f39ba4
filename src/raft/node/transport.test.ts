import { once } from 'node:events';
import net from 'node:net';
import { setTimeout } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { DecodeError } from '../../lib/bytes.ts';
import { makeConfiguration } from '../core/configuration.ts';
import { nodeId } from '../core/types.ts';
import { encodeFrame, encodeHandshake, type Handshake } from './frames.ts';
import { freePort } from './testing/ports.ts';
import { type PeerAddress, Transport } from './transport.ts';

interface Received {
  readonly from: string;
  readonly text: string;
}

async function open(
  id: string,
  port: number,
  peers: readonly PeerAddress[],
  { clusterId = 'c', silenceMsMax }: { clusterId?: string; silenceMsMax?: number } = {},
) {
  const received: Received[] = [];
  const lines: string[] = [];
  const disconnected: string[] = [];
  const waiting = new Set<() => void>();
  const transport = await Transport.listen({
    clusterId,
    id: nodeId(id),
    host: '127.0.0.1',
    port,
    peers,
    ...(silenceMsMax === undefined ? {} : { silenceMsMax }),
    onMessage(from, bytes) {
      const text = new TextDecoder().decode(bytes);
      if (text === 'malformed') throw new DecodeError('malformed');
      received.push({ from, text });
      for (const wake of waiting) wake();
    },
    onDisconnect: (peer) => {
      disconnected.push(peer);
      for (const wake of waiting) wake();
    },
    log: (line) => {
      lines.push(line);
      for (const wake of waiting) wake();
    },
  });
  onTestFinished(() => transport[Symbol.asyncDispose]());
  /** Resolves once an event has made `isDone` true. */
  const until = async (isDone: () => boolean) => {
    while (!isDone()) {
      const { promise, resolve } = Promise.withResolvers<void>();
      waiting.add(resolve);
      await promise;
      waiting.delete(resolve);
    }
  };
  return { transport, received, lines, disconnected, until };
}

const handshake = (different: Partial<Handshake>) =>
  encodeHandshake({ clusterId: 'c', from: 'b', to: 'a', clientUrl: '', token: '', ...different });
const text = (value: string) => new TextEncoder().encode(value);

async function sendUntilTaken(transport: Transport, to: string, value: string): Promise<void> {
  while (!transport.send(nodeId(to), text(value))) await new Promise(setImmediate);
}

async function pair() {
  const ports = [await freePort(), await freePort()];
  const peer = (id: string, port = 0): PeerAddress => ({ id: nodeId(id), host: '127.0.0.1', port });
  const a = await open('a', ports[0] ?? 0, [peer('b', ports[1])]);
  return { a, ports, peer };
}

test('messages arrive in order and are attributed to the sender in the handshake', async () => {
  const { a, ports, peer } = await pair();
  const b = await open('b', ports[1] ?? 0, [peer('a', ports[0])]);
  a.transport.connect();
  await sendUntilTaken(a.transport, 'b', '0');
  for (let i = 1; i < 100; i++) expect(a.transport.send(nodeId('b'), text(`${i}`))).toBe(true);
  await b.until(() => b.received.length === 100);
  expect(b.received.map((message) => message.text)).toEqual([...Array(100).keys()].map(String));
  expect(new Set(b.received.map(({ from }) => from))).toEqual(new Set(['a']));
});

test('send returns false without a connection, and the transport reconnects to a lost peer', async () => {
  const { a, ports, peer } = await pair();
  a.transport.connect();
  expect(a.transport.send(nodeId('b'), text('x'))).toBe(false);
  const first = await open('b', ports[1] ?? 0, [peer('a', ports[0])]);
  await sendUntilTaken(a.transport, 'b', '1');
  await first.until(() => first.received.length === 1);
  await first.transport[Symbol.asyncDispose]();
  await a.until(() => a.disconnected.length === 1);
  const second = await open('b', ports[1] ?? 0, [peer('a', ports[0])]);
  await sendUntilTaken(a.transport, 'b', '2');
  await second.until(() => second.received.length === 1);
  expect(second.received).toEqual([{ from: 'a', text: '2' }]);
});

test('the transport reconnects to a peer that sends no receipts', async () => {
  const { ports, peer } = await pair();
  const accepted: net.Socket[] = [];
  const server = net.createServer((socket) => void accepted.push(socket.on('error', () => {})));
  server.listen(ports[1] ?? 0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  const sender = await open('c', await freePort(), [peer('b', ports[1])], { silenceMsMax: 50 });
  sender.transport.connect();
  await sender.until(() => sender.disconnected.length === 2);
  expect(accepted.length).toBeGreaterThan(1);
  for (const socket of accepted) socket.destroy();
});

test('the transport keeps an idle connection to a peer that sends receipts', async () => {
  const { ports, peer } = await pair();
  const b = await open('b', ports[1] ?? 0, []);
  const sender = await open('c', await freePort(), [peer('b', ports[1])], { silenceMsMax: 1000 });
  sender.transport.connect();
  await sendUntilTaken(sender.transport, 'b', '1');
  await setTimeout(1500);
  expect(sender.transport.send(nodeId('b'), text('2'))).toBe(true);
  await b.until(() => b.received.length === 2);
  expect(sender.disconnected).toEqual([]);
});

test('a receipt announces the feature level of the peer, which is lower for commit c8fea27', async () => {
  const { ports, peer } = await pair();
  const b = await open('b', ports[1] ?? 0, []);
  const old = await freePort();
  const server = net.createServer((socket) => {
    socket.on('error', () => {});
    socket.on('data', () => socket.write(Uint8Array.of(0)));
  });
  server.listen(old, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  const sender = await open('c', await freePort(), [peer('b', ports[1]), peer('d', old)]);
  const reads = (id: string): boolean => sender.transport.supportsVoteRefusalField(nodeId(id));
  expect([reads('b'), reads('d'), reads('nobody')]).toEqual([false, false, false]);
  sender.transport.connect();
  await expect.poll(() => reads('b')).toBe(true);
  await sendUntilTaken(sender.transport, 'd', '1');
  expect(reads('d')).toBe(false);
  await b.transport[Symbol.asyncDispose]();
  await expect
    .poll(() => reads('b'), { message: 'the peer may come back as another version' })
    .toBe(false);
});

test.each([
  ['a handshake for another cluster', handshake({ clusterId: 'x' }), /another cluster/],
  ['a handshake for another node', handshake({ to: 'z' }), /expected node "z"/],
  ['a handshake from the node itself', handshake({ from: 'a' }), /not a peer/],
  ['no handshake', encodeFrame('message', text('hi')), /not a handshake/],
  ['bytes that are not frames', text('GET / HTTP/1.1\r\n\r\n'), /frame/],
])(
  'a connection with %s is closed and logged without affecting other peers',
  async (_name, bytes, why) => {
    const { a, ports, peer } = await pair();
    const socket = net.connect(ports[0] ?? 0, '127.0.0.1');
    socket.write(bytes);
    socket.resume();
    await once(socket, 'close');
    await a.until(() => a.lines.length > 0);
    expect(a.lines.join()).toMatch(why);
    const b = await open('b', ports[1] ?? 0, [peer('a', ports[0])]);
    b.transport.connect();
    await sendUntilTaken(b.transport, 'a', 'still here');
    await a.until(() => a.received.length === 1);
  },
);

test('an undecodable message closes its connection, and the next connection works', async () => {
  const { a, ports, peer } = await pair();
  const b = await open('b', ports[1] ?? 0, [peer('a', ports[0])]);
  b.transport.connect();
  await sendUntilTaken(b.transport, 'a', 'malformed');
  await b.until(() => b.disconnected.length === 1);
  await sendUntilTaken(b.transport, 'a', 'well');
  await a.until(() => a.received.length === 1);
  expect(a.received).toEqual([{ from: 'b', text: 'well' }]);
});

test('the transport accepts messages from a peer that it does not know yet (§6)', async () => {
  const { a, ports, peer } = await pair();
  const z = await open('z', await freePort(), [peer('a', ports[0])]);
  z.transport.connect();
  await sendUntilTaken(z.transport, 'a', 'I lead');
  await a.until(() => a.received.length === 1);
  expect(a.received).toEqual([{ from: 'z', text: 'I lead' }]);
  expect(
    a.transport.knowsAddressOf(nodeId('z')),
    'receiving from a peer does not reveal its address',
  ).toBe(false);
  expect(a.transport.send(nodeId('z'), text('x'))).toBe(false);
});

test('the transport accepts at most 64 unknown peers', async () => {
  const { a, ports } = await pair();
  const sockets = Array.from({ length: 80 }, (_, i) => {
    const socket = net.connect(ports[0] ?? 0, '127.0.0.1');
    onTestFinished(() => void socket.destroy());
    socket.write(handshake({ from: `z${i}` }));
    socket.write(encodeFrame('message', text(`${i}`)));
    socket.on('error', () => {});
    return socket.resume();
  });
  await a.until(
    () => a.received.length + a.transport.connections.closed.foreign === sockets.length,
  );
  expect(a.received.length).toBe(64);
  expect(a.transport.connections.closed.foreign).toBe(16);
});

test('the transport connects to a member at its configured address unless --peer overrides it (§6)', async () => {
  const { a, ports } = await pair();
  const at = [await freePort(), await freePort()];
  const [first, second] = [await open('z', at[0] ?? 0, []), await open('z', at[1] ?? 0, [])];
  const b = await open('b', ports[1] ?? 0, []);
  const follow = (port: number) =>
    a.transport.applyConfiguration(
      makeConfiguration(['a', 'b', 'z'].map(nodeId), {
        addresses: new Map([
          [nodeId('z'), `127.0.0.1:${port}`],
          [nodeId('b'), '127.0.0.1:1'],
        ]),
      }),
    );
  follow(at[0] ?? 0);
  a.transport.connect();
  await sendUntilTaken(a.transport, 'z', '1');
  await first.until(() => first.received.length === 1);
  await sendUntilTaken(a.transport, 'b', '2');
  await b.until(() => b.received.length === 1);
  follow(at[1] ?? 0);
  await sendUntilTaken(a.transport, 'z', '3');
  await second.until(() => second.received.length === 1);
  expect(first.received).toEqual([{ from: 'a', text: '1' }]);
  expect(second.received).toEqual([{ from: 'a', text: '3' }]);
});
