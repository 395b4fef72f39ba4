import { describe, expect, test, vi } from 'vitest';
import { claimPorts } from '../clusters/local/ports.ts';
import type { Invocation } from '../contracts/client.ts';
import type { LaunchSpec } from '../contracts/target.ts';
import { isTestDependencyAvailable } from '../dev/testing/present.ts';
import { defined } from '../lib/assert.ts';
import { SECOND } from '../lib/duration.ts';
import { requireProgram } from './install/find.ts';
import { MYSQL_DRIVER_AND_DIALECT } from './mariadb/wire.ts';
import { Connection as NatsConnection } from './nats/connection.ts';
import { PG_DRIVER_AND_DIALECT } from './postgres/wire.ts';
import { execute, type Server, startServer } from './testing/one-server.ts';

// The timeouts allow for a busy machine.
vi.setConfig({ testTimeout: 300_000 });
const timeoutNs = 60 * SECOND;

const RUN = 'gong-mya00000c0ffee-';
/** Another run, and keys of the user that sort directly before and after those of `RUN`. */
const NEIGHBORS = ['gong-mya00000c0ffef-', 'gong-mya00000c0ffee', 'gong-mya00000c0ffee.', 'app/'];

/** For each model: a change, and a read whose result shows whether the change is still there. */
const OBJECTS: Readonly<Record<string, readonly [Invocation, Invocation]>> = {
  register: [
    { f: 'write', key: 'a b/%', value: 7 },
    { f: 'read', key: 'a b/%', value: null },
  ],
  set: [
    { f: 'add', key: 's', value: 7 },
    { f: 'read', key: 's', value: null },
  ],
  queue: [
    { f: 'enqueue', key: 'q', value: 7 },
    { f: 'dequeue', key: 'q', value: null },
  ],
  'lease-lock': [
    { f: 'acquire', key: 'l', value: null },
    { f: 'acquire', key: 'l', value: null },
  ],
};

async function expectExactRemoval({ url, target, footprint, invoke }: Server): Promise<void> {
  const settings = target.resolveSettings({});
  const { models = [] } = target.promises({ readMode: target.readModes[0] ?? '', settings });
  const objects = Object.entries(OBJECTS).filter(([model]) => models.includes(model));
  for (const prefix of [RUN, ...NEIGHBORS]) {
    for (const [model, [change]] of objects)
      expect(await invoke(prefix, model, change)).toMatchObject({ type: 'ok' });
  }
  // The first endpoint is down.
  const remove = (down: readonly string[]) =>
    footprint.removeKeys?.({ urls: [...down, url], timeoutNs }, RUN);
  expect(await remove(target.name === 'redlock' ? [] : ['http://127.0.0.1:1'])).toBe(
    objects.length,
  );
  expect(await remove([])).toBe(0);
  for (const [model, [, read]] of objects) {
    const kept: string[] = [];
    for (const prefix of [RUN, ...NEIGHBORS]) {
      const result = await invoke(prefix, model, read);
      if (result.type !== 'ok') throw new Error(result.error);
      const isThere =
        model === 'lease-lock'
          ? result.applied === false
          : JSON.stringify(result.value).includes('7');
      if (isThere) kept.push(prefix);
    }
    expect(kept, model).toEqual(NEIGHBORS);
  }
}

for (const [name, need] of [
  ['raft', undefined],
  ['etcd', 'etcd'],
  ['zookeeper', 'zookeeper'],
  ['redis', 'redis'],
  ['valkey', 'valkey'],
  ['redlock', 'redis'],
] as const) {
  test.runIf(need === undefined || (await isTestDependencyAvailable(need)))(
    `${name} removes exactly the keys of one run, and a durable server has no volatile data`,
    async () => {
      await using server = await startServer(name);
      await expectExactRemoval(server);
      expect(await server.findVolatileData()).toBeUndefined();
    },
  );
}

test('raft removes more keys than one response lists', async () => {
  await using server = await startServer('raft');
  const writes = Array.from({ length: 300 }, (_, i) => ({ f: 'write', key: `k${i}`, value: i }));
  for (const batch of Map.groupBy(writes, (_, i) => i % 6).values())
    await Promise.all(batch.map((write) => server.invoke(RUN, 'register', write)));
  expect(await server.footprint.removeKeys?.({ urls: [server.url], timeoutNs }, RUN)).toBe(300);
});

