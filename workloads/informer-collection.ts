import type { Json } from '../checker/index.ts';
import type { Completion, Invocation } from '../src/contracts/client.ts';
import type { NextOperationRequest } from '../src/contracts/workload.ts';
import type { SeededRandomGenerator } from '../src/lib/prng.ts';
import { ObjectOperationChooser } from './generator/object-races.ts';
import { type ObjectAtRevision, type ObjectCache, updateCache } from './kubernetes.ts';

export type InformerEventCounts = {
  /** Watch operations that delivered all changes known at their invocation. */
  currentWatches: number;
  /** Watch operations that did not, although there was neither an error nor a fault. */
  stalledWatches: number;
  /** Watches that continued an earlier one on a new connection, and delivered an event. */
  resumedWatches: number;
  bookmarks: number;
  /** Watches that ended with 410 Gone. */
  expiredWatches: number;
  /** Lists that were older than a change that a client had seen before the request. */
  staleLists: number;
};

export interface CollectionOptions {
  readonly key: string;
  /** The number of object names. */
  readonly size: number;
  /** The number of operations after which the collection is full. */
  readonly operations: number;
  readonly random: SeededRandomGenerator;
  readonly counts: InformerEventCounts;
}

/** The fractions of all operations. */
const OPERATION_FRACTIONS = { list: 0.1, watch: 0.25, write: 0.65 };
/** The fractions of writes that use a possibly stale cache, and that delete. */
const WRITE_VARIANT_PROBABILITIES = { cached: 0.2, deleting: 0.25 };
const INFORMERS_MAX = 6;
const PAGE_SIZE = 2;
/** A full collection gives up an informer after this many failed watches in a row. */
const FAILURES_MAX = 3;

interface Informer {
  readonly id: number;
  readonly cache: ObjectCache;
  revision: number;
  /** The client that has the informer's connection, or that lost it. */
  client: number;
  /** The number of watch operations in a row that made no progress. */
  failures: number;
  /** True if any client may resume the watch. */
  isAbandoned: boolean;
  hasWatched: boolean;
  isWatching: boolean;
}

interface PendingOperation {
  readonly client: number;
  readonly informer?: Informer;
  /** The newest revision that any client had seen at the invocation. */
  readonly newest: number;
  readonly isUnderFault?: boolean;
}

type ListResult = {
  readonly revision: number;
  readonly objects: readonly ObjectAtRevision[];
  readonly cached?: boolean;
};
type WatchResult = {
  readonly events: readonly (ObjectAtRevision | { readonly bookmark: number })[];
  /** True for the first result of a connection. */
  readonly opened?: boolean;
  /** True if the server responded with 410 Gone. */
  readonly expired?: boolean;
};

/**
 * Generates the operations on one collection. An informer starts with a list and then watches from
 * the revision that it has reached. After an error, the next client resumes the watch, as another
 * API server behind a load balancer would. After 410 Gone, a new list starts a new informer.
 */
export class WatchedCollection {
  readonly #options: CollectionOptions;
  readonly #names: readonly string[];
  readonly #chooser: ObjectOperationChooser<keyof typeof OPERATION_FRACTIONS>;
  readonly #informers = new Set<Informer>();
  readonly #pending = new Map<number, PendingOperation>();
  /** The newest versions that any client has seen. */
  readonly #newest: ObjectCache = new Map();
  /** The revisions of the first and the last change that any client has seen. */
  #first = Infinity;
  #last = 0;
  #drawn = 0;
  #started = 0;
  /** True once a write or a consistent list has lacked a known change, which a watch may await in vain. */
  #mayHaveLostChanges = false;

  constructor(options: CollectionOptions) {
    this.#options = options;
    this.#names = Array.from({ length: options.size }, (_, i) => `item-${i}`);
    this.#chooser = new ObjectOperationChooser(OPERATION_FRACTIONS, this.#names, options.random);
  }

  get isFull(): boolean {
    return this.#drawn >= this.#options.operations;
  }

