/**
 * Splits the URLs that providers issue. The class `URL` rejects or misreads several that the stores'
 * clients accept, such as a password with `#`, and its errors contain their input.
 */
import {
  addressOf,
  entryOf,
  trimTrailingSlashes,
  VARIABLE_PREFIX,
  variableOf,
  withVariable,
} from '../../lib/endpoint.ts';
import { usageError } from '../../lib/failure-message.ts';
import { registerSecret } from '../../lib/secrets.ts';
import type { UserError } from '../../lib/user-error.ts';

/** The parts of a URL, still percent-encoded. */
interface UrlParts {
  readonly scheme: string;
  readonly login: string | undefined;
  /** The hosts with their ports, separated by commas. */
  readonly hosts: string;
  /** The path and the query. */
  readonly rest: string;
}

/** The decoded URL of one server. */
export interface EndpointUrl {
  /** In lower case, without the colon. */
  readonly scheme: string;
  /** The part of the login before its colon. Undefined without a login. */
  readonly user: string | undefined;
  /** Undefined if the login has no colon. */
  readonly password: string | undefined;
  /** Without the brackets of an IPv6 address. Empty if the URL has no host. */
  readonly host: string;
  readonly port: number | undefined;
  /** Without slashes at its ends. */
  readonly path: string;
  readonly parameters: readonly (readonly [name: string, value: string])[];
}

