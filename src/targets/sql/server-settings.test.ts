import { describe, expect, test } from 'vitest';
import type { Target } from '../../contracts/target.ts';
import { SECOND } from '../../lib/duration.ts';
import { makeCockroachTarget } from '../cockroachdb/index.ts';
import { makeMariadbTarget, makeTidbTarget } from '../mariadb/index.ts';
import { MYSQL_DRIVER_AND_DIALECT } from '../mariadb/wire.ts';
import { makePostgresTarget, makeYugabyteTarget } from '../postgres/index.ts';
import { makePatroniTarget } from '../postgres/patroni/index.ts';
import { PG_DRIVER_AND_DIALECT } from '../postgres/wire.ts';
import { stubDriver } from './testing/stub-driver.ts';

type Strings = Readonly<Record<string, string>>;

const timeoutNs = 600 * SECOND;

/** Reads the settings of fake servers on ports 1, 2, … and returns the target's guarantee. */
async function readPromise(target: Target, explicitSettings: Strings, nodes = 1) {
  const endpoints = Array.from({ length: nodes }, (_, i) => `sql://127.0.0.1:${i + 1}`);
  const readMode = target.readModes[0] ?? '';
  const resolved = target.resolveSettings(explicitSettings);
  const serverSettings = await target
    .withSettings?.(resolved, endpoints)
    .readServerSettings?.({ endpoints, explicitSettings, readMode, timeoutNs });
  const settings = Object.fromEntries(
    Object.entries(resolved).map(([name, value]) => [name, serverSettings?.[name] ?? value]),
  );
  return target.promises({ readMode, settings, nodes, serverSettings });
}

/** Fakes a PostgreSQL-compatible server that supports only the given queries. */
function stubPostgres(responses: Strings): void {
  stubDriver(PG_DRIVER_AND_DIALECT, (sql) => {
    if (sql in responses || !/^(SELECT|SHOW)/.test(sql)) return responses[sql];
    const code = sql.startsWith('SELECT') ? '42883' : '42704';
    throw Object.assign(new Error('does not exist'), { code, severity: 'ERROR' });
  });
}

describe('MariaDB', () => {
  const mariadb = makeMariadbTarget();
  const REPEATABLE_READ = { 'mariadb.isolation': 'repeatable-read' };
  const ON = { innodb_snapshot_isolation: '1' };
  const OFF = { innodb_snapshot_isolation: '0' };

  function stubServers(...servers: readonly Strings[]): void {
    const durable = { log_bin: '1', sync_binlog: '1', innodb_flush_log_at_trx_commit: '1' };
    stubDriver(MYSQL_DRIVER_AND_DIALECT, (sql, port) => {
      const variables: Strings = { ...durable, ...servers[port - 1] };
      const value = variables[sql.replace('SELECT @@', '')];
      if (value !== undefined) return value;
      throw Object.assign(new Error('Unknown system variable'), { errno: 1193 });
    });
  }

  test.each([
    [ON, {}, 'snapshot-isolation'],
    [OFF, {}, 'read-committed'],
    [{}, {}, 'read-committed'],
    [ON, { 'mariadb.snapshotIsolation': 'false' }, 'read-committed'],
    [OFF, { 'mariadb.snapshotIsolation': 'true' }, 'snapshot-isolation'],
  ])('repeatable read on a server with %j and --set %j is %s', async (server, set, isolation) => {
    stubServers(server);
    expect(await readPromise(mariadb, { ...REPEATABLE_READ, ...set })).toMatchObject({ isolation });
  });

  test('servers that differ in snapshot isolation need an explicit setting', async () => {
    stubServers(ON, OFF);
    await expect(readPromise(mariadb, {}, 2)).rejects.toMatchObject({ code: 'GONG-E571' });
    const set = { ...REPEATABLE_READ, 'mariadb.snapshotIsolation': 'true' };
    expect(await readPromise(mariadb, set, 2)).toMatchObject({ isolation: 'snapshot-isolation' });
  });

  test('snapshot isolation is rejected on a server that does not support it', async () => {
    stubServers({});
    const promise = readPromise(mariadb, { 'mariadb.snapshotIsolation': 'true' });
    await expect(promise).rejects.toMatchObject({ code: 'GONG-E572' });
  });

  test('a single endpoint of a Galera cluster is not checked for serializability', async () => {
    stubServers({ wsrep_on: '1' });
    expect(await readPromise(mariadb, {})).toMatchObject({ isolation: 'read-committed' });
  });

  test.each([
    ['1', { consistency: 'linearizable' }],
    ['0', { consistency: 'weaker', allows: ['stale-read'] }],
  ])('several MariaDB servers with wsrep_on=%s have the guarantee %j', async (value, promise) => {
    stubServers({ wsrep_on: value }, { wsrep_on: value });
    expect(await readPromise(mariadb, {}, 2)).toMatchObject(promise);
  });

  test.each([
    [{}, []],
    [{ log_bin: '0' }, ['dirty-read', 'stale-or-lost']],
    [{ sync_binlog: '0' }, ['dirty-read', 'stale-or-lost']],
    [{ innodb_flush_log_at_trx_commit: '2' }, ['lost-write', 'lost-update', 'dirty-read']],
  ])('a server with %j may show %j, but only after a crash', async (server, kinds) => {
    stubServers(server);
    const { weaknesses = [] } = await readPromise(mariadb, {});
    expect(weaknesses.flatMap(({ allows }) => allows)).toEqual(kinds);
    expect(weaknesses.filter(({ faults }) => faults === undefined)).toEqual([]);
  });

  test('a stack may have several writable servers only with Galera', async () => {
    const endpoints = ['sql://127.0.0.1:1', 'sql://127.0.0.1:2'];
    const request = { endpoints, explicitSettings: {}, readMode: 'local', timeoutNs };
    const read = async (...servers: readonly Strings[]) => {
      stubServers(...servers);
      return mariadb.withSettings?.({}, undefined, true).readServerSettings?.(request);
    };
    await expect(read({}, {})).rejects.toMatchObject({ code: 'GONG-E818' });
    await expect(read({}, { read_only: '1' })).resolves.toBeDefined();
    await expect(read({ wsrep_on: '1' }, { wsrep_on: '1' })).resolves.toBeDefined();
  });

  test('a denied login is a usage error, and another error names the server', async () => {
    const failWith = (errno: number): void =>
      stubDriver(MYSQL_DRIVER_AND_DIALECT, () => {
        throw Object.assign(new Error('no'), { errno });
      });
    failWith(1045);
    await expect(readPromise(mariadb, {})).rejects.toMatchObject({ code: 'GONG-E467' });
    failWith(1053);
    await expect(readPromise(mariadb, {})).rejects.toThrow('sql://127.0.0.1:1: 1053 no');
  });
});

