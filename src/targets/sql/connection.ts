import { Socket } from 'node:net';
import type { StatementSender } from '../../contracts/sql-session.ts';
import { MILLISECOND, SECOND } from '../../lib/duration.ts';
import { errorMessage } from '../../lib/text.ts';
import type { LoginThrottle } from './login-throttle.ts';
import type {
  LoggedInSession,
  LoginFunction,
  QueryFunction,
  SessionSetup,
  SqlDriverAndDialect,
} from './wire.ts';

export interface ConnectionOptions extends SessionSetup {
  readonly url: string;
  readonly portDefault: number;
  readonly wire: SqlDriverAndDialect;
  /** Shared by the clients of one server. */
  readonly throttle?: LoginThrottle;
}

const CANCEL_TIMEOUT_NS = 2 * SECOND;

type SessionWork<T> = (query: QueryFunction, sender: StatementSender) => Promise<T>;

/** A lazily opened connection to one server. It never retries a statement. */
export class Connection implements Disposable {
  readonly #options: ConnectionOptions;
  #socket: Socket | undefined;
  #session: LoggedInSession | undefined;
  /** Unlike the session, it outlasts the socket. */
  #cancel: LoggedInSession['cancel'] | undefined;

  constructor(options: ConnectionOptions) {
    this.#options = options;
  }

  /**
   * Runs `work` in a session. On timeout or an unclassified error the socket is destroyed, so that
   * `work` can send nothing more and the server rolls back any open transaction.
   */
  runInSession<T>(deadlineNs: number, work: SessionWork<T>): Promise<T> {
    const session = this.#session;
    if (session === undefined || this.#socket?.writable !== true)
      return this.#logInAndRun(deadlineNs, work);
    return this.#run(session, deadlineNs / MILLISECOND, work);
  }

  /** Closes the socket, and tries to stop the last session's statement on the server. Never rejects. */
  async abandonStatement(): Promise<void> {
    const cancel = this.#cancel;
    this.#cancel = undefined;
    this.destroySocket();
    using other = new Connection(this.#options);
    await cancel?.((work) => other.runInSession(CANCEL_TIMEOUT_NS, work), CANCEL_TIMEOUT_NS).catch(
      () => {},
    );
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

  /** Every operation of a benchmark takes this path, so it avoids `Promise.race` and async functions. */
  #run<T>({ query, sender }: LoggedInSession, limitMs: number, work: SessionWork<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      let isLate = false;
      const fail = (error: unknown): void => {
        // SAFETY: work that has timed out must not destroy the socket of later work.
        if (isLate) return;
        isLate = true;
        clearTimeout(timer);
        const kind = this.#options.wire.classifyError(error)?.kind ?? 'other';
        if (kind === 'other') this.destroySocket();
        reject(error);
      };
      const timer = setTimeout(() => fail(new Error('timeout')), limitMs);
      try {
        work(query, sender).then((result) => {
          clearTimeout(timer);
          resolve(result);
        }, fail);
      } catch (error) {
        fail(error);
      }
    });
  }

  async #logInAndRun<T>(deadlineNs: number, work: SessionWork<T>): Promise<T> {
    const logIn = await this.#options.wire.loadDriver();
    const endMs = performance.now() + deadlineNs / MILLISECOND;
    const late = Promise.withResolvers<never>();
    const timer = setTimeout(() => late.reject(new Error('timeout')), deadlineNs / MILLISECOND);
    try {
      this.destroySocket();
      this.#cancel = undefined;
      const open = (): Promise<LoggedInSession> => this.#openSession(logIn);
      this.#session = await (this.#options.throttle?.logIn(open, late.promise) ??
        Promise.race([open(), late.promise]));
    } catch (error) {
      this.destroySocket();
      throw error;
    } finally {
      clearTimeout(timer);
    }
    this.#cancel = this.#session.cancel;
    return this.#run(this.#session, Math.max(1, endMs - performance.now()), work);
  }

  async #openSession(logIn: LoginFunction): Promise<LoggedInSession> {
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
