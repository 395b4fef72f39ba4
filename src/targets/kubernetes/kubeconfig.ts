import path from 'node:path';
import { parseDocument } from 'yaml';
import { isRecord, type JsonObject } from '../responses.ts';
import { trimTrailingSlashes } from '../../lib/endpoint.ts';
import {
  accessError,
  createFileReader,
  type CredentialTexts,
  readAccessFile,
} from './credentials.ts';
import type { ExecPlugin } from './exec-plugin.ts';

export interface KubeconfigContext extends CredentialTexts {
  readonly server: string;
  readonly namespace: string | undefined;
  /** Reads the `tokenFile` of the user, which takes precedence over `token`. */
  readonly readToken: (() => string) | undefined;
  readonly plugin: ExecPlugin | undefined;
}

type Refuse = (why: string, fix: string) => Error;

/** Ignoring one of these fields would change the identity or the route of the requests. */
const UNSUPPORTED_USER_FIELDS = ['auth-provider', 'username', 'as'];
const PLUGIN_API_VERSIONS = ['v1', 'v1beta1'].map((one) => `client.authentication.k8s.io/${one}`);
const PLUGIN_EXTENSION = 'client.authentication.k8s.io/exec';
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
    const why = `the user has the field ${unsupported}, but Gong supports only tokens, client certificates and exec plugins`;
    throw refuse(why, TOKEN_FIX);
  }
  if (textOf(cluster, 'proxy-url') !== undefined)
    throw refuse('Gong does not support proxy-url', 'run Gong where it can reach the server');
  const server = parseServer(textOf(cluster, 'server') ?? '', refuse);
  const namespace = textOf(context, 'namespace');
  // The name becomes a part of request paths.
  if (namespace !== undefined && !/^[a-z0-9]([a-z0-9-]*[a-z0-9])?$/.test(namespace))
    throw refuse(
      'the namespace of the context is not a valid name',
      'correct the context in the file',
    );
  const directory = path.resolve(path.dirname(file));
  const findReader = (entry: JsonObject, field: string): (() => string) | undefined => {
    const name = textOf(entry, field);
    if (name === undefined) return undefined;
    return createFileReader(`${field} in ${file}`, path.resolve(directory, name));
  };
  const readPem = (entry: JsonObject, field: string): string | undefined => {
    const data = textOf(entry, `${field}-data`);
    return data === undefined
      ? findReader(entry, field)?.()
      : Buffer.from(data, 'base64').toString();
  };
  const parsed = {
    server,
    namespace,
    ca: readPem(cluster, 'certificate-authority'),
    serverName: textOf(cluster, 'tls-server-name'),
    skipsVerification: cluster['insecure-skip-tls-verify'] === true,
    token: textOf(user, 'token'),
    readToken: findReader(user, 'tokenFile'),
    cert: readPem(user, 'client-certificate'),
    key: readPem(user, 'client-key'),
  };
  // Like kubectl, run no plugin for a user who has other credentials.
  const { exec } = user;
  const hasCredentials = (parsed.token ?? parsed.readToken ?? parsed.cert) !== undefined;
  if (hasCredentials || (exec ?? '') === '') return { ...parsed, plugin: undefined };
  const entry = isRecord(exec) ? exec : {};
  const info = entry['provideClusterInfo'] === true ? describeCluster(parsed, cluster) : undefined;
  return { ...parsed, plugin: { ...parsePlugin(entry, directory, refuse), cluster: info } };
}

/** Like kubectl, reads a server without a scheme as plain HTTP, even if the cluster has a CA. */
function parseServer(text: string, refuse: Refuse): string {
  const url = URL.parse(text.includes('://') ? text : `http://${text}`);
  if (url === null || !/^https?:$/.test(url.protocol) || url.username + url.password !== '') {
    const why = 'the server of the cluster is not an HTTP URL, or contains a user name or password';
    throw refuse(why, 'set server to a URL such as https://10.0.0.1:6443');
  }
  return url.origin + trimTrailingSlashes(url.pathname);
}

function parsePlugin(exec: JsonObject, directory: string, refuse: Refuse): ExecPlugin {
  const [apiVersion = '', command] = [textOf(exec, 'apiVersion'), textOf(exec, 'command')];
  const fix = 'correct the exec entry of the user';
  if (!PLUGIN_API_VERSIONS.includes(apiVersion))
    throw refuse(`exec.apiVersion must be ${PLUGIN_API_VERSIONS.join(' or ')}`, fix);
  if (command === undefined) throw refuse('exec.command is missing', fix);
  if (exec['interactiveMode'] === 'Always')
    throw refuse('exec.interactiveMode is Always, but Gong gives a plugin no terminal', TOKEN_FIX);
  const [args, variables] = [exec['args'] ?? [], exec['env'] ?? []];
  if (!Array.isArray(args) || !args.every((one) => typeof one === 'string'))
    throw refuse('exec.args is not a list of strings', `${fix}, and quote numbers`);
  const env = [variables].flat().map((one: unknown) => {
    const [name, value] = isRecord(one) ? [textOf(one, 'name'), one['value'] ?? ''] : [];
    if (name !== undefined && typeof value === 'string') return [name, value] as const;
    throw refuse(
      'an entry of exec.env lacks a name or a string value',
      `${fix}, and quote numbers`,
    );
  });
  return {
    apiVersion,
    // A bare name is looked up in PATH.
    command: command.includes('/') ? path.resolve(directory, command) : command,
    args,
    env: Object.fromEntries(env),
    installHint: textOf(exec, 'installHint'),
  };
}

/** Returns `spec.cluster` of the input of a plugin. */
function describeCluster(
  { server, ca, serverName, skipsVerification }: Omit<KubeconfigContext, 'plugin'>,
  { extensions }: JsonObject,
): JsonObject {
  const entries = [extensions].flat().filter(isRecord);
  return {
    server,
    'tls-server-name': serverName,
    ...(skipsVerification === true && { 'insecure-skip-tls-verify': true }),
    'certificate-authority-data': ca && Buffer.from(ca).toString('base64'),
    config: entries.find(({ name }) => name === PLUGIN_EXTENSION)?.['extension'],
  };
}

function parseYamlObject(text: string, refuse: Refuse): JsonObject {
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
