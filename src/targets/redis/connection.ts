import { connect, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { assert } from '../../lib/assert.ts';
import { MILLISECOND } from '../../lib/duration.ts';
import type { TcpAddress } from '../relay/tcp.ts';
import { encodeCommand, isErrorReply, readReply, type Reply } from './reply.ts';
import { DEFAULT_PORT, findRedisLogin, type RedisLogin } from './url.ts';

/** All sockets read into this buffer, which saves an allocation and a stream event per response. */
const READ_BUFFER = Buffer.allocUnsafeSlow(64 * 1024);

/** Like redis-cli, Gong continues if the server needs no password. */
const NO_PASSWORD_PATTERN = /without any password configured|no password is set/;

/** The result of one request. */
export type RequestResult =
  | { readonly type: 'reply'; readonly reply: Reply }
  /** No byte of the request was sent, and none will be. */
  | { readonly type: 'never-sent'; readonly error: string }
  /** The request was written to the socket, and its outcome is unknown. */
  | { readonly type: 'maybe-sent'; readonly error: string };

/** The number of commands in a request, and the replies before the last one. */
interface Pipeline {
  readonly length: number;
  readonly replies: Reply[];
}

const NO_PIPELINE: Pipeline = { length: 1, replies: [] };

interface PendingRequest {
  readonly request: string;
  readonly resolve: (exchange: RequestResult) => void;
  readonly timer: NodeJS.Timeout;
  isSent: boolean;
  readonly pipeline: Pipeline;
}

/**
 * A lazily opened socket to one server or Sentinel, discarded after anything but a complete
 * response. It sends one request or pipeline at a time and never retries, unlike npm clients.
 */
export class Connection implements AsyncDisposable {
  /**
   * The requests of one turn of the event loop are written together. Otherwise the server sleeps
   * between them, and waking it costs more than the rest of a request.
   */
  static #unwritten: Connection[] = [];
  readonly #address: TcpAddress;
  readonly #login: RedisLogin;
  readonly #setup: readonly (readonly string[])[];
  #socket: Socket | undefined;
  /** The commands that the socket must still complete before it sends a request. */
  #loginCommands: (readonly string[])[] = [];
  #isReady = false;
  #hasConnected = false;
  /** The start of an incomplete reply. */
  #received: Buffer | undefined;
  #pending: PendingRequest | undefined;

  /**
   * @param url - such as `redis://127.0.0.1:6379`
   * @param setup - the commands that follow the login of each socket
   */
  constructor(
    url: string,
    login: RedisLogin = findRedisLogin(url),
    setup: readonly (readonly string[])[] = [],
  ) {
    this.#setup = setup;
    this.#login = login;
    const { hostname, port } = new URL(url);
    const host = hostname.replace(/^\[|\]$/g, '');
    this.#address = { host, port: port === '' ? DEFAULT_PORT : Number(port) };
  }

  /** Whether a socket has ever connected, and completed any TLS handshake. */
  get hasConnected(): boolean {
    return this.#hasConnected;
  }

  /** Never rejects. @param deadlineNs - the timeout from now, including the time to connect */
  sendAndReadReply(args: readonly string[], deadlineNs: number): Promise<RequestResult> {
    return this.#send(encodeCommand(args), NO_PIPELINE, deadlineNs);
  }

  /** Sends at least one command, without waiting between them. Returns a result for each. */
  async sendPipeline(
    commands: readonly (readonly string[])[],
    deadlineNs: number,
  ): Promise<readonly RequestResult[]> {
    const replies: Reply[] = [];
    const request = commands.map(encodeCommand).join('');
    const last = await this.#send(request, { length: commands.length, replies }, deadlineNs);
    return commands.map((_, i) => {
      const reply = replies[i];
      return reply === undefined ? last : { type: 'reply', reply };
    });
  }

  #send(request: string, pipeline: Pipeline, deadlineNs: number): Promise<RequestResult> {
    assert(this.#pending === undefined, 'a request was sent while another was pending');
    const { promise, resolve } = Promise.withResolvers<RequestResult>();
    const onTimeout = (): void => this.#failPendingRequest('timed out waiting for a response');
    const timer = setTimeout(onTimeout, deadlineNs / MILLISECOND);
    this.#pending = { request, resolve, timer, isSent: false, pipeline };
    if (this.#socket === undefined) this.#socket = this.#openSocket();
    else if (Connection.#unwritten.push(this) === 1) setImmediate(Connection.#writeAll);
    return promise;
  }

  /** Closes the socket, which ends any pending request. */
  async [Symbol.asyncDispose](): Promise<void> {
    const socket = this.#socket;
    this.#failPendingRequest('the client closed the connection');
    if (socket === undefined || socket.closed) return;
    await new Promise<void>((resolve) => void socket.once('close', () => resolve()));
  }

  static #writeAll(this: void): void {
    const connections = Connection.#unwritten;
    Connection.#unwritten = [];
    for (const one of connections) if (one.#isReady) one.#writePendingRequest();
  }

  #openSocket(): Socket {
    const callback = (bytes: number): boolean => {
      if (isCurrent()) this.#receiveChunk(READ_BUFFER.subarray(0, bytes));
      return true;
    };
    const { tls } = this.#login;
    const options = { ...this.#address, onread: { buffer: READ_BUFFER, callback } };
    const socket = (tls ? connectTls({ ...tls, ...options }) : connect(options)).setNoDelay(true);
    this.#isReady = false;
    this.#loginCommands = [...listLoginCommands(this.#login), ...this.#setup];
    this.#received = undefined;
    // Ignore events from a socket that has been discarded.
    const isCurrent = (): boolean => this.#socket === socket;
    socket.once(tls ? 'secureConnect' : 'connect', () => isCurrent() && this.#continueLogin());
    const fail = (why: string) => isCurrent() && this.#failPendingRequest(why);
    socket.on('error', (error) => fail(error.message || error.name));
    socket.on('close', () => fail('the server closed the connection'));
    return socket;
  }

  /** SAFETY: the request waits for the login, or it could run as another user or in another database. */
  #continueLogin(): void {
    const [command] = this.#loginCommands;
    this.#hasConnected = true;
    this.#isReady = command === undefined;
    if (command === undefined) this.#writePendingRequest();
    else this.#socket?.write(encodeCommand(command));
  }

  #receiveLoginReply(reply: Reply): void {
    const [name] = this.#loginCommands.shift() ?? [];
    if (!isErrorReply(reply) || NO_PASSWORD_PATTERN.test(reply.refusal))
      return this.#continueLogin();
    // The error for an unknown command repeats its arguments.
    this.#failPendingRequest(`${name}: ${reply.refusal.replace(/, with args .*/s, '')}`);
  }

  #writePendingRequest(): void {
    if (this.#pending === undefined || this.#pending.isSent) return;
    // From here on, any failure leaves the outcome unknown.
    this.#pending.isSent = true;
    this.#socket?.write(this.#pending.request);
  }

  #receiveChunk(chunk: Buffer): void {
    if (this.#isReady && this.#pending?.isSent !== true)
      return this.#failPendingRequest('unsolicited response');
    const isShared = this.#received === undefined;
    let received = this.#received === undefined ? chunk : Buffer.concat([this.#received, chunk]);
    let frame = readReply(received);
    const { length, replies } =
      (this.#isReady ? this.#pending?.pipeline : undefined) ?? NO_PIPELINE;
    while (typeof frame === 'object' && replies.length < length - 1) {
      replies.push(frame.reply);
      received = received.subarray(frame.bytes);
      frame = readReply(received);
    }
    this.#received = undefined;
    if (frame === undefined) {
      this.#received = isShared ? Buffer.from(received) : received;
      return;
    }
    if (frame === 'malformed') return this.#failPendingRequest('invalid Redis response');
    const isAll = frame.bytes === received.length;
    if (!isAll) return this.#failPendingRequest('the server sent a second response to one request');
    if (!this.#isReady) return this.#receiveLoginReply(frame.reply);
    this.#settlePendingRequest({ type: 'reply', reply: frame.reply });
  }

  #failPendingRequest(error: string): void {
    this.#socket?.destroy();
    this.#socket = undefined;
    if (this.#pending === undefined) return;
    this.#settlePendingRequest({ type: this.#pending.isSent ? 'maybe-sent' : 'never-sent', error });
  }

  #settlePendingRequest(exchange: RequestResult): void {
    const pending = this.#pending;
    this.#pending = undefined;
    clearTimeout(pending?.timer);
    pending?.resolve(exchange);
  }
}

function listLoginCommands({ user, password, database }: RedisLogin): (readonly string[])[] {
  const names = user === undefined ? [] : [user];
  return [
    ...((user ?? password) === undefined ? [] : [['AUTH', ...names, password ?? '']]),
    ...(database === 0 ? [] : [['SELECT', String(database)]]),
  ];
}

/** Starts a timeout that several commands share. The result returns the remaining nanoseconds. */
export function makeRemainingTimeGetter(limitNs: number): () => number {
  const startedMs = performance.now();
  return () => Math.max(0, limitNs - (performance.now() - startedMs) * MILLISECOND);
}
