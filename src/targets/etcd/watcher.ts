import type { JsonObject } from '../responses.ts';
import { type EtcdCredentials, anonymousCredentials } from './access.ts';
import { asObject, fromBase64, asNumber, asObjects } from './gateway.ts';
import { connectAlone } from './grpc.ts';
import { streamWatch } from './watch-stream.ts';

export interface PutEvent {
  readonly revision: number;
  readonly value: string;
}

/**
 * Watches a key range from the first revision and records events exactly as received, so that the
 * checker can find missing, duplicate or reordered ones. After a disconnect, the next wait resumes
 * after the last event.
 *
 * etcd sends no events for compacted revisions, so their keys are read from the store instead. This
 * requires keys that are written once and never deleted, such as list elements.
 */
export class WatchEventRecorder implements AsyncDisposable {
  readonly #url: string;
  readonly #access: EtcdCredentials;
  /** The key range, in the request's format. */
  readonly #range: object;
  readonly #events: PutEvent[] = [];
  #lastRevision = 0;
  /** The first revision that is not compacted, once etcd has reported it. */
  #firstRevision = 0;
  #connection: AsyncDisposable | undefined;
  /** Called after each message, and with a reason when the connection ends. */
  #listener: ((ended?: string) => void) | undefined;

  constructor(url: string, range: object, access: EtcdCredentials = anonymousCredentials()) {
    this.#url = url;
    this.#access = access;
    this.#range = range;
  }

  /**
   * Waits for an event at or after `revision`. Returns all events so far, or an error message.
   *
   * @param deadlineNs - the timeout, relative to now
   */
  async waitForRevision(
    revision: number,
    deadlineNs: number,
  ): Promise<readonly PutEvent[] | string> {
    const endMs = performance.now() + deadlineNs / 1e6;
    const leftNs = (): number => Math.max(0, (endMs - performance.now()) * 1e6);
    for (;;) {
      if (this.#hasCompactedGap) {
        const error = await this.#readCompactedKeys(leftNs());
        if (error !== undefined) return error;
      }
      if (this.#lastRevision >= revision) return this.#events;
      const events = await this.#waitWithoutReconnect(revision, leftNs());
      if (typeof events !== 'string' || !this.#hasCompactedGap) return events;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const connection = this.#connection;
    this.#connection = undefined;
    await connection?.[Symbol.asyncDispose]();
  }

  /** True when events that have not been received yet were compacted. */
  get #hasCompactedGap(): boolean {
    return this.#firstRevision > this.#lastRevision + 1;
  }

  /** Reads the keys of compacted revisions. Returns an error message on failure. */
  async #readCompactedKeys(deadlineNs: number): Promise<string | undefined> {
    const to = this.#firstRevision - 1;
    const revisions = { min_mod_revision: this.#lastRevision + 1, max_mod_revision: to };
    const body = { ...this.#range, ...revisions, sort_order: 'ASCEND', sort_target: 'MOD' };
    await using gateway = connectAlone(this.#url, this.#access);
    const found = await gateway.send('/v3/kv/range', body, deadlineNs);
    if (found.type !== 'answer') {
      return `events before revision ${to + 1} were compacted, and reading their keys failed: ${found.error}`;
    }
    for (const pair of asObjects(found.response['kvs'])) this.#recordPutEvent(pair);
    this.#lastRevision = to;
    return undefined;
  }

  /** Like `waitForRevision`, but does not reconnect. */
  async #waitWithoutReconnect(
    revision: number,
    deadlineNs: number,
  ): Promise<readonly PutEvent[] | string> {
    const { promise, resolve } = Promise.withResolvers<readonly PutEvent[] | string>();
    const timer = setTimeout(
      () => resolve(`timed out waiting for an event of revision ${revision}`),
      deadlineNs / 1e6,
    );
    this.#listener = (ended) => {
      if (this.#lastRevision >= revision) resolve(this.#events);
      else if (ended !== undefined) resolve(ended);
    };
    if (this.#connection === undefined) this.#openWatchStream();
    try {
      return await promise;
    } finally {
      this.#listener = undefined;
      clearTimeout(timer);
    }
  }

  #openWatchStream(): void {
    const request = { ...this.#range, start_revision: String(this.#lastRevision + 1) };
    const end = (reason: string): void => {
      if (this.#connection !== connection) return;
      this.#connection = undefined;
      void connection[Symbol.asyncDispose]();
      this.#listener?.(reason);
    };
    const connection = streamWatch(this.#url, this.#access, {
      request,
      onResult: (result) => this.#recordWatchMessage(result),
      onEnd: end,
    });
    this.#connection = connection;
  }

  #recordWatchMessage(result: JsonObject): void {
    if (result['canceled'] === true) this.#firstRevision = asNumber(result['compact_revision']);
    for (const event of asObjects(result['events'])) {
      // Proto3 omits the type of a put event, because its value is 0.
      if (event['type'] !== undefined && event['type'] !== 'PUT') continue;
      this.#recordPutEvent(asObject(event['kv']) ?? {});
    }
    this.#listener?.();
  }

  #recordPutEvent(pair: JsonObject): void {
    const revision = asNumber(pair['mod_revision']);
    this.#events.push({ revision, value: fromBase64(pair['value']) });
    this.#lastRevision = Math.max(this.#lastRevision, revision);
  }
}