describe.runIf(await isTestDependencyAvailable('consul'))('Consul', () => {
  test('an agent in development mode has volatile data as soon as the user has a key', async () => {
    await using gossip = await claimPorts(1);
    await using server = await startServer('consul', (_, { host, clientPort, peerPort }) => {
      const { file, env } = requireProgram('consul');
      const ports = `-http-port=${clientPort} -server-port=${peerPort} -serf-lan-port=${gossip.ports[0]}`;
      const flags = `-bind=${host} -client=${host} ${ports} -serf-wan-port=-1 -dns-port=-1 -grpc-port=-1`;
      const args = ['agent', '-dev', ...flags.split(' '), '-hcl=disable_update_check = true'];
      return { command: file, env, args };
    });
    const [write] = defined(OBJECTS['register'], 'no register');
    await server.invoke(RUN, 'register', write);
    expect(await server.findVolatileData()).toBeUndefined();
    await server.invoke('gong-settings-', 'register', write);
    expect(await server.findVolatileData()).toMatch(/development mode, and has keys/);
    await server.footprint.removeKeys?.({ urls: [server.url], timeoutNs }, RUN);
    await expectExactRemoval(server);
  });
});

describe.runIf(await isTestDependencyAvailable('nats'))('NATS', () => {
  test('removes exactly the keys of one run, finds memory streams, and reads a limit', async () => {
    await using server = await startServer('nats');
    await expectExactRemoval(server);
    await using connection = new NatsConnection(server.url);
    const send = async (subject: string, body: object): Promise<object> => {
      const request = { subject, body: JSON.stringify(body), isChange: true };
      return (await connection.send(request, performance.now() + 60_000)).json();
    };
    expect(await server.findVolatileData()).toBeUndefined();
    await send('$JS.API.STREAM.CREATE.jobs', {
      name: 'jobs',
      subjects: ['job'],
      storage: 'memory',
    });
    expect(await server.findVolatileData()).toMatch(/the stream jobs, .* exist only in memory/);

    const servers = { urls: [server.url], timeoutNs };
    expect(await server.footprint.readQuotas(servers)).toEqual([]);
    const { config }: { config?: object } = await send('$JS.API.STREAM.INFO.KV_gong', {});
    await send('$JS.API.STREAM.UPDATE.KV_gong', { ...config, max_bytes: 4096 });
    expect(await server.footprint.readQuotas(servers)).toMatchObject([{ limitBytes: 4096 }]);
    const large = await server.invoke(RUN, 'register', { f: 'write', value: 'x'.repeat(5000) });
    expect(large).toMatchObject({
      error: expect.stringMatching(server.footprint.fullStorePattern),
    });
  });
});

for (const [name, wire, table, engine, finding, hidden] of [
  [
    'postgres',
    PG_DRIVER_AND_DIALECT,
    `"it's"`,
    'UNLOGGED TABLE % (a INT)',
    /unlogged table "it's"/,
    [],
  ],
  [
    'mariadb',
    MYSQL_DRIVER_AND_DIALECT,
    "`it's`",
    'TABLE % (a INT) ENGINE=MEMORY',
    /MEMORY table gong\.it's$/,
    [expect.stringContaining('hides the tables')],
  ],
] as const) {
  test.runIf(await isTestDependencyAvailable(name))(
    `${name} removes exactly the keys of one run, and finds rows that a crash would lose`,
    async () => {
      await using server = await startServer(name);
      await expectExactRemoval(server);
      await execute(server.url, wire, `CREATE ${engine.replace('%', table)}`);
      expect(await server.findVolatileData()).toBeUndefined();
      expect(server.uninspected).toEqual(expect.arrayContaining([...hidden]));
      await execute(server.url, wire, `INSERT INTO ${table} VALUES (1)`);
      expect(await server.findVolatileData()).toMatch(finding);
    },
  );
}

test.runIf(await isTestDependencyAvailable('postgres'))(
  'postgres finds an unlogged sequence, unless it belongs to an unlogged table',
  async () => {
    await using server = await startServer('postgres');
    await execute(server.url, PG_DRIVER_AND_DIALECT, 'CREATE UNLOGGED TABLE t (id SERIAL)');
    expect(await server.findVolatileData()).toBeUndefined();
    await execute(server.url, PG_DRIVER_AND_DIALECT, 'CREATE UNLOGGED SEQUENCE ids');
    expect(await server.findVolatileData()).toMatch(/the unlogged sequence ids/);
  },
);

test.runIf(await isTestDependencyAvailable('cockroachdb'))(
  'cockroachdb removes exactly the keys of one run, and finds a table of the user in memory',
  async () => {
    const inMemory = (spec: LaunchSpec): LaunchSpec => ({
      ...spec,
      args: spec.args.map((arg) => arg.replace(/--store=[^"]*/, '--store=type=mem,size=1GiB')),
    });
    await using server = await startServer('cockroachdb', inMemory, { 'cockroachdb.user': 'root' });
    await expectExactRemoval(server);
    expect(await server.findVolatileData()).toBeUndefined();
    await execute(server.url, PG_DRIVER_AND_DIALECT, 'CREATE TABLE defaultdb.t (a INT)', 'root');
    expect(await server.findVolatileData()).toMatch(/the table defaultdb\.t, .* is in memory/);
  },
);
