import { describe, expect, onTestFinished, test, vi } from 'vitest';
import type { Target } from '../../contracts/target.ts';
import { SECOND } from '../../lib/duration.ts';
import { makeCockroachTarget } from '../cockroachdb/index.ts';
import { makeMariadbTarget, makeMysqlTarget } from '../mariadb/index.ts';
import { MYSQL_DRIVER_AND_DIALECT } from '../mariadb/wire.ts';
import { stubSession } from './testing/stub-driver.ts';
import type { QueryResult } from './wire.ts';

const timeoutNs = 600 * SECOND;

interface FakeServer {
  /** The `server_id` of the source. */
  source?: number;
  isStopped?: boolean;
  isReadOnly?: boolean;
  isHidden?: boolean;
  isGalera?: boolean;
  isMysql?: boolean;
  replicas?: number;
  /** The `server_id` in the latest GTID. */
  lastWriter?: number;
  /** The port of the server to which this endpoint sends a session. */
  route?: () => number;
  /** The port of the server that runs the reads outside a transaction. */
  readsFrom?: number;
}

const table = (rows: readonly (readonly unknown[])[], ...names: string[]): QueryResult => ({
  value: rows[0] && String(rows[0][0]),
  rows: rows.map((row) => row.map(String)),
  columns: names,
  matched: 0,
});
const fail = (errno: number, message = 'refused'): never => {
  throw Object.assign(new Error(message), { errno });
};

function respond(server: FakeServer, port: number, sql: string): QueryResult {
  const { source, isStopped, isMysql } = server;
  const isRunning = source !== undefined && isStopped !== true;
  if (sql.startsWith('SHOW GLOBAL VARIABLES')) {
    const variables = {
      server_id: port,
      version: isMysql ? '8.4.0' : '10.11.6-MariaDB',
      read_only: server.isReadOnly ? 'ON' : 'OFF',
      wsrep_on: server.isGalera ? 'ON' : 'OFF',
      gtid_binlog_pos: `0-${server.lastWriter ?? source ?? port}-7`,
    };
    return table(Object.entries(variables));
  }
  if (sql.startsWith('SHOW GLOBAL STATUS')) {
    const counters = { Slaves_running: Number(isRunning), Slaves_connected: server.replicas ?? 0 };
    return table(isMysql ? [] : Object.entries(counters));
  }
  if (sql.startsWith('SHOW')) {
    if (server.isHidden) fail(1227);
    const [of, thread] = isMysql ? ['Source', 'Replica'] : ['Master', 'Slave'];
    const row = ['db', 3300 + (source ?? 0), source, isRunning ? 'Connecting' : 'No', 'No'];
    const names = [`${of}_Host`, `${of}_Port`, `${of}_Server_Id`, `${thread}_IO_Running`];
    return table(source === undefined ? [] : [row], ...names, `${thread}_SQL_Running`);
  }
  if (sql.includes('@@read_only')) return table([[`${Number(server.isReadOnly === true)} 0`]]);
  return table([]);
}

