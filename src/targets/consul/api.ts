import type { HttpRequest } from '../../contracts/target.ts';
import type { AttemptOutcome } from '../../raft/client/session-client.ts';
import type { Connection } from '../http/connection.ts';
import { tryParseJson } from '../responses.ts';

/** A key's value and the Raft index of its last modification. */
interface KeyValueWithIndex {
  readonly value: string | null;
  /** 0 for a missing key, as Consul's compare-and-set expects. */
  readonly modifyIndex: number;
  /** Present while a session holds the key's lock. */
  readonly holder?: { readonly session: string; readonly lockIndex: number };
}

type ApiFailure = { readonly type: 'refused' | 'unknown'; readonly error: string };
export type ApiResult =
  | { readonly type: 'answer'; readonly status: number; readonly body: string }
  | ApiFailure;

/** The entries that a transaction returned, or the reason for its rollback. */
type TransactionResult =
  | { readonly type: 'committed'; readonly results: readonly TxnResult[] }
  | { readonly type: 'rolled-back'; readonly error: string }
  | ApiFailure;

interface TxnResult {
  readonly KV?: { readonly LockIndex?: unknown };
}

interface TxnResponse {
  readonly Results?: unknown;
  readonly Errors?: readonly { readonly What?: unknown }[];
}

/** A client for one server's HTTP API, without retries. `endMs` is a `performance.now()` time. */
export class ConsulApi {
  readonly #connection: Connection;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  async readEntry(
    key: string,
    readMode: string,
    endMs: number,
  ): Promise<KeyValueWithIndex | ApiFailure> {
    const mode = readMode === 'default' ? '' : `?${readMode}`;
    const reply = await this.send({ method: 'GET', path: `${keyPath(key)}${mode}` }, endMs);
    if (reply.type !== 'answer') return reply;
    if (reply.status === 404) return { value: null, modifyIndex: 0 };
    return (
      parseEntry(reply.body) ?? { type: 'unknown', error: 'the response contains no key entry' }
    );
  }

  /** Applies the key-value operations atomically. */
  async runTransaction(operations: readonly object[], endMs: number): Promise<TransactionResult> {
    const body = JSON.stringify(operations.map((KV) => ({ KV })));
    const reply = await this.send({ method: 'PUT', path: '/v1/txn', body }, endMs);
    if (reply.type !== 'answer') return reply;
    const response = tryParseJson(reply.body) as TxnResponse | null | undefined;
    const error = response?.Errors?.[0]?.What;
    if (typeof error === 'string') return { type: 'rolled-back', error };
    const results = response?.Results;
    if (reply.status !== 200 || results === undefined) return unparsableResponseFailure(reply.body);
    return { type: 'committed', results: Array.isArray(results) ? results : [] };
  }

  async send(request: HttpRequest, endMs: number): Promise<ApiResult> {
    const leftNs = (endMs - performance.now()) * 1e6;
    if (leftNs <= 0) return { type: 'refused', error: 'timed out before sending' };
    const result = await this.#connection.sendAndReadResponse(request, leftNs);
    if (result.type === 'never-sent') return { type: 'refused', error: result.error };
    if (result.type === 'maybe-sent') return { type: 'unknown', error: result.error };
    const { status, body } = result;
    if (status === 200) return result;
    // The transaction was rolled back, and the body contains the reason.
    if (status === 409 && request.path === '/v1/txn') return result;
    // An empty 404 means a missing key. A proxy's 404 for an unknown path has a body.
    if (status === 404 && request.method === 'GET' && body === '') return result;
    const error = `${status} ${body.trim().slice(0, 200)}`;
    return { type: isDefiniteFailure(body) ? 'refused' : 'unknown', error };
  }
}

export function okResult(applied: boolean): AttemptOutcome {
  return { type: 'ok', value: null, applied, served: {} };
}

export function keyPath(key: string): string {
  return `/v1/kv/${encodeURIComponent(key)}`;
}

/** An unparsable response leaves the outcome unknown. */
export function unparsableResponseFailure(body: string): ApiFailure {
  return { type: 'unknown', error: `unexpected response: ${body.slice(0, 200)}` };
}

function parseEntry(body: string): KeyValueWithIndex | undefined {
  const entries = tryParseJson(body) as readonly Readonly<Record<string, unknown>>[] | undefined;
  const { Value, ModifyIndex: modifyIndex, Session: session, LockIndex } = entries?.[0] ?? {};
  if (typeof modifyIndex !== 'number') return undefined;
  // Consul returns null for an empty value.
  const value = typeof Value === 'string' ? Buffer.from(Value, 'base64').toString() : '';
  if (typeof session !== 'string' || session === '') return { value, modifyIndex };
  return { value, modifyIndex, holder: { session, lockIndex: Number(LockIndex) } };
}

/**
 * Errors that prove that a request did not and will not take effect, each with its reason. After
 * any other error, including unknown ones, it may have. Sources: `agent/consul/rpc.go` of Consul
 * 1.8 and `raft.go` of hashicorp/raft.
 *
 * These errors sound definite but are not:
 * - "leadership lost while committing log": the entry is in logs; the next leader may commit it.
 * - "rpc error making call: EOF", "… connection reset by peer", "… i/o deadline reached": the
 *   leader may have received the request before the connection broke.
 */
const DEFINITE_ERRORS: ReadonlySet<string> = new Set([
  // The request was not forwarded to any server.
  'No cluster leader',
  'Raft leader not found in server lookup mapping',
  // Raft rejected the request before appending it to any log.
  'node is not the leader',
]);

/** The prefix that a server adds to an error from the leader. */
const FORWARDED_ERROR_PREFIX = 'rpc error making call: ';
/** The server had no connection to the leader, so it could not forward the request. */
const NOT_FORWARDED_PREFIX = 'rpc error getting client: ';

/** Returns whether this error proves that the request did not take effect. */
function isDefiniteFailure(text: string): boolean {
  const own = text.trim();
  if (own.startsWith(NOT_FORWARDED_PREFIX)) return true;
  return DEFINITE_ERRORS.has(
    own.startsWith(FORWARDED_ERROR_PREFIX) ? own.slice(FORWARDED_ERROR_PREFIX.length) : own,
  );
}
