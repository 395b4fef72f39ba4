import { expect, test, vi } from 'vitest';
import { WRITE_BATCH } from '../../contracts/batch.ts';
import type { Invocation } from '../../contracts/client.ts';
import type { TopologyUse } from '../../contracts/topology.ts';
import { SECOND } from '../../lib/duration.ts';
import { makeRedisTarget } from './index.ts';
import { slotOf } from './slots.ts';
import { type FakeServer, startFakeServer } from './testing/fake-server.ts';
import { readRedisTopology } from './topology.ts';
import { findRedisLogin, moveToAddress } from './url.ts';

const timeoutNs = 60 * SECOND;
/** The keys `b` and `c` belong to the first shard, `a` and `d` to the second. */
const KEYS = ['a', 'b', 'c', 'd'];

/** Two shards, of which the first has a replica. */
async function serveCluster(moreLines: readonly string[] = []) {
  const [low, high, replica] = [
    await startFakeServer(),
    await startFakeServer(),
    await startFakeServer(),
  ];
  const owners = [low, high];
  const ownerOf = (key: string) => owners[slotOf(key) < 8192 ? 0 : 1];
  const lines = [
    [low, 'low', 'master - 0 0 1 connected 0-8191'],
    [high, 'high', 'master - 0 0 2 connected 8192-16383'],
    [replica, 'replica', 'slave low 0 0 1 connected'],
  ] as const;
  for (const server of [low, high, replica])
    server.handle = ([name = '', ...args]) => {
      if (name === 'INFO') return 'role:master\r\ncluster_enabled:1\r\n';
      if (name === 'CLUSTER')
        return lines
          .map(
            ([one, id, rest]) => `${id} ${one.address}@1 ${one === server ? 'myself,' : ''}${rest}`,
          )
          .concat(moreLines)
          .join('\n');
      if (name === 'READONLY' || name === 'AUTH') return 'OK';
      if (name === 'SCAN') return ['0', KEYS.filter((key) => ownerOf(key) === server)];
      if (name === 'PING') return undefined;
      const keys =
        name === 'DEL'
          ? args
          : name === 'MSET'
            ? args.filter((_, i) => i % 2 === 0)
            : args.slice(0, 1);
      const [key = ''] = keys;
      if (new Set(keys.map(slotOf)).size > 1) return { refusal: 'CROSSSLOT' };
      const isCopy = name === 'GET' && server === replica && server.commands.includes('READONLY');
      if (ownerOf(key) !== server && !(isCopy && ownerOf(key) === low))
        return { refusal: `MOVED ${slotOf(key)} ${ownerOf(key)?.address}` };
      return name === 'GET' ? null : name === 'DEL' ? keys.length : 'OK';
    };
  return { low, high, replica, owners };
}

const read = (...endpoints: string[]) =>
  readRedisTopology({ endpoints, primary: undefined, timeoutNs });

async function adopt(seed: FakeServer, use: Partial<TopologyUse> = {}) {
  const target = makeRedisTarget('redis', {}, false, [seed.url]);
  target.topology?.adopt(await read(seed.url), {
    hasFaults: false,
    allowsStaleReads: () => true,
    ...use,
  });
  seed.commands.length = 0;
  return async ({ url }: FakeServer, invocation: Invocation) => {
    await using client = target.connect(url, {
      readMode: 'any',
      model: 'register',
      inSessions: false,
    });
    return await client.invoke(invocation, timeoutNs);
  };
}

const get = (key: string): Invocation => ({ f: 'read', key, value: null });
const set = (key: string): Invocation => ({ f: 'write', key, value: 1 });

test('one seed reveals every shard, and no other server is contacted', async () => {
  const { low, high, replica } = await serveCluster([
    'gone h:1@2 slave,fail high 0 0 2 disconnected',
  ]);
  const topology = await read(replica.url);
  expect(topology).toMatchObject({
    servers: [replica, low, high].map(({ url }) => ({ url })),
    shards: [{ servers: [1, 0] }, { servers: [2] }],
    downReplicas: ['h:1'],
  });
  expect(topology.shards?.map(({ keySuffix }) => slotOf(`k${keySuffix}`) < 8192)).toEqual([
    true,
    false,
  ]);
  expect(topology.summary[1]).toContain(`n2 at ${low.address}, n3 at ${high.address}`);
  expect([low.commands, high.commands]).toEqual([[], []]);
});