/** Fakes a server on each port from 1 on. The table is missing, and the user may override `read_only`. */
function deploy(servers: readonly FakeServer[], make = makeMariadbTarget) {
  const writes: string[] = [];
  const spy = vi.spyOn(MYSQL_DRIVER_AND_DIALECT, 'loadDriver').mockResolvedValue(async (_, to) => {
    const writer = servers[to.port - 1]?.route?.() ?? to.port;
    let isInTransaction = false;
    return stubSession(async (sql) => {
      if (/^(?:BEGIN|COMMIT|ROLLBACK)/.test(sql)) isInTransaction = sql === 'BEGIN';
      if (/^(?:INSERT|UPDATE|DELETE|CREATE)/.test(sql)) {
        writes.push(`${sql.split(' ')[0]} on ${writer}`);
        return sql.endsWith('1 = 0') ? fail(1146) : table([]);
      }
      if (sql.startsWith('SELECT v')) fail(1146, 'no table');
      const port = (isInTransaction ? undefined : servers[writer - 1]?.readsFrom) ?? writer;
      return respond(servers[port - 1] ?? {}, port, sql);
    });
  });
  onTestFinished(() => spy.mockRestore());
  const urlOf = (port: number): string => `mysql://127.0.0.1:${port}`;
  return {
    writes,
    open: async (ports = servers.map((_, i) => i + 1), primaryPort?: number) => {
      const endpoints = ports.map(urlOf);
      const target = make().withSettings?.({}, endpoints) as Required<Target>;
      const primary = primaryPort === undefined ? undefined : urlOf(primaryPort);
      const topology = await target.topology.read({ endpoints, primary, timeoutNs });
      // A worker process receives a copy.
      target.topology.adopt(structuredClone(topology), {
        hasFaults: false,
        allowsStaleReads: () => true,
      });
      const connect = (port: number, model = 'register') =>
        target.connect(urlOf(port), { readMode: 'local', model, inSessions: false });
      return {
        ...topology,
        target,
        connect,
        roles: topology.servers.map(({ role }) => role).join(),
      };
    },
    removeKeys: (ports: readonly number[], primaryPort?: number) => {
      const primary = primaryPort === undefined ? undefined : urlOf(primaryPort);
      return make().footprint?.removeKeys?.(
        { urls: ports.map(urlOf), primary, timeoutNs },
        'gong-',
      );
    },
  };
}

const WRITE = { f: 'write', key: 'k', value: 1 };
const HIDDEN = { isHidden: true };
const GALERA = { isGalera: true, ...HIDDEN };

