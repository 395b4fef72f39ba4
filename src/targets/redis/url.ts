/** Reads a URL as `redis-cli -u` does. Its parameters have the names of that client's options, or of redis-py. */
import { isIP } from 'node:net';
import { checkServerIdentity } from 'node:tls';
import type { AcceptedEndpoints } from '../../contracts/target.ts';
import { entryOf, variableOf } from '../../lib/endpoint.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';
import { impliesTls } from '../endpoints/address-only.ts';
import { BOOLEAN_CHOICES, UrlParameters } from '../endpoints/parameters.ts';
import { loadTls, type TlsSetup } from '../endpoints/tls.ts';
import {
  type EndpointUrl,
  endpointError,
  parseEndpointUrl,
  withAddress,
} from '../endpoints/url.ts';

export const DEFAULT_PORT = 6379;
export const PASSWORD_ENV_VAR = 'REDISCLI_AUTH';

const SCHEMES = ['redis', 'rediss', 'valkey', 'valkeys'];
const TLS_PARAMETER_PATTERN = /^(?:ssl|tls|cacert|cert|key|insecure|sni)/i;
const VARIABLE_FIX = 'put the URL into an environment variable, and pass --endpoints env:NAME';

export interface RedisLogin {
  /** Undefined for the default user. */
  readonly user: string | undefined;
  readonly password: string | undefined;
  readonly database: number;
  readonly tls: TlsSetup | undefined;
}

type LoginWithWarnings = RedisLogin & Pick<AcceptedEndpoints, 'warnings'>;

/** The key includes the environment, so that a changed variable applies to the next run. */
const logins = new Map<string, LoginWithWarnings>();

/** Reads each URL and its TLS files once. @throws UserError (`usage`, GONG-E484) */
export function findRedisLogin(url: string): LoginWithWarnings {
  const variable = variableOf(url);
  const key = [url, variable && process.env[variable], process.env[PASSWORD_ENV_VAR]].join('\0');
  return getOrCreate(logins, key, () => readLogin(url));
}

/** Implements `Target.acceptEndpoints`. @throws UserError (`usage`, GONG-E484) */
export function acceptRedisEndpoints(urls: readonly string[]): AcceptedEndpoints {
  const [first = ''] = urls;
  const other = urls.find((url) => findRedisLogin(url).database !== findRedisLogin(first).database);
  if (other !== undefined)
    throw endpointError(
      other,
      `has another database than ${entryOf(first)}`,
      'each database has its own keys, so writes would appear to be lost',
      'give all URLs the same database number',
    );
  const complete = (url: string): string => {
    const { scheme, host, port } = parseEndpointUrl(url);
    return withAddress(url, scheme, host || '127.0.0.1', port ?? DEFAULT_PORT);
  };
  return {
    urls: urls.map((url) => (variableOf(url) === undefined ? url : complete(url))),
    warnings: urls.flatMap((url) => findRedisLogin(url).warnings),
  };
}

/** Returns the lower-case `HOST:PORT` of a server, as a redirect names it. */
export function addressOfServer(url: string): string {
  const { hostname, port } = new URL(url);
  return `${hostname.toLowerCase()}:${port || DEFAULT_PORT}`;
}

