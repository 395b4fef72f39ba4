import type { HttpRequest } from '../../contracts/target.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import { addressOf } from '../../lib/endpoint.ts';
import { Connection } from '../http/connection.ts';
import type { SharedRequestMeter } from '../request-meter.ts';
import type { Bucket } from './bucket.ts';
import { encodePath, encodeQuery, RequestSigner } from './signature.ts';
import { findText } from './xml.ts';

export interface S3Request {
  readonly method: HttpRequest['method'];
  /** The complete name of the object. Absent in a request for the bucket. */
  readonly object?: string;
  readonly query?: Readonly<Record<string, string | undefined>>;
  /** The names are in lower case. */
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
}

export interface S3Success {
  readonly type: 'ok';
  readonly body: string;
  /** @param name - in lower case */
  header(name: string): string | undefined;
}

/** As in a completion, `fail` proves that the request had no effect. */
export interface S3Failure {
  readonly type: 'fail' | 'info';
  /** Such as `503 SlowDown: Please reduce your request rate`. It holds no part of the login. */
  readonly error: string;
  /** Absent without a response. */
  readonly status?: number;
  readonly code?: string | undefined;
}

export type S3Response = S3Success | S3Failure;

/**
 * The statuses with which a store declines a request. SAFETY: 500 and 503 are not among them, because
 * a store that loses its quorum in the middle of a write returns these. A gateway may return 408 and
 * 429 after it has forwarded the request.
 */
const DECLINING_STATUSES: ReadonlySet<number> = new Set([
  301, 307, 400, 401, 403, 404, 405, 409, 411, 412, 413, 501,
]);
const MESSAGE_LENGTH_MAX = 200;

/** Returns the value of `performance.now()` at the end of a time limit. */
export function endMsOf(timeoutNs: number): number {
  return performance.now() + timeoutNs / MILLISECOND;
}

/** Sends signed requests to one bucket, one at a time. It neither retries nor follows redirects. */
export class S3Connection implements AsyncDisposable {
  readonly bucket: Bucket;
  readonly #host: string;
  readonly #http: Connection;
  readonly #signer: RequestSigner | undefined;
  readonly #meter: SharedRequestMeter;

  /** @param url - only its scheme, host and port count */
  constructor(url: string, bucket: Bucket, meter: SharedRequestMeter) {
    const { protocol, host } = new URL(addressOf(url));
    const { name, isVirtualHost, credentials, region, tls } = bucket;
    this.bucket = bucket;
    this.#host = isVirtualHost ? `${name}.${host}` : host;
    this.#http = new Connection(`${protocol}//${this.#host}`, tls, { keepsHeaders: true });
    this.#signer = credentials && new RequestSigner(credentials, region);
    this.#meter = meter;
  }

  /** @throws UserError (`usage`, GONG-E921) if the request limit forbids the request */
  async send(request: S3Request, endMs: number): Promise<S3Response> {
    const leftNs = (endMs - performance.now()) * MILLISECOND;
    if (leftNs <= 0) return { type: 'fail', error: 'timed out before the request was sent' };
    const settle = this.#meter.admit(Buffer.byteLength(request.body ?? ''));
    const result = await this.#http.sendAndReadResponse(this.#sign(request), leftNs);
    settle(result.type === 'answer' ? Buffer.byteLength(result.body) : 0);
    if (result.type !== 'answer')
      return { type: result.type === 'never-sent' ? 'fail' : 'info', error: result.error };
    const { status, body, rawHeaders = [] } = result;
    if (status === 200 || status === 204) {
      const header = (name: string): string | undefined =>
        rawHeaders.find((_, i) => i % 2 === 1 && rawHeaders[i - 1]?.toLowerCase() === name);
      return { type: 'ok', body, header };
    }
    // MinIO closes the connection after it has refused an upload, and does not announce that.
    if (request.method === 'PUT') await this.#http[Symbol.asyncDispose]();
    const type = DECLINING_STATUSES.has(status) ? 'fail' : 'info';
    const error = `${status} ${this.describeError(body)}`.trim();
    return { type, error, status, code: findText(body, 'Code') };
  }

  /** SAFETY: the other parts of an error repeat the request, with its access key and session token. */
  describeError(xml: string): string {
    const text = ['Code', 'Message'].flatMap((name) => findText(xml, name) || []).join(': ');
    const secrets = Object.values(this.bucket.credentials ?? {}).filter(Boolean);
    return secrets
      .toSorted((a, b) => b.length - a.length)
      .reduce<string>((hidden, secret) => hidden.replaceAll(secret, '***'), text)
      .replaceAll(/\s+/g, ' ')
      .slice(0, MESSAGE_LENGTH_MAX);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#http[Symbol.asyncDispose]();
  }

  #sign({ method, object, query: parameters = {}, headers, body }: S3Request): HttpRequest {
    const { name, isVirtualHost } = this.bucket;
    const parts = [...(isVirtualHost ? [] : [name]), ...(object === undefined ? [] : [object])];
    const [path, query] = [encodePath(`/${parts.join('/')}`), encodeQuery(parameters)];
    const own = {
      host: this.#host,
      ...(body !== undefined && { 'content-type': 'application/octet-stream' }),
      ...headers,
    };
    const unsigned = { method, path, query, headers: own, body: body ?? '' };
    return {
      method,
      path: query === '' ? path : `${path}?${query}`,
      headers: this.#signer?.sign(unsigned, new Date()) ?? own,
      ...(body !== undefined && { body }),
    };
  }
}
