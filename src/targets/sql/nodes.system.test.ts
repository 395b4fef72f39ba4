import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import type { Json } from '../../../checker/index.ts';
import { launchLocalCluster } from '../../clusters/local/launch.ts';
import type { LocalCluster } from '../../clusters/local/local-cluster.ts';
import { identifyProcess, isAlive, isSuspendedBySignal } from '../../clusters/local/proc.ts';
import type { Invocation } from '../../contracts/client.ts';
import { type NodeId, nodeId } from '../../contracts/names.ts';
import type { QueryMode, SqlSession, SqlStatement } from '../../contracts/sql-session.ts';
import type { LaunchableTarget, Target } from '../../contracts/target.ts';
import { defined } from '../../lib/assert.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { isTestDependencyAvailable } from '../../dev/testing/present.ts';
import { makeCockroachTarget } from '../cockroachdb/index.ts';
import { makeMariadbTarget } from '../mariadb/index.ts';
import { prepareMariadbSession } from '../mariadb/session.ts';
import { MYSQL_DRIVER_AND_DIALECT } from '../mariadb/wire.ts';
import { makePostgresTarget, makeYugabyteTarget } from '../postgres/index.ts';
import { PG_DRIVER_AND_DIALECT } from '../postgres/wire.ts';
import { startRawServer } from '../testing/raw-server.ts';
import { Connection } from './connection.ts';
import { Table } from './table.ts';
import { KV_TABLE_NAME, type SqlDriverAndDialect } from './wire.ts';

// The timeouts allow for a busy machine.
vi.setConfig({ testTimeout: 240_000, hookTimeout: 240_000 });
const WAIT = { timeout: 180_000, interval: 100 };
const GENEROUS_TIMEOUT_NS = 60 * SECOND;
const [n1, n2] = ['n1', 'n2'].map(nodeId) as [NodeId, NodeId];

/** Sets up a cluster that the tests of one `describe` block share. */
function useCluster(target: Target, wire: SqlDriverAndDialect, nodes: number) {
  let directory = '';
  let cluster: LocalCluster;
  const untilServing = (node: NodeId) =>
    vi.waitFor(
      async () =>
        expect(await target.probe(cluster.url(node), GENEROUS_TIMEOUT_NS)).not.toHaveProperty(
          'failure',
        ),
      WAIT,
    );
  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'gong-sql-'));
    const folders = { dataDir: directory, logDir: join(directory, 'logs') };
    cluster = await launchLocalCluster({
      ...folders,
      target: target as LaunchableTarget,
      nodes,
      settings: {},
      clusterId: 'test',
    });
    for (const node of cluster.nodes) await untilServing(node);
  });
  afterAll(async () => {
    await cluster[Symbol.asyncDispose]();
    rmSync(directory, { recursive: true, force: true });
  });
  const clientOf = (url: string, model: string) =>
    target.connect(url, { readMode: target.readModes[0] ?? '', model, inSessions: false });
  const login = { user: 'gong', database: 'gong', password: '' };
  return {
    target,
    untilServing,
    clientOf,
    cluster: () => cluster,
    directory: () => directory,
    session: (node: NodeId) =>
      new Connection({ url: cluster.url(node), portDefault: 0, wire, login }),
    async invoke(
      node: NodeId,
      invocation: Invocation,
      model = 'cas-register',
      deadlineNs = GENEROUS_TIMEOUT_NS,
    ) {
      await using client = clientOf(cluster.url(node), model);
      return await client.invoke(invocation, deadlineNs);
    },
  };
}

type ClusterFixture = ReturnType<typeof useCluster>;

const read = (key: string): Invocation => ({ f: 'read', key, value: null });
const write = (key: string, value: Json): Invocation => ({ f: 'write', key, value });
const txn = (...value: readonly Json[]): Invocation => ({ f: 'txn', value });

/** Reads the settings of n1, as a run with `--endpoints` does. */
function readSettings(fixture: ClusterFixture, target: Target, explicitSettings = {}) {
  const endpoints = [fixture.cluster().url(n1)];
  const request = { endpoints, explicitSettings, readMode: '', timeoutNs: GENEROUS_TIMEOUT_NS };
  return target.withSettings?.(explicitSettings, endpoints).readServerSettings?.(request);
}

