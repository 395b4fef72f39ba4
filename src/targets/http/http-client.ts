import type { HttpRequest } from '../../contracts/target.ts';
import { Connection } from './connection.ts';

export interface HttpAnswer {
  readonly status: number;
  readonly body: string;
}

/**
 * Signals that no byte of a request was or will be sent. A client error with this name is recorded
 * as `fail`; any other error is recorded as `info`.
 */
export class NeverSentError extends Error {
  override readonly name = 'NeverSentError';
}

/** An HTTP client with one connection. It sends one request at a time and never retries. */
export class HttpClient implements AsyncDisposable {
  readonly #connection: Connection;
  /** The prefix of every request path. */
  readonly #base: string;

  /**
   * @param url - such as `http://127.0.0.1:8080`; its path becomes a prefix of each request path
   * @throws TypeError unless it is an HTTP or HTTPS URL
   */
  constructor(url: string) {
    const { protocol, pathname } = new URL(url);
    if (protocol !== 'http:' && protocol !== 'https:') {
      throw new TypeError(`${url} is not an HTTP URL`);
    }
    this.#connection = new Connection(url);
    this.#base = pathname.replace(/\/+$/, '');
  }

  /**
   * Sends a request and returns the response, whatever its status. Reconnects after a failure.
   *
   * @param deadlineNs - the timeout, in nanoseconds from now
   * @throws NeverSentError when the request was certainly not sent
   * @throws Error when it may have been sent: the connection was lost or the response timed out
   */
  async request(request: HttpRequest, deadlineNs: number): Promise<HttpAnswer> {
    const path = `${this.#base}${request.path}`;
    const result = await this.#connection.sendAndReadResponse({ ...request, path }, deadlineNs);
    if (result.type === 'answer') return { status: result.status, body: result.body };
    throw result.type === 'never-sent' ? new NeverSentError(result.error) : new Error(result.error);
  }

  async close(): Promise<void> {
    await this.#connection[Symbol.asyncDispose]();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }
}
