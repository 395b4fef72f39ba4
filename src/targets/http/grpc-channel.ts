import http2 from 'node:http2';
import type net from 'node:net';
import { unescape } from 'node:querystring';
import { MILLISECOND } from '../../lib/duration.ts';
import { describeSocketError, openSocket, type TlsOptions } from './connection.ts';

/** The result of one unary gRPC call, for a client that never retries. */
export type GrpcCallResult =
  | { readonly type: 'answer'; readonly message: Buffer }
  /** The server ended the call with a status other than OK. That alone does not prove a failure. */
  | { readonly type: 'status'; readonly code: number; readonly text: string }
  /** `never-sent`: no byte of the request was sent, and none will be. */
  | { readonly type: 'never-sent' | 'maybe-sent'; readonly error: string };

export interface GrpcRequest {
  /** The service and the method, such as `/etcdserverpb.KV/Put`. */
  readonly path: string;
  readonly metadata: Readonly<Record<string, string>>;
  readonly message: Uint8Array;
}

export interface GrpcCall {
  /** Never rejects. */
  readonly result: Promise<GrpcCallResult>;
  /** Ends the call at once, unless it has ended. */
  readonly cancel: () => void;
}

/** A compression flag and a 32-bit length precede each message. */
const PREFIX_BYTES = 5;
/** Keeps an endless response from exhausting memory, and is also the flow-control window. */
const RESPONSE_BYTES_MAX = 16 * 2 ** 20;
/** Node's default of 10 MB rejects streams when many large values are in flight. */
const SESSION_MEGABYTES_MAX = 1024;
/** An HTTP/2 connection has 2^30 stream ids for its client. */
const CALLS_PER_CONNECTION_MAX = 2 ** 29;

/**
 * Sends unary gRPC calls to one server. Concurrent calls share one connection, as they do in gRPC's
 * own libraries. The channel connects lazily and never retries.
 *
 * It uses `node:http2` for two reasons. @grpc/grpc-js reports UNAVAILABLE both before and after a
 * request was sent, which is the difference between `fail` and `info`. It also needs twice the CPU
 * time per call.
 *
 * @see https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md
 */
export class GrpcChannel {
  readonly #url: URL;
  readonly #tls: TlsOptions;
  #connection: GrpcConnection | undefined;

  constructor(url: string, tls: TlsOptions = {}) {
    this.#url = new URL(url);
    this.#tls = tls;
  }

  /** @param deadlineNs - the timeout, relative to now */
  call(request: GrpcRequest, deadlineNs: number): GrpcCall {
    if (this.#connection?.acceptsCalls !== true)
      this.#connection = new GrpcConnection(this.#url, this.#tls);
    return this.#connection.call(request, deadlineNs);
  }

  /** Closes the connection once its calls have ended. A later call opens a new one. */
  disconnect(): void {
    this.#connection?.retire();
  }
}

interface PendingCall {
  readonly request: GrpcRequest;
  readonly resolve: (result: GrpcCallResult) => void;
  readonly timer: NodeJS.Timeout;
  /** Set once any part of the request may have been sent. */
  stream: http2.ClientHttp2Stream | undefined;
}

class GrpcConnection {
  readonly #socket: net.Socket;
  readonly #session: http2.ClientHttp2Session;
  readonly #pending = new Set<PendingCall>();
  #callCount = 0;
  #isReady = false;
  #isRetired = false;

