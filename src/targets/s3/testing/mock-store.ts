import { hash, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text as readText } from 'node:stream/consumers';
import aws4 from 'aws4';

/** The secret has the characters that a URL must encode. */
export const MOCK_LOGIN = {
  accessKeyId: 'AKIAMOCKACCESSKEY',
  secretAccessKey: 'mock/Se+cr@et:9%zQ',
};
export const MOCK_BUCKET = 'data';

export interface MockRequest {
  readonly method: string;
  /** The decoded name of the object; empty for the bucket. */
  readonly object: string;
  readonly query: URLSearchParams;
  readonly headers: IncomingMessage['headers'];
  readonly body: string;
}

export interface MockResponse {
  readonly status: number;
  readonly body?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface MockOptions {
  readonly login?: aws4.Credentials;
  readonly keepsVersions?: boolean;
  /** Gives each write a random ETag, as encryption does. */
  readonly hasOpaqueEtags?: boolean;
  /** Replaces the handling of a signed request. Undefined closes the connection without a response. */
  readonly intercept?:
    | ((request: MockRequest, serve: Serve) => MockResponse | undefined)
    | undefined;
}

type Serve = (request?: MockRequest) => MockResponse;

interface Version {
  readonly id: string;
  readonly etag: string;
  /** Undefined in a delete marker. */
  readonly body: string | undefined;
}

const escape = (text: string): string => text.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
const unescape = (xml: string): string =>
  xml.replaceAll(/&#(\d+);/g, (_, code: string) => String.fromCharCode(Number(code)));

export function errorResponse(status: number, code: string, message = 'refused'): MockResponse {
  return { status, body: `<Error><Code>${code}</Code><Message>${message}</Message></Error>` };
}

/** A correct S3 store with one bucket, which counts its traffic. The package `aws4` verifies each signature. */
export class MockS3Store implements AsyncDisposable {
  readonly requests: MockRequest[] = [];
  /** The size of all bodies, in both directions. */
  bytes = 0;
  /** The versions of each object, newest last. */
  readonly objects: Map<string, Version[]> = new Map();
  options: MockOptions;
  readonly #server: Server = createServer((request, response) => {
    this.#handle(request, response).catch(() => response.destroy());
  });

  static async start(options: MockOptions = {}): Promise<MockS3Store> {
    const store = new MockS3Store(options);
    await once(store.#server.listen(0, '127.0.0.1'), 'listening');
    return store;
  }

  private constructor(options: MockOptions) {
    this.options = options;
  }

  /** The URL without a login or a bucket. */
  get origin(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /** Returns the URL with the login and the bucket. */
  formatUrl(rest = ''): string {
    const login = `${MOCK_LOGIN.accessKeyId}:${encodeURIComponent(MOCK_LOGIN.secretAccessKey)}`;
    return `${this.origin.replace('//', `//${login}@`)}/${MOCK_BUCKET}${rest}`;
  }

  write(object: string, body: string | undefined): Version {
    const { keepsVersions = false, hasOpaqueEtags = false } = this.options;
    const etag = `"${hash('md5', hasOpaqueEtags ? randomUUID() : (body ?? ''))}"`;
    const version = { id: keepsVersions ? randomUUID() : 'null', etag, body };
    if (keepsVersions) this.objects.set(object, [...(this.objects.get(object) ?? []), version]);
    else if (body === undefined) this.objects.delete(object);
    else this.objects.set(object, [version]);
    return version;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.closeAllConnections();
    await this.#server[Symbol.asyncDispose]();
  }

  async #handle(incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> {
    const { method = '', url = '', headers } = incoming;
    const body = await readText(incoming);
    const [path = '', search] = url.split('?');
    const [, bucket, ...parts] = path.split('/').map(decodeURIComponent);
    const query = new URLSearchParams(search);
    const request = { method, object: parts.join('/'), query, headers, body };
    this.requests.push(request);
    const serve: Serve = (changed = request) =>
      bucket === MOCK_BUCKET ? this.#serve(changed) : errorResponse(404, 'NoSuchBucket');
    const { intercept = () => serve() } = this.options;
    // Like Amazon's, this error repeats parts of the login.
    const echo = `${headers.authorization} ${String(headers['x-amz-security-token'])}`;
    const response = this.#isSigned(incoming, body)
      ? intercept(request, serve)
      : errorResponse(403, 'SignatureDoesNotMatch', echo);
    const length = Buffer.byteLength(response?.body ?? '');
    this.bytes += Buffer.byteLength(body) + length;
    if (response === undefined) return void outgoing.destroy();
    outgoing.writeHead(response.status, { 'content-length': length, ...response.headers });
    outgoing.end(response.body);
  }

  #isSigned({ method = '', url = '', headers }: IncomingMessage, body: string): boolean {
    const { login = MOCK_LOGIN } = this.options;
    const pattern = /^AWS4-HMAC-SHA256 Credential=[^/]*\/\d+\/([^/]*)\/.*SignedHeaders=([^,]*)/;
    const [, region = '', names = ''] = pattern.exec(headers.authorization ?? '') ?? [];
    const signed = Object.fromEntries(names.split(';').map((name) => [name, headers[name] ?? '']));
    const request = { service: 's3', region, method, path: url, headers: signed };
    const signer = new aws4.RequestSigner({ ...request, doNotModifyHeaders: true }, login);
    signer.datetime = String(headers['x-amz-date']);
    return (
      signer.sign().headers?.['Authorization'] === headers.authorization &&
      headers['x-amz-content-sha256'] === hash('sha256', body) &&
      headers['x-amz-security-token'] === this.options.login?.sessionToken
    );
  }