test('a discovered server gets the login of the seed, which the topology does not contain', async () => {
  const { low, high } = await serveCluster();
  vi.stubEnv('CLUSTER_SEED', `redis://user:cluster-secret@${low.address}`);
  const topology = await read(`${low.url}#env:CLUSTER_SEED`);
  expect(topology.servers[1]?.url).toBe(`${high.url}#env:CLUSTER_SEED`);
  expect(findRedisLogin(topology.servers[1]?.url ?? '').password).toBe('cluster-secret');
  expect(JSON.stringify(topology)).not.toContain('cluster-secret');
  vi.unstubAllEnvs();
});

test('a discovered IP address keeps the TLS settings and the name of the seed', () => {
  const { tls } = findRedisLogin(moveToAddress('rediss://seed.example:1?insecure=true', '[::1]:2'));
  expect(tls).toMatchObject({ servername: 'seed.example', rejectUnauthorized: false });
});

test('a login without CLUSTER NODES is refused, also if it may not run INFO', async () => {
  const seed = await startFakeServer(([name]) =>
    name === 'PING' ? 'PONG' : { refusal: name === 'EXISTS' ? 'CROSSSLOT Keys' : 'NOPERM no' },
  );
  await expect(read(seed.url)).rejects.toMatchObject({ code: 'GONG-E918' });
});

test('a server outside the Cluster is refused', async () => {
  const [{ low }, other] = [await serveCluster(), await startFakeServer()];
  await expect(read(low.url, other.url)).rejects.toMatchObject({ code: 'GONG-E149' });
});

test('a request goes straight to its shard, names that node, and follows a moved slot once', async () => {
  const { low, high, replica, owners } = await serveCluster();
  const perform = await adopt(low);
  expect(await perform(low, get('a'))).toMatchObject({ servedBy: 'n2', isRedirected: true });
  expect(low.commands).toEqual([]);
  owners[1] = replica;
  for (const _ of [1, 2]) expect(await perform(low, set('a'))).toMatchObject({ servedBy: 'n3' });
  expect(high.commands).toEqual(['GET a', 'SET a 1']);
});

test("if the owner of a slot is dead, the client's own node names its successor", async () => {
  const { low, high, replica, owners } = await serveCluster();
  const perform = await adopt(low);
  await high[Symbol.asyncDispose]();
  owners[1] = replica;
  expect(await perform(low, set('a'))).toMatchObject({ type: 'ok', servedBy: 'n3' });
});

test("in a run with faults, the client's own node gets every request first", async () => {
  const { low } = await serveCluster();
  const perform = await adopt(low, { hasFaults: true });
  for (const _ of [1, 2]) expect(await perform(low, set('a'))).toMatchObject({ servedBy: 'n2' });
  expect(low.commands).toEqual(['SET a 1', 'SET a 1']);
});

test.each([true, false])(
  'a replica serves reads only if the promise allows stale ones: %s',
  async (isAllowed) => {
    const { low, replica } = await serveCluster();
    const perform = await adopt(low, { allowsStaleReads: () => isAllowed });
    expect((await perform(replica, get('b'))).servedBy).toBe(isAllowed ? undefined : 'n1');
    expect((await perform(replica, set('b'))).servedBy).toBe('n1');
    expect(replica.commands).toEqual(isAllowed ? ['READONLY', 'GET b'] : []);
  },
);

test('a batch has one MSET for each slot, and follows redirects', async () => {
  const { low, high, replica, owners } = await serveCluster();
  const perform = await adopt(low);
  const batch = { f: WRITE_BATCH, value: [...KEYS, '{b}2'].map((key) => [key, 1]) };
  expect(await perform(low, batch)).toMatchObject({ type: 'ok' });
  expect(low.commands).toEqual(['MSET b 1 {b}2 1', 'MSET c 1']);
  owners[1] = replica;
  expect(await perform(low, batch)).toMatchObject({ type: 'ok' });
  expect(replica.commands).toEqual(high.commands.slice(0, 2));
  low.handle = () => ({ refusal: 'CLUSTERDOWN' });
  expect(await perform(low, batch)).toMatchObject({ type: 'info', error: 'CLUSTERDOWN' });
});

test('remove-keys names the primaries before it contacts them, and fails if one is missing', async () => {
  const { low, high, replica } = await serveCluster();
  const onDiscovered = vi.fn<() => void>(() =>
    expect([low.commands, high.commands]).toEqual([[], []]),
  );
  const { footprint } = makeRedisTarget();
  const servers = { urls: [replica.url], timeoutNs };
  expect(await footprint?.removeKeys?.({ ...servers, onDiscovered }, '')).toBe(KEYS.length);
  expect(onDiscovered).toHaveBeenCalledOnce();
  await high[Symbol.asyncDispose]();
  await expect(footprint?.removeKeys?.(servers, '')).rejects.toThrow(high.address);
});