const URL_PATTERN = /^([a-z][a-z\d+.-]*):\/\/(.*)$/is;
const HOST_PATTERN = /^(\[[\da-f:.]+\]|[^\s:/?#@[\]]*)(?::(\d*))?$/i;
/** A URL that starts with a host, and has its first `@` in the path or the query. */
const NO_LOGIN_PATTERN = /^(?:\[[^\]]*\]|[^:/?@]+)(?::\d+)?(?:\/|\?[\w.-]+=)|^\//;
const SECRET_PARAMETER_PATTERN = /pass|pwd|secret|token|key$|^sig|credential/i;
/** A login without a colon is a token instead of a user if it is this long. */
const TOKEN_LENGTH_MIN = 12;
/** Leaves room for a signed token. Every secret in a URL is searched in every error of a client. */
const URL_LENGTH_MAX = 32_768;
const SHOWN_LENGTH_MAX = 200;
const ENCODING_FIX =
  'percent-encode the special characters of the user and the password, such as %40 for @, %2F for / and %25 for %';

/**
 * Builds the error for the URL of an endpoint.
 *
 * @param problem - completes "the URL in env:NAME …". SAFETY: it must not quote a value of the URL
 */
export function endpointError(url: string, problem: string, why: string, fix: string): UserError {
  const subject =
    variableOf(url) === undefined
      ? `the endpoint ${url.slice(0, SHOWN_LENGTH_MAX).split('?')[0]}`
      : `the URL in ${entryOf(url)}`;
  return usageError({ code: 'GONG-E484', what: `${subject} ${problem}`, why, fix });
}

/**
 * Returns the URL by which Gong knows the endpoint in a variable. Of several hosts, it has the first.
 *
 * @throws UserError (`usage`, GONG-E484)
 */
export function readEndpointVariable(variable: string): string {
  const { scheme, hosts } = splitUrl(withVariable('', variable));
  const host = hosts.replace(/,.*/s, '').replace(/^(?=:|$)/, 'localhost');
  return withVariable(`${scheme.toLowerCase()}://${host}`, variable);
}

/**
 * Returns the complete URL for a user's client, and registers its secrets.
 *
 * @param url - its host and port replace those of the variable, because a restarted container may move
 */
export function revealUrl(url: string): string {
  const variable = variableOf(url);
  if (variable === undefined) return url;
  const { scheme, login, hosts, rest } = splitUrl(url);
  const { host } = new URL(url);
  const hasMoved = host !== new URL(readEndpointVariable(variable)).host && !hosts.includes(',');
  const start = `${scheme}://${login === undefined ? '' : `${login}@`}`;
  const revealed = `${start}${hasMoved ? host : hosts}${rest}`;
  const values = splitQuery(rest).filter(([name]) => SECRET_PARAMETER_PATTERN.test(name));
  const [user = '', password] = splitAtFirst(login ?? '', ':');
  const ofLogin = password || (user.length >= TOKEN_LENGTH_MIN ? user : '');
  for (const secret of [ofLogin, ...values.map(([, one]) => one)]) {
    const decoded = tryToDecode(secret) ?? secret;
    const normalized = Object.assign(new URL('x://x'), { password: secret }).password;
    for (const form of [secret, decoded, normalized]) registerSecret(form);
  }
  if (login !== undefined || rest.length > 1)
    registerSecret(trimTrailingSlashes(revealed), addressOf(url));
  // As in a literal URL, a path can be appended.
  return rest.includes('?') ? revealed : trimTrailingSlashes(revealed);
}

/**
 * Decodes the URL of one server, from its variable if it has one. As in libpq, `+` is no space.
 *
 * @throws UserError (`usage`, GONG-E484)
 */
export function parseEndpointUrl(url: string): EndpointUrl {
  const { scheme, login, hosts, rest } = splitUrl(url);
  if (hosts.includes(','))
    throw endpointError(
      url,
      'has several hosts',
      'Gong must know which server receives each request',
      'put the URL of each server into a variable of its own: --endpoints env:FIRST,env:SECOND',
    );
  const decode = (text: string): string => {
    const decoded = tryToDecode(text);
    if (decoded !== undefined && !decoded.includes('\0')) return decoded;
    const why = 'each % must start the code of a UTF-8 character other than %00';
    throw endpointError(url, 'has invalid percent-encoding', why, ENCODING_FIX);
  };
  const [user, password] = login === undefined ? [] : splitAtFirst(login, ':').map(decode);
  const [, host = '', port = ''] = HOST_PATTERN.exec(hosts) ?? [];
  return {
    scheme: scheme.toLowerCase(),
    user,
    password,
    host: decode(host.replaceAll(/^\[|\]$/g, '')),
    port: port === '' ? undefined : Number(port),
    path: decode(trimTrailingSlashes(rest.replace(/\?.*/s, '')).replace(/^\//, '')),
    parameters: splitQuery(rest).map(([name, value]) => [decode(name), decode(value)]),
  };
}

/** Returns the URL by which Gong knows the endpoint, with another address. */
export function withAddress(url: string, scheme: string, host: string, port: number): string {
  const address = `${scheme}://${host.includes(':') ? `[${host}]` : host}:${port}`;
  if (HOST_PATTERN.test(address.slice(`${scheme}://`.length)) && URL.canParse(address))
    return withVariable(address, variableOf(url));
  const why = 'Gong connects to one host over TCP';
  throw endpointError(url, 'has an invalid host or port', why, 'correct the URL');
}

function splitUrl(url: string): UrlParts {
  const variable = variableOf(url);
  const text = variable === undefined ? url : readVariable(variable);
  if (text.length > URL_LENGTH_MAX)
    throw endpointError(
      url,
      `has ${text.length} characters`,
      `a URL may have at most ${URL_LENGTH_MAX}`,
      'pass only the URL of the server',
    );
  const [, scheme, body] = URL_PATTERN.exec(text) ?? [];
  if (scheme === undefined || body === undefined)
    throw endpointError(
      url,
      'does not start with a scheme and ://',
      'Gong reads neither quotes, a prefix such as jdbc:, nor a list of keywords and values',
      'set the variable to a URL such as postgres://USER:PASSWORD@HOST:5432/DATABASE',
    );
  if (/,\s*[a-z][a-z\d+.-]*:\/\//i.test(body))
    throw endpointError(
      url,
      'is a list of URLs',
      'a variable holds one endpoint',
      'put each URL into a variable of its own: --endpoints env:FIRST,env:SECOND',
    );
  // libpq accepts `?` and `#` in a password, redis-cli also `/`, and mysql2 `@`.
  const login = NO_LOGIN_PATTERN.test(body) ? undefined : /^([^@]*(?:@[^/?#]*)?)@/.exec(body)?.[1];
  const afterLogin = login === undefined ? body : body.slice(login.length + 1);
  const hosts = /^[^/?]*/.exec(afterLogin)?.[0] ?? '';
  const rest = afterLogin.slice(hosts.length);
  const isHost = (one: string) =>
    HOST_PATTERN.test(one) && URL.canParse(`${scheme}://${one.replace(/^(?=:|$)/, 'localhost')}`);
  // SAFETY: a password with a stray delimiter must not be shown as a host or a path.
  if (hosts.split(',').every(isHost) && !/^[^?]*@|\?[^=?]*@/.test(rest))
    return { scheme, login, hosts, rest };
  const why = 'its host or port is invalid, or a special character of its password ends the login';
  throw endpointError(url, 'is malformed', why, ENCODING_FIX);
}

function readVariable(variable: string): string {
  const value = process.env[variable];
  const text = typeof value === 'string' ? value.trim() : '';
  if (text !== '') return text;
  throw usageError({
    code: 'GONG-E484',
    what: `the environment variable ${variable} is ${value === undefined ? 'not set' : 'empty'}`,
    why: `${VARIABLE_PREFIX}${variable} reads the URL of an endpoint from that variable`,
    fix: `export ${variable}='SCHEME://USER:PASSWORD@HOST:PORT/…'`,
  });
}

function splitQuery(rest: string): readonly (readonly [string, string])[] {
  const pairs = (splitAtFirst(rest, '?')[1] ?? '').split('&').filter((pair) => pair !== '');
  return pairs.map((pair) => splitAtFirst(pair, '=')).map(([name = '', one = '']) => [name, one]);
}

function splitAtFirst(text: string, separator: string): readonly string[] {
  const at = text.indexOf(separator);
  return at === -1 ? [text] : [text.slice(0, at), text.slice(at + 1)];
}

function tryToDecode(text: string): string | undefined {
  try {
    return decodeURIComponent(text);
  } catch {
    return undefined;
  }
}
