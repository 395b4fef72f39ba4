import { chmod, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { Client } from 'pg';
import { launchLocalCluster } from '../../../clusters/local/launch.ts';
import { claimPorts } from '../../../clusters/local/ports.ts';
import { nodeId } from '../../../contracts/names.ts';
import type { LaunchableTarget } from '../../../contracts/target.ts';
import { SECOND } from '../../../lib/duration.ts';
import { makePostgresTarget } from '../../../targets/postgres/index.ts';
import { PGBOUNCER_PATH } from '../../testing/needs.ts';
import { createTempDirectory, gong, GONG_PROGRAM, startProcess } from '../gong.ts';
import { waitUntil } from '../processes.ts';
import { must, type Scenario } from '../scenario.ts';

const POOL_SIZE = 4;
const WAIT_MS = 180_000;
const LEVELS = ['read-committed', 'repeatable-read', 'serializable'];
const WORKLOADS = ['bank', 'register', 'list-append'];
const SETTINGS_SQL = "SELECT array_agg(name || '=' || setting) AS value FROM pg_settings";
/** Each row then shows the level of the transaction that has inserted it. */
const LEVEL_COLUMN_SQL =
  "ALTER TABLE gong_kv ADD level text DEFAULT current_setting('transaction_isolation')";
const TAKE_LEVELS_SQL = `
WITH old AS (DELETE FROM gong_kv RETURNING level)
SELECT string_agg(DISTINCT replace(level, ' ', '-'), ',') AS value FROM old`;

export const pooler: Scenario = {
  name: 'pooler',
  promise:
    'behind PgBouncer in transaction mode, PostgreSQL passes three workloads at three levels and a ' +
    "benchmark, and the pool's connections keep their settings, also if Gong is killed",
  needs: ['postgres', 'pgbouncer'],
  async run({ id, isShort, log }) {
    await using stack = new AsyncDisposableStack();
    const { path: cwd } = stack.use(await createTempDirectory());
    const port = await startPool(stack, cwd, id);
    const query = async (sql: string) => (await queryConnections(port, 1, sql))[0];
    const readSettings = async () =>
      new Set((await queryConnections(port, POOL_SIZE, SETTINGS_SQL)).flat());
    const before = await readSettings();
    must(!before.has('application_name=gong'), 'a probe left its name in the pool');
    const requireSameSettings = async (what: string): Promise<void> => {
      const changed = [...(await readSettings()).difference(before)];
      must(changed.length === 0, `${what} left ${changed.join(', ')} in the pool`);
      log(`${what}: the settings are unchanged`);
    };
    const toArgs = (line: string) =>
      `${line} --target postgres --endpoints postgres://127.0.0.1:${port}`.split(' ');
    await query(LEVEL_COLUMN_SQL);
    for (const [i, level] of LEVELS.entries()) {
      for (const workload of isShort ? WORKLOADS.slice(i, i + 1) : WORKLOADS) {
        const line = `run --workload ${workload} --isolation ${level} --duration 6s --operation-timeout 20s --no-html`;
        await gong(toArgs(line), { id, cwd, exit: 0 });
        const used = await query(TAKE_LEVELS_SQL);
        must(used === level, `${workload} at ${level} wrote at ${String(used)}`);
        await requireSameSettings(`${workload} at ${level}`);
      }
    }
    const brief =
      ' --operations read --connections 2 --rate 50/s --duration 2s --warmup 4s --max-error-rate 100%';
    await gong(toArgs(`bench${isShort ? brief : ''}`), { id, cwd, exit: 0 });
    await requireSameSettings('a benchmark');
    await query(TAKE_LEVELS_SQL);
    const killed = startProcess(
      [GONG_PROGRAM, ...toArgs('run --workload list-append --duration 5m')],
      { id, cwd },
    );
    await waitUntil(
      'the load',
      WAIT_MS,
      async () => Number(await query('SELECT count(*) AS value FROM gong_kv')) > 2,
    );
    killed.child.kill('SIGKILL');
    await killed.ended;
    await requireSameSettings('a killed run');
  },
};

/** Starts PostgreSQL behind PgBouncer, and returns the port of the pool. */
async function startPool(stack: AsyncDisposableStack, cwd: string, id: string): Promise<number> {
  await chmod(cwd, 0o755);
  const target = makePostgresTarget();
  const untilServing = (url: string): Promise<void> =>
    waitUntil(url, WAIT_MS, async () => 'role' in ((await target.probe(url, 10 * SECOND)) ?? {}));
  const folders = { dataDir: path.join(cwd, 'data'), logDir: path.join(cwd, 'logs') };
  const settings = { 'postgres.server.deadlock_timeout': '20ms' };
  const cluster = stack.use(
    await launchLocalCluster({
      ...folders,
      target: target as LaunchableTarget,
      nodes: 1,
      settings,
      clusterId: id,
    }),
  );
  const url = cluster.url(nodeId('n1'));
  await untilServing(url);
  const [port = 0] = stack.use(await claimPorts(1)).ports;
  const lines = [
    '[databases]',
    `gong = host=127.0.0.1 port=${new URL(url).port} user=gong pool_size=${POOL_SIZE}`,
    '[pgbouncer]',
    ...`listen_addr=127.0.0.1 listen_port=${port} unix_socket_dir= auth_type=any pool_mode=transaction`.split(
      ' ',
    ),
  ];
  await writeFile(path.join(cwd, 'pool.ini'), `${lines.join('\n')}\n`);
  const user = process.getuid?.() === 0 ? ['--user', 'nobody'] : [];
  const { child, ended } = startProcess([...user, 'pool.ini'], {
    id,
    cwd,
    command: PGBOUNCER_PATH,
  });
  stack.defer(async () => {
    child.kill('SIGKILL');
    await ended;
  });
  await untilServing(`postgres://127.0.0.1:${port}`);
  return port;
}

/** Runs a query on distinct connections of the pool. An open transaction occupies each of them. */
async function queryConnections(port: number, count: number, sql: string): Promise<unknown[]> {
  await using open = new AsyncDisposableStack();
  const values: unknown[] = [];
  for (let i = 0; i < count; i++) {
    const client = new Client(`postgres://gong@127.0.0.1:${port}/gong`);
    await client.connect();
    open.defer(() => client.query('COMMIT').then(() => client.end()));
    await client.query('BEGIN');
    values.push((await client.query(sql)).rows[0]?.value);
  }
  return values;
}
