import { expect, onTestFinished, test } from 'vitest';
import type { Completion, Invocation } from '../../contracts/client.ts';
import { SECOND } from '../../lib/duration.ts';
import { httpResponse, type RawServer, startScriptedRawServer } from '../testing/raw-server.ts';
import { makeConsulTarget } from './index.ts';

const WRITE: Invocation = { f: 'write', key: 'a/b', value: 5 };
const READ: Invocation = { f: 'read', key: 'k', value: null };
const CAS: Invocation = { f: 'cas', key: 'k', value: [5, 6] };
/** A generous timeout for requests that are expected to finish. */
const GENEROUS_TIMEOUT_NS = 60 * SECOND;

const entry = (value: unknown): string =>
  JSON.stringify([
    { Value: Buffer.from(JSON.stringify(value)).toString('base64'), ModifyIndex: 42 },
  ]);

async function startScriptedServer(
  ...responses: Parameters<typeof startScriptedRawServer>[0]
): Promise<RawServer> {
  const server = await startScriptedRawServer(responses);
  onTestFinished(() => server[Symbol.asyncDispose]());
  return server;
}

async function invoke(
  { url }: { readonly url: string },
  invocation: Invocation,
  readMode: string = 'default',
): Promise<Completion> {
  const model = ['acquire', 'release'].includes(invocation.f) ? 'lease-lock' : 'cas-register';
  const options = { readMode, model, inSessions: false };
  await using client = makeConsulTarget().connect(url, options);
  return await client.invoke(invocation, GENEROUS_TIMEOUT_NS);
}

test('a write without a complete response has an unknown outcome and is not retried', async () => {
  const dropped = await startScriptedServer((socket) => socket.destroy());
  expect(await invoke(dropped, WRITE)).toMatchObject({ type: 'info' });
  expect(dropped.seen).toHaveLength(1);
  expect(dropped.accepted()).toBe(1);
  const torn = await startScriptedServer((socket) =>
    socket.end('HTTP/1.1 200 OK\r\ncontent-length: 4\r\n\r\ntr'),
  );
  expect(await invoke(torn, WRITE)).toMatchObject({ type: 'info' });
  expect(torn.seen).toHaveLength(1);
});

test('a write that was never sent fails', async () => {
  const server = await startScriptedServer();
  await server[Symbol.asyncDispose]();
  expect(await invoke(server, WRITE)).toMatchObject({ type: 'fail' });
});

test('a connection that closes after a response does not affect the next request', async () => {
  const server = await startScriptedServer(
    (socket) => socket.end(httpResponse(200, 'true')),
    httpResponse(200, 'true'),
  );
  const options = { readMode: 'default', model: 'register', inSessions: false };
  await using client = makeConsulTarget().connect(server.url, options);
  expect(await client.invoke(WRITE, GENEROUS_TIMEOUT_NS)).toEqual({ type: 'ok', value: 5 });
  await server.idle();
  expect(await client.invoke(WRITE, GENEROUS_TIMEOUT_NS)).toEqual({ type: 'ok', value: 5 });
  expect(server.seen).toHaveLength(2);
  expect(server.seen[1]).toMatch(/^PUT \/v1\/kv\/a%2Fb HTTP.*\r\n\r\n5$/s);
});

test.each([
  ['fail', 'No cluster leader'],
  ['fail', 'rpc error making call: node is not the leader'],
  ['fail', 'rpc error getting client: failed to get conn: connection refused'],
  // The entry is already in Raft logs.
  ['info', 'leadership lost while committing log'],
  ['info', 'rpc error making call: EOF'],
  ['info', 'what nobody has ever heard of'],
])('a write completes as %s after the response 500 %s', async (type, text) => {
  const server = await startScriptedServer(httpResponse(500, text));
  expect(await invoke(server, WRITE)).toEqual({ type, error: `500 ${text}` });
  expect(server.seen).toHaveLength(1);
});

test.each([
  ['default', '/v1/kv/k'],
  ['consistent', '/v1/kv/k?consistent'],
  ['stale', '/v1/kv/k?stale'],
])('a read in mode %s requests %s', async (readMode, path) => {
  const server = await startScriptedServer(httpResponse(200, entry(7)));
  expect(await invoke(server, READ, readMode)).toEqual({ type: 'ok', value: 7 });
  expect(server.seen[0]).toContain(`GET ${path} HTTP`);
});

test('an empty 404 reads as a missing key, but a 404 with a body has an unknown outcome', async () => {
  expect(await invoke(await startScriptedServer(httpResponse(404, '')), READ)).toEqual({
    type: 'ok',
    value: null,
  });
  const stranger = await startScriptedServer(httpResponse(404, 'no such page'));
  expect(await invoke(stranger, READ)).toMatchObject({ type: 'info' });
});

test('compare-and-set sends the modify index of the value that it read', async () => {
  const server = await startScriptedServer(httpResponse(200, entry(5)), httpResponse(200, 'true'));
  expect(await invoke(server, CAS, 'stale')).toEqual({ type: 'ok', value: [5, 6] });
  expect(server.seen[0]).toContain('GET /v1/kv/k?consistent HTTP');
  expect(server.seen[1]).toContain('PUT /v1/kv/k?cas=42 HTTP');
});

