import type { Completion, Served } from '../../contracts/client.ts';
import type { EtcdCredentials } from './access.ts';
import { type JsonFields, type Gateway, asNumber, asRecords } from './gateway.ts';
import { prefixRange } from './requests.ts';
import { Watcher } from './watcher.ts';

/** The maximum number of lists that a client watches at once. Each needs a connection. */
const WATCHERS_MAX = 8;

/** The watchers of one client, with least-recently-used eviction. */
export class WatcherPool implements AsyncDisposable {
  readonly #url: string;
  readonly #access: EtcdCredentials;
  readonly #gateway: Gateway;
  /** Watchers by list, with the most recently used last. */
  readonly #watchers = new Map<string, Watcher>();

  constructor(url: string, gateway: Gateway, access: EtcdCredentials) {
    this.#url = url;
    this.#access = access;
    this.#gateway = gateway;
  }

  /**
   * Returns the elements that a list's watcher has received. A watcher cannot know when it is up to
   * date, so this looks up the list's newest revision and waits for that event. A watch has no side
   * effects, so any error is a `fail`, which keeps the client and its watchers alive.
   *
   * @param served - extracts the responding node from a response
   */
  async watch(
    key: string,
    options: {
      readonly isSerializable: boolean;
      readonly deadlineNs: number;
      readonly served: (response: JsonFields) => Served;
    },
  ): Promise<Completion> {
    const { isSerializable, deadlineNs, served } = options;
    const endMs = performance.now() + deadlineNs / 1e6;
    const newest = { sort_order: 'DESCEND', sort_target: 'MOD', limit: '1', keys_only: true };
    const body = {
      ...prefixRange(key),
      ...newest,
      ...(isSerializable ? { serializable: true } : {}),
    };
    const found = await this.#gateway.send('/v3/kv/range', body, deadlineNs);
    if (found.type !== 'answer') return { type: 'fail', error: found.error };
    const revision = asNumber(asRecords(found.response['kvs'])[0]?.['mod_revision']);
    const leftNs = Math.max(0, (endMs - performance.now()) * 1e6);
    const events = await this.#watcherOf(key).until(revision, leftNs);
    if (typeof events === 'string') return { type: 'fail', error: events };
    // Each stored value is an element's JSON followed by a comma.
    const text = events.map(({ value }) => value).join('');
    return { type: 'ok', value: JSON.parse(`[${text.slice(0, -1)}]`), ...served(found.response) };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#watchers.values()].map((one) => one[Symbol.asyncDispose]()));
    this.#watchers.clear();
  }

  #watcherOf(key: string): Watcher {
    const watcher =
      this.#watchers.get(key) ?? new Watcher(this.#url, prefixRange(key), this.#access);
    this.#watchers.delete(key);
    this.#watchers.set(key, watcher);
    for (const [oldest, item] of this.#watchers) {
      if (this.#watchers.size <= WATCHERS_MAX) break;
      this.#watchers.delete(oldest);
      void item[Symbol.asyncDispose]();
    }
    return watcher;
  }
}
