/** Reads a URL with the meaning of the `mysql` client's options (MySQL's manual, "Connection Options"). */
import { BOOLEAN_CHOICES, UrlParameters } from '../endpoints/parameters.ts';
import { loadTls, TLS_VERSIONS, type TlsFixes } from '../endpoints/tls.ts';
import { type EndpointUrl, endpointError } from '../endpoints/url.ts';
import { DEFAULT_LOGIN_NAME } from '../sql/settings.ts';
import type { LoginCredentials, LoginDefaults, UrlLogin } from '../sql/wire.ts';

/** From the weakest to the strictest. */
const SSL_MODES = ['DISABLED', 'PREFERRED', 'REQUIRED', 'VERIFY_CA', 'VERIFY_IDENTITY'] as const;
type SslMode = (typeof SSL_MODES)[number];
/** `ON` requires TLS, and leaves the verification to the other parameters. */
type ModeChoices = Readonly<Record<string, SslMode | 'ON' | undefined>>;

const toSwitch = (on: ModeChoices[string], off?: SslMode): ModeChoices =>
  Object.fromEntries(Object.entries(BOOLEAN_CHOICES).map(([key, is]) => [key, is ? on : off]));

/** The ways in which the clients and the common connectors name a mode. */
const MODES_BY_PARAMETER: Readonly<Record<string, ModeChoices>> = {
  'ssl-mode': {
    ...Object.fromEntries(SSL_MODES.map((mode) => [mode, mode])),
    disable: 'DISABLED',
    prefer: 'PREFERRED',
    require: 'REQUIRED',
    trust: 'REQUIRED',
    'verify-full': 'VERIFY_IDENTITY',
  },
  ssl: {
    ...toSwitch('ON', 'DISABLED'),
    '{"rejectUnauthorized":true}': 'VERIFY_IDENTITY',
    '{"rejectUnauthorized":false}': 'REQUIRED',
  },
  tls: {
    ...toSwitch('VERIFY_IDENTITY', 'DISABLED'),
    'skip-verify': 'REQUIRED',
    preferred: 'PREFERRED',
  },
  sslaccept: { strict: 'VERIFY_IDENTITY', accept_invalid_certs: 'REQUIRED' },
  'ssl-verify-server-cert': toSwitch('VERIFY_IDENTITY'),
  ssl_verify_identity: toSwitch('VERIFY_IDENTITY'),
  ssl_verify_cert: toSwitch('VERIFY_CA'),
  useSSL: toSwitch('ON', 'DISABLED'),
  requireSSL: toSwitch('ON'),
  verifyServerCertificate: toSwitch('VERIFY_CA'),
};

const CLIENT_PARAMETERS =
  'charset reconnect autoReconnect parseTime timezone serverTimezone connection_limit pool_timeout';

export const MYSQL_TLS_FIXES: TlsFixes = {
  'no-tls': 'enable TLS on the server, or set ssl-mode=DISABLED in the URL',
  'unknown-ca': "add the file of the provider's CA to the URL: ssl-ca=FILE",
  'wrong-name': 'use a host that the certificate names, or set ssl-mode=VERIFY_CA in the URL',
  'client-certificate': 'add ssl-cert=FILE&ssl-key=FILE to the URL',
};

/** @throws UserError (`usage`, GONG-E484) */
export function readMysqlUrl(url: string, parsed: EndpointUrl, given: LoginDefaults): UrlLogin {
  const parameters = new UrlParameters(url, parsed.parameters);
  const read = (name: string, part: string | undefined) =>
    parameters.read(name) ?? (part || undefined);
  const login = {
    user: read('user', parsed.user) ?? given.user ?? DEFAULT_LOGIN_NAME,
    database: read('database', parsed.path) ?? given.database ?? DEFAULT_LOGIN_NAME,
    password: read('password', parsed.password) ?? process.env['MYSQL_PWD'] ?? '',
    ...readTls(url, parameters, given),
  };
  parameters.ignore(['connect-timeout', 'timeout'], '--operation-timeout limits each request');
  parameters.ignore(CLIENT_PARAMETERS.split(' '), 'it has its own clients');
  const host = parsed.host || 'localhost';
  return { host, port: parsed.port, login, warnings: parameters.finish() };
}

function readTls(
  url: string,
  parameters: UrlParameters,
  { requiresTls }: LoginDefaults,
): Pick<LoginCredentials, 'tls' | 'fallback'> {
  const caFile = parameters.read('ssl-ca');
  const files = {
    certFile: parameters.read('ssl-cert'),
    keyFile: parameters.read('ssl-key'),
    minVersion: parameters.choose('tls-version', { ...TLS_VERSIONS, 'TLSv1.2,TLSv1.3': undefined }),
  };
  const named = Object.entries(MODES_BY_PARAMETER).flatMap(
    ([name, choices]) => parameters.choose(name, choices) ?? [],
  );
  if (named.includes('DISABLED') && named.some((one) => one !== 'DISABLED')) {
    const why = 'one parameter disables TLS, and another one enables it';
    throw endpointError(url, 'contradicts itself', why, 'keep only ssl-mode');
  }
  const weakest = named.includes('ON') ? 'REQUIRED' : 'PREFERRED';
  const implied = requiresTls ? 'VERIFY_IDENTITY' : caFile === undefined ? weakest : 'VERIFY_CA';
  const strictest = SSL_MODES.findLast((one) => named.includes(one));
  const mode = strictest === 'PREFERRED' ? weakest : (strictest ?? implied);
  if (mode === 'VERIFY_CA' && caFile === undefined)
    throw endpointError(
      url,
      'has the mode VERIFY_CA without a CA file',
      'anybody can obtain a certificate for some name from a public CA',
      'set ssl-ca=FILE, or ssl-mode=VERIFY_IDENTITY',
    );
  const verification =
    mode === 'VERIFY_IDENTITY' ? 'name' : mode === 'VERIFY_CA' ? 'chain' : 'none';
  if (verification === 'none' && caFile !== undefined)
    parameters.warn(`ssl-ca has no effect, because the mode ${mode} verifies no certificate`);
  if (mode === 'DISABLED') return {};
  const tls = loadTls(url, { verification, caFile, ...files, maxVersion: files.minVersion });
  return { tls, fallback: mode === 'PREFERRED' ? 'to-plain' : undefined };
}