function testUserSessions(fixture: ClusterFixture, isPostgres: boolean): void {
  const open = (settings = {}) =>
    defined(fixture.target.sql, 'no SQL').openSession(fixture.cluster().url(n1), settings);
  /** Returns the rows of each statement, and whether a transaction was open after the last one. */
  async function send(session: SqlSession, ...statements: readonly (string | SqlStatement)[]) {
    const rows: unknown[] = [];
    let isOpen: boolean | undefined;
    const failure = await session.run(GENEROUS_TIMEOUT_NS, async (sender) => {
      for (const one of statements) {
        const statement = typeof one === 'string' ? { text: one, mode: 'simple' as const } : one;
        const results = await sender.send({ wantsResults: true, ...statement });
        rows.push(...results.flatMap((result) => result.rows));
      }
      isOpen = sender.isInTransaction;
    });
    return { rows, isOpen, failure };
  }

  test("a user's session has the server's isolation level, unless the user chose one", async () => {
    const sql = isPostgres ? 'SHOW transaction_isolation' : 'SELECT @@tx_isolation';
    await using plain = open();
    await using chosen = open({
      [`${fixture.target.name}.isolation`]: isPostgres ? 'repeatable-read' : 'read-committed',
    });
    expect([...(await send(plain, sql)).rows, ...(await send(chosen, sql)).rows].flat()).toEqual(
      isPostgres ? ['read committed', 'repeatable read'] : ['REPEATABLE-READ', 'READ-COMMITTED'],
    );
  });

  test("a user's failed transaction is rolled back, and its session continues", async () => {
    await using session = open();
    await send(session, 'CREATE TEMPORARY TABLE once (n int PRIMARY KEY)');
    const insert = 'INSERT INTO once VALUES (1)';
    expect((await send(session, 'BEGIN', insert, insert)).failure).toMatchObject({
      code: isPostgres ? '23505' : '1062',
    });
    expect(await send(session, 'SELECT n FROM once')).toEqual({ rows: [], isOpen: false });
    expect(await send(session, `BEGIN; ${insert}; SELECT n, NULL, 'ä' FROM once`)).toEqual({
      rows: [['1', null, 'ä']],
      isOpen: true,
    });
  });

  test("a user's session logs in again after a timeout", async () => {
    await using session = open();
    await send(session, 'SELECT 1');
    const text = isPostgres ? 'SELECT pg_sleep(20)' : 'SELECT SLEEP(20)';
    const late = await session.run(MILLISECOND, async (sender) => {
      await sender.send({ text, mode: 'simple' });
    });
    expect(late).toEqual({ code: undefined, error: 'timeout' });
    expect((await send(session, 'SELECT 2')).rows).toEqual([['2']]);
  });

  test("a user's statement does not outlast its session on the server", async () => {
    await using observer = open();
    const [slow, list] = isPostgres
      ? ['SELECT pg_sleep(600)', "SELECT 1 FROM pg_stat_activity WHERE state = 'active' AND query"]
      : [
          'SELECT BENCHMARK(1e12, MD5(1))',
          'SELECT 1 FROM information_schema.PROCESSLIST WHERE INFO',
        ];
    const countRunning = async () => (await send(observer, `${list} = '${slow}'`)).rows.length;
    const session = open();
    const running = send(session, slow);
    await expect.poll(countRunning, { timeout: 60_000 }).toBe(1);
    await session[Symbol.asyncDispose]();
    expect((await running).failure).toBeDefined();
    await expect.poll(countRunning, { timeout: 60_000 }).toBe(0);
  });

  test('a value of a megabyte arrives intact', async () => {
    await using session = open();
    const value = 'ö-'.repeat(350_000);
    expect((await send(session, `SELECT '${value}' AS v`)).rows.join() === value).toBe(true);
  });

  if (!isPostgres) return;

  test('only the mode prepared keeps a statement, also if its first run fails', async () => {
    await using session = open();
    const divide = (mode: QueryMode, by: string | null) =>
      send(session, { text: 'SELECT 6 / $1::int', mode, parameters: [by] });
    const count = async () => send(session, 'SELECT count(*) FROM pg_prepared_statements');
    expect((await divide('extended', '2')).rows).toEqual([['3']]);
    expect((await count()).rows).toEqual([['0']]);
    const wrong = await send(session, { text: 'SELEKT', mode: 'prepared' });
    expect(wrong.failure?.code).toBe('42601');
    expect((await divide('prepared', '0')).failure?.error).toBe('22012 division by zero');
    expect((await divide('prepared', '3')).rows).toEqual([['2']]);
    expect((await divide('prepared', null)).rows).toEqual([[null]]);
    expect((await count()).rows).toEqual([['1']]);
  });

  test.each(['simple', 'extended'] as const)('COPY FROM STDIN fails in mode %s', async (mode) => {
    await using session = open();
    await send(session, 'CREATE TEMPORARY TABLE copied (n int)');
    expect((await send(session, { text: 'COPY copied FROM STDIN', mode })).failure?.code).toBe(
      '57014',
    );
    expect((await send(session, 'SELECT count(*) FROM copied')).rows).toEqual([['0']]);
  });
}