  draw(request: NextOperationRequest): Invocation {
    const { key, random } = this.#options;
    const { client, process, pair } = request;
    const { kind, contested } = this.#chooser.choose(pair);
    this.#drawn++;
    const wantsWatch = kind === 'watch';
    const watching = wantsWatch ? this.drawWatch(request) : undefined;
    if (watching !== undefined) return watching;
    this.#pending.set(process, { client, newest: this.#last });
    if (contested !== undefined) return { ...this.#drawWrite(this.#newest, contested), key };
    if (kind === 'list' || (wantsWatch && this.#canStartInformer(client)))
      return { f: 'list', key, value: random.float() < 0.5 ? null : { limit: PAGE_SIZE } };
    const own = this.#informers.values().find((one) => one.client === client);
    const isCached = own !== undefined && random.float() < WRITE_VARIANT_PROBABILITIES.cached;
    return { ...this.#drawWrite(isCached ? own.cache : this.#newest), key };
  }

  /** Returns a watch if this client can advance an informer. A watch waits for a known change. */
  drawWatch({
    client,
    process,
    isUnderFault = false,
  }: NextOperationRequest): Invocation | undefined {
    const [informer] = [...this.#informers]
      .filter(({ isWatching, revision }) => !isWatching && revision < this.#last)
      .filter((one) => one.client === client || one.isAbandoned)
      .toSorted((a, b) => a.revision - b.revision);
    if (informer === undefined) return undefined;
    informer.client = client;
    informer.isWatching = true;
    this.#pending.set(process, { client, informer, newest: this.#last, isUnderFault });
    const objects = [...informer.cache.values()].flatMap(({ name, mod, value }) =>
      value === null ? [] : { name, mod },
    );
    const value = { informer: informer.id, after: informer.revision, until: this.#last, objects };
    return { f: 'watch', key: this.#options.key, value };
  }

  /** Returns a list, and a watch over all known changes. */
  finalReads(): readonly Invocation[] {
    const { key } = this.#options;
    const value = { after: this.#first - 1, until: this.#last, objects: [] };
    return [
      { f: 'list', key, value: null },
      ...(this.#last === 0 ? [] : [{ f: 'watch', key, value }]),
    ];
  }

  onCompletion(process: number, { f, value }: Invocation, completion: Completion): void {
    const pending = this.#pending.get(process);
    if (pending === undefined) return;
    this.#pending.delete(process);
    if (pending.informer !== undefined)
      return this.#advanceInformer(pending.informer, pending, completion);
    if (completion.type !== 'ok' || completion.applied === false) return;
    if (f === 'list') return this.#recordList(pending, completion.value as ListResult);
    const {
      name,
      mod = 0,
      value: written = null,
    } = value as Partial<ObjectAtRevision> & { name: string };
    const { revision } = (completion.value ?? {}) as Partial<ListResult>;
    this.#mayHaveLostChanges ||= revision !== undefined && revision <= pending.newest;
    if (revision !== undefined) this.#recordVersions([{ name, mod: revision, value: written }]);
    // The revision of a deletion is unknown. Any later version of the object has a higher one.
    else updateCache(this.#newest, [{ name, mod: mod + 1, value: null }]);
  }

  #canStartInformer(client: number): boolean {
    const informers = [...this.#informers];
    return informers.length < INFORMERS_MAX && informers.every((one) => one.client !== client);
  }

  #recordList(
    { client, newest }: PendingOperation,
    { revision, objects, cached = false }: ListResult,
  ): void {
    this.#mayHaveLostChanges ||= !cached && revision < newest;
    if (revision < newest) this.#options.counts.staleLists++;
    const absent = this.#names.filter((name) => objects.every((one) => one.name !== name));
    updateCache(
      this.#newest,
      absent.map((name) => ({ name, mod: revision, value: null })),
    );
    this.#recordVersions(objects);
    if (this.isFull || !this.#canStartInformer(client)) return;
    const cache = updateCache(new Map(), objects);
    const state = { failures: 0, isAbandoned: false, hasWatched: false, isWatching: false };
    this.#informers.add({ id: ++this.#started, cache, revision, client, ...state });
  }

  #advanceInformer(informer: Informer, pending: PendingOperation, completion: Completion): void {
    const { counts } = this.#options;
    const before = informer.revision;
    const result = completion.type === 'ok' ? (completion.value as WatchResult) : undefined;
    if (result !== undefined) this.#applyWatchResult(informer, result);
    const isExpired = result?.expired === true;
    const isSilent =
      completion.type === 'fail' ? completion.isStalled === true : result !== undefined;
    if (informer.revision >= pending.newest) counts.currentWatches++;
    else if (isSilent && !isExpired && pending.isUnderFault !== true && !this.#mayHaveLostChanges)
      counts.stalledWatches++;
    informer.isWatching = false;
    informer.failures = informer.revision > before ? 0 : informer.failures + 1;
    // A silent watch gets a second operation, in which a bookmark may reveal a lost event.
    informer.isAbandoned = informer.failures > (isSilent ? 1 : 0);
    if (isExpired) counts.expiredWatches++;
    if (isExpired || (informer.failures >= FAILURES_MAX && this.isFull))
      this.#informers.delete(informer);
  }

  #applyWatchResult(informer: Informer, { events: messages, opened = false }: WatchResult): void {
    const { counts } = this.#options;
    const events = messages.filter((message) => 'mod' in message);
    const revisions = messages.map((one) => ('mod' in one ? one.mod : one.bookmark));
    if (opened && informer.hasWatched && events.length > 0) counts.resumedWatches++;
    counts.bookmarks += messages.length - events.length;
    this.#recordVersions(events);
    updateCache(informer.cache, events);
    informer.revision = Math.max(informer.revision, ...revisions);
    informer.hasWatched = true;
  }

  #recordVersions(versions: readonly ObjectAtRevision[]): void {
    updateCache(this.#newest, versions);
    for (const { mod } of versions) {
      this.#first = Math.min(this.#first, mod);
      this.#last = Math.max(this.#last, mod);
    }
  }

  #drawWrite(cache: ObjectCache, name = this.#options.random.pick(this.#names)): Invocation {
    const { random } = this.#options;
    const { mod = 0, value: known = null } = cache.get(name) ?? {};
    const value: Json = this.#drawn;
    if (known === null) return { f: 'create', value: { name, value } };
    return random.float() < WRITE_VARIANT_PROBABILITIES.deleting
      ? { f: 'delete', value: { name, mod } }
      : { f: 'update', value: { name, mod, value } };
  }
}
