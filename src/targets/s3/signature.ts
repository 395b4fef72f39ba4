/** AWS Signature Version 4 for S3, which encodes a path once and does not normalize it. */
import { createHmac, hash } from 'node:crypto';

export interface Credentials {
  readonly accessKey: string;
  readonly secretKey: string;
  readonly sessionToken?: string | undefined;
}

export interface UnsignedRequest {
  readonly method: string;
  /** The results of `encodePath` and `encodeQuery`. */
  readonly path: string;
  readonly query: string;
  /** The names are in lower case, and include `host`. */
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

const ALGORITHM = 'AWS4-HMAC-SHA256';

/** Leaves only the unreserved characters of RFC 3986. */
function encode(text: string): string {
  return encodeURIComponent(text.toWellFormed()).replaceAll(
    /[!'()*]/g,
    (mark) => `%${mark.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}

export function encodePath(path: string): string {
  return path.split('/').map(encode).join('/');
}

/** Returns the canonical form, which omits undefined parameters. */
export function encodeQuery(parameters: Readonly<Record<string, string | undefined>>): string {
  return Object.keys(parameters)
    .toSorted()
    .flatMap((name) => {
      const value = parameters[name];
      return value === undefined ? [] : `${name}=${encode(value)}`;
    })
    .join('&');
}

export class RequestSigner {
  readonly #credentials: Credentials;
  readonly #region: string;
  /** The key depends on the day. */
  #derived: { readonly scope: string; readonly key: string | Buffer } | undefined;

  constructor(credentials: Credentials, region: string) {
    this.#credentials = credentials;
    this.#region = region;
  }

  /** Returns the headers to send, all of which the signature covers. */
  sign(request: UnsignedRequest, now: Date): Readonly<Record<string, string>> {
    const { accessKey, sessionToken } = this.#credentials;
    const time = now.toISOString().replaceAll(/[-:]|\.\d+/g, '');
    const scope = `${time.slice(0, 8)}/${this.#region}/s3/aws4_request`;
    const bodyHash = hash('sha256', request.body);
    const headers: Record<string, string> = {
      ...request.headers,
      'x-amz-content-sha256': bodyHash,
      'x-amz-date': time,
      ...(sessionToken !== undefined && { 'x-amz-security-token': sessionToken }),
    };
    const names = Object.keys(headers).toSorted();
    const canonical = [
      request.method,
      request.path,
      request.query,
      ...names.map((name) => `${name}:${headers[name]?.trim().replaceAll(/\s+/g, ' ')}`),
      '',
      names.join(';'),
      bodyHash,
    ].join('\n');
    const signed = [ALGORITHM, time, scope, hash('sha256', canonical)].join('\n');
    const signature = createHmac('sha256', this.#deriveKey(scope)).update(signed).digest('hex');
    const authorization = `${ALGORITHM} Credential=${accessKey}/${scope}, SignedHeaders=${names.join(';')}, Signature=${signature}`;
    return { ...headers, authorization };
  }

  #deriveKey(scope: string): string | Buffer {
    if (this.#derived?.scope !== scope) {
      let key: string | Buffer = `AWS4${this.#credentials.secretKey}`;
      for (const part of scope.split('/')) key = createHmac('sha256', key).update(part).digest();
      this.#derived = { scope, key };
    }
    return this.#derived.key;
  }
}