function testOperations(fixture: ClusterFixture): void {
  test('the server reports its version', async () => {
    expect(
      await fixture.target.serverVersion?.(fixture.cluster().url(n1), GENEROUS_TIMEOUT_NS),
    ).toMatch(/^\d+\.[\d.]+$/);
  });

  test('compare-and-set works with keys and values that contain SQL metacharacters', async () => {
    const [key, odd] = ["k'; -- \\ ? $1", "'ä\\?"];
    const steps = [
      [null, 1, true],
      [null, 2, false],
      [2, 3, false],
      [1, 1, true],
      [1, null, true],
      [null, odd, true],
    ] as const;
    for (const [from, to, applied] of steps) {
      const value = [from, to];
      const completion = await fixture.invoke(n1, { f: 'cas', key, value });
      expect({ applied: true, ...completion }).toEqual({ type: 'ok', value, applied });
    }
    expect(await fixture.invoke(n1, read(key))).toEqual({ type: 'ok', value: odd });
    expect(await fixture.invoke(n1, read(key.toUpperCase()))).toEqual({ type: 'ok', value: null });
  });

  test.each([
    ['list-append', '[["r",1,[]],["append",1,5],["append",1,6],["r",1,[5,6]]]'],
    ['rw-transactions', '[["r","x",null],["w","x",5],["w","x",6],["r","x",6]]'],
    [
      'txn-kv',
      '[["if","a",null],["write","a",1],["read","a",1],["delete","a",null],["read","a",null]]',
    ],
  ])('a %s transaction reads its own writes', async (model, text) => {
    const value = JSON.parse(text) as [string, Json, Json][];
    const microOps = value.map(([keyword, key, given]) => [
      keyword,
      key,
      keyword.startsWith('r') ? null : given,
    ]);
    expect(await fixture.invoke(n1, txn(...microOps), model)).toEqual({ type: 'ok', value });
  });

  test('a transaction whose comparison fails writes nothing', async () => {
    expect(
      await fixture.invoke(n1, txn(['if', 'b', 1], ['write', 'b', 2]), 'txn-kv'),
    ).toMatchObject({
      applied: false,
    });
    expect(await fixture.invoke(n1, read('b'))).toMatchObject({ value: null });
  });

  test.each(['root', 'postgres'])(
    'a login as user %s is rejected with a usage error',
    async (user) => {
      const url = fixture.cluster().url(n1);
      const target = fixture.target.withSettings?.({ [`${fixture.target.name}.user`]: user }, [
        url,
      ]);
      await expect(target?.probe(url, GENEROUS_TIMEOUT_NS)).rejects.toMatchObject({
        code: 'GONG-E467',
      });
    },
  );
}

