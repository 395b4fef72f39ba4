import { Connection } from '../http/connection.ts';
import { type Access, headersOf, openAccess } from './access.ts';
import { type Fields, fieldsOf, fromBase64, Gateway, numberOf, recordsOf } from './gateway.ts';
import { streamWatch } from './watch-stream.ts';

/** Somebody put a key. */
export interface PutEvent {
  readonly revision: number;
  readonly value: string;
}

/**
 * Watches a range of keys from its beginning, over a connection of its own, and keeps every event as it
 * came: what is missing, doubled or out of order is for the checker to find. When its connection ends it
 * goes on behind the last event, as soon as somebody waits again.
 *
 * etcd tells no events of revisions that were compacted. What they put is read from the store instead, and the
 * watch begins at the first revision that is still there. That needs keys that are put once and stay: as
 * the elements of lists do.
 */
export class Watcher implements AsyncDisposable {
  readonly #url: string;
  readonly #access: Access;
  /** As the request names it. */
  readonly #range: object;
  readonly #events: PutEvent[] = [];
  #lastRevision = 0;
  /** The first that etcd still tells events of, if it has said so. */
  #firstRevision = 0;
  #connection: Connection | undefined;
  /** Told of every event, and of the end of the connection with its reason. */
  #listener: ((ended?: string) => void) | undefined;

  constructor(url: string, range: object, access: Access = openAccess()) {
    this.#url = url;
    this.#access = access;
    this.#range = range;
  }

  /**
   * Resolves when an event of that revision or a later one has come: with all events so far, or why there
   * are no more.
   *
   * @param deadlineNs - from now
   */
  async until(revision: number, deadlineNs: number): Promise<readonly PutEvent[] | string> {
    const endMs = performance.now() + deadlineNs / 1e6;
    const leftNs = (): number => Math.max(0, (endMs - performance.now()) * 1e6);
    for (;;) {
      if (this.#isCompacted) {
        const trouble = await this.#readCompacted(leftNs());
        if (trouble !== undefined) return trouble;
      }
      if (this.#lastRevision >= revision) return this.#events;
      const events = await this.#next(revision, leftNs());
      if (typeof events !== 'string' || !this.#isCompacted) return events;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const connection = this.#connection;
    this.#connection = undefined;
    await connection?.[Symbol.asyncDispose]();
  }

  /** True when events that were not told yet never will be. */
  get #isCompacted(): boolean {
    return this.#firstRevision > this.#lastRevision + 1;
  }

  /** @returns why it failed, if it did */
  async #readCompacted(deadlineNs: number): Promise<string | undefined> {
    const to = this.#firstRevision - 1;
    const revisions = { min_mod_revision: this.#lastRevision + 1, max_mod_revision: to };
    const body = { ...this.#range, ...revisions, sort_order: 'ASCEND', sort_target: 'MOD' };
    await using gateway = new Gateway(this.#url, this.#access);
    const found = await gateway.ask('/v3/kv/range', body, deadlineNs);
    if (found.type !== 'answer') {
      return `events before revision ${to + 1} were compacted, and what they put was not read: ${found.error}`;
    }
    for (const pair of recordsOf(found.answer['kvs'])) this.#keep(pair);
    this.#lastRevision = to;
    return undefined;
  }

  /** As `until`, of what is told over one connection. */
  async #next(revision: number, deadlineNs: number): Promise<readonly PutEvent[] | string> {
    const { promise, resolve } = Promise.withResolvers<readonly PutEvent[] | string>();
    const timer = setTimeout(
      () => resolve(`no event of revision ${revision} in time`),
      deadlineNs / 1e6,
    );
    this.#listener = (ended) => {
      if (this.#lastRevision >= revision) resolve(this.#events);
      else if (ended !== undefined) resolve(ended);
    };
    if (this.#connection === undefined) this.#open();
    try {
      return await promise;
    } finally {
      this.#listener = undefined;
      clearTimeout(timer);
    }
  }

  #open(): void {
    const connection = new Connection(this.#url, this.#access.tls);
    this.#connection = connection;
    const request = { ...this.#range, start_revision: String(this.#lastRevision + 1) };
    const end = (reason: string): void => {
      if (this.#connection !== connection) return;
      this.#connection = undefined;
      void connection[Symbol.asyncDispose]();
      this.#listener?.(reason);
    };
    streamWatch(connection, {
      request,
      headers: headersOf(this.#access, this.#url),
      onResult: (result) => this.#take(result),
      onEnd: end,
    });
  }

  #take(result: Fields): void {
    if (result['canceled'] === true) this.#firstRevision = numberOf(result['compact_revision']);
    for (const event of recordsOf(result['events'])) {
      // Of a put, which is the type 0, there is none.
      if (event['type'] !== undefined && event['type'] !== 'PUT') continue;
      this.#keep(fieldsOf(event['kv']) ?? {});
    }
    this.#listener?.();
  }

  #keep(pair: Fields): void {
    const revision = numberOf(pair['mod_revision']);
    this.#events.push({ revision, value: fromBase64(pair['value']) });
    this.#lastRevision = Math.max(this.#lastRevision, revision);
  }
}
