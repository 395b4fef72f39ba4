import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, test } from 'vitest';
import { buildSampleRequest } from '../clusters/launch-request.ts';
import { rejectedOptionError } from '../harness/startup/rejected-option.ts';
import { DEFAULT_RUN_FLAGS } from '../lib/options/values.ts';
import { TARGETS } from '../targets/index.ts';
import { natsLaunchSpec } from '../targets/nats/launch.ts';
import { planFlat } from '../dev/testing/flat-plan.ts';

const read = (target: string, ...set: readonly string[]) =>
  planFlat({ ...DEFAULT_RUN_FLAGS, target, set: set.map((one) => `${target}.${one}`) });

const temporary = () => mkdtempDisposableSync(path.join(tmpdir(), 'gong-options-'));

test('every real system that Gong starts records a server option', async () => {
  const names = [...TARGETS].filter(([name, make]) => name !== 'raft' && 'launch' in make());
  expect(names.length).toBeGreaterThan(10);
  for (const [name] of names) {
    const { settings } = await read(name, 'server.some_limit=5');
    expect(settings[`${name}.server.some_limit`]).toBe('5');
  }
});

test.for([
  ['postgres', 'server.fsync=off', 'may-lose-unsynced-data'],
  ['postgres', 'server.FSync=FAL', 'may-lose-unsynced-data'],
  ['postgres', 'server.synchronous-commit=0', 'may-crash-node'],
  ['patroni', 'server.postgresql.parameters.fsync=no', 'may-lose-unsynced-data'],
  ['redis', 'server.appendonly=no', 'may-restart-node'],
  ['valkey', 'server.AppendFsync=Everysec', 'may-crash-node'],
  ['redlock', 'server.appendonly=no', 'may-restart-node'],
  ['etcd', 'server.unsafe-no-fsync=', 'may-lose-unsynced-data'],
  ['kubernetes', undefined, 'may-lose-unsynced-data'],
  ['zookeeper', 'server.forceSync=no', 'may-lose-unsynced-data'],
  ['mariadb', 'server.innodb_flush_log_at_trx=2', 'may-lose-unsynced-data'],
  ['mariadb', 'server.loose-skip-log-bin=', 'may-crash-node'],
  ['nats', 'syncInterval=10s', 'may-lose-unsynced-data'],
] as const)('%s with %s excuses losses after %s', async ([name, option, effect]) => {
  const set = [option === undefined ? 'etcd.server.unsafe-no-fsync=true' : `${name}.${option}`];
  const { target, promise } = await planFlat({ ...DEFAULT_RUN_FLAGS, target: name, set });
  expect(promise.weaknesses?.flatMap(({ faults = [] }) => faults)).toContain(effect);
  expect(target.survives ?? []).not.toContain('power');
});

test.for([
  ['postgres', ['server.fsync=on', 'server.jit=off']],
  ['redis', ['fsync=never', 'server.appendonly=yes', 'server.appendfsync=always']],
  ['etcd', ['server.unsafe-no-fsync=false']],
  ['zookeeper', ['server.forceSync=yes']],
  ['mariadb', ['server.innodb-flush-log-at-trx-commit=1']],
  ['nats', ['syncInterval=always']],
] as const)('%s with %j survives a power failure without an excuse', async ([name, set]) => {
  const { target, promise } = await read(name, ...set);
  expect(promise.weaknesses?.flatMap(({ faults = [] }) => faults) ?? []).toEqual([]);
  expect(target.survives).toContain('power');
});

test('an option that does not reach the servers of --endpoints excuses nothing', async () => {
  const { promise, warnings: settingWarnings } = await planFlat({
    ...DEFAULT_RUN_FLAGS,
    target: 'postgres',
    endpoints: 'postgres://127.0.0.1:1',
    set: ['postgres.server.fsync=off'],
  });
  expect(promise.weaknesses).toBeUndefined();
  expect(settingWarnings).toEqual([expect.stringContaining('does not configure the servers')]);
});

