import type { AcceptedEndpoints } from '../../contracts/target.ts';
import { addressOf, variableOf } from '../../lib/endpoint.ts';
import { endpointError, parseEndpointUrl, revealUrl } from './url.ts';

const TLS_SCHEME_PATTERN =
  /^(?:(?:http|ws|grpc|redis|valkey|nats|zk|zookeeper|mysql|postgres(?:ql)?|etcd|unix)s|.*(?:tls|ssl|secure|\+s))$/;
const TLS_PARAMETER_PATTERN = /ssl|tls|secure|cert/i;
const DISABLED_PATTERN = /^(?:false|0|off|no|disabled?)$/i;
const LOGIN_PARAMETER_PATTERN = /pass|pwd|token|secret/i;

/** Returns whether users expect TLS from a scheme, even if the store does not define it. */
export function impliesTls(scheme: string): boolean {
  return TLS_SCHEME_PATTERN.test(scheme);
}

/** The abilities of a target whose clients take only an address from a URL. */
export interface AddressTraits {
  /** The scheme for which the clients use TLS. Absent if they have no TLS. */
  readonly tlsScheme?: string;
  /** Says how to log in. Absent if the clients cannot. */
  readonly loginFix?: string;
  /** True if the path of a URL is the prefix of each request. */
  readonly usesPath?: boolean;
}

/**
 * Implements `Target.acceptEndpoints` for such a target. It replaces each variable by its URL.
 *
 * @throws UserError (`usage`, GONG-E484) for a URL that asks for more than the clients can do
 */
export function acceptAddresses(
  target: string,
  urls: readonly string[],
  traits: AddressTraits = {},
): AcceptedEndpoints {
  return { urls: urls.map((url) => acceptAddress(target, url, traits)), warnings: [] };
}

function acceptAddress(target: string, url: string, traits: AddressTraits): string {
  const { tlsScheme, loginFix = `the ${target} target cannot log in; remove the login` } = traits;
  const { scheme, user, path, parameters } = parseEndpointUrl(url);
  const asksForTls =
    impliesTls(scheme) ||
    parameters.some(
      ([name, one]) => TLS_PARAMETER_PATTERN.test(name) && !DISABLED_PATTERN.test(one),
    );
  if (asksForTls && scheme !== tlsScheme) {
    const [why, fix] =
      tlsScheme === undefined
        ? [`the ${target} target has no TLS`, 'pass a port without TLS, or write a target file']
        : [
            `the ${target} target uses TLS only for ${tlsScheme}://`,
            `use ${tlsScheme}://HOST:PORT`,
          ];
    throw endpointError(url, 'asks for TLS', `${why}, and would send plain text`, fix);
  }
  const why = `the ${target} target takes only an address from a URL`;
  if (user !== undefined || parameters.some(([name]) => LOGIN_PARAMETER_PATTERN.test(name)))
    throw endpointError(url, 'has a login', why, loginFix);
  if (variableOf(url) === undefined) return url;
  if (parameters.length > 0 || (path !== '' && traits.usesPath !== true))
    throw endpointError(url, 'has a path or a query', why, 'remove the part after the port');
  return path === '' ? addressOf(url) : revealUrl(url);
}
