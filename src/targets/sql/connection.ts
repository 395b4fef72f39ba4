import { Socket } from 'node:net';
import { MILLISECOND } from '../../lib/duration.ts';
import type { LogIn, Login, Query, Wire } from './wire.ts';

export interface ConnectionOptions {
  readonly url: string;
  readonly portDefault: number;
  readonly wire: Wire;
  readonly login: Login;
  /** Sets up each new session. */
  readonly prepare?: (query: Query) => Promise<void>;
}

type Session = Awaited<ReturnType<LogIn>>;

/** One connection to one server. It connects when it is needed, and never repeats a statement. */
export class Connection implements Disposable {
  readonly #options: ConnectionOptions;
  #socket: Socket | undefined;
  #session: Session | undefined;

  constructor(options: ConnectionOptions) {
    this.#options = options;
  }

  /**
   * Runs `work` in a session. At the deadline, or after an error that the server did not send, the socket is
   * destroyed: `work` can send nothing more, and the server rolls back what is open.
   */
  async within<T>(deadlineNs: number, work: (query: Query) => Promise<T>): Promise<T> {
    const logIn = await this.#options.wire.loadDriver();
    const late = Promise.withResolvers<never>();
    const timer = setTimeout(() => late.reject(new Error('timeout')), deadlineNs / MILLISECOND);
    try {
      if (this.#session === undefined || this.#socket?.writable !== true) {
        this.drop();
        this.#session = await Promise.race([this.#open(logIn), late.promise]);
      }
      return await Promise.race([work(this.#session.query), late.promise]);
    } catch (error) {
      const kind = this.#options.wire.errorOf(error)?.kind ?? 'other';
      if (kind === 'other' || this.#session === undefined) this.drop();
      throw error;
    } finally {
      clearTimeout(timer);
    }
  }

  /** Closes the socket without a word. */
  drop(): void {
    this.#socket?.destroy();
    this.#socket = undefined;
    this.#session = undefined;
  }

  /** Logs out, so that the server logs no lost connection. It does not wait for the server. */
  [Symbol.dispose](): void {
    if (this.#socket?.writable === true) this.#session?.logOut();
    this.drop();
  }

  async #open(logIn: LogIn): Promise<Session> {
    const { url, portDefault, login, prepare } = this.#options;
    const { hostname, port } = new URL(url);
    // The driver reports errors to the statement that they hit.
    this.#socket = new Socket().setNoDelay(true).on('error', () => {});
    const session = await logIn(this.#socket, {
      ...login,
      host: hostname.replaceAll(/^\[|\]$/g, ''),
      port: port === '' ? portDefault : Number(port),
    });
    await prepare?.(session.query);
    return session;
  }
}

/** An error as the history shows it, with the server's code first. */
export function describeError(wire: Wire, error: unknown): string {
  const cause: unknown = error instanceof AggregateError ? error.errors[0] : error;
  const message = cause instanceof Error ? cause.message : String(cause);
  const code = wire.errorOf(error)?.code;
  return code === undefined ? message : `${code} ${message}`;
}