  constructor(url: URL, tls: TlsOptions) {
    this.#socket = openSocket(url, { ...tls, ALPNProtocols: ['h2'] });
    this.#session = http2.connect(url.origin, {
      createConnection: () => this.#socket,
      maxSessionMemory: SESSION_MEGABYTES_MAX,
      settings: { enablePush: false, initialWindowSize: RESPONSE_BYTES_MAX },
    });
    // Calls wait for the server's preface, so a failed handshake proves that they had no effect.
    this.#session.once('remoteSettings', () => {
      if (this.#session.destroyed) return;
      this.#isReady = true;
      this.#session.setLocalWindowSize(RESPONSE_BYTES_MAX);
      for (const call of this.#pending) this.#send(call);
    });
    this.#session.on('goaway', () => this.retire());
    // After a TLS alert, the session reports the error only once the socket is closed.
    for (const source of [this.#socket, this.#session])
      source.on('error', (error: Error) => this.#failAll(describeSocketError(error)));
    this.#session.on('close', () => this.#failAll('the connection was closed'));
  }

  get acceptsCalls(): boolean {
    return !this.#isRetired && !this.#session.closed && !this.#session.destroyed;
  }

  call(request: GrpcRequest, deadlineNs: number): GrpcCall {
    const { promise: result, resolve } = Promise.withResolvers<GrpcCallResult>();
    const late = (): void => this.#fail(call, 'timed out waiting for a response');
    const timer = setTimeout(late, deadlineNs / MILLISECOND);
    const call: PendingCall = { request, resolve, timer, stream: undefined };
    this.#pending.add(call);
    if (++this.#callCount >= CALLS_PER_CONNECTION_MAX) this.retire();
    if (this.#isReady) this.#send(call);
    return { result, cancel: () => this.#fail(call, 'the client cancelled the call') };
  }

  /** Accepts no further calls, and closes the socket when the pending ones have ended. */
  retire(): void {
    this.#isRetired = true;
    if (this.#pending.size > 0) return;
    this.#session.destroy();
    // The session would wait for a paused server to read what is still buffered.
    this.#socket.destroy();
  }

  #send(call: PendingCall): void {
    const { path, metadata, message } = call.request;
    try {
      call.stream = this.#session.request({
        ':method': 'POST',
        ':path': path,
        'content-type': 'application/grpc',
        te: 'trailers',
        ...metadata,
      });
    } catch (error) {
      return this.#fail(call, String(error));
    }
    this.#readResponse(call, call.stream);
    const framed = Buffer.allocUnsafe(PREFIX_BYTES + message.length);
    framed.writeUInt8(0, 0);
    framed.writeUInt32BE(message.length, 1);
    framed.set(message, PREFIX_BYTES);
    call.stream.end(framed);
  }

  #readResponse(call: PendingCall, stream: http2.ClientHttp2Stream): void {
    // A response without a message has its status in the headers, and no trailers.
    let last: http2.IncomingHttpHeaders = {};
    const chunks: Buffer[] = [];
    let bytes = 0;
    stream.on('response', (headers) => (last = headers));
    stream.on('trailers', (trailers) => (last = trailers));
    stream.on('data', (chunk: Buffer) => {
      bytes += chunk.length;
      if (bytes <= RESPONSE_BYTES_MAX) chunks.push(chunk);
      else this.#fail(call, `response larger than ${RESPONSE_BYTES_MAX / 2 ** 20} MiB`);
    });
    stream.on('error', (error: Error) => this.#fail(call, describeSocketError(error)));
    const finish = (): void => {
      if (!this.#pending.has(call)) return;
      const result = parseResponse(last, chunks);
      if (typeof result === 'string') this.#fail(call, result);
      else this.#settle(call, result);
    };
    stream.on('end', finish);
    stream.on('close', finish);
  }

  #failAll(error: string): void {
    const reason = this.#isReady ? error : `no gRPC connection: ${error}`;
    for (const call of this.#pending) this.#fail(call, reason);
    this.retire();
  }

  /** The connection may be dead, so later calls use a new one. The other pending calls continue. */
  #fail(call: PendingCall, error: string): void {
    if (!this.#pending.has(call)) return;
    this.#isRetired = true;
    this.#settle(call, { type: call.stream === undefined ? 'never-sent' : 'maybe-sent', error });
    call.stream?.close(http2.constants.NGHTTP2_CANCEL);
  }

  #settle(call: PendingCall, result: GrpcCallResult): void {
    this.#pending.delete(call);
    clearTimeout(call.timer);
    call.resolve(result);
    if (this.#isRetired) this.retire();
  }
}

/** Returns the problem as a string, unless the response is complete and well-formed. */
function parseResponse(
  trailers: http2.IncomingHttpHeaders,
  chunks: readonly Buffer[],
): GrpcCallResult | string {
  const { 'grpc-status': code, 'grpc-message': text = '', ':status': httpStatus = 200 } = trailers;
  if (code === undefined) {
    return Number(httpStatus) === 200
      ? 'the call ended without a gRPC status'
      : `HTTP status ${String(httpStatus)} instead of a gRPC response`;
  }
  if (code !== '0') return { type: 'status', code: Number(code), text: unescape(String(text)) };
  const body = Buffer.concat(chunks);
  const isOneMessage =
    body.length >= PREFIX_BYTES &&
    body[0] === 0 &&
    body.readUInt32BE(1) === body.length - PREFIX_BYTES;
  return isOneMessage
    ? { type: 'answer', message: body.subarray(PREFIX_BYTES) }
    : 'the response is not one uncompressed gRPC message';
}
