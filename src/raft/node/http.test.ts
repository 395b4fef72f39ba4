import { once } from 'node:events';
import http from 'node:http';
import net from 'node:net';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { TestDriverCluster } from '../driver/testing/drivers.ts';
import { nodeId } from '../core/types.ts';
import { TTL_MS_MAX, TXN_OPERATIONS_MAX } from '../kv/limits.ts';
import type { StoreResponse, Request } from '../driver/requests.ts';
import { ClientHttpServer } from './client-server.ts';
import { parseNodeSettings } from './config.ts';
import { createApiRequestHandler, type ApiDriverMethods } from './http.ts';

const settings = parseNodeSettings({});
const { maxKeyBytes, maxValueBytes } = settings;
let answer: StoreResponse = { type: 'refused', error: 'not yet' };
let submitted: Request[] = [];
let server: http.Server;
let url = '';

const CLIENT_URLS: ReadonlyMap<string, string> = new Map([
  ['n2', 'http://n2:7002'],
  // These nodes listen on a wildcard address and have no --client-url.
  ['n4', 'http://0.0.0.0:7004'],
  ['n5', 'http://[::]:7005'],
]);

beforeAll(async () => {
  const drivers = new TestDriverCluster(1);
  await drivers.startAll();
  const status = drivers.driver(nodeId('n1')).status();
  const driver: ApiDriverMethods = {
    submitClientRequest(request, done) {
      submitted.push(request);
      done(answer);
    },
    status: () => status,
    changeMembers: (change, done) => done({ type: 'ok', index: change.voters.length }),
  };
  const api = createApiRequestHandler(driver, {
    readMode: 'linearizable',
    limits: settings,
    sessionExpiryMs: 60_000,
    status: () => status,
    config: () => ({ settings: {} }),
    metrics: async () => ({ type: 'text/plain', text: 'gong_raft_term 1\n' }),
    clientUrlOf: (node) => CLIENT_URLS.get(node),
  });
  ({ server } = new ClientHttpServer(settings, api));
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const address = server.address();
  url = `http://127.0.0.1:${typeof address === 'object' ? address?.port : 0}`;
});
afterAll(() => {
  server.closeAllConnections();
  server.close();
});

async function send(method: string, path: string, body?: string, session?: string) {
  submitted = [];
  const response = await fetch(`${url}${path}`, {
    method,
    ...(session === undefined ? {} : { headers: { 'gong-session': session } }),
    ...(body === undefined ? {} : { body }),
  });
  return { status: response.status, body: await response.json() };
}

test('each key-value and transfer endpoint submits one request to the driver', async () => {
  answer = {
    type: 'ok',
    value: 'v',
    applied: true,
    servedBy: nodeId('n2'),
    term: 3,
    appliedIndex: 9,
  };
  const ok = { value: 'v', applied: true, servedBy: 'n2', term: 3, appliedIndex: 9 };
  expect(await send('GET', '/kv/a%20b')).toEqual({ status: 200, body: ok });
  expect(submitted).toEqual([{ type: 'read', key: 'a b', consistency: 'linearizable' }]);
  await send('GET', '/kv/a?consistency=stale');
  expect(submitted).toMatchObject([{ consistency: 'stale' }]);
  await send('GET', '/kv/a?consistency=lease');
  expect(submitted).toMatchObject([{ consistency: 'lease' }]);
  await send('POST', '/cluster/transfer', '{"to":"n2"}');
  expect(submitted).toEqual([{ type: 'transfer', to: 'n2' }]);
  await send('POST', '/cluster/transfer', '{}');
  expect(submitted).toEqual([{ type: 'transfer', to: undefined }]);
  expect(await send('POST', '/cluster/transfer', '{"to":7}')).toMatchObject({ status: 400 });
  expect(await send('GET', '/cluster/transfer')).toMatchObject({ status: 405 });
  await send('PUT', '/kv/a', '{"value":"x"}');
  expect(submitted).toMatchObject([{ command: { type: 'put', key: 'a', value: 'x' } }]);
  await send('DELETE', '/kv/a');
  expect(submitted).toMatchObject([{ command: { type: 'delete', key: 'a' } }]);
  await send('POST', '/kv/a/cas', '{"from":null,"to":"y"}');
  expect(submitted).toMatchObject([{ command: { type: 'cas', from: null, to: 'y' } }]);
});