function testDrops(fixture: ClusterFixture): void {
  test.each([
    ['before', 'INSERT', 'fail', 0, []],
    ['before', 'COMMIT', 'info', 0, [1]],
    ['during', 'COMMIT', 'info', 3, [1]],
    ['after', 'COMMIT', 'ok', Infinity, [1]],
  ])(
    'a connection that drops %s the response to %s completes as %s',
    async (when, keyword, type, bytes, list) => {
      await using proxy = await startRawServer((socket) => {
        const server = connect(Number(new URL(fixture.cluster().url(n1)).port), '127.0.0.1');
        let isDue = false;
        socket.on('data', (chunk: Buffer) => (isDue ||= chunk.includes(keyword))).pipe(server);
        socket.on('close', () => server.destroy());
        server.on('error', () => socket.destroy());
        server.on('data', (chunk: Buffer) =>
          isDue ? socket.end(chunk.subarray(0, bytes)) : socket.write(chunk),
        );
      });
      const key = `${when} ${type}`;
      await using client = fixture.clientOf(proxy.url, 'list-append');
      expect(await client.invoke(txn(['append', key, 1]), GENEROUS_TIMEOUT_NS)).toMatchObject({
        type,
      });
      await proxy.idle();
      expect(proxy.accepted()).toBe(1);
      expect(await fixture.invoke(n1, txn(['r', key, null]), 'list-append')).toMatchObject({
        value: [['r', key, list]],
      });
      await client.invoke(txn(), GENEROUS_TIMEOUT_NS);
      expect(proxy.accepted(), 'the next operation reconnects').toBe(2);
    },
  );
}

function testVanishedTable(fixture: ClusterFixture): void {
  test('the target notices that its table has vanished during a run', async () => {
    await using attached = fixture.target.attach?.({} as never);
    const findVanished = attached?.watchData?.();
    await fixture.untilServing(n1);
    expect(findVanished?.()).toBeUndefined();
    using session = fixture.session(n1);
    await session.runInSession(GENEROUS_TIMEOUT_NS, (query) =>
      query(`DROP TABLE ${KV_TABLE_NAME}`),
    );
    await fixture.untilServing(n1);
    expect(findVanished?.()).toBe(`the table ${KV_TABLE_NAME}`);
  });
}

function testKill(fixture: ClusterFixture): void {
  test('a killed server retains acknowledged writes and exits gracefully on SIGTERM', async () => {
    const { processes } = fixture.cluster();
    expect(await fixture.invoke(n1, write('kept', 3))).toMatchObject({ type: 'ok' });
    await processes.kill(n1);
    expect(await fixture.invoke(n1, write('kept', 4))).toMatchObject({ type: 'fail' });
    await processes.start(n1);
    await fixture.untilServing(n1);
    await using client = fixture.clientOf(fixture.cluster().url(n1), 'register');
    expect(await client.invoke(read('kept'), GENEROUS_TIMEOUT_NS)).toEqual({
      type: 'ok',
      value: 3,
    });
    expect(await processes.stop?.(n1, GENEROUS_TIMEOUT_NS)).toBe(true);
  });
}

