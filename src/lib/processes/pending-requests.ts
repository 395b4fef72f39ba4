import { MILLISECOND } from '../duration.ts';
import { isMessageBody, type RequestOutcome } from '../message.ts';

export interface IgnoredResponseCounts {
  late: number;
  repeated: number;
}

interface PendingRequest {
  readonly client: string;
  readonly resolve: (outcome: RequestOutcome) => void;
  readonly timer: NodeJS.Timeout;
}

/** Issues message ids, and matches responses to requests. Only a first, timely response counts. */
export class PendingRequests {
  readonly #counts: IgnoredResponseCounts;
  readonly #pending = new Map<number, PendingRequest>();
  readonly #timedOut = new Set<number>();
  #lastId = 0;
  #silentSinceMs: number | undefined;

  constructor(counts: IgnoredResponseCounts) {
    this.#counts = counts;
  }

  /** The time since the first timeout that no response has followed; 0 without such a timeout. */
  get silentNs(): number {
    const sinceMs = this.#silentSinceMs;
    return sinceMs === undefined ? 0 : Math.max(1, (performance.now() - sinceMs) * MILLISECOND);
  }

  /** @param send - sends the request with this id, and returns false if that is impossible */
  request(
    client: string,
    timeoutNs: number,
    send: (id: number) => boolean,
  ): Promise<RequestOutcome> {
    const id = ++this.#lastId;
    if (!send(id))
      return Promise.resolve({ type: 'unsent', error: 'the process does not read its input' });
    return new Promise((resolve) => {
      const expire = (): void => {
        this.#pending.delete(id);
        this.#timedOut.add(id);
        this.#silentSinceMs ??= performance.now();
        resolve({ type: 'unknown', error: 'timed out' });
      };
      // Node keeps one list of timers for each duration.
      const timer = setTimeout(expire, Math.ceil(timeoutNs / MILLISECOND));
      this.#pending.set(id, { client, resolve, timer });
    });
  }

  /**
   * Accepts a response, or describes how it violates the protocol.
   *
   * @param dest - the client that the response names, if it names one
   */
  respond(dest: unknown, body: unknown, line: string): string | undefined {
    if (!isMessageBody(body)) return 'printed a message without a body object';
    const id = body['in_reply_to'];
    if (typeof id !== 'number') return 'sent a response without a numeric in_reply_to';
    if (!Number.isInteger(id) || id < 1 || id > this.#lastId)
      return `responded to the id ${id}, which was never issued`;
    this.#silentSinceMs = undefined;
    const request = this.#pending.get(id);
    if (request === undefined) {
      this.#counts[this.#timedOut.delete(id) ? 'late' : 'repeated']++;
      return undefined;
    }
    if ((dest ?? request.client) !== request.client)
      return `sent the response to the request ${id} of ${request.client} to another client`;
    this.#pending.delete(id);
    clearTimeout(request.timer);
    request.resolve({ type: 'response', body, line });
    return undefined;
  }

  /** Ends all pending requests with an unknown outcome. */
  abandon(error: string): void {
    for (const [id, { resolve, timer }] of this.#pending) {
      clearTimeout(timer);
      this.#timedOut.add(id);
      resolve({ type: 'unknown', error });
    }
    this.#pending.clear();
  }
}