test('/cluster/members reads and changes the cluster membership', async () => {
  expect(await send('GET', '/cluster/members')).toMatchObject({ body: { voters: ['n1'] } });
  const changed = await send('POST', '/cluster/members', '{"voters":["n1","n2"]}');
  expect(changed).toEqual({ status: 200, body: { voters: ['n1', 'n2'], index: 2 } });
  const refused = await send('POST', '/cluster/members', '{"voters":[]}');
  expect(refused).toMatchObject({ status: 400, body: { definite: true } });
});

test.each<[string, string, string | undefined, object]>([
  ['POST', '/kv/a/incr', '{"by":-3}', { type: 'incr', key: 'a', by: -3 }],
  ['POST', '/kv/a/incr', '{}', { type: 'incr', key: 'a', by: 1 }],
  ['POST', '/kv/a/append', '{"value":"x"}', { type: 'append', key: 'a', value: 'x' }],
  [
    'POST',
    '/txn',
    '{"compares":[{"key":"a","is":"!=","value":null}],' +
      '"success":[{"type":"get","key":"a"},{"type":"put","key":"b","value":"x"}],' +
      '"failure":[{"type":"incr","key":"n","by":2},{"type":"append","key":"b","value":"y"},' +
      '{"type":"delete","key":"a"}]}',
    {
      type: 'txn',
      compares: [{ key: 'a', is: '!=', value: null }],
      success: [
        { type: 'get', key: 'a' },
        { type: 'put', key: 'b', value: 'x' },
      ],
      failure: [
        { type: 'incr', key: 'n', by: 2 },
        { type: 'append', key: 'b', value: 'y' },
        { type: 'delete', key: 'a' },
      ],
    },
  ],
  ['POST', '/txn', '{}', { type: 'txn', compares: [], success: [], failure: [] }],
  ['POST', '/set/a', '{"add":"x"}', { type: 'set-add', key: 'a', element: 'x' }],
  ['POST', '/set/a', '{"remove":"x"}', { type: 'set-remove', key: 'a', element: 'x' }],
  ['POST', '/queue/a%2Fb/enqueue', '{"value":"x"}', { type: 'enqueue', key: 'a/b', element: 'x' }],
  ['POST', '/queue/a/dequeue', undefined, { type: 'dequeue', key: 'a' }],
  [
    'POST',
    '/lock/a/acquire',
    '{"owner":"me","ttlMs":5000}',
    { type: 'acquire', key: 'a', owner: 'me', ttlMs: 5000 },
  ],
  [
    'POST',
    '/lock/a/renew',
    '{"token":7,"ttlMs":1}',
    { type: 'renew', key: 'a', token: 7, ttlMs: 1 },
  ],
  ['POST', '/lock/a/release', '{"token":7}', { type: 'release', key: 'a', token: 7 }],
  ['POST', '/sessions', undefined, { type: 'open-session', expiryMs: 60_000 }],
  ['POST', '/sessions/12', undefined, { type: 'keep-session', id: 12 }],
  ['DELETE', '/sessions/12', undefined, { type: 'close-session', id: 12 }],
])('%s %s with the body %s submits the matching command', async (method, path, body, command) => {
  await send(method, path, body);
  expect(submitted).toEqual([{ type: 'command', command }]);
});

test('GET on a set, a queue or a lock submits a read with the requested consistency', async () => {
  for (const kind of ['set', 'queue', 'lock']) {
    await send('GET', `/${kind}/a?consistency=stale`);
    expect(submitted).toEqual([{ type: 'read', of: kind, key: 'a', consistency: 'stale' }]);
  }
});

test('the gong-session header carries the session id, sequence number and acknowledgement', async () => {
  await send('PUT', '/kv/a', '{"value":"x"}', '7/3');
  expect(submitted).toMatchObject([{ session: { id: 7, sequence: 3, acknowledged: 0 } }]);
  await send('POST', '/queue/a/dequeue', undefined, '7/4/2');
  expect(submitted).toMatchObject([{ session: { id: 7, sequence: 4, acknowledged: 2 } }]);
  for (const wrong of ['7', '7/', '/3', '7/3/2/1', 'a/b', '-7/3', '7/3/4', '7/9999999999999999']) {
    expect(await send('DELETE', '/kv/a', undefined, wrong), wrong).toMatchObject({ status: 400 });
    expect(submitted).toEqual([]);
  }
});

