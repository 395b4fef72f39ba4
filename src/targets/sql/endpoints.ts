/** Combines the URL of an endpoint with the target's settings into a login. */
import type { AcceptedEndpoints } from '../../contracts/target.ts';
import { describeEndpoint, entryOf, variableOf } from '../../lib/endpoint.ts';
import { usageError } from '../../lib/failure-message.ts';
import { getOrCreate } from '../../lib/get-or-create.ts';
import type { UserError } from '../../lib/user-error.ts';
import { impliesTls } from '../endpoints/address-only.ts';
import { ProbeConnections } from '../endpoints/probe-connections.ts';
import { explainTlsError, loadTls } from '../endpoints/tls.ts';
import { endpointError, parseEndpointUrl, withAddress } from '../endpoints/url.ts';
import { Connection, type ConnectionOptions, describeError } from './connection.ts';
import { DEFAULT_LOGIN_NAME, type SqlSettings } from './settings.ts';
import type { LoginCredentials, QueryFunction, SqlDriverAndDialect, UrlLogin } from './wire.ts';

interface SqlSystem {
  readonly name: string;
  readonly wire: SqlDriverAndDialect;
  readonly portDefault: number;
}

const LOOPBACK_HOST_PATTERN = /^(?:localhost|127(?:\.\d+){3}|::1)$/;
/** Matches the refusals of PostgreSQL, PgBouncer, Neon, CockroachDB, MySQL and mysql2. */
const NEEDS_TLS_PATTERN =
  /pg_hba\.conf.*(?:no encryption|SSL off)|SSL (?:connection )?(?:is )?required|connection is insecure|insecure transport|server's RSA public key/i;
/** Poolers deny a login with a general error code. */
const POOLER_DENIAL_PATTERN =
  /^(?:08P01|XX000) .*(?:authentication failed|failed to authenticate|no such (?:user|database)|user not found)/i;

