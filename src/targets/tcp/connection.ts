import { connect, type Socket } from 'node:net';
import { assert } from '../../lib/assert.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import type { TcpAddress } from '../relay/tcp.ts';

/** The result of one request. */
export type RequestResult<Reply> =
  | { readonly type: 'reply'; readonly reply: Reply }
  /** No byte of the request was sent, and none will be. */
  | { readonly type: 'never-sent'; readonly error: string }
  /** The request was written to the socket, and its outcome is unknown. */
  | { readonly type: 'maybe-sent'; readonly error: string };

/** One parsed server message. */
export interface Frame<Reply> {
  readonly reply: Reply;
  /** The message's length. */
  readonly bytes: number;
}

/** Describes a wire protocol to a connection. None of its functions may throw. */
export interface Protocol<Reply> {
  /** The protocol's name in error messages, such as `Redis`. */
  readonly name: string;
  /** The port to use for a URL without one. */
  readonly portDefault: number;
  /** Parses one message from the start of the buffer. Returns undefined while it is incomplete. */
  read(from: Buffer): Frame<Reply> | 'malformed' | undefined;
}

interface PendingRequest<Reply> {
  readonly request: string | Uint8Array;
  readonly resolve: (exchange: RequestResult<Reply>) => void;
  readonly timer: NodeJS.Timeout;
  isSent: boolean;
}

/**
 * A lazily opened socket to one server, discarded after anything but a complete response. It sends
 * one request at a time and never retries, unlike npm clients after a lost connection.
 */
export class FramedConnection<Reply> implements AsyncDisposable {
  readonly #address: TcpAddress;
  readonly #protocol: Protocol<Reply>;
  #socket: Socket | undefined;
  #received: Buffer = Buffer.alloc(0);
  #pending: PendingRequest<Reply> | undefined;

  /** @param url - only the host and port are used */
  constructor(url: string, protocol: Protocol<Reply>) {
    const { hostname, port } = new URL(url);
    const host = hostname.replace(/^\[|\]$/g, '');
    this.#address = { host, port: port === '' ? protocol.portDefault : Number(port) };
    this.#protocol = protocol;
  }

  /** Never rejects. @param deadlineNs - the timeout from now, including the time to connect */
  send(request: string | Uint8Array, deadlineNs: number): Promise<RequestResult<Reply>> {
    assert(this.#pending === undefined, 'a connection has one request at a time');
    const { promise, resolve } = Promise.withResolvers<RequestResult<Reply>>();
    const timer = setTimeout(
      () => this.#failPendingRequest('no answer in time'),
      deadlineNs / MILLISECOND,
    );
    this.#pending = { request, resolve, timer, isSent: false };
    if (this.#socket === undefined) this.#socket = this.#openSocket();
    else this.#writePendingRequest();
    return promise;
  }

  /** Closes the socket, which ends any pending request. */
  async [Symbol.asyncDispose](): Promise<void> {
    const socket = this.#socket;
    this.#failPendingRequest('the client closed the connection');
    if (socket === undefined || socket.closed) return;
    await new Promise<void>((resolve) => void socket.once('close', () => resolve()));
  }

  #openSocket(): Socket {
    const socket = connect({ ...this.#address, noDelay: true });
    this.#received = Buffer.alloc(0);
    // Ignore events from a socket that has been discarded.
    const isCurrent = (): boolean => this.#socket === socket;
    socket.once('connect', () => isCurrent() && this.#writePendingRequest());
    socket.on('data', (chunk: Buffer) => isCurrent() && this.#receive(chunk));
    socket.on(
      'error',
      (error) => isCurrent() && this.#failPendingRequest(error.message || error.name),
    );
    socket.on(
      'close',
      () => isCurrent() && this.#failPendingRequest('the server closed the connection'),
    );
    return socket;
  }

  #writePendingRequest(): void {
    if (this.#pending === undefined) return;
    // From here on, any failure leaves the outcome unknown.
    this.#pending.isSent = true;
    this.#socket?.write(this.#pending.request);
  }

  #receive(chunk: Buffer): void {
    if (this.#pending === undefined) return this.#failPendingRequest('unsolicited response');
    this.#received = Buffer.concat([this.#received, chunk]);
    const frame = this.#protocol.read(this.#received);
    if (frame === undefined) return;
    if (frame === 'malformed')
      return this.#failPendingRequest(`invalid ${this.#protocol.name} response`);
    const isAll = frame.bytes === this.#received.length;
    this.#received = Buffer.alloc(0);
    if (!isAll) return this.#failPendingRequest('second response to one request');
    this.#settlePendingRequest({ type: 'reply', reply: frame.reply });
  }

  #failPendingRequest(error: string): void {
    this.#socket?.destroy();
    this.#socket = undefined;
    if (this.#pending === undefined) return;
    this.#settlePendingRequest({ type: this.#pending.isSent ? 'maybe-sent' : 'never-sent', error });
  }

  #settlePendingRequest(exchange: RequestResult<Reply>): void {
    const pending = this.#pending;
    this.#pending = undefined;
    clearTimeout(pending?.timer);
    pending?.resolve(exchange);
  }
}
