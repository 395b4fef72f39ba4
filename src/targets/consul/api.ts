import type { HttpRequest } from '../../contracts/target.ts';
import type { Attempted } from '../../raft/client/session-client.ts';
import type { Connection } from '../http/connection.ts';
import { isDefinite } from './errors.ts';

/** A key's entry: its text, and the number of its last change. */
interface Entry {
  readonly value: string | null;
  /** 0 while there is none, as Consul's compare-and-set has it. */
  readonly modifyIndex: number;
  /** Present while a session holds the key's lock. */
  readonly holder?: { readonly session: string; readonly lockIndex: number };
}

type Answered =
  | { readonly type: 'answer'; readonly status: number; readonly body: string }
  | { readonly type: 'refused' | 'unknown'; readonly error: string };

/** The result of a transaction: the entries that it returned, or the reason why it was rolled back. */
type Transacted =
  | { readonly type: 'committed'; readonly results: readonly TxnResult[] }
  | { readonly type: 'rolled-back'; readonly error: string }
  | Exclude<Answered, { readonly type: 'answer' }>;

interface TxnResult {
  readonly KV?: { readonly LockIndex?: unknown };
}

interface TxnResponse {
  readonly Results?: unknown;
  readonly Errors?: readonly { readonly What?: unknown }[];
}

/** The HTTP API of one server. No request is repeated. `endMs` is a deadline on `performance.now()`. */
export class Api {
  readonly #connection: Connection;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  async entry(
    key: string,
    readMode: string,
    endMs: number,
  ): Promise<Entry | Exclude<Answered, { readonly type: 'answer' }>> {
    const mode = readMode === 'default' ? '' : `?${readMode}`;
    const answer = await this.ask({ method: 'GET', path: `${pathOf(key)}${mode}` }, endMs);
    if (answer.type !== 'answer') return answer;
    if (answer.status === 404) return { value: null, modifyIndex: 0 };
    return entryIn(answer.body) ?? { type: 'unknown', error: 'an answer that holds no entry' };
  }

  /** Applies all of these key-value operations atomically, or none. */
  async transact(operations: readonly object[], endMs: number): Promise<Transacted> {
    const body = JSON.stringify(operations.map((KV) => ({ KV })));
    const answer = await this.ask({ method: 'PUT', path: '/v1/txn', body }, endMs);
    if (answer.type !== 'answer') return answer;
    const response = parse(answer.body) as TxnResponse | null | undefined;
    const error = response?.Errors?.[0]?.What;
    if (typeof error === 'string') return { type: 'rolled-back', error };
    const results = response?.Results;
    if (answer.status !== 200 || results === undefined) return unexpected(answer.body);
    return { type: 'committed', results: Array.isArray(results) ? results : [] };
  }

  async ask(request: HttpRequest, endMs: number): Promise<Answered> {
    const leftNs = (endMs - performance.now()) * 1e6;
    if (leftNs <= 0) return { type: 'refused', error: 'not sent in time' };
    const result = await this.#connection.exchange(request, leftNs);
    if (result.type === 'never-sent') return { type: 'refused', error: result.error };
    if (result.type === 'maybe-sent') return { type: 'unknown', error: result.error };
    const { status, body } = result;
    if (status === 200) return result;
    // The transaction was rolled back, and the body says why.
    if (status === 409 && request.path === '/v1/txn') return result;
    // Without a text: the key is absent. A proxy that knows no such path has something to say.
    if (status === 404 && request.method === 'GET' && body === '') return result;
    const error = `${status} ${body.trim().slice(0, 200)}`;
    return { type: isDefinite(body) ? 'refused' : 'unknown', error };
  }
}

export function done(applied: boolean): Attempted {
  return { type: 'ok', value: null, applied, served: {} };
}

export function pathOf(key: string): string {
  return `/v1/kv/${encodeURIComponent(key)}`;
}

/** An answer that cannot be read leaves the outcome open. */
export function unexpected(body: string): { readonly type: 'unknown'; readonly error: string } {
  return { type: 'unknown', error: `an unexpected answer: ${body.slice(0, 200)}` };
}

/** Undefined when the body is no JSON. */
export function parse(body: string): unknown {
  try {
    return JSON.parse(body);
  } catch {
    return undefined;
  }
}

function entryIn(body: string): Entry | undefined {
  const entries = parse(body) as readonly Readonly<Record<string, unknown>>[] | undefined;
  const { Value, ModifyIndex: modifyIndex, Session: session, LockIndex } = entries?.[0] ?? {};
  if (typeof modifyIndex !== 'number') return undefined;
  // An empty text is null there.
  const value = typeof Value === 'string' ? Buffer.from(Value, 'base64').toString() : '';
  if (typeof session !== 'string' || session === '') return { value, modifyIndex };
  return { value, modifyIndex, holder: { session, lockIndex: Number(LockIndex) } };
}
