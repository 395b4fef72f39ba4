import { once } from 'node:events';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { sumCounts } from '../../../analysis/statistics/operation-counts.ts';
import { generateHttpLoad } from './http-load.ts';

async function serve(respond: http.RequestListener): Promise<string> {
  const server = http.createServer(respond).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const TIME = { leadInMs: 20, measuredMs: 200 };

test('each HTTP connection sends its own sequence of requests', async () => {
  const received = new Set<string>();
  const sent = [0, 0];
  const url = await serve((request, response) => {
    received.add(`${request.method} ${request.url}`);
    request.resume().on('end', () => response.end('{}'));
  });
  const seen = await generateHttpLoad({
    ...TIME,
    urls: [url],
    connections: 2,
    nextRequest(connection) {
      const isRead = (sent[connection] = (sent[connection] ?? 0) + 1) % 2 === 1;
      const path = `/${connection}`;
      return { request: isRead ? { method: 'GET', path } : { method: 'PUT', path, body: '1' } };
    },
  });
  expect([...received].toSorted()).toEqual(['GET /0', 'GET /1', 'PUT /0', 'PUT /1']);
  expect(seen.counts.errorKinds).toEqual([]);
  expect(seen.latency.count).toBeGreaterThan(0);
});

test('the connections are assigned to several nodes in turn', async () => {
  const received = [new Set<string>(), new Set<string>()];
  const urls = await Promise.all(
    received.map((paths) =>
      serve(({ url = '' }, response) => response.end(paths.add(url) && '{}')),
    ),
  );
  const nextRequest = (connection: number) =>
    ({ request: { method: 'GET', path: `/${connection}` } }) as const;
  await generateHttpLoad({ ...TIME, urls, connections: 3, nextRequest });
  expect(received.map((paths) => [...paths].toSorted())).toEqual([['/0', '/2'], ['/1']]);
});

const nextRequest = () => ({ request: { method: 'GET', path: '/' } }) as const;

/** Loads a server from one connection until it has received `count` requests. */
async function loadFor(
  count: number,
  respond: (response: http.ServerResponse, index: number) => void,
) {
  const stop = new AbortController();
  let received = 0;
  const url = await serve((_, response) => {
    if (++received === count) stop.abort();
    respond(response, received);
  });
  const seen = await generateHttpLoad({
    leadInMs: 0,
    measuredMs: 3_600_000,
    signal: stop.signal,
    urls: [url],
    connections: 1,
    nextRequest,
  });
  return { ...seen, all: sumCounts([seen.leadIn, seen.counts]), received };
}

test('HTTP errors are counted by status and excluded from the latency', async () => {
  const { all, latency } = await loadFor(9, (response, i) =>
    response.writeHead(i % 3 === 0 ? 500 : 503).end(),
  );
  expect(all).toMatchObject({
    started: 9,
    failed: 9,
    errorKinds: [
      { kind: 'HTTP 503', count: 6 },
      { kind: 'HTTP 500', count: 3 },
    ],
  });
  expect(latency.count).toBe(0);
});

test('each body is checked against its own request, although all headers are equal', async () => {
  const stop = new AbortController();
  let [sent, received] = [0, 0];
  const url = await serve(({ url: path = '' }, response) => {
    if (++received === 50) stop.abort();
    response.sendDate = false;
    response.end(received % 10 === 0 ? '/wrong' : path);
  });
  const { leadIn, counts } = await generateHttpLoad({
    leadInMs: 0,
    measuredMs: 3_600_000,
    signal: stop.signal,
    urls: [url],
    connections: 1,
    nextRequest() {
      const path = `/${10_000 + sent++}`;
      const findError = (body: string) => (body === path ? undefined : 'wrong body');
      return { request: { method: 'GET', path }, findError };
    },
  });
  expect(sumCounts([leadIn, counts])).toMatchObject({ started: 50, succeeded: 45, failed: 5 });
});

test.each<[string, (response: http.ServerResponse) => void]>([
  ['closes', (response) => response.socket?.end()],
  ['resets', (response) => response.socket?.resetAndDestroy()],
  [
    'truncates',
    (response) => response.socket?.end('HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n{'),
  ],
  ['sends invalid HTTP on', (response) => response.socket?.write('nonsense\r\n')],
  [
    'sends two responses on',
    (response) => response.socket?.write('HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n'.repeat(2)),
  ],
])('a server that %s a connection fails exactly that request', async (_, lose) => {
  const { all, received } = await loadFor(20, (response, i) =>
    i % 5 === 0 ? lose(response) : response.end(),
  );
  expect(received).toBe(20);
  expect(all).toMatchObject({ started: 20, succeeded: 16, failed: 4, unanswered: 0 });
});

test.each<[string, (response: http.ServerResponse) => void]>([
  ['with Connection: close', (response) => response.writeHead(200, { connection: 'close' }).end()],
  ['without a length', (response) => response.socket?.end('HTTP/1.1 200 OK\r\n\r\n{}')],
  ['after a 1xx response', (response) => response.writeProcessing(() => response.end())],
])('a response %s does not lose a request', async (_, respond) => {
  const { all } = await loadFor(20, (response, i) =>
    i % 5 === 0 ? respond(response) : response.end(),
  );
  expect(all).toMatchObject({ started: 20, succeeded: 20 });
});

test('a response after a closed connection is timed from its own request', async () => {
  let closedMs = 0;
  const { latency } = await loadFor(2, (response, i) => {
    void sleep(i === 1 ? 500 : 0).then(() => {
      if (i === 1) closedMs = performance.now();
      (i === 1 ? response.socket : response)?.end();
    });
  });
  // The second request was sent after the close, however slow the machine is.
  expect(latency.count).toBe(1);
  expect(latency.quantileNs(1) / 1e6).toBeLessThan(1.01 * (performance.now() - closedMs));
});

test('requests in flight at the end of a load are awaited and counted', async () => {
  const ended = Promise.withResolvers<void>();
  const url = await serve((_, response) => void ended.promise.then(() => response.end()));
  // The timer that calls `end` can fire 1 ms before the clock reaches the end of the interval.
  const end = (): Promise<void> => sleep(10).then(ended.resolve);
  const seen = await generateHttpLoad({ ...TIME, end, urls: [url], connections: 3, nextRequest });
  expect(seen).toMatchObject({ completed: 0, counts: { started: 3, succeeded: 3 } });
  expect(seen.latency.summary().minNs).toBeGreaterThan(0.9 * TIME.measuredMs * 1e6);
});

test('requests that time out after the measured interval count as unanswered', async () => {
  const url = await serve(() => {});
  const time = { leadInMs: 0, measuredMs: 1, timeoutNs: 1.2e9 };
  const { counts, slowErrorTimeShare } = await generateHttpLoad({
    ...time,
    urls: [url],
    connections: 3,
    nextRequest,
  });
  expect(counts).toMatchObject({ succeeded: 0, failed: 0, errorKinds: [{ kind: 'timeout' }] });
  expect(counts.unanswered).toBeGreaterThanOrEqual(3);
  expect(slowErrorTimeShare).toBe(1);
});

test('aborting an HTTP load ends it immediately and keeps its results', async () => {
  const interrupted = new AbortController();
  const url = await serve((_, response) => response.end());
  const seen = await generateHttpLoad({
    leadInMs: 0,
    measuredMs: 3_600_000,
    begin: () => void setTimeout(() => interrupted.abort(), 100),
    signal: interrupted.signal,
    urls: [url],
    connections: 1,
    nextRequest,
  });
  expect(seen.latency.count).toBeGreaterThan(0);
});