test('compare-and-set that reads a different value reports a mismatch and sends no write', async () => {
  const server = await startScriptedServer(httpResponse(200, entry(1)));
  expect(await invoke(server, CAS)).toEqual({ type: 'ok', value: [5, 6], applied: false });
  expect(server.seen).toHaveLength(1);
});

test('compare-and-set has an unknown outcome only after its write was sent', async () => {
  expect(await invoke(await startScriptedServer(), CAS)).toMatchObject({ type: 'fail' });
  const overtaken = await startScriptedServer(
    httpResponse(200, entry(5)),
    httpResponse(200, 'false'),
  );
  expect(await invoke(overtaken, CAS)).toMatchObject({ type: 'fail' });
  const dropped = await startScriptedServer(httpResponse(200, entry(5)));
  expect(await invoke(dropped, CAS)).toMatchObject({ type: 'info' });
  expect(dropped.seen).toHaveLength(2);
});

test.each([
  [httpResponse(200, '{"Results":[],"Errors":null}'), 'ok'],
  [
    httpResponse(409, '{"Errors":[{"What":"failed to check index, key \\"k\\" doesn\'t exist"}]}'),
    'fail',
  ],
  [httpResponse(200, 'true'), 'info'],
  [httpResponse(409, '{"Results":null}'), 'info'],
])('compare-and-delete checks the index in a transaction: %j is %s', async (response, type) => {
  const server = await startScriptedServer(httpResponse(200, entry(5)), response);
  expect(await invoke(server, { ...CAS, value: [5, null] })).toMatchObject({ type });
  expect(server.seen[1]).toContain(
    '[{"KV":{"Verb":"check-index","Key":"k","Index":42}},{"KV":{"Verb":"delete","Key":"k"}}]',
  );
});

const ACQUIRE: Invocation = { f: 'acquire', key: 'k', value: 1_000 };
const SESSION = httpResponse(200, '{"ID":"s"}');

test('an acquire has an unknown outcome only after the lock request was sent', async () => {
  const early = await startScriptedServer((socket) => socket.destroy());
  expect(await invoke(early, ACQUIRE)).toMatchObject({ type: 'fail' });
  const late = await startScriptedServer(SESSION, (socket) => socket.destroy());
  expect(await invoke(late, ACQUIRE)).toMatchObject({ type: 'info' });
  expect(late.seen).toHaveLength(2);
  // Gong did not start this server, so Consul's default minimum TTL applies.
  expect(late.seen[0]).toContain('"TTL":"10s"');
});

test("the client registers the sessions' catalog node when it is missing", async () => {
  const server = await startScriptedServer(
    httpResponse(500, 'rpc error making call: apply failed: Missing node registration'),
    httpResponse(200, 'true'),
    SESSION,
    httpResponse(200, '{"Results":[{"KV":{"LockIndex":1}}]}'),
  );
  expect(await invoke(server, ACQUIRE)).toEqual({ type: 'ok', value: 1 });
  expect(server.seen[1]).toMatch(/^PUT \/v1\/catalog\/register .*"Node":"gong-sessions"/s);
  expect(server.seen[2]).toMatch(/^PUT \/v1\/session\/create .*"Node":"gong-sessions"/s);
});

test.each([
  ['failed to lock key "k", lock is already held', { type: 'ok', applied: false }],
  ['invalid session "s"', { type: 'fail' }],
])('an acquire that is rolled back with %s gives %o', async (What, completion) => {
  const rolledBack = httpResponse(409, JSON.stringify({ Errors: [{ What }] }));
  const server = await startScriptedServer(SESSION, rolledBack, (socket) => socket.destroy());
  expect(await invoke(server, ACQUIRE)).toMatchObject(completion);
  expect(server.seen[2]).toContain('/v1/session/destroy/s ');
});

test('a release checks its token with a consistent read and is unknown without a response', async () => {
  const held = httpResponse(200, '[{"ModifyIndex":9,"LockIndex":3,"Session":"s"}]');
  const server = await startScriptedServer(held, (socket) => socket.destroy());
  const release = { f: 'release', key: 'k', value: 3 };
  expect(await invoke(server, release, 'stale')).toMatchObject({ type: 'info' });
  expect(server.seen.map((text) => text.split(' ')[1])).toEqual([
    '/v1/kv/k?consistent',
    '/v1/kv/k?release=s',
  ]);
});

test.each([
  ['panic: runtime error: index out of range', true],
  ['[ERROR] agent: http: panic serving 127.0.0.1:4000: nil map', true],
  ['[ERROR] agent.server.raft: failed to heartbeat to: peer=127.0.0.2:8300 error=EOF', false],
])('whether the Consul log line %s counts as a crash is %s', (line, isFatal) => {
  expect(makeConsulTarget().fatalPatterns?.some((one) => one.test(line))).toBe(isFatal);
});
