import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from 'vitest';
import { isTestDependencyAvailable } from '../../dev/testing/present.ts';
import {
  ENCODED_PASSWORD,
  PASSWORD,
  type SecuredServers,
  type ServerContext,
  startSecuredMariadb,
  startSecuredPostgres,
  startSecuredRedis,
  tlsFile,
} from '../../dev/testing/secured-servers.ts';
import { defined } from '../../lib/assert.ts';
import { SECOND } from '../../lib/duration.ts';
import { TARGETS } from '../index.ts';
import { MYSQL_DRIVER_AND_DIALECT } from '../mariadb/wire.ts';
import { PG_DRIVER_AND_DIALECT } from '../postgres/wire.ts';
import { Connection } from '../sql/connection.ts';
import { SqlLogins } from '../sql/endpoints.ts';
import type { SqlDriverAndDialect } from '../sql/wire.ts';
import { readEndpointVariable } from './url.ts';

// The timeouts allow for a busy machine.
vi.setConfig({ testTimeout: 120_000, hookTimeout: 300_000 });
const timeoutNs = 60 * SECOND;
afterEach(() => void vi.unstubAllEnvs());

/** Starts the servers, and returns a function that puts a URL with placeholders into a variable. */
function useServers(start: (context: ServerContext) => Promise<SecuredServers>) {
  const stack = new AsyncDisposableStack();
  let servers: SecuredServers;
  beforeAll(async () => {
    const directory = mkdtempSync(path.join(tmpdir(), 'gong-logins-'));
    stack.defer(() => rmSync(directory, { recursive: true, force: true }));
    chmodSync(directory, 0o755);
    servers = await start({ stack, directory, id: 'logins' });
  });
  afterAll(() => stack.disposeAsync());
  return (template: string): string => {
    const text = template
      .replace('{pw}', ENCODED_PASSWORD)
      .replace('{tls}', `127.0.0.1:${servers.ports[0]}`)
      .replace('{alias}', `localhost:${servers.ports[0]}`)
      .replace('{plain}', `127.0.0.1:${servers.plainPort}`)
      .replaceAll(/\{([\w.-]+)\}/g, (_, file: string) => encodeURIComponent(tlsFile(file)));
    vi.stubEnv('DB_URL', text);
    return readEndpointVariable('DB_URL');
  };
}

/** Returns the code, message and fix of the error with which a run would start. */
async function explainStart(name: string, url: string): Promise<string> {
  const found = defined(TARGETS.get(name), name)();
  const endpoints = found.acceptEndpoints?.([url], {}).urls ?? [];
  const request = { endpoints, explicitSettings: {}, readMode: '', timeoutNs };
  const reading = found.withSettings?.({}, endpoints).readServerSettings?.(request);
  return defined(reading, 'the target reads no settings').then(
    () => 'accepted',
    ({ code, message, why, fix }) => [code, message, why, fix].join('; '),
  );
}

/** Queries in two successive connections, which share a login. */
async function queryTwice(wire: SqlDriverAndDialect, url: string, sql: string) {
  const config = {
    isolation: 'serializable',
    user: 'gong',
    database: 'gong',
    tls: 'false',
  } as const;
  const logins = new SqlLogins({ name: 'sql', wire, portDefault: 0 }, config, false);
  const query = async () => {
    using connection = new Connection(logins.connectionOptions(url));
    return (await connection.runInSession(timeoutNs, (send) => send(sql))).value;
  };
  return [await query(), await query()];
}

describe.runIf(await isTestDependencyAvailable('postgres'))('PostgreSQL', () => {
  const expand = useServers(startSecuredPostgres);
  const setUrl = (rest: string) => expand(`postgres://gong:{pw}@${rest}`);
  const query = (rest: string, sql: string) => queryTwice(PG_DRIVER_AND_DIALECT, setUrl(rest), sql);

  test.each([
    ['{tls}', 'true'],
    ['{plain}', 'false'],
    ['{tls}?sslmode=allow', 'true'],
    ['{plain}?sslmode=allow', 'false'],
    ['{alias}?sslmode=require&channel_binding=require', 'true'],
    ['{alias}?sslmode=verify-ca&sslrootcert={ca.pem}', 'true'],
    ['{tls}?sslmode=verify-full&sslrootcert={ca.pem}&channel_binding=disable', 'true'],
  ])('a session of %s has ssl=%s', async (rest, expected) => {
    const sql = 'SELECT ssl::text FROM pg_stat_ssl WHERE pid = pg_backend_pid()';
    expect(await query(rest, sql)).toEqual([expected, expected]);
  });

  test('the server receives the options, but no application name', async () => {
    const sql = "SELECT current_setting('work_mem') || current_setting('application_name')";
    const [value] = await query('{tls}?options=-c%20work_mem%3D7MB&application_name=shop', sql);
    expect(value).toBe('7MB');
  });

  test('a connection logs in again after the server has ended its TLS session', async () => {
    const url = setUrl('{tls}');
    const config = {
      isolation: 'serializable',
      user: 'gong',
      database: 'gong',
      tls: 'false',
    } as const;
    const system = { name: 'sql', wire: PG_DRIVER_AND_DIALECT, portDefault: 0 };
    using connection = new Connection(new SqlLogins(system, config, false).connectionOptions(url));
    const send = (sql: string) => connection.runInSession(timeoutNs, (query) => query(sql));
    await expect(send('SELECT pg_terminate_backend(pg_backend_pid())')).rejects.toThrow('terminat');
    expect(await send("SELECT 'again'")).toMatchObject({ value: 'again' });
  });

  test.each([
    ['{tls}?password=wrong', /E467.*password authentication failed/],
    ['{tls}?password=wrong&sslmode=allow', /E467.*password authentication failed/],
    ['{tls}?sslmode=disable', /E467.*without TLS.*sslmode=require/],
    ['{tls}?sslmode=verify-full', /E485.*unknown CA.*sslrootcert=/],
    ['{tls}?sslrootcert=system', /E485.*unknown CA/],
    ['{tls}?sslmode=require&sslrootcert={foreign-ca.pem}', /E485.*unknown CA/],
    ['{alias}?sslmode=verify-full&sslrootcert={ca.pem}', /E485.*another name.*verify-ca/],
    ['{plain}?sslmode=require', /E485.*does not offer TLS/],
    ['{plain}?channel_binding=require', /E467.*SCRAM-SHA-256-PLUS/],
  ])('the failure of %s is explained', async (rest, expected) => {
    expect(await explainStart('postgres', setUrl(rest))).toMatch(expected);
  });
});