test('a conflict gets status 409 and an expired session gets status 410', async () => {
  answer = { type: 'refused', error: 'the value is no integer', reason: 'conflict' };
  const refused = await send('POST', '/kv/a/incr', '{}');
  expect(refused).toEqual({
    status: 409,
    body: { error: 'the value is no integer', definite: true },
  });
  answer = { type: 'refused', error: 'the session is over', reason: 'session' };
  expect((await send('DELETE', '/kv/a', undefined, '7/3')).status).toBe(410);
});

test('an error response is definite for a rejection and not definite for an unknown outcome', async () => {
  answer = { type: 'refused', error: 'no leader' };
  expect(await send('GET', '/kv/a')).toEqual({
    status: 503,
    body: { error: 'no leader', definite: true },
  });
  answer = { type: 'unknown', error: 'time' };
  expect(await send('DELETE', '/kv/a')).toMatchObject({ status: 503, body: { definite: false } });
});

const long = 'x'.repeat(maxValueBytes + 1);
test.each([
  ['GET', '/nowhere', undefined, 404],
  ['GET', '/kv/', undefined, 404],
  ['GET', '/kv/a/b', undefined, 404],
  ['POST', '/kv/a', '{}', 405],
  ['GET', '/kv/a?consistency=psychic', undefined, 400],
  ['GET', '/kv/%ff', undefined, 400],
  ['GET', `/kv/${'k'.repeat(maxKeyBytes + 1)}`, undefined, 400],
  ['PUT', '/kv/a', '{"value":4}', 400],
  ['PUT', '/kv/a', '{"value":null}', 400],
  ['PUT', '/kv/a', '{}', 400],
  ['PUT', '/kv/a', 'nonsense', 400],
  ['PUT', '/kv/a', '"text"', 400],
  ['PUT', '/kv/a', String.raw`{"value":"\ud800"}`, 400],
  ['PUT', '/kv/a', `{"value":"${long}"}`, 413],
  ['PUT', '/kv/a', `{"value":"${'x'.repeat(5_000_000)}"}`, 413],
  ['POST', '/kv/a/cas', '{"from":"x"}', 400],
  ['GET', '/kv/a/cas', undefined, 405],
  ['POST', '/kv//cas', '{}', 404],
  ['POST', '/kv/a/incr', '{"by":1.5}', 400],
  ['POST', '/kv/a/incr', '{"by":9007199254740992}', 400],
  ['POST', '/kv/a/append', '{"value":null}', 400],
  ['POST', '/kv/a/append', '{"__proto__":{"value":"x"}}', 400],
  ['POST', '/txn/a', '{}', 404],
  ['GET', '/txn', undefined, 405],
  ['POST', '/txn', '{"compares":{}}', 400],
  ['POST', '/txn', '{"compares":[7]}', 400],
  ['POST', '/txn', '{"compares":[{"key":"a","is":"<","value":"x"}]}', 400],
  ['POST', '/txn', '{"compares":[{"key":"a","is":"="}]}', 400],
  ['POST', '/txn', '{"success":[{"type":"drop","key":"a"}]}', 400],
  ['POST', '/txn', '{"success":[{"type":"get"}]}', 400],
  ['POST', '/txn', `{"success":[${'{},'.repeat(TXN_OPERATIONS_MAX)}{}]}`, 413],
  ['POST', '/set/a', '{"insert":"x"}', 400],
  ['PUT', '/set/a', '{"add":"x"}', 405],
  ['GET', '/set/', undefined, 404],
  ['POST', '/queue/a/push', '{"value":"x"}', 404],
  ['GET', '/queue/a/dequeue', undefined, 405],
  ['POST', '/queue/a/enqueue', `{"value":"${long}"}`, 413],
  ['POST', '/lock/a/acquire', '{}', 400],
  ['POST', '/lock/a/acquire', `{"ttlMs":${TTL_MS_MAX + 1}}`, 400],
  ['POST', '/lock/a/acquire', `{"ttlMs":1,"owner":"${'o'.repeat(maxKeyBytes + 1)}"}`, 400],
  ['POST', '/lock/a/renew', '{"ttlMs":1}', 400],
  ['POST', '/lock/a/release', '{"token":"7"}', 400],
  ['GET', '/lock/a/constructor', undefined, 404],
  ['GET', '/sessions', undefined, 405],
  ['POST', '/sessions/x', undefined, 404],
  ['DELETE', '/sessions/99999999999999999', undefined, 404],
  ['GET', '/status/x', undefined, 404],
])(
  'the invalid request %s %s gets a definite error and does not reach the driver (%#)',
  async (method, path, body, status) => {
    const result = await send(method, path, body);
    expect(result).toMatchObject({ status, body: { definite: true } });
    expect(submitted).toEqual([]);
  },
);

