/** Performs the HTTP requests of `--request`. */
import type { Completion } from '../../../contracts/client.ts';
import type { HttpRequest } from '../../../contracts/target.ts';
import { defined } from '../../../lib/assert.ts';
import { trimTrailingSlashes } from '../../../lib/endpoint.ts';
import { makeRandom } from '../../../lib/prng.ts';
import { Connection } from '../../../targets/http/connection.ts';
import { type HeaderSpec, resolveHeaders, resolveQuerySecrets } from './headers.ts';
import type { HttpLoadOptions } from './http-load.ts';
import {
  createEntrySampler,
  MISS,
  type OpenOwnSession,
  type OwnEntry,
  type OwnLoadContext,
  type OwnLoadOf,
  SUCCESS,
} from './own-load.ts';
import { PlaceholderSource, type Template } from './placeholders.ts';

const WRITE_METHODS: ReadonlySet<HttpRequest['method']> = new Set(['POST', 'PUT', 'PATCH']);

export interface HttpEntry extends OwnEntry {
  readonly method: HttpRequest['method'];
  readonly path: Template;
  readonly body: Template | undefined;
  /** Applies to a body, unless a header names another type. */
  readonly contentType: string;
  /** The field of a JSON response without which the request is a miss, such as `['value']`. */
  readonly field: readonly string[] | undefined;
}

export interface HttpLoad extends OwnLoadOf<'http', HttpEntry> {
  readonly headers: readonly HeaderSpec[];
}

/** Returns a function that builds the next request of an entry, below the path of a node's URL. */
function createRequestBuilder(
  load: HttpLoad,
  context: Pick<OwnLoadContext, 'data' | 'seed'>,
): (entry: HttpEntry, basePath: string) => HttpRequest {
  const source = new PlaceholderSource(context);
  const given = resolveHeaders(load.headers);
  const headersOf = new Map(load.entries.map((entry) => [entry, addBodyHeaders(entry, given)]));
  const pathOf = new Map(load.entries.map((entry) => [entry, entry.path.map(resolveQuerySecrets)]));
  return (entry, basePath) => {
    const [{ method, body }, key] = [entry, source.drawKey()];
    const path = pathOf.get(entry) ?? entry.path;
    const headers = headersOf.get(entry) ?? given;
    const request = { method, path: basePath + source.fill(path, key), headers };
    return body === undefined ? request : { ...request, body: source.fill(body, key) };
  };
}

function addBodyHeaders(
  { method, body, contentType }: HttpEntry,
  given: Readonly<Record<string, string>>,
): Readonly<Record<string, string>> {
  // Some servers refuse these methods without a length.
  if (body === undefined)
    return WRITE_METHODS.has(method) ? { ...given, 'Content-Length': '0' } : given;
  const hasType = Object.keys(given).some((name) => name.toLowerCase() === 'content-type');
  return hasType ? given : { ...given, 'Content-Type': contentType };
}

/**
 * Returns the source of the requests of a closed loop; undefined if autocannon does not fit. It would
 * accept any certificate, and wait for the body of a response to `HEAD`.
 *
 * @param urls - the URL of each connection
 */
export function createAutocannonSource(
  load: HttpLoad,
  context: Pick<OwnLoadContext, 'data' | 'seed'>,
): (urls: readonly string[]) => HttpLoadOptions['nextRequest'] | undefined {
  const build = createRequestBuilder(load, context);
  const drawEntry = createEntrySampler(load.entries, makeRandom(context.seed).fork('entries'));
  const fits = load.entries.every(({ method }) => method !== 'HEAD');
  return (urls) => {
    if (!fits || urls.some((url) => !url.startsWith('http:'))) return undefined;
    const basePaths = urls.map(findBasePath);
    return (connection) => {
      const entry = defined(load.entries[drawEntry()], 'no such entry');
      return {
        request: build(entry, basePaths[connection] ?? ''),
        f: entry.name,
        classify: (status, body) => classifyResponse(entry, status, body),
      };
    };
  };
}

function findBasePath(url: string): string {
  return trimTrailingSlashes(new URL(url).pathname);
}

/** SAFETY: an error never quotes the response, which may repeat a secret of the request. */
function classifyResponse(entry: HttpEntry, status: number, text: string): Completion {
  const { method, path, body = [], field } = entry;
  // Without a key, nothing can be absent but the route, and a mistyped path must not pass.
  const canMiss = (path.includes('{key}') || body.includes('{key}')) && !WRITE_METHODS.has(method);
  if (status === 404 && canMiss) return MISS;
  if (status < 200 || status > 299) return { type: 'fail', error: `HTTP ${status}` };
  if (field === undefined) return SUCCESS;
  try {
    const read = (value: unknown, name: string): unknown => Reflect.get(Object(value), name);
    return (field.reduce(read, text === '' ? null : JSON.parse(text)) ?? null) === null
      ? MISS
      : SUCCESS;
  } catch {
    return { type: 'fail', error: 'the response is not JSON' };
  }
}

export function createHttpSessions(load: HttpLoad, context: OwnLoadContext): OpenOwnSession {
  const build = createRequestBuilder(load, context);
  return (url) => {
    const [connection, basePath] = [new Connection(url), findBasePath(url)];
    return {
      async perform(position, deadlineNs) {
        const entry = defined(load.entries[position], 'no such entry');
        const result = await connection.sendAndReadResponse(build(entry, basePath), deadlineNs);
        return result.type === 'answer'
          ? classifyResponse(entry, result.status, result.body)
          : { type: 'fail', error: result.error };
      },
      [Symbol.asyncDispose]: () => connection[Symbol.asyncDispose](),
    };
  };
}
