import type { Msg, NatsConnection, ServerInfo, TlsOptions } from '@nats-io/transport-node';
import { errorMessageOrName, OperationError } from '../stepwise/client.ts';

export interface Request {
  readonly subject: string;
  readonly body?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** False if the request has no effect visible in a history. A lost response is then `fail`. */
  readonly isChange: boolean;
}

/** Sends one request within its operation's deadline. */
export type SendRequest = (request: Request) => Promise<Msg>;

/**
 * The driver leaks its socket when it times out before the server's greeting. So its own timeout is
 * long, and each operation stops waiting at its own deadline.
 */
const DIAL_TIMEOUT_MS = 600_000;

let loading: Promise<typeof import('@nats-io/transport-node')> | undefined;
const driver = () => (loading ??= import('@nats-io/transport-node'));

/**
 * A lazily opened connection to one server. Driver reconnects are disabled, so nothing is sent
 * twice or to another server. Deadlines are `performance.now()` times.
 */
export class Connection implements AsyncDisposable {
  readonly #server: string;
  /** The driver passes `host` on to Node, which would otherwise compare an IP address with "localhost". */
  readonly #tls: (TlsOptions & { readonly host: string }) | undefined;
  #open: NatsConnection | undefined;
  #dialling: Promise<NatsConnection> | undefined;
  #isDisposed = false;

  /** @param url - such as `nats://127.0.0.1:4222`; the scheme `tls` requires TLS */
  constructor(url: string) {
    const { host, hostname, protocol } = new URL(url);
    this.#server = host;
    this.#tls = protocol === 'tls:' ? { host: hostname.replace(/^\[|\]$/g, '') } : undefined;
  }

  /** The server's INFO message, or undefined while no connection is open. */
  get serverInfo(): ServerInfo | undefined {
    return this.#open?.info;
  }

  /** @throws OperationError when there is no response */
  async send({ subject, body, headers = {}, isChange }: Request, endMs: number): Promise<Msg> {
    const nats = await driver();
    const open = this.#open?.isClosed() === false ? this.#open : await this.#connect(endMs);
    const timeout = Math.ceil(endMs - performance.now());
    if (timeout <= 0) throw new OperationError('fail', 'timed out before sending');
    const sent = nats.headers();
    for (const [name, value] of Object.entries(headers)) sent.set(name, value);
    try {
      const options = sent.keys().length === 0 ? { timeout } : { timeout, headers: sent };
      return await open.request(subject, body, options);
    } catch (error) {
      // "No responders" means that the server delivered the message nowhere and kept no copy.
      if (error instanceof nats.RequestError && error.isNoResponders()) {
        throw new OperationError('fail', 'no responders');
      }
      // After a timeout or a lost connection, the message may still be delivered.
      throw new OperationError(isChange ? 'info' : 'fail', errorMessageOrName(error));
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isDisposed = true;
    await this.#open?.close();
  }

  /** No request is sent before the handshake completes, so every failure here is definite. */
  async #connect(endMs: number): Promise<NatsConnection> {
    if (this.#isDisposed) throw new OperationError('fail', 'the client is closed');
    this.#dialling ??= this.#dial().finally(() => (this.#dialling = undefined));
    const late = Promise.withResolvers<never>();
    const leftMs = Math.max(0, endMs - performance.now());
    using _timer = setTimeout(
      () => late.reject(new Error('timed out waiting for a response')),
      leftMs,
    );
    try {
      return await Promise.race([this.#dialling, late.promise]);
    } catch (error) {
      throw new OperationError('fail', `connection failed: ${errorMessageOrName(error)}`);
    }
  }

  async #dial(): Promise<NatsConnection> {
    const { connect } = await driver();
    this.#open = await connect({
      servers: this.#server,
      ...(this.#tls && { tls: this.#tls }),
      name: 'gong',
      reconnect: false,
      ignoreClusterUpdates: true,
      noAsyncTraces: true,
      timeout: DIAL_TIMEOUT_MS,
    });
    if (this.#isDisposed) await this.#open.close();
    return this.#open;
  }
}