describe.runIf(await isTestDependencyAvailable('mariadb'))('MariaDB', () => {
  const expand = useServers(startSecuredMariadb);
  const setUrl = (rest: string) => expand(`mariadb://gong:{pw}@${rest}`);

  test.each([
    ['{tls}', '1'],
    ['{plain}', '0'],
    ['{alias}?ssl-mode=REQUIRED', '1'],
    ['{alias}?ssl-ca={ca.pem}', '1'],
    ['{tls}?sslMode=verify-full&ssl_ca={ca.pem}', '1'],
  ])('a session of %s has ssl=%s', async (rest, expected) => {
    const sql =
      "SELECT VARIABLE_VALUE <> '' FROM information_schema.SESSION_STATUS WHERE VARIABLE_NAME = 'Ssl_cipher'";
    expect(await queryTwice(MYSQL_DRIVER_AND_DIALECT, setUrl(rest), sql)).toEqual([
      expected,
      expected,
    ]);
  });

  test.each([
    ['{tls}?password=wrong', /E467.*Access denied/],
    ['{tls}?ssl-mode=DISABLED', /E467.*ssl-mode=REQUIRED/],
    ['{tls}?ssl-ca={foreign-ca.pem}', /E485.*unknown CA.*ssl-ca=/],
    ['{alias}?ssl-verify-server-cert=true&ssl-ca={ca.pem}', /E485.*another name/],
    ['{plain}?ssl=true', /E485.*does not offer TLS/],
  ])('the failure of %s is explained', async (rest, expected) => {
    expect(await explainStart('mariadb', setUrl(rest))).toMatch(expected);
  });
});

describe.runIf(await isTestDependencyAvailable('redis'))('Redis', () => {
  const setUrl = useServers(startSecuredRedis);

  test.each([
    ['rediss://{pw}@{tls}?cacert={ca.pem}', /^accepted/],
    ['valkeys://:{pw}@{alias}?insecure=true&cert={client.pem}&key={client.key}', /^accepted/],
    ['rediss://app:{pw}@{alias}?cacert={ca.pem}&sni=n1', /^accepted/],
    ['rediss://app:{pw}@{alias}?ssl_ca_certs={ca.pem}&ssl_check_hostname=false', /^accepted/],
    ['rediss://app:wrong@{tls}?cacert={ca.pem}', /E467.*WRONGPASS/],
    ['redis://{plain}', /E467.*requires a password/],
    ['redis://limited:{pw}@{plain}', /^accepted/],
    ['redis://app:{pw}@{plain}/99', /E467.*refused the database/],
    ['rediss://app:{pw}@{tls}', /E485.*unknown CA.*cacert=/],
    ['rediss://app:{pw}@{alias}?cacert={ca.pem}', /E485.*another name/],
    ['rediss://app:{pw}@{plain}', /E485.*does not offer TLS/],
    ['redis://app:{pw}@{tls}', /E485.*requires TLS.*rediss:/],
  ])('the start with %s matches %s', async (template, expected) => {
    expect(await explainStart('redis', setUrl(template))).toMatch(expected);
  });

  test('REDISCLI_AUTH supplies a missing password', async () => {
    vi.stubEnv('REDISCLI_AUTH', PASSWORD);
    expect(await explainStart('redis', setUrl('redis://{plain}'))).toBe('accepted');
  });

  test('a client uses only the database of its URL', async () => {
    const invoke = async (database: number, f: string, value: number | null) => {
      const url = setUrl(`rediss://app:{pw}@{tls}/${database}?cacert={ca.pem}`);
      const options = { readMode: 'any', model: 'cas-register', inSessions: false };
      await using client = defined(TARGETS.get('redis'), 'redis')().connect(url, options);
      return await client.invoke({ f, key: 'gong-x', value }, timeoutNs);
    };
    expect(await invoke(99, 'write', 1)).toMatchObject({ type: 'fail' });
    expect(await invoke(3, 'write', 7)).toMatchObject({ type: 'ok' });
    expect(await invoke(3, 'read', null)).toMatchObject({ type: 'ok', value: 7 });
    expect(await invoke(0, 'read', null)).toMatchObject({ type: 'ok', value: null });
  });
});