/** Returns the URL of another server, with the login and the TLS settings of the seed. */
export function moveToAddress(seed: string, address: string): string {
  const moved = seed.replace(/(?<=:\/\/)[^/?#]*/, () => address);
  const { scheme, host, parameters } = parseEndpointUrl(seed);
  const hasName = variableOf(seed) !== undefined || parameters.some(([name]) => name === 'sni');
  const needsName = impliesTls(scheme) && isIP(host) === 0 && isIP(hostOf(moved)) !== 0;
  return needsName && !hasName ? `${moved}${moved.includes('?') ? '&' : '?'}sni=${host}` : moved;
}

function hostOf(url: string): string {
  return new URL(url).hostname.replaceAll(/^\[|\]$/g, '');
}

function readLogin(url: string): LoginWithWarnings {
  const parsed = parseEndpointUrl(url);
  const { scheme } = parsed;
  const isLiteral = variableOf(url) === undefined;
  // Gong knows the nodes that it starts by HTTP URLs.
  const isKnown = SCHEMES.includes(scheme);
  if (!isKnown && (!isLiteral || impliesTls(scheme))) {
    const why = 'the target reads redis:// and valkey://, and for TLS rediss:// and valkeys://';
    throw endpointError(url, `has the scheme ${scheme}`, why, 'correct the scheme, or --target');
  }
  const parameters = new UrlParameters(url, parsed.parameters);
  // A login without a colon is a password.
  const [user, inLogin] =
    parsed.password === undefined ? ['', parsed.user] : [parsed.user, parsed.password];
  const password = parameters.read('password') ?? (inLogin || undefined);
  if (isLiteral && password !== undefined)
    throw endpointError(
      url,
      'has a password',
      'Gong saves the command line with the run',
      VARIABLE_FIX,
    );
  const database = parameters.read('db') ?? parsed.path;
  if (!/^\d{0,9}$/.test(database)) {
    const why = 'the path of a Redis URL is the number of a database';
    throw endpointError(url, 'has an invalid database', why, 'correct or remove the path');
  }
  parameters.ignore(
    ['timeout', 'socket_timeout', 'socket_connect_timeout'],
    '--operation-timeout limits each request',
  );
  parameters.ignore(['protocol', 'family', 'decode_responses'], 'it has its own clients');
  return {
    user: parameters.read('username', 'user') ?? (user || undefined),
    password: password ?? ((isKnown && process.env[PASSWORD_ENV_VAR]) || undefined),
    database: Number(database),
    tls: readTls(url, parsed, parameters),
    warnings: parameters.finish(),
  };
}

function readTls(
  url: string,
  parsed: EndpointUrl,
  parameters: UrlParameters,
): TlsSetup | undefined {
  if (!impliesTls(parsed.scheme)) {
    if (!parsed.parameters.some(([name]) => TLS_PARAMETER_PATTERN.test(name))) return undefined;
    const why = `${parsed.scheme}:// means plain text`;
    throw endpointError(
      url,
      'has a parameter for TLS',
      why,
      'use rediss://, or remove the parameter',
    );
  }
  const isInsecure = [
    parameters.choose('insecure', BOOLEAN_CHOICES),
    parameters.choose('ssl_cert_reqs', {
      required: false,
      CERT_REQUIRED: false,
      none: true,
      CERT_NONE: true,
    }),
  ].includes(true);
  const checksName = parameters.choose('ssl_check_hostname', BOOLEAN_CHOICES) ?? true;
  // The URL in a variable is that of the seed, whereas `url` may name a discovered server.
  const ownHost = parsed.host === '' ? '' : hostOf(url);
  const stated = parameters.read('sni');
  const servername = stated ?? (isIP(ownHost) === 0 ? ownHost : parsed.host);
  const loaded = loadTls(url, {
    verification: isInsecure ? 'none' : checksName ? 'name' : 'chain',
    caFile: parameters.read('cacert', 'ssl_ca_certs'),
    certFile: parameters.read('cert', 'ssl_certfile'),
    keyFile: parameters.read('key', 'ssl_keyfile'),
  });
  // A Cluster has one certificate for the seed's name, or one for each server.
  const names = [...new Set([servername, stated ?? parsed.host, ownHost])];
  const checkNames: typeof checkServerIdentity = (_, certificate) => {
    const errors = names.map((name) => checkServerIdentity(name, certificate));
    return errors.includes(undefined) ? undefined : errors[0];
  };
  const isAmbiguous = loaded.verifyIdentity && names.length > 1;
  const setup = isAmbiguous ? { ...loaded, checkServerIdentity: checkNames } : loaded;
  return isIP(servername) === 0 ? { ...setup, servername } : setup;
}
