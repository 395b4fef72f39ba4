import { setTimeout as sleep } from 'node:timers/promises';
import type { HttpRequest } from '../../contracts/target.ts';
import { trimTrailingSlashes } from '../../lib/endpoint.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { unlessAborted } from '../../lib/unless-aborted.ts';
import { type ChunkHandler, Connection, type HttpExchangeResult } from '../http/connection.ts';
import { isRecord, type JsonObject, tryParseJson } from '../responses.ts';
import type { Credentials } from './credentials.ts';
import type { CredentialRenewal } from './renewal.ts';

export interface ApiServer {
  /** A path in the URL is a prefix of every request, as a gateway may require. */
  readonly url: string;
  readonly credentials: Credentials;
  /** Provides the credentials instead, if they can change. */
  readonly renewal?: CredentialRenewal | undefined;
}

export interface ApiRequest extends Pick<HttpRequest, 'method' | 'path'> {
  readonly query?: Readonly<Record<string, string>>;
  readonly body?: object;
}

export interface ApiFailure {
  /** `refused`: the request had no effect and will have none. `unknown`: a write may take effect. */
  readonly type: 'refused' | 'unknown';
  readonly error: string;
  /** The HTTP status, if the server responded. */
  readonly status?: number;
  /** The `reason` of a `Status` response, such as `Conflict`. */
  readonly reason?: string;
  /** The name of the object that a `Status` response refers to. */
  readonly name?: string;
  /** True if Gong rejected the server's certificate. */
  readonly isUntrusted?: true;
}

export type ApiResult = { readonly type: 'answer'; readonly body: JsonObject } | ApiFailure;

/**
 * The API server returns these statuses before it writes: from authentication, authorization,
 * flow control, admission or a precondition. After any other error a write may have reached etcd:
 * the server responds with 500 or 504 when etcd or its own deadline times out, without cancelling
 * the write (API conventions, "HTTP Status codes").
 */
const DEFINITE_STATUSES: ReadonlySet<number> = new Set([
  400, 401, 403, 404, 405, 409, 410, 413, 415, 422, 429,
]);
/** The shortest `Retry-After` that API Priority and Fairness sends. */
const THROTTLED_PAUSE_MS = 1000;
const MESSAGE_CHARS_MAX = 200;

/** One connection to an API server. It repeats a request only after status 401, with new credentials. */
export class ApiConnection implements AsyncDisposable {
  readonly #url: string;
  readonly #prefix: string;
  readonly #renewal: CredentialRenewal | undefined;
  #connection: Connection;
  /** The credentials of the last request. */
  #credentials: Credentials;
  #isClosed = false;

  constructor({ url, credentials, renewal }: ApiServer) {
    this.#url = url;
    this.#connection = new Connection(url, credentials.tls);
    this.#prefix = trimTrailingSlashes(new URL(url).pathname);
    this.#credentials = credentials;
    this.#renewal = renewal;
  }

