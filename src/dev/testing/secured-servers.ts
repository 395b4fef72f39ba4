/** Starts real servers as a provider configures them: with TLS only, and with a password. */
import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { chmod, chown, copyFile, mkdir, readFile, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { launchLocalCluster } from '../../clusters/local/launch.ts';
import { claimPorts } from '../../clusters/local/ports.ts';
import type { LaunchableTarget, Target } from '../../contracts/target.ts';
import { SECOND } from '../../lib/duration.ts';
import { loadTls } from '../../targets/endpoints/tls.ts';
import { requireProgram } from '../../targets/install/find.ts';
import { makeMariadbTarget } from '../../targets/mariadb/index.ts';
import { MYSQL_DRIVER_AND_DIALECT } from '../../targets/mariadb/wire.ts';
import { makePostgresTarget } from '../../targets/postgres/index.ts';
import { PG_DRIVER_AND_DIALECT } from '../../targets/postgres/wire.ts';
import { Connection as RedisConnection } from '../../targets/redis/connection.ts';
import { Connection } from '../../targets/sql/connection.ts';
import type { LoginCredentials, SqlDriverAndDialect } from '../../targets/sql/wire.ts';
import { createTaggedEnv, waitUntil } from '../acceptance/processes.ts';

/** Every part of it between the special characters occurs nowhere else. */
export const PASSWORD = 'Zq7x@Wm4k:Tr9v/Hb2n?Ld6s#Gy3c%Pf8j+Nu5e&Vä1o ,=';
export const ENCODED_PASSWORD: string = encodeURIComponent(PASSWORD);
export const PASSWORD_PARTS: readonly string[] = PASSWORD.match(/[A-Z][a-z]\d[a-z]/g) ?? [];

/** `ca.pem` has signed `n1.pem`, which is valid for 127.0.0.1 but not for localhost. */
export const tlsFile = (name: string): string =>
  path.join(import.meta.dirname, '../../raft/node/testdata/tls', name);

const WAIT_MS = 180_000;
const TIMEOUT_NS = 30 * SECOND;

export interface SecuredServers {
  /** The primary first. These ports accept only TLS. */
  readonly ports: readonly number[];
  /** The port of a server without TLS. */
  readonly plainPort: number;
}

export interface ServerContext {
  readonly stack: AsyncDisposableStack;
  readonly directory: string;
  /** The tag of the processes. */
  readonly id: string;
}

export async function launch(
  { stack, directory, id }: ServerContext,
  target: Target,
  name: string,
  nodes: number,
  settings: Readonly<Record<string, string>> = {},
): Promise<readonly string[]> {
  const folders = {
    dataDir: path.join(directory, name),
    logDir: path.join(directory, `${name}-logs`),
  };
  const cluster = stack.use(
    await launchLocalCluster({
      ...folders,
      target: target as LaunchableTarget,
      nodes,
      settings,
      clusterId: id,
    }),
  );
  return cluster.nodes.map((node) => cluster.url(node));
}

/** Repeats a statement of the user `gong` until the server has executed it. */
export function execute(
  wire: SqlDriverAndDialect,
  url: string,
  sql: string,
  changes: Partial<LoginCredentials> = {},
): Promise<void> {
  const login = { user: 'gong', database: 'gong', password: '', ...changes };
  return waitUntil(url, WAIT_MS, async () => {
    using connection = new Connection({ url, portDefault: 0, wire, login });
    return await connection
      .runInSession(TIMEOUT_NS, (query) => query(sql))
      .then(
        () => true,
        () => false,
      );
  });
}

/** Runs a statement once, and returns its first value. */
export async function queryValue(
  wire: SqlDriverAndDialect,
  url: string,
  sql: string,
  user = 'gong',
): Promise<string | undefined> {
  const login = { user, database: 'gong', password: '' };
  using connection = new Connection({ url, portDefault: 0, wire, login });
  return (await connection.runInSession(TIMEOUT_NS, (query) => query(sql))).value;
}

export const portOf = (url: string): number => Number(new URL(url).port);

/** Starts a primary and a standby with TLS, and a second standby without it. */
export async function startSecuredPostgres(context: ServerContext): Promise<SecuredServers> {
  const wire = PG_DRIVER_AND_DIALECT;
  const urls = await launch(context, makePostgresTarget(), 'postgres', 3);
  await Promise.all(urls.map((url) => execute(wire, url, 'SELECT 1')));
  const dataOf = (i: number) => path.join(context.directory, `postgres/n${i + 1}/postgres/data`);
  // Only a superuser may alter a role that replicates.
  await reloadPostgres(dataOf(0), 'host gong postgres all trust');
  await execute(wire, urls[0] ?? '', `ALTER ROLE gong PASSWORD '${PASSWORD}'`, {
    user: 'postgres',
  });
  for (const [i, url] of urls.slice(0, 2).entries()) {
    const data = dataOf(i);
    const { uid, gid } = await stat(data);
    for (const [from, to] of Object.entries({ 'n1.pem': 'server.crt', 'n1.key': 'server.key' })) {
      await copyFile(tlsFile(from), path.join(data, to));
      await chown(path.join(data, to), uid, gid);
      await chmod(path.join(data, to), 0o600);
    }
    await writeFile(path.join(data, 'postgresql.auto.conf'), 'ssl = on\n');
    await reloadPostgres(data, 'hostssl gong gong all scram-sha-256');
    const tls = loadTls(url, { verification: 'none' });
    await execute(wire, url, 'SELECT 1', { password: PASSWORD, tls });
  }
  return { ports: urls.slice(0, 2).map(portOf), plainPort: portOf(urls[2] ?? '') };
}

export async function reloadPostgres(data: string, rule: string): Promise<void> {
  await writeFile(path.join(data, 'pg_hba.conf'), `${rule}\nhost replication gong all trust\n`);
  const [pid] = (await readFile(path.join(data, 'postmaster.pid'), 'utf8')).split('\n');
  process.kill(Number(pid), 'SIGHUP');
}

/** Starts one server with TLS, and an unrelated one without it. */
export async function startSecuredMariadb(context: ServerContext): Promise<SecuredServers> {
  const wire = MYSQL_DRIVER_AND_DIALECT;
  const [url = ''] = await launch(context, makeMariadbTarget(), 'mariadb', 1, {
    'mariadb.server.ssl-cert': tlsFile('n1.pem'),
    'mariadb.server.ssl-key': tlsFile('n1.key'),
    'mariadb.server.require-secure-transport': 'ON',
  });
  const [plain = ''] = await launch(context, makeMariadbTarget(), 'plain-mariadb', 1, {
    'mariadb.server.ssl': 'OFF',
  });
  const setPassword = `SET PASSWORD = PASSWORD('${PASSWORD}')`;
  await execute(wire, url, setPassword, { tls: loadTls(url, { verification: 'none' }) });
  await execute(wire, plain, setPassword);
  return { ports: [portOf(url)], plainPort: portOf(plain) };
}

/**
 * Starts a primary and a replica. The user `app` has the permissions that the manual asks for, and the
 * user `limited` lacks `INFO`. The primary also has a port without TLS.
 */
export async function startSecuredRedis(context: ServerContext): Promise<SecuredServers> {
  const { stack, directory, id } = context;
  const { file, env } = requireProgram('redis');
  const [primary = 0, replica = 0, plainPort = 0] = stack.use(await claimPorts(3)).ports;
  for (const port of [primary, replica]) {
    const cwd = path.join(directory, `redis-${port}`);
    const lines = [
      'bind 127.0.0.1',
      `port ${port === primary ? plainPort : 0}`,
      `tls-port ${port}`,
      `tls-cert-file "${tlsFile('n1.pem')}"`,
      `tls-key-file "${tlsFile('n1.key')}"`,
      `tls-ca-cert-file "${tlsFile('ca.pem')}"`,
      'tls-auth-clients optional',
      'tls-replication yes',
      'repl-diskless-sync-delay 0',
      `masterauth "${PASSWORD}"`,
      'aclfile users.acl',
      ...(port === replica ? [`replicaof 127.0.0.1 ${primary}`] : []),
    ];
    const hash = `#${createHash('sha256').update(PASSWORD).digest('hex')}`;
    const users = [
      `user default on ${hash} ~* &* +@all`,
      `user app on ${hash} +@read +@write +@scripting +@connection +info ~gong-*`,
      `user limited on ${hash} ~* +@all -@dangerous`,
    ];
    await mkdir(cwd);
    await writeFile(path.join(cwd, 'redis.conf'), `${lines.join('\n')}\n`);
    await writeFile(path.join(cwd, 'users.acl'), `${users.join('\n')}\n`);
    const options = { cwd, env: { ...createTaggedEnv(id), ...env } };
    const child = spawn(file, ['redis.conf'], { ...options, stdio: 'ignore' });
    const exited = once(child, 'exit');
    stack.defer(async () => {
      child.kill('SIGKILL');
      await exited;
    });
  }
  const url = `rediss://127.0.0.1:${replica}`;
  const tls = loadTls(url, { verification: 'none' });
  await using connection = new RedisConnection(url, {
    user: 'app',
    password: PASSWORD,
    database: 0,
    tls,
  });
  await waitUntil(url, WAIT_MS, async () =>
    JSON.stringify(await connection.sendAndReadReply(['INFO'], TIMEOUT_NS)).includes(
      'link_status:up',
    ),
  );
  return { ports: [primary, replica], plainPort };
}
