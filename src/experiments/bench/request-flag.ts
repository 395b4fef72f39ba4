/** Parses `--request '[NAME: ]REQUEST[@WEIGHT]'`, where the request is for HTTP or for Redis. */
import type { HttpRequest } from '../../contracts/target.ts';
import { usageError } from '../../lib/failure-message.ts';
import { escapeToOneLine } from '../../lib/one-line.ts';
import { isFieldPath, splitRequestTemplate } from '../../lib/request-template.ts';
import type { UserError } from '../../lib/user-error.ts';
import type { SystemUnderTest } from '../../plan/system.ts';
import { checkQuerySecrets, parseHeaders } from './load/headers.ts';
import type { CommandEntry, CommandLoad } from './load/own-commands.ts';
import type { HttpEntry, HttpLoad } from './load/own-http.ts';
import type { OwnEntry } from './load/own-load.ts';
import { hasPlaceholder, parseTemplate } from './load/placeholders.ts';
import { digestLoad, nameEntries, splitWeight } from './own-entries.ts';

const NAME_PATTERN = /^([\p{L}\p{N}_.-]+):\s+(.*)$/su;
const METHODS: readonly HttpRequest['method'][] = [
  'GET',
  'HEAD',
  'POST',
  'PUT',
  'PATCH',
  'DELETE',
  'OPTIONS',
];
const HTTP_TARGETS = ['http', 'raft', 'etcd', 'consul'];
const HTTP_FIX =
  "for example --endpoints http://127.0.0.1:8080 --request 'GET /users/{key}'; a Redis command needs --target redis or valkey";
const COMMAND_FIX = "for example --request 'GET user:{key}@9' --request 'SET user:{key} {value}'";
/** A quoted word, or one without spaces and quotes. */
const WORD_PATTERN = /\s*(?:"((?:[^"\\]|\\.)*)"|'([^']*)'|([^\s"']\S*))(?=\s|$)/gsy;
const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' };
/** After these commands, a connection no longer returns one result for each command. */
const STATEFUL_COMMAND_PATTERN =
  /^(?:[ps]?(?:un)?subscribe|monitor|p?sync|multi|exec|discard|select|quit|reset|client reply)(?: |$)/i;
const LOGIN_COMMAND_PATTERN = /^(?:auth|hello)$/i;

/** @throws UserError (`usage`): GONG-E975 for a request, GONG-E976 for a header */
export function parseRequests(
  flags: { readonly request: readonly string[]; readonly header?: readonly string[] | undefined },
  system: SystemUnderTest,
): HttpLoad | CommandLoad {
  const { target } = system;
  requirePlainClients(system);
  const given = flags.request.map((whole): OwnEntry => {
    const { text, weight } = splitWeight(whole);
    const [, label, source = text] = NAME_PATTERN.exec(text) ?? [];
    return { name: label ?? source.split(/\s/)[0]?.toLowerCase() ?? '', weight, source };
  });
  const describe = (entries: readonly OwnEntry[], ...more: readonly unknown[]) => ({
    digest: digestLoad([entries.map(({ weight, source }) => [weight, source]), ...more]),
  });
  if (target.connectForCommands !== undefined) {
    if (flags.header !== undefined)
      throw usageError({
        code: 'GONG-E976',
        what: `--header cannot be used with ${target.name}`,
        why: 'a Redis command has no headers',
        fix: 'remove --header; a login belongs in the URL of --endpoints env:NAME',
      });
    const entries = nameEntries(given.map(parseCommand));
    const usesData = entries.some(({ source }) => hasPlaceholder(source));
    return { type: 'redis', entries, usesData, ...describe(entries) };
  }
  const [entries, headers] = [nameEntries(given.map(parseHttp)), parseHeaders(flags.header ?? [])];
  const usesData = entries.some(({ source }) => hasPlaceholder(source));
  return { type: 'http', entries, headers, usesData, ...describe(entries, headers) };
}