describe('the roles of running servers', () => {
  test.each<[string, FakeServer[], string, number?]>([
    ['a writable replica', [{ source: 2 }, {}], 'replica,primary'],
    [
      'a writable replica of MySQL',
      [{ isMysql: true, source: 2 }, { isMysql: true }],
      'replica,primary',
    ],
    ['a paused replica', [{}, { source: 1, isStopped: true, lastWriter: 2 }], 'primary,replica'],
    [
      'a read-only replica that is hidden',
      [HIDDEN, { ...HIDDEN, source: 1, isReadOnly: true }],
      'unknown,replica',
    ],
    ['a hidden replica with --primary', [{ ...HIDDEN, source: 2 }, HIDDEN], 'replica,primary', 2],
    ['Galera', [GALERA, GALERA, GALERA], 'peer,peer,peer'],
    [
      'Galera with a replica',
      [{ isGalera: true }, { isGalera: true }, { source: 1 }],
      'peer,peer,replica',
    ],
    ['two endpoints of one hidden server', [HIDDEN, { route: () => 1 }], 'unknown,unknown'],
    [
      'a promoted replica that has kept its source',
      [{ source: 9, isStopped: true }, { source: 1 }],
      'primary,replica',
    ],
    ['a promoted replica alone', [{ source: 9, isStopped: true, lastWriter: 1 }], 'primary'],
    [
      'a ring with a passive server',
      [{ source: 2, isReadOnly: true }, { source: 1 }],
      'replica,primary',
    ],
    [
      'a ring with --primary',
      [
        { source: 2, replicas: 1 },
        { source: 1, replicas: 1 },
      ],
      'replica,primary',
      2,
    ],
  ])('%s', async (_, servers, roles, primary) => {
    const { open, writes } = deploy(servers);
    expect((await open(undefined, primary)).roles).toBe(roles);
    expect(writes).toEqual([]);
  });

  test.each<[string, FakeServer[], string, number?]>([
    ['two writable servers that are hidden', [{ ...HIDDEN, source: 2 }, HIDDEN], 'GONG-E916'],
    ['Galera with a hidden writable server', [GALERA, GALERA, HIDDEN], 'GONG-E916'],
    [
      'a ring of writable servers',
      [
        { source: 2, replicas: 1 },
        { source: 1, replicas: 1 },
      ],
      'GONG-E916',
    ],
    ['a paused replica alone', [{ source: 9, isStopped: true }], 'GONG-E916'],
    ['a replica alone', [{ source: 9 }], 'GONG-E915'],
    ['a hidden replica alone', [{ ...HIDDEN, source: 9 }], 'GONG-E915'],
    ['--primary for a replica', [{ source: 2, replicas: 1 }, {}], 'GONG-E915', 1],
    [
      '--primary for a hidden replica',
      [{ ...HIDDEN, source: 2, replicas: 1 }, HIDDEN],
      'GONG-E915',
      1,
    ],
    ['--primary for a read-only server', [{ isReadOnly: true }, {}], 'GONG-E915', 1],
  ])('%s is refused', async (_, servers, code, primary) => {
    const { open, writes } = deploy(servers);
    await expect(open(undefined, primary)).rejects.toMatchObject({ code });
    expect(writes).toEqual([]);
  });

  test('a refusal names the privilege and the option', async () => {
    await expect(deploy([{ ...HIDDEN, source: 2 }, HIDDEN]).open()).rejects.toMatchObject({
      fix: expect.stringMatching(/REPLICA MONITOR.*REPLICATION CLIENT.*--primary n2$/),
    });
  });

  test('a refusal suggests no server that may be a paused replica', async () => {
    const paused = { ...HIDDEN, source: 2, isStopped: true };
    await expect(deploy([paused, HIDDEN]).open()).rejects.toMatchObject({
      fix: expect.stringMatching(/--primary NODE$/),
    });
  });

  test('a server of unknown role has a warning beside a read-only one too', async () => {
    const { warnings } = await deploy([{ ...HIDDEN, isReadOnly: true }, HIDDEN]).open();
    expect(warnings).toEqual([expect.stringContaining('whether n2 is a replica')]);
  });

  test('the summary names each source, also in a chain', async () => {
    const { summary } = await deploy([{}, { source: 1, isReadOnly: true }, { source: 2 }]).open();
    expect(summary).toEqual([
      'n1 is the primary; n2 replicates from n1; n3 replicates from n2 (writable, but Gong only reads it)',
    ]);
  });

  test('a single endpoint of unknown role has a warning, and gets the writes', async () => {
    const { open, writes } = deploy([HIDDEN], makeMysqlTarget);
    const { warnings, connect } = await open();
    expect(warnings).toEqual([expect.stringContaining('--primary n1')]);
    await using client = connect(1);
    await client.invoke(WRITE, timeoutNs);
    expect(writes).toEqual(['INSERT on 1']);
    expect((await open([1], 1)).warnings).toEqual([]);
  });

  test('a store of peers is not asked', async () => {
    const request = { endpoints: ['postgres://127.0.0.1:1'], primary: undefined, timeoutNs };
    expect(await makeCockroachTarget().topology?.read(request)).toMatchObject({
      servers: [{ role: 'peer' }],
    });
  });
});

describe.each<[string, FakeServer, number?]>([
  ['that is writable', { source: 2 }],
  ['that is paused', { source: 2, isStopped: true }],
  ['whose user may override read_only', { source: 2, isReadOnly: true }],
  ['that is hidden', { ...HIDDEN, isMysql: true, source: 2 }, 2],
])('a replica %s', (_, replica, primary) => {
  test('gets no write of a probe or a client, and its missing table is empty', async () => {
    const { open, writes } = deploy([replica, {}]);
    const { target, connect } = await open(undefined, primary);
    expect(await target.probe('mysql://127.0.0.1:1', timeoutNs)).toMatchObject({
      isReadOnly: true,
    });
    await using client = connect(1);
    await using lists = connect(1, 'list-append');
    const append = { f: 'txn', value: [['append', 1, 1]] };
    expect(await client.invoke(WRITE, timeoutNs)).toMatchObject({ type: 'fail' });
    expect(await lists.invoke(append, timeoutNs)).toMatchObject({ type: 'fail' });
    const read = await client.invoke({ f: 'read', key: 'k', value: null }, timeoutNs);
    expect([read, writes]).toEqual([{ type: 'ok', value: null }, []]);
  });

  test('gets no write of remove-keys', async () => {
    const { removeKeys, writes } = deploy([replica, {}]);
    await removeKeys([1, 2], primary);
    expect(writes).toEqual(['DELETE on 2']);
  });
});

