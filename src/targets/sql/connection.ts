import { Socket } from 'node:net';
import { MILLISECOND } from '../../lib/duration.ts';
import { errorMessage } from '../../lib/text.ts';
import type { LoginThrottle } from './login-throttle.ts';
import type {
  LoginFunction,
  LoginCredentials,
  QueryFunction,
  SqlDriverAndDialect,
} from './wire.ts';

export interface ConnectionOptions {
  readonly url: string;
  readonly portDefault: number;
  readonly wire: SqlDriverAndDialect;
  readonly login: LoginCredentials;
  /** Sets up each new session. */
  readonly prepare?: (query: QueryFunction) => Promise<void>;
  /** Shared by the clients of one server. */
  readonly throttle?: LoginThrottle;
}

type Session = Awaited<ReturnType<LoginFunction>>;

/** A lazily opened connection to one server. It never retries a statement. */
export class Connection implements Disposable {
  readonly #options: ConnectionOptions;
  #socket: Socket | undefined;
  #session: Session | undefined;

  constructor(options: ConnectionOptions) {
    this.#options = options;
  }

  /**
   * Runs `work` in a session. On timeout or an unclassified error the socket is destroyed, so that
   * `work` can send nothing more and the server rolls back any open transaction.
   */
  async runInSession<T>(
    deadlineNs: number,
    work: (query: QueryFunction) => Promise<T>,
  ): Promise<T> {
    const logIn = await this.#options.wire.loadDriver();
    const late = Promise.withResolvers<never>();
    const timer = setTimeout(() => late.reject(new Error('timeout')), deadlineNs / MILLISECOND);
    try {
      if (this.#session === undefined || this.#socket?.writable !== true) {
        this.destroySocket();
        const open = (): Promise<Session> => this.#openSession(logIn);
        this.#session = await (this.#options.throttle?.logIn(open, late.promise) ??
          Promise.race([open(), late.promise]));
      }
      return await Promise.race([work(this.#session.query), late.promise]);
    } catch (error) {
      const kind = this.#options.wire.classifyError(error)?.kind ?? 'other';
      if (kind === 'other' || this.#session === undefined) this.destroySocket();
      throw error;
    } finally {
      clearTimeout(timer);
    }
  }

  /** Closes the socket without logging out. */
  destroySocket(): void {
    this.#socket?.destroy();
    this.#socket = undefined;
    this.#session = undefined;
  }

  /** Logs out without waiting, so that the server does not log a lost connection. */
  [Symbol.dispose](): void {
    if (this.#socket?.writable === true) this.#session?.logOut();
    this.destroySocket();
  }

  async #openSession(logIn: LoginFunction): Promise<Session> {
    const { url, portDefault, login, prepare } = this.#options;
    const { hostname, port } = new URL(url);
    let socket = this.#replaceSocket();
    const reopen = (): Socket => {
      // SAFETY: an attempt that has timed out must not take the socket of a later one.
      if (this.#socket !== socket) throw new Error('timeout');
      return (socket = this.#replaceSocket());
    };
    const address = {
      host: hostname.replaceAll(/^\[|\]$/g, ''),
      port: port === '' ? portDefault : Number(port),
    };
    const session = await logIn(socket, { ...login, ...address }, reopen);
    await prepare?.(session.query);
    return session;
  }

  #replaceSocket(): Socket {
    this.#socket?.destroy();
    // The driver reports socket errors through the affected statement.
    return (this.#socket = new Socket().setNoDelay(true).on('error', () => {}));
  }
}

/** Formats an error for the history, starting with the server's error code. */
export function describeError(wire: SqlDriverAndDialect, error: unknown): string {
  const cause: unknown = error instanceof AggregateError ? error.errors[0] : error;
  const message = errorMessage(cause);
  const code = wire.classifyError(error)?.code;
  return code === undefined ? message : `${code} ${message}`;
}
