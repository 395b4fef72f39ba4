import { SECOND } from '../../lib/duration.ts';

/** The harness probes several times per second, so a longer pause means that it has stopped. */
const IDLE_MS = 1000;
/** A login with TLS takes up to eight round trips, which the time limit of a probe does not allow for. */
const LOGIN_TIMEOUT_NS = 3 * SECOND;

/** Lends connections to probes. A connection whose login is costly serves the next probe too. */
export class ProbeConnections<Connection extends Disposable | AsyncDisposable> {
  readonly #open: (url: string) => Connection;
  readonly #isCostly: (url: string) => boolean;
  readonly #idle = new Map<string, { connection: Connection; timer: NodeJS.Timeout }>();

  constructor(open: (url: string) => Connection, isCostly: (url: string) => boolean) {
    this.#open = open;
    this.#isCostly = isCostly;
  }

  /** @param probe - its connection closes if it rejects or returns undefined */
  async lend<T>(
    url: string,
    timeoutNs: number,
    probe: (connection: Connection, timeoutNs: number) => Promise<T>,
  ): Promise<T> {
    const idle = this.#idle.get(url);
    this.#idle.delete(url);
    clearTimeout(idle?.timer);
    await using owned = new AsyncDisposableStack();
    const connection = owned.use(idle?.connection ?? this.#open(url));
    if (!this.#isCostly(url)) return await probe(connection, timeoutNs);
    const result = await probe(
      connection,
      idle ? timeoutNs : Math.max(timeoutNs, LOGIN_TIMEOUT_NS),
    );
    if (result === undefined || this.#idle.has(url)) return result;
    const kept = owned.move();
    const close = (): void => {
      this.#idle.delete(url);
      void kept.disposeAsync();
    };
    this.#idle.set(url, { connection, timer: setTimeout(close, IDLE_MS) });
    return result;
  }
}