test('remove-keys refuses hidden servers, and ignores a recorded primary that has been demoted', async () => {
  await expect(deploy([HIDDEN, HIDDEN]).removeKeys([1, 2])).rejects.toMatchObject({
    code: 'GONG-E916',
  });
  const { removeKeys, writes } = deploy([{ source: 2 }, {}]);
  await removeKeys([1, 2], 1);
  expect(writes).toEqual(['DELETE on 2']);
});

describe('behind a proxy', () => {
  test('that balances sessions, only those of the primary write', async () => {
    let sessions = 0;
    const { open, writes } = deploy([{ source: 2 }, {}, { route: () => 1 + (sessions++ % 2) }]);
    const { connect } = await open([3]);
    for (const _ of [1, 2]) {
      await using client = connect(3);
      await client.invoke(WRITE, timeoutNs);
    }
    expect(writes).toEqual(['INSERT on 2']);
  });

  test('that balances sessions, remove-keys finds the primary', async () => {
    let sessions = 0;
    const balancer = { route: () => 1 + (sessions++ % 2) };
    const { removeKeys, writes } = deploy([{ source: 2 }, {}, balancer]);
    await removeKeys([3]);
    expect(writes).toEqual(['DELETE on 2']);
  });

  test('that sends single reads to a replica, the writes go through', async () => {
    const { open, writes } = deploy([{ readsFrom: 2 }, { source: 1, isReadOnly: true }]);
    await using client = (await open([1])).connect(1);
    await client.invoke(WRITE, timeoutNs);
    expect(writes).toEqual(['INSERT on 1']);
  });
});

describe('during a run', () => {
  async function change(first: FakeServer, second: FakeServer, act: () => void) {
    const now = vi.spyOn(performance, 'now').mockReturnValue(0);
    onTestFinished(() => now.mockRestore());
    const { open, writes } = deploy([first, second]);
    const { connect } = await open();
    await using one = connect(1);
    await using two = connect(2);
    const writeBoth = () => Promise.all([one, two].map((each) => each.invoke(WRITE, timeoutNs)));
    await writeBoth();
    act();
    now.mockReturnValue(5000);
    await writeBoth();
    return writes;
  }

  test('the writes follow a switchover between writable servers', async () => {
    const [first, second]: [FakeServer, FakeServer] = [{}, { source: 1 }];
    const writes = await change(first, second, () => {
      first.source = 2;
      delete second.source;
    });
    expect(writes).toEqual(['INSERT on 1', 'INSERT on 2']);
  });

  test('a paused replica is not taken for a promoted one', async () => {
    const second: FakeServer = { source: 1 };
    expect(await change({}, second, () => (second.isStopped = true))).toEqual([
      'INSERT on 1',
      'INSERT on 1',
    ]);
  });

  test('the end of read_only promotes a stopped replica', async () => {
    const [first, second]: [FakeServer, FakeServer] = [{}, { source: 1, isReadOnly: true }];
    const writes = await change(first, second, () => {
      first.isReadOnly = true;
      Object.assign(second, { isStopped: true, isReadOnly: false });
    });
    expect(writes).toEqual(['INSERT on 1', 'INSERT on 2']);
  });

  test('a busy client learns of a demotion from a separate session', async () => {
    const now = vi.spyOn(performance, 'now').mockReturnValue(0);
    onTestFinished(() => now.mockRestore());
    const server: FakeServer = {};
    await using client = (await deploy([server]).open()).connect(1);
    await client.invoke(WRITE, timeoutNs);
    server.source = 9;
    now.mockReturnValue(200);
    await expect.poll(() => client.invoke(WRITE, timeoutNs)).toMatchObject({ type: 'fail' });
  });
});
