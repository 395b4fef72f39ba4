/** Starts real servers with asynchronous replicas whose lag a test controls. */
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { claimPorts } from '../../clusters/local/ports.ts';
import type { Target } from '../../contracts/target.ts';
import { defined } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import { makeMariadbTarget } from '../../targets/mariadb/index.ts';
import type { MariadbWrapperConfig } from '../../targets/mariadb/launch.ts';
import { MYSQL_DRIVER_AND_DIALECT } from '../../targets/mariadb/wire.ts';
import { makePostgresTarget } from '../../targets/postgres/index.ts';
import { PG_DRIVER_AND_DIALECT } from '../../targets/postgres/wire.ts';
import { Connection as RedisConnection } from '../../targets/redis/connection.ts';
import { makeRedisTarget } from '../../targets/redis/index.ts';
import { startProcess } from '../acceptance/gong.ts';
import { waitUntil } from '../acceptance/processes.ts';
import { PGPOOL_PATH } from './needs.ts';
import { execute, launch, portOf, reloadPostgres, type ServerContext } from './secured-servers.ts';

const WAIT_MS = 180_000;

export interface ReplicatedServers {
  /** The primary first. */
  readonly urls: readonly string[];
  /** @param replica - the position in `urls` */
  setLag(replica: number, lagMs: number): Promise<void>;
  setPaused(replica: number, isPaused: boolean): Promise<void>;
}

/** Starts a primary and two standbys. */
export async function startReplicatedPostgres(context: ServerContext): Promise<ReplicatedServers> {
  const urls = await launch(context, makePostgresTarget(), 'postgres', 3);
  await Promise.all(urls.map((url) => execute(PG_DRIVER_AND_DIALECT, url, 'SELECT 1')));
  for (const i of urls.keys())
    await reloadPostgres(
      path.join(context.directory, `postgres/n${i + 1}/postgres/data`),
      'host all all all trust',
    );
  const administer = (replica: number, sql: string): Promise<void> =>
    execute(PG_DRIVER_AND_DIALECT, urls[replica] ?? '', sql, { user: 'postgres' });
  return {
    urls,
    async setLag(replica, lagMs) {
      await administer(replica, `ALTER SYSTEM SET recovery_min_apply_delay = ${lagMs}`);
      await administer(replica, 'SELECT pg_reload_conf()');
    },
    setPaused: (replica, isPaused) =>
      administer(replica, `SELECT pg_wal_replay_${isPaused ? 'pause' : 'resume'}()`),
  };
}

/** Starts an independent server that can publish or subscribe, with the superuser `postgres`. */
export async function startLogicalPostgres(context: ServerContext, name: string): Promise<string> {
  const settings = { 'postgres.server.wal_level': 'logical' };
  const [url = ''] = await launch(context, makePostgresTarget(), name, 1, settings);
  await execute(PG_DRIVER_AND_DIALECT, url, 'SELECT 1');
  const data = path.join(context.directory, name, 'n1/postgres/data');
  await reloadPostgres(data, 'host all all all trust');
  await execute(PG_DRIVER_AND_DIALECT, url, 'SELECT 1', { user: 'postgres' });
  return url;
}

