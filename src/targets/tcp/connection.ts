import { connect, type Socket } from 'node:net';
import { assert } from '../../lib/assert.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import type { Place } from '../relay/tcp.ts';

/** How one request ended. */
export type Exchange<Reply> =
  | { readonly type: 'reply'; readonly reply: Reply }
  /** Not a byte of it left this process, and none will. */
  | { readonly type: 'never-sent'; readonly error: string }
  /** It was handed to the socket; what became of it is not known. */
  | { readonly type: 'maybe-sent'; readonly error: string };

/** One message of a server. */
export interface Frame<Reply> {
  readonly reply: Reply;
  /** How many bytes it took. */
  readonly bytes: number;
}

/** What a connection must know of a wire protocol. None of its functions may throw. */
export interface Protocol<Reply> {
  /** For error messages: `Redis`. */
  readonly name: string;
  /** The port of a URL that names none. */
  readonly portDefault: number;
  /** Reads one message from the start of what has arrived. Undefined while more has to come. */
  read(from: Buffer): Frame<Reply> | 'malformed' | undefined;
  /** An exchange that opens every new socket. If it fails, the request behind it was never sent. */
  readonly handshake?: {
    request(): string | Uint8Array;
    /** Why the socket cannot be used; undefined when the server accepted. */
    refusal(reply: Reply): string | undefined;
  };
}

interface Asked<Reply> {
  readonly request: string | Uint8Array;
  readonly resolve: (exchange: Exchange<Reply>) => void;
  readonly timer: NodeJS.Timeout;
  isSent: boolean;
}

/**
 * One socket to one server, opened when it is needed and given up after anything but a whole answer. One
 * request at a time, sent once: clients from npm repeat requests after a lost connection.
 */
export class FramedConnection<Reply> implements AsyncDisposable {
  readonly #place: Place;
  readonly #protocol: Protocol<Reply>;
  #socket: Socket | undefined;
  #received: Buffer = Buffer.alloc(0);
  #asked: Asked<Reply> | undefined;

  /** @param url - only its host and port count */
  constructor(url: string, protocol: Protocol<Reply>) {
    const { hostname, port } = new URL(url);
    const host = hostname.replace(/^\[|\]$/g, '');
    this.#place = { host, port: port === '' ? protocol.portDefault : Number(port) };
    this.#protocol = protocol;
  }

  /** Never rejects. @param deadlineNs - from now; connecting and the handshake count */
  send(request: string | Uint8Array, deadlineNs: number): Promise<Exchange<Reply>> {
    assert(this.#asked === undefined, 'a connection has one request at a time');
    const { promise, resolve } = Promise.withResolvers<Exchange<Reply>>();
    const timer = setTimeout(() => this.#lose('no answer in time'), deadlineNs / MILLISECOND);
    this.#asked = { request, resolve, timer, isSent: false };
    if (this.#socket === undefined) this.#socket = this.#open();
    else this.#write();
    return promise;
  }

  /** A request that is under way ends as it stands. */
  async [Symbol.asyncDispose](): Promise<void> {
    const socket = this.#socket;
    this.#lose('the connection was given up');
    if (socket === undefined || socket.closed) return;
    await new Promise<void>((resolve) => void socket.once('close', () => resolve()));
  }

  #open(): Socket {
    const socket = connect({ ...this.#place, noDelay: true });
    this.#received = Buffer.alloc(0);
    // What a socket says after it was given up belongs to nobody.
    const whileCurrent =
      <T>(act: (value: T) => void) =>
      (value: T): void => {
        if (this.#socket === socket) act(value);
      };
    socket.once('connect', () => {
      if (this.#socket === socket) this.#greet(socket);
    });
    socket.on(
      'data',
      whileCurrent((chunk: Buffer) => this.#take(chunk)),
    );
    socket.on(
      'error',
      whileCurrent((error: Error) => this.#lose(error.message || error.name)),
    );
    socket.on(
      'close',
      whileCurrent(() => this.#lose('the other side closed the connection')),
    );
    return socket;
  }

  #greet(socket: Socket): void {
    const { handshake } = this.#protocol;
    if (handshake === undefined) this.#write();
    else socket.write(handshake.request());
  }

  #write(): void {
    if (this.#asked === undefined) return;
    // From here on everything is "maybe".
    this.#asked.isSent = true;
    this.#socket?.write(this.#asked.request);
  }

  #take(chunk: Buffer): void {
    if (this.#asked === undefined) return this.#lose('an answer that nobody asked for');
    this.#received = Buffer.concat([this.#received, chunk]);
    const frame = this.#protocol.read(this.#received);
    if (frame === undefined) return;
    if (frame === 'malformed') return this.#lose(`an answer that is not of ${this.#protocol.name}`);
    const isAll = frame.bytes === this.#received.length;
    this.#received = Buffer.alloc(0);
    if (!isAll) return this.#lose('two answers to one request');
    if (this.#asked.isSent) return this.#end({ type: 'reply', reply: frame.reply });
    const refusal = this.#protocol.handshake?.refusal(frame.reply);
    if (refusal === undefined) this.#write();
    else this.#lose(refusal);
  }

  #lose(error: string): void {
    this.#socket?.destroy();
    this.#socket = undefined;
    if (this.#asked === undefined) return;
    this.#end({ type: this.#asked.isSent ? 'maybe-sent' : 'never-sent', error });
  }

  #end(exchange: Exchange<Reply>): void {
    const asked = this.#asked;
    this.#asked = undefined;
    clearTimeout(asked?.timer);
    asked?.resolve(exchange);
  }
}
