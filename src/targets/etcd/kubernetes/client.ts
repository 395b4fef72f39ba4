import type {
  Client,
  Completion,
  Invocation,
  ServedByMetadata,
} from '../../../contracts/client.ts';
import type { JsonObject } from '../../responses.ts';
import { toStoreError } from '../../store-error.ts';
import type { EtcdCredentials } from '../access.ts';
import { asObject, type EtcdApiClient, asNumber, asObjects } from '../gateway.ts';
import { headerOf } from '../members.ts';
import { prefixRange } from '../requests.ts';
import { streamWatch } from '../watch-stream.ts';
import { toKubernetesRequest, type StoredObject, parseStoredObject } from './requests.ts';

/** The maximum number of namespaces that a client watches at once. Each needs a connection. */
const INFORMERS_MAX = 8;

export interface KubernetesClientOptions {
  readonly url: string;
  readonly access: EtcdCredentials;
  /** The client takes ownership of the gateway and closes it. */
  readonly gateway: EtcdApiClient;
  readonly isSerializable: boolean;
  readonly requestsProgress?: boolean | undefined;
  readonly served: (response: JsonObject) => ServedByMetadata;
}

/** Performs the operations of the `kubernetes` model on one etcd node. */
export class KubernetesClient implements Client {
  readonly #options: KubernetesClientOptions;
  /** Informers by namespace, with the most recently used last. */
  readonly #informers = new Map<string, Informer>();

  constructor(options: KubernetesClientOptions) {
    this.#options = options;
  }

  async invoke(invocation: Invocation, deadlineNs: number): Promise<Completion> {
    const { gateway, isSerializable, served } = this.#options;
    if (invocation.f === 'watch') {
      const { after, until } = asObject(invocation.value) ?? {};
      const informer = this.#getOrOpenInformer(invocation.key ?? '', asNumber(after));
      return informer.takeEventsUntil(asNumber(until), deadlineNs);
    }
    const { path, body, parseResponse } = toKubernetesRequest(invocation, isSerializable);
    const result = await gateway.send(path, body, deadlineNs);
    if (result.type === 'answer')
      return { type: 'ok', ...parseResponse(result.response), ...served(result.response) };
    // A list has no side effects. Reporting `fail` keeps the client and its watches open.
    const isCertain = result.type === 'refused' || invocation.f === 'list';
    return { type: isCertain ? 'fail' : 'info', ...toStoreError(result.error) };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const all = [this.#options.gateway, ...this.#informers.values()];
    await Promise.all(all.map((one) => one[Symbol.asyncDispose]()));
  }

  #getOrOpenInformer(namespace: string, after: number): Informer {
    if (this.#informers.get(namespace)?.canResumeAfter(after) === false)
      this.#closeInformer(namespace);
    const informer =
      this.#informers.get(namespace) ?? new Informer(this.#options, { namespace, after });
    this.#informers.delete(namespace);
    this.#informers.set(namespace, informer);
    for (const oldest of [...this.#informers.keys()].slice(0, -INFORMERS_MAX))
      this.#closeInformer(oldest);
    return informer;
  }

  #closeInformer(namespace: string): void {
    void this.#informers.get(namespace)?.[Symbol.asyncDispose]();
    this.#informers.delete(namespace);
  }
}

/** This must contain "compacted", like etcd's own error, to make the workload list again. */
const COMPACTED_ERROR_MESSAGE = 'the revisions that the watch needs were compacted';

type WatchEvent = StoredObject & { readonly previous: number };

/** A namespace watch that stays open between operations. Events are passed on unvalidated. */
class Informer implements AsyncDisposable {
  readonly #namespace: string;
  readonly #connection: AsyncDisposable;
  readonly #messages: (WatchEvent | { readonly bookmark: number })[] = [];
  /** The revision of the last event that has been returned. */
  #position: number;
  #ended: string | undefined;
  #oldestRevision = 0;
  #isAnnounced = false;
  #onChange: (() => void) | undefined;

  constructor(
    { url, access, requestsProgress }: KubernetesClientOptions,
    { namespace, after }: { readonly namespace: string; readonly after: number },
  ) {
    this.#namespace = namespace;
    this.#position = after;
    this.#connection = streamWatch(url, access, {
      request: {
        ...prefixRange(namespace),
        start_revision: String(after + 1),
        prev_kv: true,
        progress_notify: true,
      },
      requestsProgress,
      onResult: (result) => this.#recordWatchMessage(result),
      onEnd: (reason) => this.#endWatch(reason),
    });
  }

  get #events(): readonly WatchEvent[] {
    return this.#messages.filter((message) => 'mod' in message);
  }

  /** Returns whether this watch can deliver the events after the given revision. */
  canResumeAfter(after: number): boolean {
    return after === this.#position && (this.#ended === undefined || this.#events.length > 0);
  }

  /** Waits for an event at or after revision `until`, or a timeout. Returns the events so far. */
  async takeEventsUntil(until: number, deadlineNs: number): Promise<Completion> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const timer = setTimeout(resolve, deadlineNs / 1e6);
    this.#onChange = () => {
      if (this.#ended !== undefined || this.#events.some(({ mod }) => mod >= until)) resolve();
    };
    this.#onChange();
    await promise;
    clearTimeout(timer);
    const last = this.#events.at(-1);
    // A watch has no side effects, and without events it proves nothing, so it counts as failed.
    if (last === undefined) {
      const error = toStoreError(this.#ended ?? 'timed out waiting for an event');
      return {
        type: 'fail',
        ...error,
        ...(this.#oldestRevision > 0 && { oldestRevision: this.#oldestRevision }),
      };
    }
    this.#position = last.mod;
    return { type: 'ok', value: this.#messages.splice(0) };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#connection[Symbol.asyncDispose]();
  }

  #recordWatchMessage(result: JsonObject): void {
    if (this.#ended !== undefined) return;
    const events = asObjects(result['events']);
    // etcd omits a previous version that was compacted. Otherwise only a creation lacks one.
    const lacksPrevious = ({ kv, prev_kv }: JsonObject): boolean =>
      asObject(prev_kv) === undefined && asNumber(asObject(kv)?.['version']) !== 1;
    this.#oldestRevision = asNumber(result['compact_revision']);
    if (this.#oldestRevision > 0 || events.some(lacksPrevious))
      return this.#endWatch(COMPACTED_ERROR_MESSAGE);
    // A requested progress notification addresses the watches that etcd has announced. It can overtake
    // the announcement of this watch, and the events that etcd holds back until then.
    if (result['created'] === true) this.#isAnnounced = true;
    else if (this.#isAnnounced && events.length === 0 && result['canceled'] !== true)
      this.#messages.push({ bookmark: asNumber(headerOf(result)['revision']) });
    for (const { type, kv, prev_kv } of events) {
      this.#messages.push({
        ...parseStoredObject(this.#namespace, asObject(kv) ?? {}),
        ...(type === 'DELETE' ? { value: null } : {}),
        previous: asNumber(asObject(prev_kv)?.['mod_revision']),
      });
    }
    this.#onChange?.();
  }

  #endWatch(reason: string): void {
    this.#ended ??= reason;
    void this[Symbol.asyncDispose]();
    this.#onChange?.();
  }
}
