import { readFileSync } from 'node:fs';
import { once } from 'node:events';
import https from 'node:https';
import tls from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';
import { certificateFile } from '../../raft/node/testing/identities.ts';
import { httpResponse, startRawServer } from '../testing/raw-server.ts';
import { Connection, serializeRequest } from './connection.ts';

const SECOND = 1_000_000_000;
/** A generous timeout for requests that are expected to finish. */
const GENEROUS_TIMEOUT_NS = 60 * SECOND;
const GET = { method: 'GET', path: '/x' } as const;

test('a request with an invalid path or header is never sent', async () => {
  await using server = await startRawServer(() => {});
  await using connection = new Connection(server.url);
  const requests = [
    { ...GET, path: 'x' },
    { ...GET, path: '/x y' },
    { ...GET, path: '/x\r\nhost: elsewhere' },
    { ...GET, headers: { 'a b': '1' } },
    { ...GET, headers: { a: '1\r\nb: 2' } },
  ];
  for (const request of requests) {
    expect(await connection.sendAndReadResponse(request, GENEROUS_TIMEOUT_NS)).toMatchObject({
      type: 'never-sent',
    });
  }
  expect(server.accepted()).toBe(0);
});

test('headers and body are sent as given, with Content-Length in bytes', async () => {
  await using server = await startRawServer((socket) => {
    socket.on('data', () => socket.write(httpResponse(200, 'é')));
  });
  await using connection = new Connection(server.url);
  const request = { method: 'PUT', path: '/x', body: '"é"' } as const;
  expect(await connection.sendAndReadResponse(request, GENEROUS_TIMEOUT_NS)).toMatchObject({
    status: 200,
    body: 'é',
  });
  await connection.sendAndReadResponse(
    { ...request, headers: { 'content-type': 'text/plain' } },
    GENEROUS_TIMEOUT_NS,
  );
  const [plain = '', typed = ''] = server.seen;
  expect(plain).toMatch(/^PUT \/x HTTP\/1\.1\r\nHost: 127\.0\.0\.1:\d+\r\n/);
  expect(plain).toMatch(/Content-Type: application\/json\r\nContent-Length: 4\r\n\r\n"é"$/);
  expect(typed.match(/content-type: .*/gi)).toEqual(['content-type: text/plain']);
});

test("a signer's Host and Content-Length replace the default ones, and a wrong length is refused", () => {
  const request = { method: 'PUT', path: '/x', body: 'é' } as const;
  const headers = { host: 'bucket.test', 'content-length': '2' };
  expect(serializeRequest({ ...request, headers }, '127.0.0.1:1')).toBe(
    'PUT /x HTTP/1.1\r\nhost: bucket.test\r\ncontent-length: 2\r\nContent-Type: application/json\r\n\r\né',
  );
  expect(() => serializeRequest({ ...request, headers: { 'Content-Length': '1' } }, 'h')).toThrow(
    'Content-Length is 1, but the body has 2 bytes',
  );
});

test('a 1xx response is skipped, and a response without a length ends when the connection closes', async () => {
  await using server = await startRawServer((socket) => {
    socket.on('data', () => socket.end('HTTP/1.1 102 X\r\n\r\nHTTP/1.1 200 X\r\n\r\nto the end'));
  });
  await using connection = new Connection(server.url);
  for (let i = 0; i < 2; i++) {
    const result = { type: 'answer', status: 200, body: 'to the end' };
    expect(await connection.sendAndReadResponse(GET, GENEROUS_TIMEOUT_NS)).toEqual(result);
  }
  expect(server.accepted()).toBe(2);
});

test("a response that is not HTTP leaves the request's outcome unknown", async () => {
  await using server = await startRawServer((socket) => {
    socket.on('data', () => socket.write('220 mail.example ESMTP\r\n'));
  });
  await using connection = new Connection(server.url);
  expect(await connection.sendAndReadResponse(GET, GENEROUS_TIMEOUT_NS)).toMatchObject({
    type: 'maybe-sent',
    error: expect.stringContaining('invalid HTTP'),
  });
});

test('a streaming response is delivered in chunks until the connection is closed', async () => {
  await using server = await startRawServer((socket) => {
    socket.on('data', () => {
      socket.write('HTTP/1.1 200 X\r\ntransfer-encoding: chunked\r\n\r\n2\r\nab\r\n');
      setImmediate(() => socket.write('1\r\nc\r\n'));
    });
  });
  await using connection = new Connection(server.url);
  const taken = Promise.withResolvers<void>();
  let text = '';
  const ended = connection.sendAndReadResponse(GET, Infinity, (chunk) => {
    text += Buffer.from(chunk).toString();
    if (text === 'abc') taken.resolve();
  });
  await taken.promise;
  await connection[Symbol.asyncDispose]();
  expect(await ended).toEqual({ type: 'maybe-sent', error: 'the client closed the connection' });
});

test('no request is sent to a server with an untrusted TLS certificate', async () => {
  const [cert, key, ca] = ['n1.pem', 'n1.key', 'ca.pem'].map((name) =>
    readFileSync(certificateFile(name), 'utf8'),
  );
  let requestCount = 0;
  const server = https.createServer({ cert, key }, (_, response) => {
    requestCount++;
    response.end('safe');
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const trusted = tls.getCACertificates('default');
  onTestFinished(() => {
    tls.setDefaultCACertificates(trusted);
    server.close();
    server.closeAllConnections();
  });
  const address = server.address();
  const url = `https://127.0.0.1:${typeof address === 'object' ? address?.port : 0}`;
  await using connection = new Connection(url);
  expect(await connection.sendAndReadResponse(GET, GENEROUS_TIMEOUT_NS)).toMatchObject({
    type: 'never-sent',
  });
  expect(requestCount).toBe(0);
  tls.setDefaultCACertificates([...trusted, ca ?? '']);
  expect(await connection.sendAndReadResponse(GET, GENEROUS_TIMEOUT_NS)).toMatchObject({
    type: 'answer',
    body: 'safe',
  });
});