  /**
   * Sends a request. After status 429, the result is delayed, so that the client backs off.
   *
   * @param endMs - the deadline on the clock of `performance.now`
   */
  async send(request: ApiRequest, endMs: number): Promise<ApiResult> {
    const leftMs = (): number => endMs - performance.now();
    if (leftMs() <= 0) return { type: 'refused', error: 'timed out before the request was sent' };
    let exchange = await this.#exchange(request, leftMs() * MILLISECOND);
    const isUnauthorized = exchange.type === 'answer' && exchange.status === 401;
    if (isUnauthorized && (await this.#awaitNewCredentials(leftMs())) && leftMs() > 0)
      exchange = await this.#exchange(request, leftMs() * MILLISECOND);
    if (exchange.type !== 'answer' || exchange.status >= 300) {
      const failure = this.toFailure(exchange);
      if (failure.status === 429) await sleep(Math.max(0, Math.min(THROTTLED_PAUSE_MS, leftMs())));
      return failure;
    }
    const body = tryParseJson(exchange.body);
    return { type: 'answer', body: isRecord(body) ? body : {} };
  }

  /** Sends a request whose response is a stream. Resolves when the stream ends. */
  stream(request: ApiRequest, onData: ChunkHandler): Promise<HttpExchangeResult> {
    return this.#exchange(request, Infinity, onData);
  }

  /** Classifies an exchange that did not succeed. */
  toFailure(exchange: HttpExchangeResult): ApiFailure {
    if (exchange.type === 'never-sent') return { ...exchange, type: 'refused' };
    if (exchange.type === 'maybe-sent') return { type: 'unknown', error: exchange.error };
    const { status, body } = exchange;
    const parsed = tryParseJson(body);
    const { reason, message, details } =
      isRecord(parsed) && parsed['kind'] === 'Status' ? parsed : ({} as JsonObject);
    const name = isRecord(details) ? details['name'] : undefined;
    const text = (typeof message === 'string' ? message : body).replaceAll(/\s+/g, ' ').trim();
    // A gateway may quote the request's headers.
    const { token } = this.#credentials;
    const safe = token === undefined ? text : text.replaceAll(token, '(token)');
    const cause = status === 401 ? this.#renewal?.failure : undefined;
    return {
      type: DEFINITE_STATUSES.has(status) ? 'refused' : 'unknown',
      error: `HTTP ${status}: ${safe.slice(0, MESSAGE_CHARS_MAX)}${cause === undefined ? '' : `; ${cause}`}`,
      status,
      ...(typeof reason === 'string' && { reason }),
      ...(typeof name === 'string' && { name }),
    };
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    return this.#connection[Symbol.asyncDispose]();
  }

  /** Returns whether other credentials than those of the last request are available in time. */
  async #awaitNewCredentials(timeoutMs: number): Promise<boolean> {
    const renewal = this.#renewal;
    if (renewal === undefined) return false;
    if (renewal.latest === this.#credentials)
      await unlessAborted(renewal.renew(), AbortSignal.timeout(Math.max(0, Math.ceil(timeoutMs))));
    return renewal.latest !== this.#credentials && !this.#isClosed;
  }

  /** A client certificate belongs to a connection, so a new certificate replaces the connection. */
  #useLatestCredentials(): Credentials {
    this.#renewal?.renewIfDue();
    const latest = this.#renewal?.latest ?? this.#credentials;
    if (latest.tls !== this.#credentials.tls) {
      void this.#connection[Symbol.asyncDispose]();
      this.#connection = new Connection(this.#url, latest.tls);
    }
    this.#credentials = latest;
    return latest;
  }

  #exchange(
    { method, path, query, body }: ApiRequest,
    deadlineNs: number,
    onData?: ChunkHandler,
  ): Promise<HttpExchangeResult> {
    const { token } = this.#useLatestCredentials();
    const search = new URLSearchParams(query).toString();
    const request = {
      method,
      path: `${this.#prefix}${path}${search === '' ? '' : `?${search}`}`,
      headers: {
        Accept: 'application/json, */*',
        'User-Agent': 'gong',
        ...(token !== undefined && { Authorization: `Bearer ${token}` }),
      },
      ...(body !== undefined && { body: JSON.stringify(body) }),
    };
    return this.#connection.sendAndReadResponse(request, deadlineNs, onData);
  }
}

/**
 * Returns whether the API server refused a request because of the named object's state. The status
 * alone proves nothing: a gateway, or a server that is still starting, also responds with 404.
 */
export function isRefusedAs(
  result: ApiResult,
  name: string,
  ...reasons: readonly ('NotFound' | 'AlreadyExists' | 'Conflict')[]
): boolean {
  return (
    result.type === 'refused' &&
    result.name === name &&
    reasons.some((reason) => reason === result.reason)
  );
}

export const UNEXPECTED_RESPONSE_FAILURE: ApiFailure = {
  type: 'unknown',
  error: 'the response is not the expected Kubernetes object',
};