describe.runIf(await isTestDependencyAvailable('postgres'))('PostgreSQL with a standby', () => {
  const fixture = useCluster(makePostgresTarget(), PG_DRIVER_AND_DIALECT, 2);
  testOperations(fixture);
  testUserSessions(fixture, true);
  testDrops(fixture);

  test('the durability settings are read from the server', async () => {
    expect(await readSettings(fixture, fixture.target)).toEqual({
      'postgres.fsync': 'on',
      'postgres.synchronous_commit': 'on',
    });
  });

  test.each([makeCockroachTarget(), makeYugabyteTarget()])(
    'the $name target accepts a server that runs the requested isolation level',
    async (target) => {
      const settings = { [`${target.name}.isolation`]: 'repeatable-read' };
      expect(await readSettings(fixture, target, settings)).toEqual({});
    },
  );

  test('a commit that succeeds and gets "expired" from YugabyteDB has an unknown outcome', async () => {
    const fields = 'SERROR\0C40001\0MTransaction 1 expired or aborted by a conflict\0\0';
    const error = `E\0\0\0${String.fromCodePoint(4 + fields.length)}${fields}`;
    await using proxy = await startRawServer((socket) => {
      const server = connect(Number(new URL(fixture.cluster().url(n1)).port), '127.0.0.1');
      socket.on('close', () => server.destroy()).pipe(server);
      server.on('error', () => socket.destroy());
      server.on('data', (chunk: Buffer) =>
        socket.write(chunk.toString('latin1').replace('C\0\0\0\x0BCOMMIT\0', error), 'latin1'),
      );
    });
    const options = { readMode: 'default', model: 'list-append', inSessions: false };
    await using client = makeYugabyteTarget().connect(proxy.url, options);
    expect(await client.invoke(txn(['append', 'expired', 1]), GENEROUS_TIMEOUT_NS)).toEqual({
      type: 'info',
      error: '40001 Transaction 1 expired or aborted by a conflict',
    });
    expect(await fixture.invoke(n1, txn(['r', 'expired', null]), 'list-append')).toMatchObject({
      value: [['r', 'expired', [1]]],
    });
  });

  test('a standby rejects writes, serves stale data during a partition, and catches up', async () => {
    expect(await fixture.invoke(n2, write('cut', 2))).toMatchObject({ type: 'fail' });
    {
      await using _cut = await fixture.cluster().links.cut([{ from: n2, to: n1 }]);
      expect(await fixture.invoke(n1, write('cut', 1))).toMatchObject({ type: 'ok' });
      expect(await fixture.invoke(n2, read('cut'))).toEqual({ type: 'ok', value: null });
    }
    await vi.waitFor(
      async () => expect(await fixture.invoke(n2, read('cut'))).toMatchObject({ value: 1 }),
      WAIT,
    );
  });

  test('pause and kill reach PostgreSQL backends, and no shared memory is leaked', async () => {
    using session = fixture.session(n2);
    const { value } = await session.runInSession(GENEROUS_TIMEOUT_NS, (query) =>
      query('SELECT pg_backend_pid()::text'),
    );
    const backend = identifyProcess(Number(value));
    const lock = readFileSync(join(fixture.directory(), 'n2/postgres/data/postmaster.pid'), 'utf8');
    const id = lock.split('\n')[6]?.split(' ').at(-1);
    const segments = (): string => readFileSync('/proc/sysvipc/shm', 'utf8');
    // A segment that is marked as removed has the key 0.
    const marked = new RegExp(`^ *0 +${id} `, 'm');
    await vi.waitFor(() => expect(segments()).toMatch(marked), WAIT);
    await fixture.cluster().processes.pause(n2);
    await vi.waitFor(async () => expect(await isSuspendedBySignal(backend.pid)).toBe(true), WAIT);
    await fixture.cluster().processes.kill(n2);
    expect(isAlive(backend)).toBe(false);
    await vi.waitFor(() => expect(segments()).not.toMatch(marked), WAIT);
  });

  test('the parent of the data directory keeps its private permissions', () => {
    expect(statSync(fixture.directory()).mode & 0o777).toBe(0o700);
  });

  testVanishedTable(fixture);
  testKill(fixture);
});

for (const [name, target] of [
  ['postgres', makePostgresTarget()],
  ['cockroachdb', makeCockroachTarget()],
] as const) {
  describe.runIf(await isTestDependencyAvailable(name))(`a running server of ${name}`, () => {
    const fixture = useCluster(target, PG_DRIVER_AND_DIALECT, 1);

    test('single statements keep any text, and continue after a refused insert', async () => {
      const url = fixture.cluster().url(n1);
      const options = { readMode: 'default', model: 'cas-register', inSessions: false };
      await using client = target.withSettings?.({}, [url]).connect(url, options);
      const key = String.raw`k'; --\' ? $1 $& é"`;
      const invoke = (f: string, value: Json) =>
        client?.invoke({ f, key, value }, GENEROUS_TIMEOUT_NS);
      expect(await invoke('write', 1)).toEqual({ type: 'ok', value: 1 });
      expect(await invoke('cas', [null, 2])).toMatchObject({ type: 'ok', applied: false });
      expect(await invoke('cas', [1, key])).toEqual({ type: 'ok', value: [1, key] });
      expect(await invoke('read', null)).toEqual({ type: 'ok', value: key });
      expect(await fixture.invoke(n1, { f: 'read', key, value: null })).toEqual({
        type: 'ok',
        value: key,
      });
    });
  });
}

