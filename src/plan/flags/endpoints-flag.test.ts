import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { tlsFile } from '../../dev/testing/secured-servers.ts';
import { SECOND } from '../../lib/duration.ts';
import { formatErrorForTerminal } from '../../lib/failure-message.ts';
import { DEFAULT_RUN_FLAGS, type RunFlags } from '../../lib/options/values.ts';
import { parseEndpointUrl, readEndpointVariable, revealUrl } from '../../targets/endpoints/url.ts';
import { readMysqlUrl } from '../../targets/mariadb/url.ts';
import { readPostgresUrl } from '../../targets/postgres/url.ts';
import { collectEffectiveSettings } from '../../experiments/run/recorded-settings.ts';
import { planFlat } from '../../dev/testing/flat-plan.ts';

const NO_DEFAULTS = { user: undefined, database: undefined, requiresTls: false };
const CA = encodeURIComponent(tlsFile('ca.pem'));

beforeEach(() => {
  for (const name of Object.keys(process.env))
    if (name.startsWith('PG')) vi.stubEnv(name, undefined);
  vi.stubEnv('HOME', '/nonexistent');
});
afterEach(() => void vi.unstubAllEnvs());

function setUrl(text: string, variable = 'A'): string {
  vi.stubEnv(variable, text);
  return readEndpointVariable(variable);
}

const toFlags = (target: string, endpoints: string, set: readonly string[] = []): RunFlags => ({
  ...DEFAULT_RUN_FLAGS,
  target,
  endpoints,
  set: [...set],
});

const explain = (flags: RunFlags): Promise<string> =>
  planFlat(flags).then(() => 'accepted', formatErrorForTerminal);

test.each(['?', '/', '&key=abcd'])(
  'a URL with too many %j is refused without its text',
  async (run) => {
    vi.stubEnv('A', `postgres://app:hunter22@db/shop?a=${run.repeat(40_000)}x`);
    for (const endpoints of ['env:A', `postgres://db/${run.repeat(40_000)}x`]) {
      const message = await explain(toFlags('postgres', endpoints));
      expect(message).toMatch(/GONG-E484 .* characters.*at most 32768/s);
      expect(message).not.toContain('hunter22');
      expect(message.length).toBeLessThan(500);
    }
  },
);

test.each([
  ['x://u:a%40b%2Fc%25@h:1/d%2Fb', { user: 'u', password: 'a@b/c%', port: 1, path: 'd/b' }],
  ['x://u:a#b?c+d:e@h/db', { password: 'a#b?c+d:e', host: 'h', path: 'db' }],
  ['x://u@azure:a@b@h', { user: 'u@azure', password: 'a@b', host: 'h' }],
  ['x://:a/b+c=@h:6380', { user: '', password: 'a/b+c=', host: 'h' }],
  ['x://[::1]:5/db?user=me@azure', { user: undefined, host: '::1', port: 5 }],
  ['X://h?options=a+b%20c=d\n', { scheme: 'x', parameters: [['options', 'a+b c=d']] }],
])('the URL %j has the parts %j', (text, parts) => {
  expect(parseEndpointUrl(setUrl(text))).toMatchObject(parts);
});

test.each([
  ['', 'to-plain', false, false],
  ['sslmode=allow', 'to-tls', false, false],
  ['sslmode=require', undefined, false, false],
  ['ssl=true', undefined, false, false],
  [`sslmode=require&sslrootcert=${CA}`, undefined, true, false],
  [`sslmode=verify-ca&sslrootcert=${CA}`, undefined, true, false],
  ['sslmode=verify-full', undefined, true, true],
  ['sslrootcert=system', undefined, true, true],
])(
  'libpq reads ?%s with the fallback %s, chain check %s and name check %s',
  (query, ...expected) => {
    const url = setUrl(`postgres://h?${query}`);
    const { fallback, tls } = readPostgresUrl(url, parseEndpointUrl(url), NO_DEFAULTS).login;
    expect([fallback, tls?.rejectUnauthorized, tls?.verifyIdentity]).toEqual(expected);
  },
);

