import type http from 'node:http';
import { errorMessage } from '../../lib/text.ts';
import type { NodeId } from '../core/types.ts';
import type { Driver } from '../driver/driver.ts';
import type { StoreResponse } from '../driver/requests.ts';
import type { RefusalReason } from '../kv/result.ts';
import { BadRequest, methodNotAllowed } from './bad-request.ts';
import { JsonBodyReader } from './json-body.ts';
import type { RouteOptions } from './routes/call.ts';
import { serveClusterMembers, type MembershipDriverMethods } from './routes/cluster.ts';
import { ROUTES } from './routes/index.ts';

/** The driver methods that the API uses. */
export type ApiDriverMethods = Pick<Driver, 'submitClientRequest'> & MembershipDriverMethods;

export interface ApiOptions extends RouteOptions {
  /** Return the bodies of `GET /status` and `GET /config`. */
  readonly status: () => object;
  readonly config: () => object;
  /** Returns the body and content type of `GET /metrics`. */
  readonly metrics: () => Promise<{ readonly type: string; readonly text: string }>;
  /** Returns the client URL that a node has announced, if any. */
  readonly clientUrlOf: (node: NodeId) => string | undefined;
}

/**
 * The node's HTTP API. Every error response states whether the operation definitely had no effect
 * (`"definite":true`) or may have had one.
 */
export function createApiRequestHandler(
  store: ApiDriverMethods,
  options: ApiOptions,
): http.RequestListener {
  const api = { store, options, bodies: new JsonBodyReader(options.limits.maxBodyBytes) };
  return (request, response) => {
    try {
      handleRequest(api, request, response);
    } catch (error) {
      replyWithError(request, response, error);
    }
  };
}

interface ApiContext {
  readonly store: ApiDriverMethods;
  readonly options: ApiOptions;
  readonly bodies: JsonBodyReader;
}

/** @throws BadRequest if the request is invalid before its body is read */
function handleRequest(
  { store, options, bodies }: ApiContext,
  request: http.IncomingMessage,
  response: http.ServerResponse,
): void {
  const target = parseRequestUrl(request.url ?? '/');
  const { name, rest, query } = target;
  // Node.js omits the body of a response to HEAD.
  const method = request.method === 'HEAD' ? 'GET' : (request.method ?? 'the method');
  const refused = (error: unknown): void => replyWithError(request, response, error);
  if (NODE_INFO_PATHS.has(name)) {
    serveNodeInfo(options, target, method, response).catch(refused);
    return;
  }
  // A leadership transfer is an ordinary request, which followers forward.
  if (name === 'cluster' && rest !== 'transfer') {
    serveClusterMembers({ control: store, bodies, request, method, rest }).then(
      ({ status, body }) => sendJsonResponse(response, status, body),
      refused,
    );
    return;
  }
  const route = ROUTES.get(name);
  if (route === undefined) {
    const names = [...ROUTES.keys(), 'cluster', 'status', 'config', 'metrics', 'healthz'];
    throw new BadRequest(404, `unknown path; it must start with one of /${names.join(', /')}`);
  }
  const done = (result: StoreResponse): void =>
    sendStoreResponse(options, target, response, result);
  const routed = route({ options, request, method, rest, query });
  if (typeof routed !== 'function') return store.submitClientRequest(routed, done);
  const submit = (body: object): void => {
    try {
      store.submitClientRequest(routed(body), done);
    } catch (error) {
      refused(error);
    }
  };
  bodies.read(request, submit, refused);
}

function replyWithError(
  request: http.IncomingMessage,
  response: http.ServerResponse,
  error: unknown,
): void {
  if (!(error instanceof BadRequest)) {
    return sendJsonResponse(response, 500, { error: errorMessage(error), definite: false });
  }
  // The rest of the body is not read, so the connection cannot be reused.
  if (!request.complete) response.setHeader('connection', 'close');
  if (error.allow !== undefined) response.setHeader('allow', error.allow);
  sendJsonResponse(response, error.status, { error: error.message, definite: true });
}

