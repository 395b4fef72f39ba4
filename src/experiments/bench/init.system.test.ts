import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { launchLocalCluster } from '../../clusters/local/launch.ts';
import { identifyProcess, isAlive } from '../../clusters/local/proc.ts';
import type { Cluster } from '../../contracts/cluster.ts';
import { nodeId } from '../../contracts/names.ts';
import type { LaunchableTarget, Target } from '../../contracts/target.ts';
import { findPgbench } from '../../dev/testing/pgbench.ts';
import { isTestDependencyAvailable } from '../../dev/testing/present.ts';
import { queryValue } from '../../dev/testing/secured-servers.ts';
import { defined } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import { DEFAULT_RUN_FLAGS } from '../../lib/options/values.ts';
import { LOCAL_CLUSTER_KIND } from '../../plan/cluster-kinds/local.ts';
import { TARGETS } from '../../targets/index.ts';
import { MYSQL_DRIVER_AND_DIALECT } from '../../targets/mariadb/wire.ts';
import { PG_DRIVER_AND_DIALECT } from '../../targets/postgres/wire.ts';
import { readBenchConfig } from './config.ts';
import { parseInitFlag } from './init.ts';
import { BenchCluster } from './load/store.ts';

// The timeouts allow for a busy machine.
vi.setConfig({ testTimeout: 240_000 });
const WAIT = { timeout: 180_000, interval: 100 };

const directory = mkdtempSync(path.join(tmpdir(), 'gong-init-'));
chmodSync(directory, 0o755);
afterAll(() => rmSync(directory, { recursive: true, force: true }));

const makeTarget = (name: string): Target => defined(TARGETS.get(name), name)();

function writeScript(text: string): string {
  const file = path.join(directory, 'my schema.sql');
  writeFileSync(file, text);
  return file;
}

/** A cluster for commands that contact no server. */
const ABSENT_CLUSTER: Cluster = {
  nodes: [nodeId('n1')],
  spares: [],
  url: () => 'http://127.0.0.1:1',
  onUnexpectedExit() {},
  async [Symbol.asyncDispose]() {},
};

async function runInit(
  text: string,
  target: Target,
  {
    cluster = ABSENT_CLUSTER,
    timeoutNs = 200 * SECOND,
    signal = new AbortController().signal,
  } = {},
): Promise<void> {
  const init = parseInitFlag(text, { target, clusterKind: LOCAL_CLUSTER_KIND }, timeoutNs);
  await init?.run(new BenchCluster(target, cluster, false), directory, signal);
}

function inherit(variables: Readonly<Record<string, string | undefined>>): void {
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
  onTestFinished(() => void vi.unstubAllEnvs());
}

test.each([
  ['postgres', 'PGHOST PGPORT PGUSER PGDATABASE PGSERVICE PGHOSTADDR', '127.0.0.1 1 gong gong'],
  ['patroni', 'DATABASE_URL PGCLUSTER', 'postgres://gong@127.0.0.1:1/gong'],
  ['cockroachdb', 'PGPORT COCKROACH_URL', '1 postgres://gong@127.0.0.1:1/gong?sslmode=disable'],
  ['mariadb', 'MYSQL_HOST MYSQL_TCP_PORT MYSQL_UNIX_PORT MYSQL_PWD', '127.0.0.1 1'],
  ['etcd', 'ETCDCTL_ENDPOINTS', 'http://127.0.0.1:1'],
  ['redis', 'REDIS_URL', 'redis://127.0.0.1:1'],
  ['raft', 'DATABASE_URL PGPORT PGSERVICE', 'http://127.0.0.1:1 1'],
])('a command for %s inherits no other server in %s', async (name, variables, expected) => {
  inherit(Object.fromEntries(variables.split(' ').map((one) => [one, 'inherited'])));
  const file = path.join(directory, 'variables');
  await runInit(`echo ${variables.replaceAll(/\w+/g, '$$$&')} {port} >${file}`, makeTarget(name));
  expect(readFileSync(file, 'utf8')).toBe(`${expected} 1\n`);
});

test('a script that passes --endpoints gets no variable that etcdctl would refuse', async () => {
  const [script, file] = [path.join(directory, 'seed.sh'), path.join(directory, 'endpoints')];
  writeFileSync(script, `echo --endpoints=$DATABASE_URL $ETCDCTL_ENDPOINTS >${file}`);
  await runInit(`sh ${script}`, makeTarget('etcd'));
  expect(readFileSync(file, 'utf8')).toBe('--endpoints=http://127.0.0.1:1\n');
});

