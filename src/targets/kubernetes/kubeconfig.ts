import path from 'node:path';
import { parseDocument } from 'yaml';
import { isRecord, type JsonObject } from '../responses.ts';
import { accessError, type CredentialTexts, readAccessFile } from './credentials.ts';

export interface KubeconfigContext extends CredentialTexts {
  readonly server: string;
}

/** Ignoring one of these fields would change the identity or the route of the requests. */
const UNSUPPORTED_USER_FIELDS = ['exec', 'auth-provider', 'username', 'as'];
const TOKEN_FIX =
  'save the output of kubectl create token NAME in a file, and add --set kubernetes.tokenFile=FILE';

/**
 * Reads one context of a kubeconfig file. Relative paths are resolved against its directory.
 *
 * @param options.context - an empty string selects the current context
 * @param options.ignoresUser - true if the credentials of the user come from elsewhere
 * @throws UserError (`usage`, GONG-E621). No message quotes a credential.
 */
export function readKubeconfig(
  file: string,
  options: { readonly context: string; readonly ignoresUser: boolean },
): KubeconfigContext {
  const refuse = (why: string, fix: string): Error =>
    accessError(`cannot use --kubeconfig ${file}`, why, fix);
  const config = parseYamlObject(readAccessFile('--kubeconfig', file), refuse);
  const findEntry = (kind: 'context' | 'cluster' | 'user', name: unknown): JsonObject => {
    const entries = [config[`${kind}s`]].flat().filter(isRecord);
    const found = entries.find((entry) => entry['name'] === name)?.[kind];
    if (isRecord(found)) return found;
    const names = entries.map((entry) => String(entry['name'])).join(', ') || 'none';
    const missing =
      typeof name === 'string' && name !== '' ? `no ${kind} ${name}` : `no current ${kind}`;
    throw refuse(
      `the file has ${missing}; its ${kind}s are: ${names}`,
      kind === 'context' ? 'pass --set kubernetes.context=NAME' : 'correct the context in the file',
    );
  };
  const context = findEntry('context', options.context || config['current-context']);
  const cluster = findEntry('cluster', context['cluster']);
  const hasUser = !options.ignoresUser && textOf(context, 'user') !== undefined;
  const user = hasUser ? findEntry('user', context['user']) : {};
  const unsupported = UNSUPPORTED_USER_FIELDS.find((name) => (user[name] ?? '') !== '');
  if (unsupported !== undefined) {
    const why = `the user has the field ${unsupported}, but Gong supports only tokens and client certificates`;
    throw refuse(why, TOKEN_FIX);
  }
  if (textOf(cluster, 'proxy-url') !== undefined)
    throw refuse('Gong does not support proxy-url', 'run Gong where it can reach the server');
  const server = URL.parse(textOf(cluster, 'server') ?? '');
  if (server === null || server.username !== '' || server.password !== '') {
    const why = 'the server of the cluster is not a URL, or contains a user name or password';
    throw refuse(why, 'set server to a URL such as https://10.0.0.1:6443');
  }
  const readFile = (entry: JsonObject, field: string): string | undefined => {
    const name = textOf(entry, field);
    return name && readAccessFile(`${field} in ${file}`, path.resolve(path.dirname(file), name));
  };
  const readPem = (entry: JsonObject, field: string): string | undefined => {
    const data = textOf(entry, `${field}-data`);
    return data === undefined ? readFile(entry, field) : Buffer.from(data, 'base64').toString();
  };
  return {
    server: server.origin + server.pathname.replace(/\/+$/, ''),
    ca: readPem(cluster, 'certificate-authority'),
    serverName: textOf(cluster, 'tls-server-name'),
    skipsVerification: cluster['insecure-skip-tls-verify'] === true,
    token: readFile(user, 'tokenFile') ?? textOf(user, 'token'),
    cert: readPem(user, 'client-certificate'),
    key: readPem(user, 'client-key'),
  };
}

function parseYamlObject(text: string, refuse: (why: string, fix: string) => Error): JsonObject {
  const fix = 'pass a file as kubectl config view --raw prints it';
  const document = parseDocument(text, { uniqueKeys: false, merge: true, logLevel: 'silent' });
  // The parser's messages quote the text, which contains credentials.
  const [error] = document.errors;
  if (error !== undefined)
    throw refuse(`line ${error.linePos?.[0].line ?? 1} is not valid YAML`, fix);
  let value: unknown;
  try {
    value = document.toJS();
  } catch {
    throw refuse('the file has an invalid YAML alias', fix);
  }
  if (isRecord(value) && value['clusters'] !== undefined) return value;
  throw refuse('the file has no clusters', fix);
}

function textOf(entry: JsonObject, field: string): string | undefined {
  const value = entry[field];
  return typeof value === 'string' && value !== '' ? value : undefined;
}