test.each(['//', '//x:y', 'http://[', '*', '/kv/%', '/kv/a%00%zz'])(
  'the malformed request target %s gets a definite 400 or 404',
  async (target) => {
    const { port } = new URL(url);
    const socket = net.connect(Number(port), '127.0.0.1');
    socket.end(`GET ${target} HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n`);
    let response = '';
    socket.on('data', (chunk: Buffer) => (response += chunk.toString()));
    await once(socket, 'close');
    expect(response).toMatch(/^HTTP\/1.1 40[04] /);
    expect(response).toContain('"definite":true');
  },
);

test('a client that disconnects in the middle of a body does not affect the node', async () => {
  submitted = [];
  const { port } = new URL(url);
  const socket = net.connect(Number(port), '127.0.0.1');
  socket.write('PUT /kv/a HTTP/1.1\r\nhost: x\r\ncontent-length: 100\r\n\r\n{"value":');
  await once(socket, 'connect');
  socket.destroy();
  await once(socket, 'close');
  expect(await send('GET', '/status')).toMatchObject({ status: 200, body: { id: 'n1' } });
  expect((await send('GET', '/healthz')).status).toBe(200);
  expect(submitted).toEqual([]);
});

test('a redirect to the leader is a 307 if its URL is known, and otherwise a 503 that names it', async () => {
  const { port } = new URL(url);
  const get = async (leader: string) => {
    answer = { type: 'refused', error: `${leader} leads`, leader: nodeId(leader) };
    const response = await fetch(`http://127.0.0.1:${port}/kv/a%20b?consistency=linearizable`, {
      redirect: 'manual',
    });
    const location = response.headers.get('location');
    return { status: response.status, location, body: await response.json() };
  };
  expect(await get('n2')).toEqual({
    status: 307,
    location: 'http://n2:7002/kv/a%20b?consistency=linearizable',
    body: { error: 'n2 leads', definite: true, leader: 'n2' },
  });
  for (const leader of ['n3', 'n4', 'n5']) {
    expect(await get(leader)).toEqual({
      status: 503,
      location: null,
      body: { error: `${leader} leads`, definite: true, leader },
    });
  }
});

test.each(['/healthz', '/status', '/config', '/metrics', '/kv/a', '/lock/a', '/cluster/members'])(
  'HEAD %s returns the headers of GET without a body (RFC 9110 §9.3.2)',
  async (path) => {
    answer = {
      type: 'ok',
      value: 'v',
      applied: true,
      servedBy: nodeId('n2'),
      term: 3,
      appliedIndex: 9,
    };
    const get = await fetch(url + path);
    const length = Buffer.byteLength(await get.text());
    const head = await fetch(url + path, { method: 'HEAD' });
    expect(head.status).toBe(200);
    expect(head.headers.get('content-length')).toBe(String(length));
    expect(head.headers.get('content-type')).toBe(get.headers.get('content-type'));
    expect(await head.text()).toBe('');
  },
);

