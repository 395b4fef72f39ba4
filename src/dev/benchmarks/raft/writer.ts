import http from 'node:http';
import type { HttpRequest } from '../../../contracts/target.ts';

export interface AcknowledgedWrite {
  readonly sentMs: number;
  readonly acknowledgedMs: number;
}

/**
 * The timeout is shorter than a request's wait at a leaderless node, so a later request finds the
 * new leader first.
 */
const WRITE_TIMEOUT_MS = 1000;

/**
 * Sends writes at a fixed interval to the nodes in rotation, without waiting for responses.
 * Unacknowledged writes are ignored.
 */
export class FixedRateWriter implements Disposable {
  readonly acknowledged: AcknowledgedWrite[] = [];
  readonly #requests: readonly HttpRequest[];
  readonly #agent = new http.Agent({ keepAlive: true });
  readonly #timer: NodeJS.Timeout;
  #urls: readonly string[];
  #count = 0;
  #waiter: { readonly sinceMs: number; readonly done: (at: AcknowledgedWrite) => void } | undefined;

  constructor(options: {
    readonly urls: readonly string[];
    readonly requests: readonly HttpRequest[];
    readonly everyMs: number;
  }) {
    this.#urls = options.urls;
    this.#requests = options.requests;
    this.#timer = setInterval(() => this.#sendNextWrite(), options.everyMs);
  }

  /** Restricts later writes to these nodes. */
  setUrls(urls: readonly string[]): void {
    this.#urls = urls;
  }

  /** Waits for the acknowledgement of a write that was sent at `sinceMs` or later. */
  awaitAcknowledgement(sinceMs: number): Promise<AcknowledgedWrite> {
    const found = this.acknowledged.find(({ sentMs }) => sentMs >= sinceMs);
    if (found !== undefined) return Promise.resolve(found);
    return new Promise((done) => {
      this.#waiter = { sinceMs, done };
    });
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
    this.#agent.destroy();
  }

  #sendNextWrite(): void {
    this.#count += 1;
    const url = this.#urls[this.#count % this.#urls.length];
    const prepared = this.#requests[this.#count % this.#requests.length];
    if (url === undefined || prepared === undefined) return;
    const { method, path, body } = prepared;
    const sentMs = performance.now();
    const request = http.request(url + path, {
      method,
      agent: this.#agent,
      timeout: WRITE_TIMEOUT_MS,
    });
    request.on('response', (response) => {
      response.resume();
      response.on('end', () => {
        if (response.statusCode === 200) this.#onAcknowledged(sentMs);
      });
      response.on('error', () => {});
    });
    request.on('timeout', () => request.destroy());
    request.on('error', () => {});
    request.end(body);
  }

  #onAcknowledged(sentMs: number): void {
    const at = { sentMs, acknowledgedMs: performance.now() };
    this.acknowledged.push(at);
    const waiter = this.#waiter;
    if (waiter === undefined || sentMs < waiter.sinceMs) return;
    this.#waiter = undefined;
    waiter.done(at);
  }
}

/** Returns the longest gap between consecutive timestamps, which may be given in any order. */
export function longestGapMs(acknowledgedMs: readonly number[]): number {
  const sorted = acknowledgedMs.toSorted((a, b) => a - b);
  let longest = 0;
  for (const [i, at] of sorted.entries()) {
    longest = Math.max(longest, at - (sorted[i - 1] ?? at));
  }
  return longest;
}
