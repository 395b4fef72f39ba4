import { once } from 'node:events';
import { expect, onTestFinished, test, vi } from 'vitest';
import { nodeId } from '../../contracts/names.ts';
import { LinkProxyManager } from './link-table.ts';
import { claimPorts } from './ports.ts';
import { readSocksGreeting, readSocksLogin, readSocksRequest } from './socks.ts';
import {
  connectToLinkPort,
  type RecordingSocket,
  waitForInFlightData,
  startRecordingServer,
  waitForAssertion,
} from './testing/link-ends.ts';

// The timeout allows for a busy machine.
vi.setConfig({ testTimeout: 60_000 });

const [n1, n2] = [nodeId('n1'), nodeId('n2')];
const GREETING = Buffer.from([5, 2, 0, 2]);
const LOGIN = Buffer.from('\x01\x02n1\x04gong', 'latin1');
const LOGGED_IN = '\x05\x02\x01\x00';
const CONNECTED = `${LOGGED_IN}\x05\x00\x00\x01\x00\x00\x00\x00\x00\x00`;

function connectTo(...address: readonly number[]): Buffer {
  return Buffer.from([5, 1, 0, 1, ...address, 9, 76]);
}

/** Opens the links between n1 and n2, whose advertised addresses are 192.0.2.1 and 192.0.2.2. */
async function openTable() {
  const { ports, ...claimed } = await claimPorts(5);
  onTestFinished(() => claimed[Symbol.asyncDispose]());
  const [one = 0, other = 0, port1 = 0, port2 = 0, port = 0] = ports;
  const server = await startRecordingServer(port2);
  const table = new LinkProxyManager();
  await table.startProxies(
    [
      { from: n1, to: n2, port: one, targetPort: port2 },
      { from: n2, to: n1, port: other, targetPort: port1 },
    ],
    {
      port,
      hosts: [
        { host: '192.0.2.1', node: n1 },
        { host: '192.0.2.2', node: n2 },
      ],
    },
  );
  onTestFinished(() => table[Symbol.asyncDispose]());
  return { table, server, port };
}

/** Sends each message after the response to the previous one. */
async function sendInOrder(end: RecordingSocket, messages: readonly Buffer[]): Promise<void> {
  for (const message of messages) {
    const before = end.bytes;
    end.socket.write(message);
    await waitForAssertion(() => expect(end.bytes > before || end.hasFin).toBe(true));
  }
}

test("a SOCKS connection to a node's advertised address uses the link from the caller to that node", async () => {
  const { table, server, port } = await openTable();
  const from = await connectToLinkPort(port);
  await sendInOrder(from, [GREETING, LOGIN, connectTo(192, 0, 2, 2)]);
  expect(from.text).toBe(CONNECTED);
  from.socket.write('hello');
  await waitForAssertion(() => expect(server.ends[0]?.text).toBe('hello'));
  server.ends[0]?.socket.write('welcome');
  await waitForAssertion(() => expect(from.text).toBe(`${CONNECTED}welcome`));
  expect(table.traffic({ from: n1, to: n2 })).toMatchObject({ connections: 1, forwardedBytes: 12 });
  expect(table.traffic({ from: n2, to: n1 })).toMatchObject({ connections: 0 });
});

test('a cut link accepts a SOCKS connection and holds its data until the heal', async () => {
  const { table, server, port } = await openTable();
  table.inject(1, [{ from: n1, to: n2 }], { type: 'cut' });
  const from = await connectToLinkPort(port);
  await sendInOrder(from, [GREETING, LOGIN, connectTo(192, 0, 2, 2)]);
  from.socket.write('hello');
  await waitForInFlightData();
  expect([from.text, server.ends.length]).toEqual([CONNECTED, 0]);
  table.heal(1);
  await waitForAssertion(() => expect(server.ends[0]?.text).toBe('hello'));
});

test.each<[string, readonly Buffer[], string]>([
  ['an unknown user', [GREETING, Buffer.from('\x01\x02n9\x00', 'latin1')], '\x05\x02\x01\x01'],
  ['a client without a login', [Buffer.from([5, 1, 0])], '\x05\xff'],
  [
    'a connection to the caller itself',
    [GREETING, LOGIN, connectTo(192, 0, 2, 1)],
    `${LOGGED_IN}\x05\x04`,
  ],
  ['an unknown destination', [GREETING, LOGIN, connectTo(10, 0, 0, 1)], `${LOGGED_IN}\x05\x04`],
  ['another protocol', [Buffer.from('GET / HTTP/1.1\r\n\r\n')], ''],
])('the SOCKS proxy rejects %s and closes the connection', async (_, messages, response) => {
  const { port } = await openTable();
  const from = await connectToLinkPort(port);
  const seen: Buffer[] = [];
  from.socket.on('data', (chunk: Buffer) => seen.push(chunk));
  const closed = once(from.socket, 'close');
  await sendInOrder(from, messages);
  from.socket.end();
  await closed;
  expect(Buffer.concat(seen).toString('latin1').startsWith(response)).toBe(true);
  expect(seen.length > 0).toBe(response !== '');
});

test('each SOCKS message is parsed only once its last byte has arrived', () => {
  const name = Buffer.from([5, 1, 0, 3, 2, 110, 50, 9, 76]);
  const options = [
    [GREETING, readSocksGreeting, { supportsLogin: true, bytes: 4 }],
    [LOGIN, readSocksLogin, { user: 'n1', bytes: 9 }],
    [connectTo(192, 0, 2, 2), readSocksRequest, { host: '192.0.2.2', bytes: 10 }],
    [name, readSocksRequest, { host: 'n2', bytes: 9 }],
  ] as const;
  for (const [message, read, meaning] of options) {
    for (let bytes = 0; bytes < message.length; bytes++) {
      expect(read(message.subarray(0, bytes)), `${bytes} of ${message.length}`).toBeUndefined();
    }
    expect(read(Buffer.concat([message, Buffer.from('more')]))).toEqual(meaning);
  }
});