  #serve(request: MockRequest): MockResponse {
    const { method, object, query, headers, body } = request;
    if (method === 'POST') return this.#deleteBatch(request);
    if (object === '') return method === 'GET' ? this.#list(query) : { status: 200 };
    if (method === 'DELETE') {
      const hasMarker = this.#delete(object, query.get('versionId') ?? undefined);
      return { status: 204, headers: { 'x-amz-delete-marker': String(hasMarker) } };
    }
    const last = this.objects.get(object)?.at(-1);
    const absent = errorResponse(404, 'NoSuchKey');
    if (method === 'GET')
      return last?.body === undefined
        ? absent
        : { status: 200, body: last.body, headers: { etag: last.etag } };
    const [expected, exists] = [headers['if-match'], last?.body !== undefined];
    if (expected !== undefined && !exists) return absent;
    if (exists && (headers['if-none-match'] === '*' || (expected ?? last?.etag) !== last?.etag))
      return errorResponse(412, 'PreconditionFailed');
    return { status: 200, headers: { etag: this.write(object, body).etag } };
  }

  /** Returns whether the deletion has left a marker. */
  #delete(object: string, versionId: string | undefined): boolean {
    if (versionId === undefined) return this.write(object, undefined).id !== 'null';
    const left = (this.objects.get(object) ?? []).filter(({ id }) => id !== versionId);
    if (left.length === 0) this.objects.delete(object);
    else this.objects.set(object, left);
    return false;
  }

  #deleteBatch({ body, headers }: MockRequest): MockResponse {
    if (headers['content-md5'] !== hash('md5', body, 'base64'))
      return errorResponse(400, 'InvalidDigest');
    const entries = Array.from(
      body.matchAll(/<Key>(.*?)<\/Key>(?:<VersionId>(.*?)<\/VersionId>)?/g),
      ([, key = '', id]) =>
        `<Deleted><DeleteMarker>${this.#delete(unescape(key), id)}</DeleteMarker></Deleted>`,
    );
    return { status: 200, body: `<DeleteResult>${entries.join('')}</DeleteResult>` };
  }

  #list(query: URLSearchParams): MockResponse {
    const hasVersions = query.has('versions');
    const token = Buffer.from(query.get('continuation-token') ?? '', 'base64').toString();
    const after = query.get('key-marker') ?? token;
    const names = [...this.objects.keys()]
      .filter((name) => name.startsWith(query.get('prefix') ?? '') && name > after)
      .filter((name) => hasVersions || this.objects.get(name)?.at(-1)?.body !== undefined)
      .toSorted();
    const page = names.slice(0, Number(query.get('max-keys')));
    const entries = page.flatMap((name) => {
      const key = `<Key>${escape(name)}</Key>`;
      if (!hasVersions) return `<Contents>${key}</Contents>`;
      return (this.objects.get(name) ?? []).map(({ id, body }) => {
        const tag = body === undefined ? 'DeleteMarker' : 'Version';
        return `<${tag}>${key}<VersionId>${id}</VersionId></${tag}>`;
      });
    });
    const last = page.at(-1) ?? '';
    const next = hasVersions
      ? `<NextKeyMarker>${escape(last)}</NextKeyMarker>`
      : `<NextContinuationToken>${Buffer.from(last).toString('base64')}</NextContinuationToken>`;
    const root = hasVersions ? 'ListVersionsResult' : 'ListBucketResult';
    const truncated = `<IsTruncated>${names.length > page.length}</IsTruncated>`;
    const body = `<${root} xmlns="http://s3.amazonaws.com/doc/2006-03-01/">${truncated}${next}${entries.join('')}</${root}>`;
    return { status: 200, body };
  }
}
