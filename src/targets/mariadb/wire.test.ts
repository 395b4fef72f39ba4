import { readFileSync } from 'node:fs';
import { Socket } from 'node:net';
import { duplexPair } from 'node:stream';
import { getCACertificates, setDefaultCACertificates, TLSSocket } from 'node:tls';
import { expect, onTestFinished, test, vi } from 'vitest';
import { loadTls } from '../endpoints/tls.ts';
import { startRawServer } from '../testing/raw-server.ts';
import { MYSQL_DRIVER_AND_DIALECT } from './wire.ts';

/** `n1.pem` is valid for the name n1 and the address 127.0.0.1. */
const readPem = (name: string): string =>
  readFileSync(new URL(`../../raft/node/testdata/tls/${name}`, import.meta.url), 'utf8');

const SSL_REQUEST_BYTES = 36;

function makePacket(sequence: number, payload: string): Buffer {
  const header = Buffer.from([payload.length, 0, 0, sequence]);
  return Buffer.concat([header, Buffer.from(payload, 'latin1')]);
}

/** A protocol version 10 handshake that offers TLS. */
const GREETING = makePacket(
  0,
  `\x0A10.11.0\0\x01\0\0\0saltsalt\0\x08\x8A\x21\x02\0\x08\0\x15${'\0'.repeat(10)}saltsaltsalt\0mysql_native_password\0`,
);

/** Logs in to `host` with TLS. Whatever the host, the connection goes to a server on loopback. */
async function logIn(host: string): Promise<{ error: unknown; hasSentLogin: boolean }> {
  const authorities = getCACertificates();
  setDefaultCACertificates([readPem('ca.pem')]);
  onTestFinished(() => setDefaultCACertificates(authorities));
  let hasSentLogin = false;
  await using server = await startRawServer((socket) => {
    const [outer, inner] = duplexPair();
    const identity = { key: readPem('n1.key'), cert: readPem('n1.pem') };
    const secure = new TLSSocket(inner, { isServer: true, ...identity }).on('error', () => {});
    secure.once('data', () => {
      hasSentLogin = true;
      secure.write(makePacket(3, '\0\0\0\x02\0\0\0'));
    });
    let received = 0;
    socket.on('data', (chunk: Buffer) => {
      const encrypted = chunk.subarray(Math.max(0, SSL_REQUEST_BYTES - received));
      received += chunk.length;
      if (encrypted.length > 0) outer.write(encrypted);
    });
    socket.write(GREETING);
    outer.pipe(socket);
  });
  const port = Number(new URL(server.url).port);
  const socket = new Socket().on('error', () => {});
  const connect = socket.connect.bind(socket);
  vi.spyOn(socket, 'connect').mockImplementation(() => connect(port, '127.0.0.1'));
  const tls = loadTls(server.url, { verification: 'name' });
  const login = { host, port, user: 'gong', database: 'gong', password: 'secret', tls };
  const error = await (
    await MYSQL_DRIVER_AND_DIALECT.loadDriver()
  )(socket, login, () => socket).then(
    () => undefined,
    (reason: unknown) => reason,
  );
  socket.destroy();
  return { error, hasSentLogin };
}

test.each(['127.0.0.1', 'n1'])(
  'the MySQL client accepts a TLS certificate that is valid for %s',
  async (host) => {
    expect(await logIn(host)).toEqual({ error: undefined, hasSentLogin: true });
  },
);

test.each([
  ['127.0.0.2', 'IP: 127.0.0.2 is not in'],
  ['n2', 'Host: n2. is not in'],
])(
  'the MySQL client rejects a TLS certificate for host %s before it sends the password',
  async (host, message) => {
    const { error, hasSentLogin } = await logIn(host);
    expect(String(error)).toContain(message);
    expect(hasSentLogin).toBe(false);
  },
);

test('a socket that closes during the TLS handshake causes no uncaught error', async () => {
  const socket = new Socket().on('error', () => {});
  await using server = await startRawServer((peer) => {
    let received = 0;
    peer.write(GREETING);
    peer.on(
      'data',
      ({ length }: Buffer) => (received += length) > SSL_REQUEST_BYTES && socket.destroy(),
    );
  });
  const port = Number(new URL(server.url).port);
  const tls = loadTls(server.url, { verification: 'none' });
  const login = { host: '127.0.0.1', port, user: 'gong', database: 'gong', password: '', tls };
  const logInWith = await MYSQL_DRIVER_AND_DIALECT.loadDriver();
  await expect(logInWith(socket, login, () => socket)).rejects.toThrow(
    /Connection lost|disconnected/,
  );
  await server.idle();
});