test('a failing command is reported with its output, and gets no input', async () => {
  await expect(runInit('cat; echo no schema; exit 3', makeTarget('redis'))).rejects.toMatchObject({
    code: 'GONG-E961',
    why: expect.stringMatching(/exit 3\n(?:.*\n)*no schema$/),
  });
});

test('a hanging command fails at its time limit', async () => {
  const hanging = runInit('sleep 600', makeTarget('redis'), { timeoutNs: SECOND / 10 });
  await expect(hanging).rejects.toMatchObject({ why: 'it did not end within 100 ms' });
});

test('a command that is stopped leaves no process', async () => {
  const [file, stop] = [path.join(directory, 'pid'), new AbortController()];
  const command = `sleep 600 & echo $! >${file}.new; mv ${file}.new ${file}; wait`;
  const running = runInit(command, makeTarget('redis'), { signal: stop.signal });
  await expect.poll(() => existsSync(file), WAIT).toBe(true);
  const child = identifyProcess(Number(readFileSync(file, 'utf8')));
  stop.abort();
  await running;
  await expect.poll(() => isAlive(child), WAIT).toBe(false);
});

test.each([
  [{ endpoints: 'postgres://127.0.0.1:1', init: 'true' }, '--init cannot be used with --endpoints'],
  [{ init: 'missing.sql' }, '--init cannot read missing.sql'],
  [{ init: ' ' }, '--init is empty'],
  [{ target: 'redis', init: 'schema.sql' }, '--init cannot run schema.sql'],
])('%j is refused before a server is contacted', async (flags, message) => {
  const all = { ...DEFAULT_RUN_FLAGS, target: 'postgres', ceiling: false, ...flags };
  await expect(readBenchConfig(all)).rejects.toMatchObject({ code: 'GONG-E965', message });
});

async function startPair(target: Target, settings = {}): Promise<Cluster> {
  const dataDir = path.join(directory, target.name);
  const cluster = await launchLocalCluster({
    dataDir,
    logDir: path.join(dataDir, 'logs'),
    target: target as LaunchableTarget,
    nodes: 2,
    settings,
    clusterId: 'test',
  });
  onTestFinished(async () => {
    await cluster[Symbol.asyncDispose]();
  });
  for (const node of cluster.nodes)
    await expect
      .poll(() => target.probe(cluster.url(node), 60 * SECOND), WAIT)
      .not.toHaveProperty('failure');
  return cluster;
}

describe.runIf(await isTestDependencyAvailable('postgres'))('PostgreSQL', () => {
  test('pgbench and a script prepare the primary, and a slow standby catches up', async () => {
    const target = makeTarget('postgres');
    const cluster = await startPair(target, {
      'postgres.server.recovery_min_apply_delay': '500ms',
    });
    const count = (table: string) =>
      queryValue(PG_DRIVER_AND_DIALECT, cluster.url(nodeId('n2')), `SELECT count(*) FROM ${table}`);
    const { file, env } = findPgbench();
    inherit({ ...env, PGSERVICE: 'missing', PGHOSTADDR: 'invalid', PGSSLMODE: 'require' });
    await runInit(`${file} -i -I dt`, target, { cluster });
    expect(await count('pgbench_tellers')).toBe('0');
    vi.unstubAllEnvs();
    const script = '\uFEFFCREATE TABLE t (n int);\r\nINSERT INTO t VALUES (1);\r\nVACUUM ANALYZE t';
    await runInit(writeScript(script), target, { cluster });
    expect(await count('t')).toBe('1');
    await expect(runInit(writeScript('SELECT nil'), target, { cluster })).rejects.toMatchObject({
      code: 'GONG-E961',
      why: 'column "nil" does not exist',
    });
  });
});

describe.runIf(await isTestDependencyAvailable('mariadb'))('Galera', () => {
  test('a script has reached every node', async () => {
    const target = makeTarget('mariadb');
    const cluster = await startPair(target);
    const script = 'CREATE TABLE t (n int PRIMARY KEY); INSERT INTO t VALUES (1), (2);\n';
    await runInit(writeScript(script), target, { cluster, timeoutNs: 60 * SECOND });
    const second = cluster.url(nodeId('n2'));
    expect(await queryValue(MYSQL_DRIVER_AND_DIALECT, second, 'SELECT count(*) FROM t')).toBe('2');
  });
});