describe.runIf(await isTestDependencyAvailable('mariadb'))('a single MariaDB server', () => {
  const fixture = useCluster(makeMariadbTarget(), MYSQL_DRIVER_AND_DIALECT, 1);
  testOperations(fixture);
  testUserSessions(fixture, false);
  testDrops(fixture);

  test('a commit is durable before it is visible, because the binary log is synced', async () => {
    expect(await readSettings(fixture, fixture.target)).toEqual({
      'mariadb.snapshotIsolation': 'false',
      'mariadb.galera': 'false',
      'mariadb.readOnly': 'false',
      'mariadb.syncedBinlog': 'true',
      'mariadb.innodb_flush_log_at_trx_commit': '1',
    });
  });

  testVanishedTable(fixture);
  testKill(fixture);
});

describe.runIf(await isTestDependencyAvailable('mariadb'))('a Galera cluster of two nodes', () => {
  const fixture = useCluster(makeMariadbTarget(), MYSQL_DRIVER_AND_DIALECT, 2);
  let keys = 0;

  test.each([
    ['OFF', 'committed'],
    ['ON', '1020'],
  ])(
    "with innodb_snapshot_isolation=%s, overwriting another node's update ends as %s",
    async (setting, end) => {
      // An overloaded cluster may briefly lose quorum, so retry the steps.
      await vi.waitFor(async () => {
        const key = `lost-${keys++}`;
        expect(await fixture.invoke(n1, write(key, 10))).toMatchObject({ type: 'ok' });
        using session = fixture.session(n1);
        const ended = session.runInSession(GENEROUS_TIMEOUT_NS, async (query) => {
          const table = new Table(MYSQL_DRIVER_AND_DIALECT, query);
          await query(`SET innodb_snapshot_isolation = ${setting}`);
          await query('BEGIN');
          expect(await table.read(key)).toBe(10);
          expect(await fixture.invoke(n2, write(key, 20))).toMatchObject({ type: 'ok' });
          expect(await fixture.invoke(n1, read(key))).toMatchObject({ value: 20 });
          expect(await table.read(key)).toBe(10);
          await query('UPDATE gong_kv SET v = 11 WHERE k = ?', [key]);
          await query('COMMIT');
          return 'committed';
        });
        expect(
          await ended.catch(
            (error: unknown) => MYSQL_DRIVER_AND_DIALECT.classifyError(error)?.code ?? error,
          ),
        ).toBe(end);
      }, WAIT);
    },
  );

  test('a deadlock error proves a rollback only until the node loses its group', async () => {
    const deadlock = Object.assign(new Error('Deadlock found'), { errno: 1213 });
    const config = { isolation: 'serializable', user: '', database: '', tls: '' } as const;
    using session = fixture.session(n1);
    const check = await vi.waitFor(
      () =>
        session.runInSession(GENEROUS_TIMEOUT_NS, async (query) => {
          const { isRolledBack: made } = await prepareMariadbSession(query, config, {
            readMode: 'local',
            endpoints: 0,
          });
          expect(await made?.(deadlock, query)).toBe(true);
          return made;
        }),
      WAIT,
    );
    const isProven = () =>
      session.runInSession(GENEROUS_TIMEOUT_NS, async (query) => check?.(deadlock, query));
    {
      await using _cut = await fixture.cluster().links.cut([
        { from: n1, to: n2 },
        { from: n2, to: n1 },
      ]);
      await vi.waitFor(async () => expect(await isProven().catch(() => false)).toBe(false), WAIT);
    }
    await fixture.untilServing(n1);
    expect(await isProven().catch(() => false)).toBe(false);
  });

  test.each([
    { from: n1, to: n2 },
    { from: n2, to: n1 },
  ])('no write is acknowledged while the link from $from to $to is cut', async (link) => {
    await vi.waitFor(
      async () => expect(await fixture.invoke(n1, write('cut', 1))).toMatchObject({ type: 'ok' }),
      WAIT,
    );
    await using _cut = await fixture.cluster().links.cut([link]);
    const { type } = await fixture.invoke(n1, write('cut', 2), 'register', 500 * MILLISECOND);
    expect(type).not.toBe('ok');
  });
});