test.each([
  ['POST', '/healthz', 'GET, HEAD'],
  ['DELETE', '/cluster/members', 'GET, HEAD, POST'],
  ['GET', '/cluster/transfer', 'POST'],
  ['POST', '/kv/a', 'GET, HEAD, PUT, DELETE'],
  ['HEAD', '/kv/a/cas', 'POST'],
  ['GET', '/txn', 'POST'],
  ['PUT', '/set/a', 'GET, HEAD, POST'],
  ['POST', '/queue/a', 'GET, HEAD'],
  ['GET', '/queue/a/dequeue', 'POST'],
  ['OPTIONS', '/lock/a', 'GET, HEAD'],
  ['GET', '/sessions', 'POST'],
  ['GET', '/sessions/7', 'POST, DELETE'],
])('%s %s gets status 405 with the header Allow: %s (RFC 9110 §15.5.6)', async (...row) => {
  const [method, path, allow] = row;
  const response = await fetch(url + path, { method });
  expect([response.status, response.headers.get('allow')]).toEqual([405, allow]);
  await response.text();
});

test('a body that is not valid UTF-8 is rejected', async () => {
  submitted = [];
  const body = Buffer.concat([
    Buffer.from('{"value":"'),
    Buffer.from([0xc3, 0x28]),
    Buffer.from('"}'),
  ]);
  const response = await fetch(`${url}/kv/a`, { method: 'PUT', body });
  expect(response.status).toBe(400);
  expect(await response.json()).toEqual({
    error: expect.stringContaining('UTF-8'),
    definite: true,
  });
  expect(submitted).toEqual([]);
});

test('/config and /metrics respond to GET, and /config rejects POST', async () => {
  expect((await send('GET', '/config')).body).toEqual({ settings: {} });
  const metrics = await fetch(`${url}/metrics`);
  expect(metrics.headers.get('content-type')).toBe('text/plain');
  expect(await metrics.text()).toBe('gong_raft_term 1\n');
  expect(await send('POST', '/config', '{}')).toMatchObject({
    status: 405,
    body: { definite: true },
  });
});

/** Sends a PUT whose body has chunked transfer encoding. */
async function putChunked(chunks: readonly string[]): Promise<string> {
  submitted = [];
  const socket = net.connect(Number(new URL(url).port), '127.0.0.1');
  let response = '';
  socket.on('data', (chunk: Buffer) => (response += chunk.toString()));
  // The node may close the connection before the whole body is sent.
  socket.on('error', () => {});
  const closed = new Promise((resolve) => socket.on('close', resolve));
  socket.write(
    'PUT /kv/a HTTP/1.1\r\nhost: x\r\nconnection: close\r\ntransfer-encoding: chunked\r\n\r\n',
  );
  for (const part of chunks) {
    socket.write(`${Buffer.byteLength(part).toString(16)}\r\n${part}\r\n`);
    await new Promise((resolve) => setImmediate(resolve));
  }
  socket.write('0\r\n\r\n');
  await closed;
  return response;
}

test.each(['', 'content-length: 0\r\n'])(
  'a request without its required body is rejected (%j)',
  async (head) => {
    submitted = [];
    const socket = net.connect(Number(new URL(url).port), '127.0.0.1');
    socket.write(`POST /kv/a/append HTTP/1.1\r\nhost: x\r\n${head}\r\n`);
    const [answered] = (await once(socket, 'data')) as [Buffer];
    expect(answered.toString()).toMatch(/^HTTP\/1.1 400 .*"definite":true/s);
    expect(submitted).toEqual([]);
    socket.destroy();
  },
);

test('a chunked request body is reassembled', async () => {
  answer = { type: 'refused', error: 'not now' };
  await putChunked(['{"va', 'lue":"', 'ä', 'b"}']);
  expect(submitted).toMatchObject([{ command: { type: 'put', key: 'a', value: 'äb' } }]);
});

test('a chunked body over the size limit is rejected and does not reach the driver', async () => {
  const part = 'x'.repeat(1024 * 1024);
  const response = await putChunked(['{"value":"', part, part, part, part, part, '"}']);
  // The connection is reset while the client is still sending, which may drop the response.
  expect(response).toMatch(/^(HTTP\/1.1 413 [^]*"definite":true[^]*)?$/);
  expect(submitted).toEqual([]);
  expect((await send('GET', '/healthz')).status).toBe(200);
});