test.each([
  ['', 'to-plain', false, false],
  ['ssl-mode=disabled', undefined, undefined, undefined],
  ['useSSL=true', undefined, false, false],
  ['ssl-mode=PREFERRED&requireSSL=true', undefined, false, false],
  [`ssl=true&ssl-ca=${CA}`, undefined, true, false],
  ['sslaccept=strict', undefined, true, true],
  ['ssl={"rejectUnauthorized":true}', undefined, true, true],
  ['ssl_verify_cert=true&ssl_verify_identity=true', undefined, true, true],
])(
  'MySQL reads ?%s with the fallback %s, chain check %s and name check %s',
  (query, ...expected) => {
    const url = setUrl(`mysql://h?${query}`);
    const { fallback, tls } = readMysqlUrl(url, parseEndpointUrl(url), NO_DEFAULTS).login;
    expect([fallback, tls?.rejectUnauthorized, tls?.verifyIdentity]).toEqual(expected);
  },
);

test("libpq's variables apply where the URL says nothing", () => {
  for (const pair of ['PGUSER=env', 'PGPASSWORD=env', 'PGSSLMODE=disable', 'PGPORT=7'])
    vi.stubEnv(...(pair.split('=') as [string, string]));
  const url = setUrl('postgres://app@h');
  expect(readPostgresUrl(url, parseEndpointUrl(url), NO_DEFAULTS)).toMatchObject({
    port: 7,
    login: { user: 'app', database: 'app', password: 'env', tls: undefined },
  });
});

test.each([
  ['postgres', 'postgres://u:hunter2%zz@h', 'invalid percent-encoding'],
  ['postgres', 'postgres://u:12/hunter2@h/db', 'is malformed'],
  ['postgres', 'postgres://u:a@b/hunter2@h/db', 'is malformed'],
  ['postgres', 'postgres://u:hunter2', 'is malformed'],
  ['postgres', 'host=h password=hunter2', 'does not start with a scheme'],
  ['postgres', 'postgres://u:hunter2@a,b/db', 'several hosts'],
  ['postgres', 'postgres://u:hunter2@a,postgres://b', 'list of URLs'],
  ['postgres', 'postgres://u:hunter2@/db?host=/run', 'Unix socket'],
  ['postgres', 'postgres://h?port=hunter2', 'invalid host or port'],
  ['postgres', 'postgres://h?password=a&hunter2', 'without a name or a value'],
  ['postgres', 'postgres://h?require_auth=hunter2', 'does not support: require_auth'],
  ['postgres', 'postgres://h?sslmode=hunter2', 'value of sslmode'],
  ['postgres', 'postgres://h?gssencmode=require', 'value of gssencmode'],
  ['postgres', 'postgres://h?sslmode=verify-ca', 'without a CA file'],
  ['postgres', 'postgres://h?sslrootcert=/nonexistent', 'unusable CA file'],
  ['postgres', 'postgres://h?sslcert=x&sslkey=-----BEGIN%20hunter2', 'unusable client'],
  ['postgres', 'postgres://h?sslmode=disable&channel_binding=require', 'needs TLS'],
  ['postgres', 'mysql://u:hunter2@h', 'has the scheme mysql'],
  ['mysql', 'mysql://h?ssl=true&ssl-mode=DISABLED', 'contradicts itself'],
  ['mysql', 'mysql://h?ssl-mode=VERIFY_IDENTITY&sslMode=trust', 'different values for ssl-mode'],
  ['redis', 'redis://:hunter2@h?cacert=x', 'use rediss://'],
  ['redis', 'redis://h/hunter2', 'invalid database'],
  ['etcd', 'https://u:hunter2@h', 'ETCDCTL_PASSWORD'],
  ['etcd', 'http://h/hunter2', 'path or a query'],
  ['nats', 'nats://hunter2@h', 'cannot log in'],
  ['zookeeper', 'zk://h?ssl=true', 'has no TLS'],
  ['redis', ' ', 'variable A is empty'],
])('%s refuses the variable %s without repeating a secret', async (target, text, expected) => {
  vi.stubEnv('A', text);
  const message = await explain(toFlags(target, 'env:A'));
  expect(message).toContain(expected);
  expect(message).not.toContain('hunter2');
});

