import { unescape } from 'node:querystring';
import { MILLISECOND } from '../../lib/duration.ts';
import type { TlsOptions } from './connection.ts';
import { encodeHeaders, type HeaderField } from './hpack.ts';
import { Http2Connection, type Http2Result, type PendingExchange } from './http2-connection.ts';

/** The result of one unary gRPC call. `never-sent` includes a call that no server has processed. */
export type GrpcCallResult =
  | { readonly type: 'answer'; readonly message: Buffer }
  /** The server ended the call with a status other than OK. That alone does not prove a failure. */
  | { readonly type: 'status'; readonly code: number; readonly text: string }
  | Exclude<Http2Result, { type: 'answer' | 'unprocessed' }>;

export type GrpcCall = PendingExchange<GrpcCallResult>;

/** The end of a streaming call. Its status may be OK. */
export type GrpcStreamEnd = Exclude<GrpcCallResult, { type: 'answer' }>;

export interface GrpcRequest {
  /** The service and the method, such as `/etcdserverpb.KV/Put`. */
  readonly path: string;
  /** The metadata entry `authorization`, or an empty string. */
  readonly authorization: string;
  readonly message: Uint8Array;
}

const OK_STATUS: GrpcStreamEnd = { type: 'status', code: 0, text: '' };
/** A compression flag and a 32-bit length precede each message. */
const PREFIX_BYTES = 5;
/** Keeps a wrong length in a stream from exhausting memory. */
const STREAMED_MESSAGE_BYTES_MAX = 256 * 2 ** 20;
/**
 * How often a refused call is sent again. The renewal of a connection does not count, because the
 * server has then processed other calls, and the call has moved up in the queue.
 */
const RESENDS_MAX = 5;

/**
 * Sends gRPC calls to one server. Concurrent calls share one connection, as they do in gRPC's
 * own libraries. The channel connects lazily. It sends a call again only if the server guarantees
 * that it has not processed the call, so no call takes effect twice.
 *
 * @grpc/grpc-js is unsuitable. It reports UNAVAILABLE both before and after a request was sent,
 * which is the difference between `fail` and `info`, and its CPU use would limit a benchmark.
 *
 * @see https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md
 */
export class GrpcChannel {
  readonly #url: URL;
  readonly #tls: TlsOptions;
  /** The latest header block of each path. */
  readonly #headers = new Map<string, { readonly authorization: string; readonly block: Buffer }>();
  #connection: Http2Connection | undefined;

  constructor(url: string, tls: TlsOptions = {}) {
    this.#url = new URL(url);
    this.#tls = tls;
  }

  /** @param deadlineNs - the timeout, relative to now */
  call(request: GrpcRequest, deadlineNs: number): GrpcCall {
    const body = withPrefix(request.message);
    const headers = this.#headersOf(request);
    const beganMs = performance.now();
    let exchange = this.#connect().request(headers, body, deadlineNs);
    let [refusals, isCancelled] = [0, false];
    const finish = (response: Http2Result): GrpcCallResult | Promise<GrpcCallResult> => {
      if (response.type !== 'unprocessed') return parseResponse(response);
      if (!response.isRenewal) refusals++;
      const leftNs = deadlineNs - (performance.now() - beganMs) * MILLISECOND;
      if (isCancelled || leftNs <= 0 || refusals > RESENDS_MAX)
        return { type: 'never-sent', error: response.error };
      exchange = this.#connect().request(headers, body, leftNs);
      return exchange.result.then(finish);
    };
    const cancel = (): void => {
      isCancelled = true;
      exchange.cancel();
    };
    return { result: exchange.result.then(finish), cancel };
  }