/** Starts a proxy that sends each new connection to the server that `moveTo` has named last. */
export async function startMovableAddress(
  { stack }: ServerContext,
  first: string,
): Promise<{ readonly url: string; moveTo(url: string | undefined): void }> {
  let current: string | undefined = first;
  const sockets = new Set<Socket>();
  const closeAll = (): void => sockets.forEach((one) => one.destroy());
  const server = createServer({ noDelay: true }, (client) => {
    if (current === undefined) {
      client.destroy();
      return;
    }
    const upstream = connect(portOf(current), '127.0.0.1').setNoDelay(true);
    client.pipe(upstream).pipe(client);
    for (const socket of [client, upstream]) {
      sockets.add(socket);
      socket
        .on('error', () => {})
        .on('close', () => [client, upstream].forEach((one) => one.destroy()));
    }
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  stack.defer(() => {
    closeAll();
    server.close();
  });
  return {
    url: `${new URL(first).protocol}//127.0.0.1:${(server.address() as AddressInfo).port}`,
    moveTo(url) {
      current = url;
      closeAll();
    },
  };
}

/** Starts Pgpool-II, which balances the reads over the servers, and returns its URL. */
export async function startPgpool(
  { stack, directory, id }: ServerContext,
  urls: readonly string[],
): Promise<string> {
  const [port = 0, controlPort = 0] = stack.use(await claimPorts(2)).ports;
  const folders = ['socket_dir', 'pcp_socket_dir', 'wd_ipc_socket_dir', 'logdir'];
  const lines = [
    "backend_clustering_mode = 'streaming_replication'",
    "listen_addresses = '127.0.0.1'",
    "pcp_listen_addresses = ''",
    `port = ${port}`,
    `pcp_port = ${controlPort}`,
    ...folders.map((name) => `${name} = '${directory}'`),
    `pid_file_name = '${directory}/pgpool.pid'`,
    "pool_passwd = ''",
    "sr_check_user = 'gong'",
    'sr_check_period = 0',
    'load_balance_mode = on',
    ...urls.flatMap((url, i) => [
      `backend_hostname${i} = '127.0.0.1'`,
      `backend_port${i} = ${portOf(url)}`,
      `backend_weight${i} = 1`,
    ]),
  ];
  await writeFile(path.join(directory, 'pgpool.conf'), `${lines.join('\n')}\n`);
  await writeFile(path.join(directory, 'pcp.conf'), '');
  const args = [
    '-n',
    '-f',
    path.join(directory, 'pgpool.conf'),
    '-F',
    path.join(directory, 'pcp.conf'),
  ];
  const { child, ended } = startProcess(args, { id, cwd: directory, command: PGPOOL_PATH });
  stack.defer(async () => {
    child.kill('SIGINT');
    await ended;
  });
  const url = `postgres://127.0.0.1:${port}`;
  await execute(PG_DRIVER_AND_DIALECT, url, 'SELECT 1');
  return url;
}

/** Starts MariaDB with the further user `admin`, who has every privilege. Several nodes form a Galera cluster. */
export async function startMariadbWithAdmin(
  context: ServerContext,
  name: string,
  nodes: number,
  options: readonly string[],
): Promise<readonly string[]> {
  const file = path.join(context.directory, `${name}-grants.sql`);
  const statements = [
    'SET sql_log_bin = 0, wsrep_on = OFF',
    'GRANT REPLICATION SLAVE, REPLICATION SLAVE ADMIN ON *.* TO gong',
    'CREATE USER IF NOT EXISTS admin',
    'GRANT ALL ON *.* TO admin WITH GRANT OPTION',
  ];
  await writeFile(file, statements.map((one) => `${one};\n`).join(''));
  const target = withServerOptions(makeMariadbTarget(), [`--init-file=${file}`, ...options]);
  return launch(context, target, name, nodes);
}

/** Starts a primary and a replica. The user `gong` cannot see the status of the replication. */
export async function startReplicatedMariadb(
  context: ServerContext,
  replicaOptions: readonly string[] = ['--read-only'],
): Promise<ReplicatedServers> {
  const start = async (name: string, ...options: string[]): Promise<string> =>
    (await startMariadbWithAdmin(context, name, 1, options))[0] ?? '';
  const primary = await start('mariadb-primary');
  const replica = await start('mariadb-replica', '--server-id=2', ...replicaOptions);
  const { port, ...controls } = await startDelayingLink(context, primary);
  await execute(MYSQL_DRIVER_AND_DIALECT, primary, 'SELECT 1');
  const source = `MASTER_HOST = '127.0.0.1', MASTER_PORT = ${port}, MASTER_USER = 'gong', MASTER_SSL = 0`;
  for (const sql of [`CHANGE MASTER TO ${source}`, 'START SLAVE'])
    await execute(MYSQL_DRIVER_AND_DIALECT, replica, sql);
  await execute(MYSQL_DRIVER_AND_DIALECT, primary, 'CREATE TABLE IF NOT EXISTS replicated (k INT)');
  await execute(MYSQL_DRIVER_AND_DIALECT, replica, 'SELECT * FROM replicated');
  return { urls: [primary, replica], ...controls };
}

/** Adds options that `--set` refuses. */
function withServerOptions(target: Target, options: readonly string[]): Target {
  return {
    ...target,
    launch(request) {
      const spec = defined(target.launch?.(request), 'the target cannot be started');
      const config: MariadbWrapperConfig = JSON.parse(spec.args.at(-1) ?? '');
      return { ...spec, args: [...spec.args.slice(0, -1), JSON.stringify({ ...config, options })] };
    },
  };
}

export async function startReplicatedRedis(context: ServerContext): Promise<ReplicatedServers> {
  const [primary = ''] = await launch(context, makeRedisTarget(), 'redis-primary', 1);
  const [replica = ''] = await launch(context, makeRedisTarget(), 'redis-replica', 1);
  const { port, ...controls } = await startDelayingLink(context, primary);
  const untilReply = (command: readonly string[], expected: string): Promise<void> =>
    waitUntil(replica, WAIT_MS, async () => {
      await using connection = new RedisConnection(replica);
      return JSON.stringify(await connection.sendAndReadReply(command, 30 * SECOND)).includes(
        expected,
      );
    });
  await untilReply(['REPLICAOF', '127.0.0.1', String(port)], 'OK');
  await untilReply(['INFO'], 'link_status:up');
  return { urls: [primary, replica], ...controls };
}

/** Starts a proxy for a replica's connection to its primary, which delays what the primary sends. */
async function startDelayingLink(
  { stack }: ServerContext,
  primary: string,
): Promise<Omit<ReplicatedServers, 'urls'> & { readonly port: number }> {
  let [delayMs, resumed] = [0, Promise.withResolvers<void>()];
  resumed.resolve();
  const sockets = new Set<Socket>();
  const server = createServer({ noDelay: true }, (replica) => {
    const source = connect(portOf(primary), '127.0.0.1');
    let queue = Promise.resolve();
    replica.pipe(source);
    source.on('data', (chunk) => {
      const due = sleep(delayMs);
      queue = queue.then(async () => {
        await due;
        await resumed.promise;
        replica.write(chunk);
      });
    });
    for (const socket of [replica, source]) {
      sockets.add(socket);
      socket
        .on('error', () => {})
        .on('close', () => [replica, source].forEach((one) => one.destroy()));
    }
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  stack.defer(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return {
    port: (server.address() as AddressInfo).port,
    setLag: async (_, lagMs) => void (delayMs = lagMs),
    async setPaused(_, isPaused) {
      resumed.resolve();
      if (isPaused) resumed = Promise.withResolvers();
    },
  };
}