async function serveNodeInfo(
  options: ApiOptions,
  { name, rest }: ParsedRequestUrl,
  method: string,
  response: http.ServerResponse,
): Promise<void> {
  if (rest !== '') throw new BadRequest(404, `unknown path; expected /${name}`);
  if (method !== 'GET') throw methodNotAllowed(method, ['GET']);
  if (name === 'status') sendJsonResponse(response, 200, options.status());
  else if (name === 'healthz') sendJsonResponse(response, 200, { ok: true });
  else if (name === 'config') sendJsonResponse(response, 200, options.config());
  else {
    const { type, text } = await options.metrics();
    response.writeHead(200, { 'content-type': type, 'content-length': Buffer.byteLength(text) });
    response.end(text);
  }
}

const NODE_INFO_PATHS: ReadonlySet<string> = new Set(['status', 'healthz', 'config', 'metrics']);

function sendStoreResponse(
  options: ApiOptions,
  { path, query }: ParsedRequestUrl,
  response: http.ServerResponse,
  result: StoreResponse,
): void {
  if (result.type === 'ok') {
    const { value, applied, servedBy, term, appliedIndex } = result;
    return sendJsonResponse(response, 200, { value, applied, servedBy, term, appliedIndex });
  }
  const definite = result.type === 'refused';
  const { leader, reason } =
    result.type === 'refused' ? result : { leader: undefined, reason: undefined };
  if (leader === undefined) {
    const status = reason === undefined ? 503 : HTTP_STATUS_BY_REFUSAL[reason];
    return sendJsonResponse(response, status, { error: result.error, definite });
  }
  const body = { error: result.error, definite, leader };
  const at = options.clientUrlOf(leader);
  // Without a usable URL the client has to find the leader itself.
  if (at === undefined || hasWildcardHost(at)) return sendJsonResponse(response, 503, body);
  response.setHeader('location', at + path + query);
  sendJsonResponse(response, 307, body);
}

/** Whether the URL has a wildcard host, which a client would resolve to its own machine. */
function hasWildcardHost(url: string): boolean {
  return /^(0\.0\.0\.0|\[::\])$/.test(URL.parse(url)?.hostname ?? '');
}

/** A state machine rejection (4xx) is final, while a 503 can be retried on another node. */
const HTTP_STATUS_BY_REFUSAL: Readonly<Record<RefusalReason, number>> = {
  conflict: 409,
  session: 410,
};

export function sendJsonResponse(
  response: http.ServerResponse,
  status: number,
  body: object,
): void {
  const text = JSON.stringify(body);
  response.writeHead(status, {
    'content-type': 'application/json',
    'content-length': Buffer.byteLength(text),
  });
  response.end(text);
}

/** A parsed request target: `/kv/a/cas?x` has name `kv`, rest `a/cas` and query `?x`. */
interface ParsedRequestUrl {
  readonly path: string;
  readonly name: string;
  readonly rest: string;
  /** The query with its question mark; empty if there is none. */
  readonly query: string;
}

function parseRequestUrl(target: string): ParsedRequestUrl {
  // `new URL` costs as much as the rest of a small request, so simple paths bypass it.
  if (!isNormalizedUrlPath(target)) return parseWithUrlParser(target);
  const mark = target.indexOf('?');
  return mark < 0
    ? splitRequestPath(target, '')
    : splitRequestPath(target.slice(0, mark), target.slice(mark));
}

/** Whether URL parsing would leave the path and query unchanged. */
function isNormalizedUrlPath(target: string): boolean {
  return /^\/(?!\/)[\w\-~%/?=&]*$/.test(target);
}

/** Targets such as `//` pass the HTTP parser but are not valid URLs. */
function parseWithUrlParser(target: string): ParsedRequestUrl {
  const url = URL.parse(target, 'http://node');
  if (url === null) throw new BadRequest(400, 'the request target is not a valid URL');
  return splitRequestPath(url.pathname, url.search);
}

function splitRequestPath(path: string, query: string): ParsedRequestUrl {
  const slash = path.indexOf('/', 1);
  if (slash < 0) return { path, name: path.slice(1), rest: '', query };
  return { path, name: path.slice(1, slash), rest: path.slice(slash + 1), query };
}