  /**
   * Sends all messages of a streaming call, and passes on those of the server until the call ends.
   * The call has no timeout, and is never sent again.
   */
  stream(
    method: Omit<GrpcRequest, 'message'>,
    messages: readonly Uint8Array[],
    onMessage: (message: Buffer) => void,
  ): PendingExchange<GrpcStreamEnd> {
    const body = Buffer.concat(messages.map(withPrefix));
    const onData = splitIntoMessages(onMessage);
    const { result, cancel } = this.#connect().request(
      this.#headersOf(method),
      body,
      Infinity,
      onData,
    );
    const finish = (response: Http2Result): GrpcStreamEnd => {
      if (response.type === 'answer') return parseStatus(response.fields);
      return response.type === 'unprocessed'
        ? { type: 'never-sent', error: response.error }
        : response;
    };
    return { result: result.then(finish), cancel };
  }

  /** Closes the connection once its calls have ended. A later call opens a new one. */
  disconnect(): void {
    this.#connection?.retire();
  }

  #connect(): Http2Connection {
    if (this.#connection?.acceptsRequests !== true)
      this.#connection = new Http2Connection(this.#url, this.#tls);
    return this.#connection;
  }

  #headersOf({ path, authorization }: Omit<GrpcRequest, 'message'>): Buffer {
    const cached = this.#headers.get(path);
    if (cached?.authorization === authorization) return cached.block;
    const block = encodeHeaders([
      [':method', 'POST'],
      [':scheme', this.#url.protocol.slice(0, -1)],
      [':path', path],
      [':authority', this.#url.host],
      ['content-type', 'application/grpc'],
      ['te', 'trailers'],
      ...(authorization === '' ? [] : [['authorization', authorization] as const]),
    ]);
    this.#headers.set(path, { authorization, block });
    return block;
  }
}

/** A response that is incomplete or malformed leaves the outcome of the call unknown. */
function parseResponse(response: Exclude<Http2Result, { type: 'unprocessed' }>): GrpcCallResult {
  if (response.type !== 'answer') return response;
  const { fields, body } = response;
  const status = parseStatus(fields);
  if (status.type !== 'status' || status.code !== 0) return status;
  const isOneMessage =
    body.length >= PREFIX_BYTES &&
    body[0] === 0 &&
    body.readUInt32BE(1) === body.length - PREFIX_BYTES;
  return isOneMessage
    ? { type: 'answer', message: body.subarray(PREFIX_BYTES) }
    : { type: 'maybe-sent', error: 'the response is not one uncompressed gRPC message' };
}

function parseStatus(fields: readonly HeaderField[]): GrpcStreamEnd {
  const field = (wanted: string): string | undefined =>
    fields.findLast(([name]) => name === wanted)?.[1];
  const code = field('grpc-status');
  if (code === undefined)
    return { type: 'maybe-sent', error: `HTTP status ${field(':status')} without a gRPC status` };
  if (code === '0') return OK_STATUS;
  // A malformed code, such as an empty one, must not count as OK.
  return { type: 'status', code: Number(code) || NaN, text: unescape(field('grpc-message') ?? '') };
}

function withPrefix(message: Uint8Array): Buffer {
  const bytes = Buffer.allocUnsafe(PREFIX_BYTES + message.length);
  bytes.writeUInt8(0, 0);
  bytes.writeUInt32BE(message.length, 1);
  bytes.set(message, PREFIX_BYTES);
  return bytes;
}

/** Returns a consumer of the chunks of a stream, which throws for a malformed message. */
function splitIntoMessages(onMessage: (message: Buffer) => void): (chunk: Buffer) => void {
  let chunks: Buffer[] = [];
  let [buffered, needed] = [0, PREFIX_BYTES];
  return (chunk) => {
    chunks.push(chunk);
    buffered += chunk.length;
    if (buffered < needed) return;
    let bytes = Buffer.concat(chunks);
    for (needed = PREFIX_BYTES; bytes.length >= PREFIX_BYTES; needed = PREFIX_BYTES) {
      needed += bytes.readUInt32BE(1);
      if (bytes[0] !== 0 || needed > STREAMED_MESSAGE_BYTES_MAX)
        throw new Error('a gRPC message is compressed or too large');
      if (bytes.length < needed) break;
      onMessage(bytes.subarray(PREFIX_BYTES, needed));
      bytes = bytes.subarray(needed);
    }
    [chunks, buffered] = [[bytes], bytes.length];
  };
}