test.each([
  ['postgres', 'postgres://u:hunter2@h', 'env:DB_URL'],
  ['postgres', 'postgres://u:hunter2,x@h', 'env:DB_URL'],
  ['postgres', 'postgres://u:x/hunter2@h', 'env:DB_URL'],
  ['postgres', 'env:postgres://u:hunter2@h', 'without a $'],
  ['postgres', 'postgres://h?password=hunter2', 'env:NAME'],
  ['redis', 'redis://h?password=hunter2', 'env:NAME'],
  ['redis', 'redis://h#env:HOME', 'is not a URL'],
  ['redis', 'env:MISSING_URL', 'MISSING_URL is not set'],
  ['redis', 'redis://a/1,redis://b', 'another database'],
  ['redis', 'https://h', 'rediss://'],
  ['mysql', 'mysqls://h', 'asks for TLS'],
  ['zookeeper', 'https://h', 'has no TLS'],
  ['nats', 'wss://h', 'use tls://'],
  ['consul', 'tls://h', 'use https://'],
])('%s refuses --endpoints %s without repeating a secret', async (target, text, expected) => {
  const message = await explain(toFlags(target, text));
  expect(message).toContain(expected);
  expect(message).not.toContain('hunter2');
});

test('one address may have two logins, but one URL is not two nodes', async () => {
  setUrl('postgres://writer:hunter2@h/db');
  setUrl('postgres://reader:hunter2@h/db', 'B');
  expect(await explain(toFlags('postgres', 'env:A,env:B'))).toBe('accepted');
  setUrl('postgres://writer:hunter2@h/db', 'B');
  expect(await explain(toFlags('postgres', 'env:A,env:B'))).toContain('as env:A and as env:B');
});

test('the manifest has the address and the variable of each endpoint', async () => {
  setUrl('postgres://u:hunter2@h/db?sslmode=require');
  const flags = toFlags('postgres', 'env:A, postgres://other:1/');
  const settings = collectEffectiveSettings(flags, await planFlat(flags));
  expect(settings).toMatchObject({
    endpoints: ['postgres://h:5432', 'postgres://other:1'],
    endpointVariables: ['A', null],
  });
  expect(JSON.stringify(settings)).not.toContain('hunter2');
});

test('a run names what has no effect, and records no default that the URL replaces', async () => {
  setUrl('postgres://u@h/db?application_name=shop');
  const run = await planFlat(toFlags('postgres', 'env:A', ['postgres.user=other']));
  expect(run.warnings).toEqual([
    expect.stringContaining('ignores application_name'),
    expect.stringContaining('precedence over --set postgres.user'),
    expect.stringContaining('allows a connection without TLS'),
  ]);
  expect(run.settings).not.toHaveProperty(['postgres.tls']);
});

test('a URL cannot weaken the setting tls', async () => {
  setUrl('postgres://h?sslmode=prefer');
  expect(await explain(toFlags('postgres', 'env:A', ['postgres.tls=true']))).toContain(
    'contradicts',
  );
});

test('a target without logins gets the plain URL of a variable', async () => {
  setUrl('https://h:2379/');
  expect((await planFlat(toFlags('etcd', 'env:A'))).endpoints).toEqual(['https://h:2379']);
});

test('the complete URL follows a node to its new port', () => {
  const moved = setUrl('x://u:p@h:1/db?a=b').replace(':1', ':2');
  expect(revealUrl(moved)).toBe('x://u:p@h:2/db?a=b');
});

test('a target file gets the complete URL, and its errors lose the password', async () => {
  const text = 'mongodb://u:hunter%402@a:1,b:2/db?tls=true';
  const url = setUrl(text);
  await using directory = await mkdtempDisposable(path.join(tmpdir(), 'gong-endpoints-'));
  const file = path.join(directory.path, 'target.mjs');
  await writeFile(
    file,
    `export const target = {
      functions: ['read', 'write', 'cas'],
      promises: () => ({ consistency: 'linearizable' }),
      probe: async (url) => ({ id: String(url === process.env.A) }),
      connect: (url) => ({ invoke() { throw new Error(url + ' denied hunter@2'); } }),
    };`,
  );
  const { target, endpoints } = await planFlat(toFlags(file, 'env:A'));
  expect(endpoints).toEqual(['mongodb://a:1#env:A']);
  expect(await target.probe(url, 60 * SECOND)).toMatchObject({ id: 'true' });
  const options = { readMode: 'default', model: 'cas-register', inSessions: false };
  await using client = target.connect(url, options);
  const completion = await client.invoke({ f: 'read', key: 'k', value: null }, 60 * SECOND);
  expect(completion).toMatchObject({ error: '*** denied ***' });
});
