import { once } from 'node:events';
import type { Clock } from '../../../contracts/clock.ts';
import { openLoop, type Pace } from '../../../harness/interpreter/pace.ts';
import { SECOND } from '../../../lib/duration.ts';

/** An open loop with an end. Operations that were due before the end still start after it. */
export class Schedule {
  readonly pace: Pace;
  readonly #clock: Clock;
  readonly #ratePerSecond: number;
  readonly #beganNs: number;
  /** Wakes the clients that wait for the due time of their next operation. */
  readonly #wake = new AbortController();
  readonly #drained = new AbortController();
  #endNs = Infinity;

  constructor(options: {
    readonly clock: Clock;
    readonly ratePerSecond: number;
    readonly connections: number;
  }) {
    const { clock, ratePerSecond, connections } = options;
    this.#clock = clock;
    this.#ratePerSecond = ratePerSecond;
    this.#beganNs = clock.now();
    const endless = openLoop(clock, ratePerSecond);
    let isWatching = false;
    let idleClients = 0;
    this.pace = {
      ...endless,
      turn: async (stop) => {
        if (!isWatching) stop.addEventListener('abort', () => this.#wake.abort());
        isWatching = true;
        const dueNs = await endless.turn(this.#wake.signal);
        if ((dueNs ?? 0) < this.#endNs || stop.aborted) return dueNs;
        if (++idleClients === connections) this.#drained.abort();
        await once(stop, 'abort');
        return dueNs;
      },
    };
  }

  /** Aborts when every operation that was due before the end has completed. */
  get drained(): AbortSignal {
    return this.#drained.signal;
  }

  /** No operation becomes due from now on. */
  end(): void {
    this.#endNs = this.#clock.now();
    this.#wake.abort();
  }

  /**
   * The operations that were due before the end and were not sent; undefined if there are none.
   *
   * @param sent - how many were sent; operations are sent in the order of their due times
   */
  backlog(sent: number): { readonly count: number; readonly firstDueNs: number } | undefined {
    const count = (this.pace.dueBy(this.#endNs) ?? 0) - sent;
    if (count <= 0 || this.drained.aborted) return undefined;
    return { count, firstDueNs: this.#beganNs + (sent * SECOND) / this.#ratePerSecond };
  }
}