/** The logins of one target. It reads each variable and each TLS file once. */
export class SqlLogins {
  readonly #system: SqlSystem;
  readonly #config: SqlSettings;
  readonly #isLaunched: boolean;
  readonly #byEntry = new Map<string, LoginCredentials>();
  readonly #probes = new ProbeConnections(
    (url) => new Connection(this.connectionOptions(url)),
    (url) => variableOf(url) !== undefined || this.#config.tls === 'true',
  );

  constructor(system: SqlSystem, config: SqlSettings, isLaunched: boolean) {
    this.#system = system;
    this.#config = config;
    this.#isLaunched = isLaunched;
  }

  connectionOptions(url: string): ConnectionOptions {
    const { wire, portDefault } = this.#system;
    const login = getOrCreate(this.#byEntry, entryOf(url), () =>
      variableOf(url) === undefined
        ? this.#readSettings(url)
        : readUrlLogin(this.#system, this.#config, url).login,
    );
    return { url, portDefault, wire, login };
  }

  runProbe<T>(
    url: string,
    timeoutNs: number,
    work: (query: QueryFunction) => Promise<T>,
  ): Promise<T> {
    return this.#probes.lend(url, timeoutNs, (one, limitNs) => one.runInSession(limitNs, work));
  }

  /** A pooler may know one database under several names. */
  listDatabases(urls: readonly string[] | undefined): readonly string[] {
    const names = urls?.map((url) => this.connectionOptions(url).login.database);
    return [...new Set(names ?? [this.#config.database])];
  }

  #readSettings(url: string): LoginCredentials {
    const { user, database, tls } = this.#config;
    const { passwordVariable } = this.#system.wire;
    const password = this.#isLaunched ? '' : (process.env[passwordVariable] ?? '');
    if (tls !== 'true') return { user, database, password };
    // Without this option, Node obeys NODE_TLS_REJECT_UNAUTHORIZED.
    const { rejectUnauthorized: _, ...setup } = loadTls(url, { verification: 'name' });
    return { user, database, password, tls: setup };
  }
}

/** Implements `Target.acceptEndpoints`. @throws UserError (`usage`, GONG-E484) */
export function acceptSqlEndpoints(
  system: SqlSystem,
  config: SqlSettings,
  urls: readonly string[],
): AcceptedEndpoints {
  const warnings: string[] = [];
  const accept = (url: string): string => {
    if (variableOf(url) === undefined) return requirePlainAddress(system, config, url);
    const { scheme, host, port, ...read } = readUrlLogin(system, config, url);
    warnings.push(...read.warnings, ...warnOfLogin(system, config, url, { host, ...read }));
    return withAddress(url, scheme, host, port ?? system.portDefault);
  };
  const hasLiteral = urls.some((url) => variableOf(url) === undefined);
  const replaced = hasLiteral ? [] : ['user', 'database', 'tls'];
  return {
    urls: urls.map(accept),
    warnings,
    replacedSettings: replaced.map((name) => `${system.name}.${name}`),
  };
}

/** A query could hold a password, which would be saved with the run. */
function requirePlainAddress({ name, wire }: SqlSystem, { tls }: SqlSettings, url: string): string {
  const { scheme, path, parameters } = parseEndpointUrl(url);
  const fix = 'put the complete URL into an environment variable, and pass --endpoints env:NAME';
  if (path !== '' || parameters.length > 0) {
    const why = 'Gong saves the command line with the run, so it takes only an address from there';
    throw endpointError(new URL('/', url).href.slice(0, -1), 'has a path or a query', why, fix);
  }
  if (!impliesTls(scheme) || tls === 'true') return url;
  const why = `${wire.scheme}:// has no counterpart for TLS, so Gong would send plain text`;
  throw endpointError(url, 'asks for TLS', why, `pass --set ${name}.tls=true, or ${fix}`);
}

function readUrlLogin(
  { name, wire }: SqlSystem,
  config: SqlSettings,
  url: string,
): UrlLogin & { readonly scheme: string } {
  const parsed = parseEndpointUrl(url);
  const { scheme } = parsed;
  if (!wire.urlSchemes.includes(scheme)) {
    const why = `the ${name} target reads ${wire.urlSchemes.map((one) => `${one}://`).join(', ')}`;
    throw endpointError(url, `has the scheme ${scheme}`, why, 'correct the scheme, or --target');
  }
  const given = (value: string) => (value === DEFAULT_LOGIN_NAME ? undefined : value);
  const requiresTls = config.tls === 'true';
  const defaults = { user: given(config.user), database: given(config.database), requiresTls };
  const read = wire.readUrl(url, parsed, defaults);
  const { tls, fallback } = read.login;
  if (!requiresTls || (tls?.verifyIdentity === true && fallback === undefined))
    return { ...read, scheme };
  const why = "the setting requires a verified certificate, but the URL's mode does not";
  throw endpointError(url, `contradicts ${name}.tls=true`, why, 'remove the setting or the mode');
}

function warnOfLogin(
  { name, wire }: SqlSystem,
  config: SqlSettings,
  url: string,
  { host, login }: Pick<UrlLogin, 'host' | 'login'>,
): readonly string[] {
  const overridden = (['user', 'database'] as const)
    .filter((key) => config[key] !== DEFAULT_LOGIN_NAME && config[key] !== login[key])
    .map((key) => `the URL's ${key} takes precedence over --set ${name}.${key}`);
  const mayBeExposed = login.fallback !== undefined && !LOOPBACK_HOST_PATTERN.test(host);
  const plain = `the URL allows a connection without TLS; to forbid that, add ${wire.tlsParameter}`;
  return [...overridden, ...(mayBeExposed ? [plain] : [])].map((one) => `${entryOf(url)}: ${one}`);
}

/**
 * Explains an error that no retry will cure: GONG-E467 for a denied login, and GONG-E485 for a failed
 * TLS handshake. Returns undefined for any other error.
 */
export function explainLoginError(
  target: string,
  { url, wire, login }: ConnectionOptions,
  error: unknown,
): UserError | undefined {
  const why = describeError(wire, error);
  const variable = variableOf(url);
  const fixes = variable === undefined ? listSettingFixes(target, wire) : wire.tlsFixes;
  const ofTls = explainTlsError(url, why, fixes);
  if (ofTls !== undefined) return ofTls;
  const deny = (predicate: string, fix: string): UserError =>
    usageError({ code: 'GONG-E467', what: `${describeEndpoint(url)} ${predicate}`, why, fix });
  const useTls =
    variable === undefined
      ? `pass --set ${target}.tls=true, or --endpoints env:NAME with the provider's URL in that variable`
      : `set ${wire.tlsParameter} in the URL`;
  if (login.tls === undefined && NEEDS_TLS_PATTERN.test(why))
    return deny('refuses this login without TLS', useTls);
  if (why.includes('unsupported startup parameter'))
    return deny('refuses a connection option', 'remove options from the URL, and unset PGOPTIONS');
  const { kind, code } = wire.classifyError(error) ?? {};
  if (kind !== 'denied' && !POOLER_DENIAL_PATTERN.test(why)) return undefined;
  const correct =
    variable === undefined
      ? `pass --set ${target}.user=NAME --set ${target}.database=NAME with the password in ${wire.passwordVariable}, ` +
        "or --endpoints env:NAME with the provider's URL in that variable"
      : `correct the URL in ${variable}, and percent-encode special characters of the password`;
  // MariaDB reports a missing encryption like a wrong password.
  const mayNeedTls = login.tls === undefined && code === '1045';
  return deny(
    'denied access for the user, password or database',
    `${correct}; the user must be able to create tables${mayNeedTls ? `. If the server requires TLS, ${useTls}` : ''}`,
  );
}

function listSettingFixes(target: string, { tlsFixes }: SqlDriverAndDialect): typeof tlsFixes {
  const orUrl = (fix: string): string => `pass a URL in --endpoints env:NAME, and ${fix}`;
  return {
    'no-tls': `enable TLS on the server, or remove --set ${target}.tls=true`,
    'unknown-ca': `set NODE_EXTRA_CA_CERTS to the file of the CA; or ${orUrl(tlsFixes['unknown-ca'])}`,
    'wrong-name': orUrl(tlsFixes['wrong-name']),
    'client-certificate': orUrl(tlsFixes['client-certificate']),
  };
}
