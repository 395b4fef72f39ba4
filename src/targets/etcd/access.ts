import { readFileSync } from 'node:fs';
import tls from 'node:tls';
import { errorMessage } from '../../lib/text.ts';
import { UserError } from '../../lib/user-error.ts';
import type { TlsOptions } from '../http/connection.ts';
import type { EtcdSettings } from './settings.ts';

/** etcdctl's variable for the password. Settings cannot hold it, as they are saved with the run. */
const PASSWORD_ENV_VAR = 'ETCDCTL_PASSWORD';

export interface User {
  readonly name: string;
  /** Sent only to etcd, and never logged or stored. */
  readonly password: string;
}

/** The credentials for an existing etcd cluster. */
export interface EtcdCredentials {
  /** The trusted CA and the client certificate. */
  readonly tls: TlsOptions | undefined;
  readonly user: User | undefined;
  /** The auth token from each node, by URL. It is empty if the node has authentication disabled. */
  readonly tokens: Map<string, string>;
  /** Only over gRPC does etcd take the common name of a certificate as the user. */
  readonly protocol: EtcdSettings['protocol'];
}

export function anonymousCredentials(): EtcdCredentials {
  return { tls: undefined, user: undefined, tokens: new Map(), protocol: 'gateway' };
}

/** @throws UserError (`usage`, GONG-E229) for a missing or invalid file or password */
export function readCredentials(settings: EtcdSettings): EtcdCredentials {
  const secureContext = loadTlsContext(settings);
  return {
    tls: secureContext && { secureContext },
    user: readUserAndPassword(settings),
    tokens: new Map(),
    protocol: settings.protocol,
  };
}

/** Returns the `Authorization` header with the node's most recent token, if there is one. */
export function authHeaders(
  { tokens }: EtcdCredentials,
  url: string,
): Readonly<Record<string, string>> {
  const token = tokens.get(url) ?? '';
  return token === '' ? {} : { Authorization: token };
}

function readUserAndPassword({ user: name, passwordFile }: EtcdSettings): User | undefined {
  if (name === '') {
    if (passwordFile === '') return undefined;
    const what = 'etcd.passwordFile requires etcd.user';
    throw credentialsUsageError(what, 'a password needs a user name', CREDENTIALS_HINT);
  }
  const password =
    passwordFile === ''
      ? (process.env[PASSWORD_ENV_VAR] ?? '')
      : readSettingFile('etcd.passwordFile', passwordFile)
          .toString()
          .replace(/\r?\n$/, '');
  if (password !== '') return { name, password };
  const where = passwordFile === '' ? `${PASSWORD_ENV_VAR} is not set` : `${passwordFile} is empty`;
  throw credentialsUsageError(
    `no password was given for etcd.user=${name}`,
    where,
    CREDENTIALS_HINT,
  );
}

export const CREDENTIALS_HINT: string =
  'pass --set etcd.user=NAME, with the password in the environment variable ' +
  `${PASSWORD_ENV_VAR} or in --set etcd.passwordFile=FILE`;

function loadTlsContext({ cert, key, cacert }: EtcdSettings): tls.SecureContext | undefined {
  if (cert === '' && key === '' && cacert === '') return undefined;
  const fix =
    'pass PEM files: --set etcd.cert=FILE --set etcd.key=FILE for the client, and --set ' +
    'etcd.cacert=FILE for the CA of the nodes';
  if ((cert === '') !== (key === '')) {
    throw credentialsUsageError(
      'etcd.cert and etcd.key must be set together',
      'only one of the two settings is set',
      fix,
    );
  }
  const own =
    cert === ''
      ? {}
      : { cert: readSettingFile('etcd.cert', cert), key: readSettingFile('etcd.key', key) };
  const trusted = cacert === '' ? {} : { ca: readSettingFile('etcd.cacert', cacert) };
  try {
    return tls.createSecureContext({ ...own, ...trusted });
  } catch (cause) {
    const what = 'etcd.cert, etcd.key and etcd.cacert are not a valid TLS configuration';
    throw credentialsUsageError(what, errorMessage(cause), fix);
  }
}

function readSettingFile(setting: string, file: string): Buffer {
  try {
    return readFileSync(file);
  } catch (cause) {
    const fix = 'pass the path of a readable file';
    throw credentialsUsageError(`cannot read ${setting}=${file}`, errorMessage(cause), fix);
  }
}

function credentialsUsageError(what: string, why: string, fix: string): UserError {
  return new UserError({ kind: 'usage', code: 'GONG-E229', what, why, fix });
}

/** Converts a request's authentication or TLS error to a UserError. Otherwise returns undefined. */
export function explainAccessError(
  url: string,
  error: string,
  { user, tls }: EtcdCredentials,
): UserError | undefined {
  const found = ACCESS_ERROR_PATTERNS.find(({ pattern }) => pattern.test(error));
  if (found === undefined) return undefined;
  const client = user === undefined ? 'an anonymous client' : `etcd.user=${user.name}`;
  const what = `${url} denied access to ${tls === undefined ? client : `${client} with this TLS configuration`}`;
  return credentialsUsageError(what, `${found.why}: ${error.trim()}`, found.fix);
}

/** Patterns for the error messages of etcd, Go's TLS library and Node's TLS library. */
const ACCESS_ERROR_PATTERNS = [
  { pattern: /user name is empty/, why: 'the cluster requires a user', fix: CREDENTIALS_HINT },
  {
    pattern: /authentication failed|user name not found/,
    why: 'the user name or password is wrong',
    fix: `correct etcd.user, or the password in ${PASSWORD_ENV_VAR} or etcd.passwordFile`,
  },
  {
    pattern: /permission denied/,
    why: 'the user lacks a required permission',
    fix:
      'grant read and write access to the key prefix gong-; some releases, such as 3.5.28 and ' +
      '3.6.0, report node status only to the role root',
  },
  {
    pattern: /CommonName of client/,
    why: "with authentication enabled, etcd's JSON gateway rejects certificates with a common name",
    fix: 'pass --set etcd.protocol=grpc, or use etcd.user with a certificate that has no common name',
  },
  {
    pattern: /alert (bad certificate|certificate required|unknown ca|handshake failure)/,
    why: 'the node requires a client certificate from a CA that it trusts',
    fix: 'pass the certificate: --set etcd.cert=FILE --set etcd.key=FILE',
  },
  {
    pattern: /certificate/,
    why: "the node's certificate is not trusted",
    fix: 'pass the CA of the node: --set etcd.cacert=FILE; the certificate must also match the host in the URL',
  },
];
