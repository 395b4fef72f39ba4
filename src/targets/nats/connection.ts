import type { Msg, NatsConnection, ServerInfo } from '@nats-io/transport-node';
import { messageOf, StepError } from '../stepwise/client.ts';

export interface Request {
  readonly subject: string;
  readonly body?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** False when it changes nothing that a history can see. Without an answer it is then `fail`. */
  readonly isChange: boolean;
}

/** Sends one request within the deadline of its operation: see `Connection.ask`. */
export type Ask = (request: Request) => Promise<Msg>;

/**
 * The driver leaves its socket open when it gives up on a server that has not greeted it. So it gets a long
 * time, and operations stop waiting at their own deadline.
 */
const DIAL_TIMEOUT_MS = 600_000;

let loading: Promise<typeof import('@nats-io/transport-node')> | undefined;
const driver = () => (loading ??= import('@nats-io/transport-node'));

/**
 * A connection to one server, opened when it is needed. The driver never reconnects, so it sends nothing
 * twice and never moves to another server. Deadlines are on the clock of `performance.now()`.
 */
export class Connection implements AsyncDisposable {
  readonly #server: string;
  #open: NatsConnection | undefined;
  #dialling: Promise<NatsConnection> | undefined;
  #isDisposed = false;

  /** @param url - `nats://127.0.0.1:4222`, or with any other scheme */
  constructor(url: string) {
    this.#server = new URL(url).host;
  }

  /** What the server said of itself; undefined while no connection is open. */
  get server(): ServerInfo | undefined {
    return this.#open?.info;
  }

  /** @throws StepError when there is no answer */
  async ask({ subject, body, headers = {}, isChange }: Request, endMs: number): Promise<Msg> {
    const nats = await driver();
    const open = this.#open?.isClosed() === false ? this.#open : await this.#connect(endMs);
    const timeout = Math.ceil(endMs - performance.now());
    if (timeout <= 0) throw new StepError('fail', 'not sent in time');
    const sent = nats.headers();
    for (const [name, value] of Object.entries(headers)) sent.set(name, value);
    try {
      const options = sent.keys().length === 0 ? { timeout } : { timeout, headers: sent };
      return await open.request(subject, body, options);
    } catch (error) {
      // The server says "no responders" when it has delivered the message to nobody, and it keeps no copy.
      if (error instanceof nats.RequestError && error.isNoResponders()) {
        throw new StepError('fail', 'no responders');
      }
      // After a time-out or a lost connection the message may be on its way.
      throw new StepError(isChange ? 'info' : 'fail', messageOf(error));
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isDisposed = true;
    await this.#open?.close();
  }

  /** No request is sent before the handshake is over, so every failure here is certain. */
  async #connect(endMs: number): Promise<NatsConnection> {
    if (this.#isDisposed) throw new StepError('fail', 'the client is closed');
    this.#dialling ??= this.#dial().finally(() => (this.#dialling = undefined));
    const late = Promise.withResolvers<never>();
    const leftMs = Math.max(0, endMs - performance.now());
    using _timer = setTimeout(() => late.reject(new Error('no answer in time')), leftMs);
    try {
      return await Promise.race([this.#dialling, late.promise]);
    } catch (error) {
      throw new StepError('fail', `not connected: ${messageOf(error)}`);
    }
  }

  async #dial(): Promise<NatsConnection> {
    const { connect } = await driver();
    this.#open = await connect({
      servers: this.#server,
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
