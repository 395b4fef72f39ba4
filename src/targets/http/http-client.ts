import type { HttpRequest } from '../../contracts/target.ts';
import { trimTrailingSlashes } from '../../lib/endpoint.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { Connection } from './connection.ts';
import { lastResponse, redirectTargets, responseListener } from './request-context.ts';

export interface HttpAnswer {
  readonly status: number;
  readonly body: string;
  /** The names are in lower case. The values of a repeated header are joined by commas. `request` always sets the field. */
  readonly headers?: Readonly<Record<string, string>>;
}

function parseHeaders(raw: readonly string[]): Record<string, string> {
  const headers = new Map<string, string>();
  for (let i = 0; i < raw.length; i += 2) {
    const [name, value] = [(raw[i] ?? '').toLowerCase(), raw[i + 1] ?? ''];
    headers.set(name, headers.has(name) ? `${headers.get(name)}, ${value}` : value);
  }
  return Object.fromEntries(headers);
}

const openConnection = (url: string): Connection => new Connection(url, {}, { keepsHeaders: true });

/**
 * Signals that no byte of a request was or will be sent. A client error with this name is recorded
 * as `fail`; any other error is recorded as `info`.
 */
export class NeverSentError extends Error {
  override readonly name = 'NeverSentError';
}

export interface HttpClientOptions {
  /**
   * Follows redirects that leave the request unexecuted: 301, 307 and 308, and 302 after a GET.
   * Use this if followers redirect clients to the leader.
   */
  readonly followRedirects?: boolean;
}

const REDIRECTS_MAX = 3;

function resolveRedirect({ origin, host, hostname, port }: URL): string {
  const targets = redirectTargets.getStore();
  const address = `${hostname === 'localhost' ? '127.0.0.1' : hostname}:${port || 80}`;
  const url = targets === undefined ? origin : (targets.get(address) ?? targets.get(host));
  if (url === undefined)
    throw new NeverSentError(`redirected to ${origin}, which is not a node of this run`);
  return url;
}

/** An HTTP client with one connection. It sends one request at a time and never retries. */
export class HttpClient implements AsyncDisposable {
  readonly #connection: Connection;
  /** The prefix of every request path. */
  readonly #base: string;
  readonly #origin: string;
  readonly #followsRedirects: boolean;
  /** The connections to other servers that redirects have named, by origin. */
  readonly #redirected = new Map<string, Connection>();

  /**
   * @param url - such as `http://127.0.0.1:8080`; its path becomes a prefix of each request path
   * @throws TypeError unless it is an HTTP or HTTPS URL
   */
  constructor(url: string, options: HttpClientOptions = {}) {
    const { protocol, pathname, origin } = new URL(url);
    if (protocol !== 'http:' && protocol !== 'https:') {
      throw new TypeError(`${url} is not an HTTP URL`);
    }
    this.#connection = openConnection(url);
    this.#base = trimTrailingSlashes(pathname);
    this.#origin = origin;
    this.#followsRedirects = options.followRedirects === true;
  }

  /**
   * Sends a request and returns the response, whatever its status. Reconnects after a failure.
   *
   * @param deadlineNs - the timeout, in nanoseconds from now
   * @throws NeverSentError when the request was certainly not sent
   * @throws Error when it may have been sent: the connection was lost or the response timed out
   */
  async request(request: HttpRequest, deadlineNs: number): Promise<Required<HttpAnswer>> {
    const endMs = performance.now() + deadlineNs / MILLISECOND;
    let [origin, path, leftNs] = [this.#origin, `${this.#base}${request.path}`, deadlineNs];
    const last = lastResponse.getStore() ?? {};
    last.success = last.status = undefined;
    for (let redirects = 0; ; redirects++) {
      const sent = { ...request, path };
      const result = await this.#connectTo(origin).sendAndReadResponse(sent, leftNs);
      if (result.type === 'never-sent') throw new NeverSentError(result.error);
      if (result.type === 'maybe-sent') throw new Error(result.error);
      const { status, body, location, rawHeaders = [] } = result;
      const answer = { status, body, headers: parseHeaders(rawHeaders) };
      responseListener.getStore()?.(sent, status);
      last.origin = origin === this.#origin ? undefined : origin;
      last.status = status;
      if (status === 200) last.success = answer;
      if (location === undefined || !this.#followsRedirects) return answer;
      const next = URL.canParse(location, origin + path) ? new URL(location, origin + path) : null;
      const isUnexecuted =
        [301, 307, 308].includes(status) || (status === 302 && request.method === 'GET');
      leftNs = (endMs - performance.now()) * MILLISECOND;
      const canFollow = isUnexecuted && redirects < REDIRECTS_MAX && leftNs > 0;
      if (!canFollow || next === null || !/^https?:$/.test(next.protocol)) return answer;
      [origin, path] = [resolveRedirect(next), next.pathname + next.search];
    }
  }

  #connectTo(origin: string): Connection {
    if (origin === this.#origin) return this.#connection;
    const connection = this.#redirected.get(origin) ?? openConnection(origin);
    this.#redirected.set(origin, connection);
    return connection;
  }

  async close(): Promise<void> {
    const all = [this.#connection, ...this.#redirected.values()];
    await Promise.all(all.map((connection) => connection[Symbol.asyncDispose]()));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }
}
