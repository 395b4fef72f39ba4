import type { Json } from '../../../checker/index.ts';
import type { Completion } from '../../contracts/client.ts';
import { splitIntoLines } from '../http/lines.ts';
import { isRecord, type JsonObject, tryParseJson } from '../responses.ts';
import { ApiConnection, type ApiServer } from './api.ts';
import { type CollectionObject, type ConfigMapCollection, revisionOf } from './collection.ts';

/** The input of a `watch` operation of the informer workload. */
export interface WatchInput {
  readonly after: number;
  /** The operation ends when the watch has reached this revision. */
  readonly until: number;
  /** The informer's cache at revision `after`. */
  readonly objects: readonly Pick<CollectionObject, 'name' | 'mod'>[];
}

/**
 * Informers use 5 to 10 minutes. The short timeout gives even a short run resumed watches. The long
 * one gives it bookmarks, which the server sends 2 s before it ends a watch.
 */
const WATCH_TIMEOUTS_SECONDS = [1, 4];
const HTTP_GONE = 410;

type WatchEvent = CollectionObject & { readonly type: string };
type Bookmark = { readonly bookmark: number };

/** A watch that stays open between operations. It passes on its events exactly as received. */
export class WatchStream implements AsyncDisposable {
  readonly #api: ApiConnection;
  readonly #collection: ConfigMapCollection;
  readonly #messages: (WatchEvent | Bookmark)[] = [];
  /** The revision up to which messages have been returned. */
  #position: number;
  #isNew = true;
  /** The highest revision that has been received. */
  #reached = 0;
  /** `status` is that of the response, or of an error event. */
  #end: { readonly error: string; readonly status?: number | undefined } | undefined;
  /** The first line that is not a watch event, such as the body of an error response. */
  #errorBody: string | undefined;
  #onChange: (() => void) | undefined;

  constructor(server: ApiServer, collection: ConfigMapCollection, after: number) {
    this.#api = new ApiConnection(server);
    this.#collection = collection;
    this.#position = after;
    const query = {
      watch: 'true',
      resourceVersion: String(after),
      labelSelector: collection.labelSelector,
      allowWatchBookmarks: 'true',
      timeoutSeconds: String(WATCH_TIMEOUTS_SECONDS[after % WATCH_TIMEOUTS_SECONDS.length]),
    };
    const onData = splitIntoLines((lines) => {
      for (const line of lines) this.#receive(line);
      this.#onChange?.();
    });
    void this.#api.stream({ method: 'GET', path: collection.path, query }, onData).then((ended) => {
      if (ended.type !== 'answer') this.#close(ended.error);
      else if (ended.status === 200) this.#close('the server ended the watch', 200);
      else this.#closeAfterStatus(ended.status, this.#errorBody ?? '');
    });
  }

  /** Returns whether this stream can deliver the messages after a revision. */
  continuesAfter(revision: number): boolean {
    const hasResult = this.#messages.length > 0 || this.#end?.status === HTTP_GONE;
    return revision === this.#position && (this.#end === undefined || hasResult);
  }

  /** Waits for revision `until`, the end of the stream or the deadline. Returns the new messages. */
  async take({ until, objects }: WatchInput, endMs: number): Promise<Completion> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const timer = setTimeout(resolve, endMs - performance.now());
    this.#onChange = () => {
      if (this.#end !== undefined || this.#reached >= until) resolve();
    };
    this.#onChange();
    await promise;
    clearTimeout(timer);
    const events = addPreviousVersions(this.#messages.splice(0), objects);
    const { error, status } = this.#end ?? { error: 'timed out waiting for an event', status: 200 };
    const isExpired = status === HTTP_GONE;
    // A watch has no side effects, and without a message it proves nothing.
    if (events.length === 0 && !isExpired)
      return { type: 'fail', error, isStalled: status === 200 };
    const value = {
      events,
      ...(this.#isNew && { opened: true }),
      ...(isExpired && { expired: true }),
    };
    this.#position = Math.max(this.#position, this.#reached);
    this.#isNew = false;
    return { type: 'ok', value };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#api[Symbol.asyncDispose]();
  }

  /** No line counts after one that is not an event, because that line may be a damaged event. */
  #receive(line: string): void {
    if (this.#end !== undefined) return;
    const event = tryParseJson(line);
    const { type, object } = isRecord(event) ? event : ({} as JsonObject);
    if (type === 'ERROR' && isRecord(object))
      return this.#closeAfterStatus(Number(object['code']), JSON.stringify(object));
    const message = isRecord(object) ? this.#parseMessage(type, object) : undefined;
    if (message === undefined) this.#errorBody ??= line;
    if (message === undefined || this.#errorBody !== undefined) return;
    this.#messages.push(message);
    this.#reached = Math.max(this.#reached, 'mod' in message ? message.mod : message.bookmark);
  }

  #parseMessage(type: unknown, object: JsonObject): WatchEvent | Bookmark | undefined {
    const revision = revisionOf(object);
    if (type === 'BOOKMARK') return revision === undefined ? undefined : { bookmark: revision };
    const decoded = this.#collection.decode(object);
    const isDeleted = type === 'DELETED';
    return decoded && { ...decoded, ...(isDeleted && { value: null }), type: String(type) };
  }

  #closeAfterStatus(status: number, body: string): void {
    this.#close(this.#api.toFailure({ type: 'answer', status, body }).error, status);
  }

  #close(error: string, status?: number): void {
    this.#end ??= { error, status };
    void this[Symbol.asyncDispose]();
    this.#onChange?.();
  }
}

/**
 * An event does not name the version that it replaces. As in an informer, that version comes from
 * the cache, so a missed event makes it contradict the other responses.
 */
function addPreviousVersions(
  messages: readonly (WatchEvent | Bookmark)[],
  objects: WatchInput['objects'],
): readonly Json[] {
  const cache = new Map(objects.map(({ name, mod }) => [name, mod]));
  return messages.map((message) => {
    if ('bookmark' in message) return message;
    const { name, mod, value, type } = message;
    const previous = type === 'ADDED' ? 0 : (cache.get(name) ?? 0);
    cache.set(name, value === null ? 0 : mod);
    return { ...message, previous };
  });
}
