/** Reads a URL as libpq does (PostgreSQL's manual, "Connection Strings" and "SSL Support"). */
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import path from 'node:path';
import { UrlParameters } from '../endpoints/parameters.ts';
import { loadTls, TLS_VERSIONS, type TlsFixes, type TlsSetup } from '../endpoints/tls.ts';
import { type EndpointUrl, endpointError } from '../endpoints/url.ts';
import { DEFAULT_LOGIN_NAME } from '../sql/settings.ts';
import type { LoginDefaults, UrlLogin } from '../sql/wire.ts';

const SSL_MODES = ['disable', 'allow', 'prefer', 'require', 'verify-ca', 'verify-full'] as const;
type SslMode = (typeof SSL_MODES)[number];

const VARIABLES = {
  options: 'PGOPTIONS',
  channel_binding: 'PGCHANNELBINDING',
  sslmode: 'PGSSLMODE',
  sslrootcert: 'PGSSLROOTCERT',
  sslcert: 'PGSSLCERT',
  sslkey: 'PGSSLKEY',
  sslcrl: 'PGSSLCRL',
  sslnegotiation: 'PGSSLNEGOTIATION',
};

const TIMEOUT_PARAMETERS =
  'connect_timeout tcp_user_timeout keepalives keepalives_idle keepalives_interval keepalives_count';
/** Providers add these for Prisma and other libraries. */
const POOL_PARAMETERS = 'pgbouncer connection_limit pool_timeout supa uselibpqcompat';

export const POSTGRES_TLS_FIXES: TlsFixes = {
  'no-tls': 'enable TLS on the server, or set sslmode=disable in the URL',
  'unknown-ca': "add the file of the provider's CA to the URL: sslrootcert=FILE",
  'wrong-name': 'use a host that the certificate names, or set sslmode=verify-ca in the URL',
  'client-certificate': 'add sslcert=FILE&sslkey=FILE to the URL',
};

const toChoices = <T extends string>(values: readonly T[]): Record<string, T> =>
  Object.fromEntries(values.map((value) => [value, value]));
const fromEnv = (name: string): string | undefined => process.env[name] || undefined;

/** @throws UserError (`usage`, GONG-E484) */
export function readPostgresUrl(url: string, parsed: EndpointUrl, given: LoginDefaults): UrlLogin {
  const parameters = new UrlParameters(url, parsed.parameters, VARIABLES);
  const read = (name: string, part: string | undefined) =>
    parameters.read(name) ?? (part || undefined);
  const host = read('host', parsed.host) ?? fromEnv('PGHOST') ?? '';
  if (/^[/@]|^$/.test(host)) {
    const why = 'Gong connects only over TCP';
    throw endpointError(url, 'names a Unix socket', why, 'name a host, such as localhost');
  }
  const port = read('port', parsed.port?.toString()) ?? fromEnv('PGPORT');
  const user = read('user', parsed.user) ?? given.user ?? fromEnv('PGUSER') ?? DEFAULT_LOGIN_NAME;
  const database = read('dbname', parsed.path) ?? given.database ?? fromEnv('PGDATABASE') ?? user;
  const password = read('password', parsed.password) ?? fromEnv('PGPASSWORD') ?? '';
  const { mode, tls } = readTls(url, parameters, given);
  const fallback = mode === 'prefer' ? 'to-plain' : mode === 'allow' ? 'to-tls' : undefined;
  const bindings = toChoices(['disable', 'prefer', 'require'] as const);
  const channelBinding = parameters.choose('channel_binding', bindings) ?? 'prefer';
  const negotiation = parameters.choose('sslnegotiation', toChoices(['postgres', 'direct']));
  const isDirect = negotiation === 'direct';
  if (
    isDirect ? tls === undefined || fallback : tls === undefined && channelBinding === 'require'
  ) {
    const why = `${isDirect ? 'sslnegotiation=direct' : 'channel_binding=require'} needs TLS`;
    throw endpointError(url, `has sslmode=${mode}`, why, 'set sslmode=require or a stricter mode');
  }
  const postgres = { options: parameters.read('options'), channelBinding, isDirect };
  checkOtherParameters(parameters);
  return {
    host,
    port: port === undefined ? undefined : Number(port),
    login: { user, database, password, tls, fallback, postgres },
    warnings: parameters.finish(),
  };
}

function readTls(
  url: string,
  parameters: UrlParameters,
  { requiresTls }: LoginDefaults,
): { readonly mode: SslMode; readonly tls: TlsSetup | undefined } {
  const readFile = (name: string, standard: string): string | undefined =>
    parameters.read(name) ?? [path.join(homedir(), '.postgresql', standard)].find(existsSync);
  const root = readFile('sslrootcert', 'root.crt');
  const trustsSystem = root === 'system';
  const named = parameters.choose('sslmode', toChoices(SSL_MODES));
  // libpq accepts this spelling of JDBC.
  const ofJdbc = parameters.choose<SslMode>('ssl', { true: 'require' });
  const isOverruled = ofJdbc !== undefined && SSL_MODES.indexOf(named ?? 'require') < 3;
  const standard = trustsSystem || requiresTls ? 'verify-full' : (ofJdbc ?? 'prefer');
  const mode = isOverruled ? ofJdbc : (named ?? standard);
  const files = {
    certFile: readFile('sslcert', 'postgresql.crt'),
    keyFile: readFile('sslkey', 'postgresql.key'),
    passphrase: parameters.read('sslpassword'),
    crlFile: readFile('sslcrl', 'root.crl'),
    minVersion: parameters.choose('ssl_min_protocol_version', TLS_VERSIONS),
    maxVersion: parameters.choose('ssl_max_protocol_version', TLS_VERSIONS),
  };
  if (mode === 'disable') return { mode, tls: undefined };
  if (trustsSystem ? mode !== 'verify-full' : mode === 'verify-ca' && root === undefined)
    throw endpointError(
      url,
      `has sslmode=${mode} without a CA file`,
      'anybody can obtain a certificate for some name from a public CA',
      'set sslrootcert=FILE, or sslmode=verify-full',
    );
  // With a CA file, libpq verifies the chain in every mode.
  const verification = mode === 'verify-full' ? 'name' : root === undefined ? 'none' : 'chain';
  const authorities = trustsSystem ? { trustsSystem } : { caFile: root };
  return { mode, tls: loadTls(url, { verification, ...authorities, ...files }) };
}

function checkOtherParameters(parameters: UrlParameters): void {
  // These values describe what Gong does anyway.
  parameters.choose('gssencmode', toChoices(['disable', 'prefer']));
  parameters.choose('client_encoding', toChoices(['UTF8', 'auto']));
  parameters.choose('sslsni', toChoices(['1']));
  parameters.choose('sslcompression', toChoices(['0']));
  parameters.choose('schema', toChoices(['public']));
  parameters.ignore(
    ['application_name', 'fallback_application_name'],
    "a pooler would pass the name on to the pool's other clients",
  );
  parameters.ignore(TIMEOUT_PARAMETERS.split(' '), '--operation-timeout limits each request');
  parameters.ignore(POOL_PARAMETERS.split(' '), 'it has its own clients');
  parameters.ignore(
    ['target_session_attrs', 'load_balance_hosts'],
    'it finds the role of each endpoint itself',
  );
}