/** A comparison of the options of Gong's own clients would compare identical loads. */
function requirePlainClients(system: SystemUnderTest): void {
  const { target, isUserTarget, endpoints = [], namedSettings, readMode } = system;
  const speaksHttp =
    (isUserTarget || HTTP_TARGETS.includes(target.name)) &&
    endpoints.every((url) => /^https?:/i.test(url));
  if (!speaksHttp && target.connectForCommands === undefined)
    throw usageError({
      code: 'GONG-E975',
      what: `--request cannot be used with ${target.name}`,
      why: 'a request needs a server with the protocol of Redis, or with a URL of HTTP',
      fix: 'for an SQL store, put the query into a file, and pass it as --workload ./query.sql',
    });
  const ofClients = isUserTarget ? /^redis\.wait$/ : /\.(?:wait|protocol)$/;
  const setting = namedSettings.find((name) => ofClients.test(name));
  if (setting === undefined && readMode === target.readModes[0]) return;
  const option = setting === undefined ? `--read-mode ${readMode}` : `--set ${setting}`;
  throw usageError({
    code: 'GONG-E975',
    what: `--request cannot be used with ${option}`,
    why: 'that option configures the built-in operations, and Gong sends your requests unchanged',
    fix: `remove ${option}`,
  });
}

function parseHttp(entry: OwnEntry): HttpEntry {
  const invalid = (why: string): UserError => requestError(entry.source, why, HTTP_FIX);
  // A URL may contain a login, so the error does not repeat it.
  if (/^(?:\S+\s+)?https?:\/\//i.test(entry.source))
    throw requestError(
      'with a URL',
      'a request has only a path, and --endpoints has the address',
      HTTP_FIX,
    );
  const { path, rest, ...template } = splitRequestTemplate(entry.source);
  checkQuerySecrets(path);
  const method = METHODS.find((one) => one === template.method);
  if (method === undefined)
    throw invalid(`an HTTP request starts with one of ${METHODS.join(', ')}, and a path`);
  const isRead = method === 'GET' || method === 'HEAD';
  if (isRead && rest !== undefined && (method === 'HEAD' || !isFieldPath(rest)))
    throw invalid(
      'only the field of a JSON response, such as .value, may follow the path of a GET',
    );
  const isBareWrite = method === 'PUT' && path.includes('{key}') && !path.includes('{value}');
  const body = isRead ? undefined : (rest ?? (isBareWrite ? '{value}' : undefined));
  const isJson = body !== undefined && /^(?!\{(?:key|value)\})[{["]/.test(body);
  return {
    ...entry,
    method,
    path: parseTemplate(path.toWellFormed().replaceAll(/[^\x21-\x7e]+/g, encodeURI)),
    body: body === undefined ? undefined : parseTemplate(isJson ? quoteValues(body) : body),
    contentType: isJson ? 'application/json' : 'text/plain',
    field: isRead ? rest?.split('.').slice(1) : undefined,
  };
}

/** As in `gong init`, `{value}` in a JSON body is a JSON value, unless it is inside a string. */
function quoteValues(body: string): string {
  return body.replaceAll(/"(?:[^"\\]|\\.)*"|\{value\}/gs, (found) =>
    found === '{value}' ? '"{value}"' : found,
  );
}

function parseCommand(entry: OwnEntry): CommandEntry {
  const matches = [...entry.source.matchAll(WORD_PATTERN)];
  const words = matches.map(
    ([, escaped, quoted, bare]) =>
      escaped?.replaceAll(/\\(.)/gs, (_, one: string) => ESCAPES[one] ?? one) ??
      quoted ??
      bare ??
      '',
  );
  const [name = ''] = words;
  if (LOGIN_COMMAND_PATTERN.test(name))
    throw requestError(
      name,
      'a password would be stored in the results',
      'put the login into the URL of --endpoints env:NAME',
    );
  if (name === '' || matches.map(([text]) => text).join('') !== entry.source)
    throw requestError(
      entry.source,
      'a command consists of words, and each quote must end a word',
      COMMAND_FIX,
    );
  if (STATEFUL_COMMAND_PATTERN.test(words.join(' ')))
    throw requestError(
      entry.source,
      'this command changes the state of a connection, which all requests share',
      'remove the request; EVAL runs several commands as one',
    );
  return { ...entry, words: words.map(parseTemplate) };
}

function requestError(subject: string, why: string, fix: string): UserError {
  const what = `invalid --request ${escapeToOneLine(subject)}`;
  return usageError({ code: 'GONG-E975', what, why, fix });
}
