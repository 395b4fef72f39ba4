import type net from 'node:net';
import { describe, expect, onTestFinished, test } from 'vitest';
import type { Completion, Invocation } from '../../contracts/client.ts';
import { httpResponse, type RawServer, startRawServer } from '../testing/raw-server.ts';
import { connectTo } from './client.ts';

const SECOND = 1_000_000_000;
/** A generous timeout for requests that are expected to finish. */
const GENEROUS_TIMEOUT_NS = 60 * SECOND;
const AS_REGISTER = { model: 'cas-register', inSessions: false };
const WRITE: Invocation = { f: 'write', key: 'k', value: 5 };
const READ: Invocation = { f: 'read', key: 'k', value: null };
const OK = '{"value":"5","applied":true}';
const HEAD = 'HTTP/1.1 200 OK\r\ncontent-length: 28\r\n\r\n';

async function serve(handle: (socket: net.Socket) => void): Promise<RawServer> {
  const server = await startRawServer(handle);
  onTestFinished(() => server[Symbol.asyncDispose]());
  return server;
}

function onRequest(act: (socket: net.Socket) => void): (socket: net.Socket) => void {
  return (socket) => void socket.on('data', () => act(socket));
}

async function write(url: string, ns = GENEROUS_TIMEOUT_NS): Promise<Completion> {
  await using client = connectTo(url, { ...AS_REGISTER, readMode: 'linearizable' });
  return await client.invoke(WRITE, ns);
}

const drop = (socket: net.Socket): unknown => socket.destroy();
const reset = (socket: net.Socket): unknown => socket.resetAndDestroy();
const end = (socket: net.Socket): unknown => socket.end();

describe.each([
  ['closed', drop],
  ['reset', reset],
  ['ended', end],
])('a Raft client whose connection is %s', (_, cut) => {
  test('a disconnect before the request is read is info, or fail only if no byte arrived', async () => {
    const server = await serve(cut);
    const { type } = await write(server.url);
    expect(type).not.toBe('ok');
    // `fail` is allowed only if the server received nothing.
    const isSound = type === 'info' || server.seen.length === 0;
    expect(isSound).toBe(true);
    expect(server.accepted()).toBe(1);
  });

  test.each([
    ['after the request was read', ''],
    ['in the status line', 'HTTP/1.1 20'],
    ['in the headers', 'HTTP/1.1 200 OK\r\ncontent-le'],
    ['after the headers', HEAD],
    ['in the body', `${HEAD}{"value"`],
    ['in a chunk of the body', 'HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n1c\r\n{"va'],
    [
      'between chunks that already form a valid body',
      `HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n1c\r\n${OK}\r\n`,
    ],
  ])('a disconnect %s completes as info, without a retry', async (__, partialResponse) => {
    const server = await serve(
      onRequest((socket) => {
        if (partialResponse === '') cut(socket);
        else socket.write(partialResponse, () => cut(socket));
      }),
    );
    expect(await write(server.url)).toMatchObject({ type: 'info' });
    expect(server.seen).toHaveLength(1);
    expect(server.accepted()).toBe(1);
  });

  test('a disconnect while idle leads to a new connection, and no request is sent twice', async () => {
    const sockets: net.Socket[] = [];
    const server = await serve((socket) => {
      sockets.push(socket);
      socket.on('data', () => socket.write(httpResponse(200, OK)));
    });
    await using client = connectTo(server.url, { ...AS_REGISTER, readMode: 'linearizable' });
    expect(await client.invoke(WRITE, GENEROUS_TIMEOUT_NS)).toMatchObject({ type: 'ok' });
    for (const socket of sockets) cut(socket);
    await server.idle();
    // The client may not have noticed yet, so the next request may use the old connection.
    const types = [
      await client.invoke(WRITE, GENEROUS_TIMEOUT_NS),
      await client.invoke(WRITE, GENEROUS_TIMEOUT_NS),
    ].map(({ type }) => type);
    expect(types[1]).toBe('ok');
    const isCountConsistent = server.seen.length === 2 + (types[0] === 'ok' ? 1 : 0);
    expect(isCountConsistent).toBe(true);
    expect(server.accepted()).toBe(2);
  });
});

test('a response that is complete before the disconnect counts as ok', async () => {
  for (const cut of [drop, end]) {
    const server = await serve(
      onRequest((socket) => socket.write(httpResponse(200, OK), () => cut(socket))),
    );
    expect(await write(server.url)).toMatchObject({ type: 'ok', value: 5 });
  }
  const closing = await serve(
    onRequest((socket) => socket.end(httpResponse(200, OK, 'connection: close\r\n'))),
  );
  await using client = connectTo(closing.url, { ...AS_REGISTER, readMode: 'linearizable' });
  for (let i = 0; i < 3; i++) {
    expect(await client.invoke(WRITE, GENEROUS_TIMEOUT_NS)).toMatchObject({ type: 'ok' });
  }
  expect(closing.accepted()).toBe(3);
});

test('a second response to one request is discarded', async () => {
  let requestCount = 0;
  const server = await serve(
    onRequest((socket) => {
      const fresh = `{"value":"${++requestCount}"}`;
      socket.write(httpResponse(200, fresh) + httpResponse(200, '{"value":"99"}'));
    }),
  );
  await using client = connectTo(server.url, { ...AS_REGISTER, readMode: 'linearizable' });
  const values: unknown[] = [];
  for (let i = 0; i < 4; i++) {
    const completion = await client.invoke(READ, GENEROUS_TIMEOUT_NS);
    values.push(completion.type === 'ok' ? completion.value : completion.type);
  }
  expect(values).not.toContain(99);
  expect(values[0]).toBe(1);
});

test('a surplus response that finishes during the next request is not taken as its response', async () => {
  const surplus = httpResponse(200, '{"value":"99"}');
  let requestCount = 0;
  const server = await serve(
    onRequest((socket) => {
      const [begin, end] = [surplus.slice(0, 14), surplus.slice(14)];
      socket.write(++requestCount === 1 ? `${httpResponse(200, '{"value":"1"}')}${begin}` : end);
    }),
  );
  await using client = connectTo(server.url, { ...AS_REGISTER, readMode: 'linearizable' });
  expect(await client.invoke(READ, GENEROUS_TIMEOUT_NS)).toMatchObject({ type: 'ok', value: 1 });
  expect(await client.invoke(READ, GENEROUS_TIMEOUT_NS)).toMatchObject({ type: 'info' });
});

test('a response that arrives after the deadline is not used for the next operation', async () => {
  const held: net.Socket[] = [];
  const server = await serve(
    onRequest((socket) => {
      if (held.length === 0) held.push(socket);
      else {
        held[0]?.write(httpResponse(200, '{"value":"99"}'));
        socket.write(httpResponse(200, '{"value":"5"}'));
      }
    }),
  );
  await using client = connectTo(server.url, { ...AS_REGISTER, readMode: 'linearizable' });
  expect(await client.invoke(READ, SECOND)).toMatchObject({ type: 'info' });
  expect(await client.invoke(READ, GENEROUS_TIMEOUT_NS)).toMatchObject({ type: 'ok', value: 5 });
});

test('the client does not retry after any status, including redirects, 421 and 503', async () => {
  for (const status of [301, 307, 308, 408, 421, 425, 429, 503]) {
    const server = await serve(
      onRequest((socket) =>
        socket.write(httpResponse(status, '{}', `location: /\r\nretry-after: 0\r\n`)),
      ),
    );
    expect(await write(server.url), `${status}`).toMatchObject({ type: 'info' });
    expect(server.seen, `${status}`).toHaveLength(1);
  }
});
