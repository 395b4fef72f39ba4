import { expect, onTestFinished, test, vi } from 'vitest';
import type { Completion, Invocation } from '../../contracts/client.ts';
import { nodeId } from '../../contracts/names.ts';
import { SECOND } from '../../lib/duration.ts';
import { httpResponse, type RawServer, startRawServer } from '../testing/raw-server.ts';
import { makeEtcdTarget } from './index.ts';

const WRITE: Invocation = { f: 'write', key: 'k', value: 5 };
/** A generous timeout for requests that are expected to finish. */
const GENEROUS_TIMEOUT_NS = 60 * SECOND;
const HEADER = { member_id: '11', revision: '42', raft_term: '7' };

/** Starts a fake node with a status and body per path. Other paths drop the connection. */
async function startFakeEtcd(
  responses: Readonly<Record<string, readonly [number, unknown] | undefined>>,
): Promise<RawServer> {
  const server = await startRawServer((socket) => {
    socket.on('data', (chunk: Buffer) => {
      const path = chunk.toString().split(' ')[1] ?? '';
      const response = responses[path];
      if (response === undefined) socket.destroy();
      else socket.write(httpResponse(response[0], JSON.stringify(response[1])));
    });
  });
  onTestFinished(() => server[Symbol.asyncDispose]());
  return server;
}

async function invoke(
  url: string,
  invocation: Invocation = WRITE,
  model: string = 'cas-register',
): Promise<Completion> {
  const options = { readMode: 'linearizable', model, inSessions: false };
  await using client = makeEtcdTarget().connect(url, options);
  return await client.invoke(invocation, GENEROUS_TIMEOUT_NS);
}

test('an etcd completion records the responding node, its term and the revision', async () => {
  const members = [{ ID: '11', name: 'n1' }, { ID: '12', name: 'n2' }, { ID: '13' }];
  const { url } = await startFakeEtcd({
    '/v3/kv/put': [200, { header: HEADER }],
    '/v3/maintenance/status': [
      200,
      { header: HEADER, leader: '12', raftTerm: '7', raftIndex: '50', raftAppliedIndex: '49' },
    ],
    '/v3/cluster/member/list': [200, { members }],
  });
  const target = makeEtcdTarget();
  expect(await target.probe(url, GENEROUS_TIMEOUT_NS)).toEqual({
    id: 'n1',
    role: 'follower',
    term: 7,
    leader: 'n2',
    commitIndex: 50,
    lastApplied: 49,
  });
  const options = { readMode: 'linearizable', model: 'register', inSessions: false };
  await using client = target.connect(url, options);
  expect(await client.invoke(WRITE, GENEROUS_TIMEOUT_NS)).toEqual({
    type: 'ok',
    value: 5,
    servedBy: 'n1',
    term: 7,
    appliedIndex: 42,
  });
});

test.each([
  ['fail', 503, 'etcdserver: too many requests'],
  ['fail', 500, 'raft proposal dropped'],
  ['fail', 503, 'etcdserver: not capable'],
  // The proposal may still be committed.
  ['info', 503, 'etcdserver: request timed out'],
  ['info', 503, 'etcdserver: request timed out, possibly due to previous leader failure'],
  ['info', 503, 'etcdserver: leader changed'],
  // etcd applies this write and rejects only later ones.
  ['info', 429, 'etcdserver: mvcc: database space exceeded'],
  ['info', 500, 'what nobody has ever heard of'],
])('a write completes as %s after the response %i %s', async (type, status, message) => {
  const server = await startFakeEtcd({
    '/v3/kv/put': [status, { error: message, message, code: 14 }],
  });
  expect(await invoke(server.url)).toEqual({
    type,
    error: `${status} ${JSON.stringify(message)}`,
  });
  expect(server.seen, 'the request is not retried').toHaveLength(1);
});

test("a dropped connection leaves a write's outcome unknown, and a refused connection fails it", async () => {
  const server = await startFakeEtcd({});
  expect(await invoke(server.url)).toMatchObject({ type: 'info' });
  expect(server.seen).toHaveLength(1);
  expect(await invoke('http://127.0.0.1:9')).toMatchObject({ type: 'fail' });
});

test('an acquire fails without requesting the lock if its lease grant gets no response', async () => {
  const server = await startFakeEtcd({ '/v3/kv/txn': [200, { header: HEADER, succeeded: true }] });
  const acquire = { f: 'acquire', key: 'k', value: 1_000 };
  expect(await invoke(server.url, acquire, 'lease-lock')).toMatchObject({ type: 'fail' });
  expect(server.seen.join('')).not.toContain('/v3/kv/txn');
  const withoutExpiry = { ...acquire, value: null };
  expect(await invoke(server.url, withoutExpiry, 'lease-lock')).toMatchObject({
    type: 'ok',
    value: 42,
  });
});

// The fake response follows the source of etcd 3.6.0 and etcd#21663; 3.6.0 does not run here.
test('a status request that only root may make causes a permission error, not a timeout', async () => {
  const denied = 'etcdserver: permission denied';
  const { url } = await startFakeEtcd({
    '/v3/maintenance/status': [403, { code: 7, message: denied, details: [] }],
  });
  const probing = makeEtcdTarget().probe(url, GENEROUS_TIMEOUT_NS);
  await expect(probing).rejects.toThrow(
    expect.objectContaining({
      code: 'GONG-E229',
      fix: expect.stringContaining('role root') as unknown,
    }) as Error,
  );
});

test('a node that rejects credentials after accepting them fails operations but does not end the run', async () => {
  const responses: Record<string, readonly [number, unknown]> = {
    '/v3/maintenance/status': [200, { header: HEADER, leader: '11', raftTerm: '7' }],
    '/v3/kv/range': [200, { header: HEADER }],
  };
  const { url } = await startFakeEtcd(responses);
  const target = makeEtcdTarget();
  expect(await target.probe(url, GENEROUS_TIMEOUT_NS)).toMatchObject({ role: 'leader' });
  const message = 'etcdserver: user name is empty';
  responses['/v3/maintenance/status'] = [400, { message }];
  responses['/v3/kv/put'] = [400, { message }];
  expect(await target.probe(url, GENEROUS_TIMEOUT_NS)).toBeUndefined();
  expect(await invoke(url)).toMatchObject({ type: 'fail' });
});

test('a leadership transfer addresses the member by its numeric id', async () => {
  const { url, seen } = await startFakeEtcd({
    '/v3/cluster/member/list': [200, { members: [{ ID: '18446744073709551615', name: 'n2' }] }],
    '/v3/maintenance/transfer-leadership': [200, {}],
  });
  const transfer = async (to: string) =>
    makeEtcdTarget().admin?.transferLeadership?.(url, nodeId(to), GENEROUS_TIMEOUT_NS);
  expect(await transfer('n2')).toEqual({ type: 'done' });
  expect(seen.at(-1)).toContain('{"targetID":"18446744073709551615"}');
  expect(await transfer('n9')).toMatchObject({ type: 'refused' });
});

test.each([{}, { 'etcd.user': 'root' }])(
  'the probe suggests https when a node closes a plain connection, with the settings %j',
  async (settings) => {
    await using server = await startRawServer((socket) => socket.on('data', () => socket.end()));
    vi.stubEnv('ETCDCTL_PASSWORD', 'secret');
    onTestFinished(() => void vi.unstubAllEnvs());
    const target = makeEtcdTarget();
    target.resolveSettings(settings);
    expect(await target.probe(server.url, GENEROUS_TIMEOUT_NS)).toEqual({
      failure: expect.stringContaining('https://'),
    });
  },
);