test.each([
  ['on', undefined],
  ['off', 'lost-write'],
])('PostgreSQL with synchronous_commit=%s has the weakness %s', async (value, kind) => {
  stubPostgres({
    'SHOW fsync': 'on',
    'SHOW synchronous_commit': value,
    'SHOW wal_writer_delay': '2s',
  });
  const { weaknesses } = await readPromise(makePostgresTarget(), {});
  expect(weaknesses?.[0]?.allows[0]).toBe(kind);
  expect(weaknesses?.[0]?.windowNs).toBe(kind && 9e9);
});

test.each([
  ['{"synchronous_mode":true,"synchronous_mode_strict":true}', '', 'async', false],
  ['{"synchronous_mode":true}', 'n2', 'sync', true],
  [undefined, '', 'sync', true],
  [undefined, 'n2', 'sync', false],
])(
  'Patroni with the configuration %s, the standbys "%s" and the setting %s may lose writes: %s',
  async (file, standbys, replication, mayLose) => {
    stubDriver(PG_DRIVER_AND_DIALECT, (sql) => {
      if (sql.includes('has_function_privilege')) return String(file !== undefined);
      if (sql.includes('patroni.dynamic.json')) return file;
      return sql.includes('synchronous_standby_names') ? standbys : 'on';
    });
    const promise = await readPromise(makePatroniTarget(), { 'patroni.replication': replication });
    expect(promise.weaknesses?.some(({ allows }) => allows.includes('lost-write'))).toBe(mayLose);
  },
);

describe.each([
  [makeCockroachTarget(), 'repeatable-read', 'SHOW transaction_isolation', 'serializable'],
  [makeCockroachTarget(), 'read-committed', 'SHOW transaction_isolation', 'serializable'],
  [
    makeYugabyteTarget(),
    'read-committed',
    'SELECT yb_get_effective_transaction_isolation_level()',
    'repeatable read',
  ],
  [
    makeYugabyteTarget(),
    'read-committed',
    'SHOW yb_effective_transaction_isolation_level',
    'repeatable read',
  ],
])('verification of the effective isolation level, case %#', (target, level, sql, replacement) => {
  const settings = { [`${target.name}.isolation`]: level };
  const requested = level.replace('-', ' ');

  test('a run is rejected when the server substitutes another isolation level', async () => {
    stubPostgres({ 'SHOW transaction_isolation': requested, [sql]: replacement });
    const fix: unknown = expect.stringContaining(`--isolation ${replacement.replace(' ', '-')}`);
    await expect(readPromise(target, settings)).rejects.toMatchObject({ code: 'GONG-E570', fix });
  });

  test('a run is accepted when the server uses the requested isolation level', async () => {
    stubPostgres({ [sql]: requested });
    expect(await readPromise(target, settings)).toMatchObject({ consistency: 'linearizable' });
  });
});

test.each([
  [makeCockroachTarget(), 'CockroachDB CCL v24.3.1 (x86_64-pc-linux-gnu)', '24.3.1'],
  [makeCockroachTarget(), 'CockroachDB OSS 19.2.7 (x86_64-conda_cos6-linux-gnu)', '19.2.7'],
  [makeYugabyteTarget(), '11.2-YB-2.20.0.0-b0', '11.2-YB-2.20.0.0-b0'],
  [makeTidbTarget(), '8.0.11-TiDB-v8.5.0', '8.5.0'],
  [makeMariadbTarget(), '11.8.2-MariaDB-ubu2404-log', '11.8.2'],
  [makePatroniTarget(), '15.18 (Debian)', 'of unknown version with PostgreSQL 15.18'],
])('the version of $name is read from the server', async (target, response, version) => {
  for (const wire of [PG_DRIVER_AND_DIALECT, MYSQL_DRIVER_AND_DIALECT])
    stubDriver(wire, (sql) => (sql.includes('current_setting') ? undefined : response));
  expect(await target.serverVersion?.('sql://127.0.0.1:1', timeoutNs)).toBe(version);
});
