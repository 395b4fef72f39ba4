import { once } from 'node:events';
import { createServer } from 'node:http';
import net from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { HttpClient, NeverSentError } from './http-client.ts';
import { redirectTargets } from './request-context.ts';

const SECOND = 1_000_000_000;
/** A generous timeout for requests that are expected to finish. */
const GENEROUS_TIMEOUT_NS = 60 * SECOND;
const GET = { method: 'GET', path: '/x' } as const;

/** Starts a server that calls `handle` with each request's number, starting at 1. */
async function serve(handle: (socket: net.Socket, request: number) => void): Promise<string> {
  let requests = 0;
  const sockets = new Set<net.Socket>();
  const server = net.createServer((socket) => {
    sockets.add(socket);
    socket.on('error', () => {});
    socket.on('data', () => handle(socket, ++requests));
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  const address = server.address();
  return `http://127.0.0.1:${typeof address === 'object' ? address?.port : 0}`;
}

test('HttpClient returns the status, headers and body of a response, even for an error status', async () => {
  const url = await serve((socket) => {
    socket.write(
      'HTTP/1.1 500 X\r\nETag: "7"\r\nVary: a\r\nvary: b\r\ncontent-length: 2\r\n\r\nno',
    );
  });
  await using client = new HttpClient(url);
  expect(await client.request(GET, GENEROUS_TIMEOUT_NS)).toEqual({
    status: 500,
    body: 'no',
    headers: { etag: '"7"', vary: 'a, b', 'content-length': '2' },
  });
});

test('a refused connection throws NeverSentError', async () => {
  await using client = new HttpClient('http://127.0.0.1:9');
  await expect(client.request(GET, GENEROUS_TIMEOUT_NS)).rejects.toBeInstanceOf(NeverSentError);
});

test('a lost connection or timeout is not a NeverSentError, and the next request reconnects', async () => {
  const url = await serve((socket, request) => {
    if (request === 1) socket.destroy();
    if (request === 3) socket.write('HTTP/1.1 200 X\r\ncontent-length: 1\r\n\r\n3');
  });
  await using client = new HttpClient(url);
  const lost = client.request(GET, GENEROUS_TIMEOUT_NS);
  await expect(lost).rejects.toThrow(Error);
  await expect(lost).rejects.not.toBeInstanceOf(NeverSentError);
  const late = client.request(GET, SECOND);
  await expect(late).rejects.toThrow('timed out waiting for a response');
  await expect(late).rejects.not.toBeInstanceOf(NeverSentError);
  expect(await client.request(GET, GENEROUS_TIMEOUT_NS)).toMatchObject({ status: 200, body: '3' });
});

test("the base URL's path is prepended to each request path", async () => {
  const paths: string[] = [];
  const server = createServer((request, response) => {
    paths.push(request.url ?? '');
    response.end();
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => {
    server.close();
    server.closeAllConnections();
  });
  const address = server.address();
  const origin = `http://127.0.0.1:${typeof address === 'object' ? address?.port : 0}`;
  for (const base of ['', '/', '/api/v1', '/api/v1/']) {
    await using client = new HttpClient(`${origin}${base}`);
    await client.request(GET, GENEROUS_TIMEOUT_NS);
  }
  expect(paths).toEqual(['/x', '/x', '/api/v1/x', '/api/v1/x']);
  expect(() => new HttpClient('redis://127.0.0.1:1')).toThrow('redis://127.0.0.1:1');
});

test('a refused connection to a host name reports the system error', async () => {
  await using client = new HttpClient('http://localhost:9');
  const refused = client.request(GET, GENEROUS_TIMEOUT_NS);
  await expect(refused).rejects.toBeInstanceOf(NeverSentError);
  await expect(refused).rejects.toThrow(/ECONNREFUSED|EADDRNOTAVAIL/);
});

test('an endless response is aborted at the size limit, before its deadline', async () => {
  const block = 'x'.repeat(2 ** 20);
  const url = await serve((socket) => {
    socket.write('HTTP/1.1 200 X\r\ntransfer-encoding: chunked\r\n\r\n');
    const flood = (): void => {
      while (!socket.destroyed && socket.write(`${block.length.toString(16)}\r\n${block}\r\n`));
    };
    socket.on('drain', flood);
    flood();
  });
  await using client = new HttpClient(url);
  const flooded = client.request(GET, 60 * SECOND);
  await expect(flooded).rejects.toThrow('16 MiB');
  await expect(flooded).rejects.not.toBeInstanceOf(NeverSentError);
});

test('a redirect is followed only on request, and only if it left the request unexecuted', async () => {
  const leader = await serve((socket) =>
    socket.write('HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\nok'),
  );
  const send = async (status: number, followRedirects: boolean, location = `${leader}/y`) => {
    const head = `HTTP/1.1 ${status} Moved\r\nLocation: ${location}\r\ncontent-length: 0\r\n\r\n`;
    await using http = new HttpClient(await serve((socket) => socket.write(head)), {
      followRedirects,
    });
    return await http.request({ method: 'PUT', path: '/x', body: '1' }, GENEROUS_TIMEOUT_NS);
  };
  expect(await send(307, true)).toMatchObject({ status: 200, body: 'ok' });
  expect(await send(307, false)).toMatchObject({ status: 307, body: '' });
  expect(await send(303, true)).toMatchObject({ status: 303 });
  expect(await send(302, true)).toMatchObject({ status: 302 });
  expect(await send(307, true, '/again')).toMatchObject({ status: 307 });
  await redirectTargets.run(new Map([['first:80', leader]]), async () => {
    expect(await send(307, true, 'http://first/y')).toMatchObject({ status: 200 });
    await expect(send(307, true)).rejects.toThrow(NeverSentError);
  });
});