test.for([
  ['etcd', ['server.listen-client-urls=http://0.0.0.0:1'], 'Gong controls'],
  ['etcd', ['server.election-timeout=500'], 'etcd.electionTimeout determines'],
  ['etcd', ['server.--debug=true'], 'the name of an option'],
  ['postgres', ['server.Listen-Addresses=*'], 'Gong controls'],
  ['mariadb', ['server.loose-wsrep-retry=2'], 'overrides this option'],
  ['mariadb', ['server.skip_autocommit='], 'overrides this option'],
  ['postgres', ['server.fsync=on', 'server.FSYNC=off'], 'fsync sets the same option'],
  ['redis', ['server.include=other.conf'], 'Gong controls'],
  ['redis', ['server.save=--bind'], 'a further option'],
  ['mariadb', ['server.loose_bind_addr=0.0.0.0'], 'Gong controls'],
  ['nats', ['server.cluster.listen=0.0.0.0:1'], 'Gong controls'],
  ['nats', ['server.jetstream.sync_interval=always'], 'nats.syncInterval determines'],
  ['consul', ['server.ports.http=1'], 'Gong controls'],
  ['consul', ['server.limits=1', 'server.limits.rpc_rate=1'], 'limits sets the same option'],
  ['zookeeper', ['server.snapCount=1\nclientPortAddress=0.0.0.0'], 'a further option'],
  ['kubernetes', ['server.anonymous_auth=true'], 'Gong controls'],
  ['cockroachdb', ['server.store=type=mem'], 'Gong controls'],
] as const)('%s refuses %j', async ([name, set, why]) => {
  await expect(read(name, ...set)).rejects.toMatchObject({
    code: 'GONG-E950',
    why: expect.stringContaining(why),
  });
});

test('the options of NATS become blocks, in which a string stays a string', () => {
  using directory = temporary();
  const dataDir = path.join(directory.path, 'n1');
  const settings = {
    'nats.server.max_payload': '2MB',
    'nats.server.ping_interval': '2m',
    'nats.server.max_pending': '80m',
    'nats.server.max_control_line': '8ki',
    'nats.server.jetstream.max_buffered_msgs': '5',
    'nats.server.jetstream.unique_tag': 'a" } port: 1',
  };
  const request = buildSampleRequest({ dataDir, clientPort: 7100, settings }, 1);
  const { args } = natsLaunchSpec(request, { file: 'nats-server', env: {}, isFetched: false });
  expect(args[0]).toBe(`--config=${dataDir}.conf`);
  expect(readFileSync(`${dataDir}.conf`, 'utf8')).toBe(
    'max_payload = 2MB\nping_interval = "2m"\nmax_pending = 80M\nmax_control_line = 8ki\njetstream {\nmax_buffered_msgs = 5\nunique_tag = "a\\" } port: 1"\n}\n',
  );
});

test("a rejected option is reported with the server's message, although a usage text follows", () => {
  using directory = temporary();
  const log = path.join(directory.path, 'n1.log');
  const usage = '  --max-txn-ops 128\n'.repeat(100);
  writeFileSync(log, `flag provided but not defined: -max-txn-opz\n${usage}`);
  const settings = { 'etcd.server.max-txn-ops': '9', 'etcd.server.max-txn-opz': '9' };
  expect(rejectedOptionError('n1', log, settings)).toMatchObject({
    kind: 'usage',
    message: 'the server does not start with --set etcd.server.max-txn-opz=9',
    why: 'n1 exited, and logged:\n        | flag provided but not defined: -max-txn-opz',
  });
  expect(rejectedOptionError('n1', log, { 'etcd.quota': '1GiB' })).toBeUndefined();
});

test('an eviction policy excuses a loss only across an eviction', async () => {
  const { promise } = await read(
    'valkey',
    'server.maxmemory=1gb',
    'server.maxmemory-policy=allkeys-lfu',
  );
  expect(promise.weaknesses).toMatchObject([{ needs: 'eviction' }]);
});
