import type { Json } from '../checker/index.ts';
import type { Completion, Invocation } from '../src/contracts/client.ts';
import type {
  NextOperationRequest,
  GeneratorDecision,
  OperationSource,
  Workload,
  WorkloadSetting,
} from '../src/contracts/workload.ts';
import { invokeInstruction } from './generator/base.ts';
import { ObjectOperationChooser } from './generator/object-races.ts';
import type { SeededRandomGenerator } from '../src/lib/prng.ts';
import { KEY_COUNT_SETTING, makeIndependentKeyGenerator } from './keys.ts';
import { settingValue } from './settings.ts';

export const NAMESPACE_COUNT_SETTING: WorkloadSetting = {
  ...KEY_COUNT_SETTING,
  what: 'the number of namespaces that are active at a time',
  fallback: 4,
};

export const OBJECT_COUNT_SETTING: WorkloadSetting = {
  name: 'objects',
  what: 'the maximum number of objects per namespace',
  fallback: 4,
  min: 1,
  max: 32,
  isWhole: true,
};

/** The limit per namespace, since the checker compares its operations pairwise. */
export const OPS_PER_NAMESPACE_MAX = 200;
/** The time to live of leases that expire. etcd grants no less with its default election timeout. */
const LEASE_TTL_SECONDS = 2;

/** The fractions of all operations. A rewind is a watch from the oldest revision that the store may still have. */
const OPERATION_FRACTIONS = { list: 0.1, lease: 0.12, watch: 0.25, write: 0.4925, rewind: 0.0375 };
/** The fractions of writes that use a possibly stale cache, delete, or attach a lease. */
const WRITE_VARIANT_PROBABILITIES = { cached: 0.3, deleting: 0.25, leased: 0.6 };

/**
 * Models how Kubernetes uses etcd. Each history key is a namespace. Each client is a controller
 * with an informer: it lists the namespace, watches from the list's revision, and guards every
 * write with the object's last known revision. It keeps an object alive by updating it with a new
 * lease.
 */
export const kubernetes: Workload = {
  name: 'kubernetes',
  about: 'controllers that list, watch, write with revision guards and hold leases',
  finds: 'stale lists; skipped, duplicated or spurious events; violated guards and leases',
  model: 'kubernetes',
  functions: ['list', 'watch', 'create', 'update', 'delete', 'grant', 'revoke'],
  mutations: ['create', 'update', 'delete', 'grant', 'revoke'],
  settings: [NAMESPACE_COUNT_SETTING, OBJECT_COUNT_SETTING],
  effects(invocation, ok) {
    const type = isAppliedWrite(invocation, ok) ? 'wrote' : 'read';
    return extractVersions(invocation, ok).flatMap(({ value }) =>
      value === null ? [] : [{ type, value }],
    );
  },
  finalReadsFor: (key) => [{ f: 'list', key, value: null }],
  generator(options, random) {
    const length = settingValue(options, OBJECT_COUNT_SETTING);
    const names = Array.from({ length }, (_, i) => `pod-${i}`);
    const sources = new Map<string, NamespaceOperationSource>();
    const keys = settingValue(options, NAMESPACE_COUNT_SETTING);
    const keyOps = Math.min(options.keyOps, OPS_PER_NAMESPACE_MAX);
    return makeIndependentKeyGenerator({ ...options, keyOps }, random, {
      keys,
      finalKeys: 2 * keys,
      source(key) {
        const source = new NamespaceOperationSource(key, names, random);
        sources.set(key, source);
        return source;
      },
      finalReadsFor: (key) => [
        ...kubernetes.finalReadsFor(key),
        ...(sources.get(key)?.watchAllChanges() ?? []),
      ],
      finished: (key) => sources.delete(key),
    });
  },
};

type OkCompletion = Extract<Completion, { type: 'ok' }>;
/** An object as of revision `mod`. Its value is null when it is absent. */
export type ObjectAtRevision = {
  readonly name: string;
  readonly mod: number;
  readonly value: Json;
};
type ListResponse = { readonly revision?: number; readonly objects?: readonly ObjectAtRevision[] };
export type ObjectCache = Map<string, ObjectAtRevision>;

export function isAppliedWrite({ f }: Invocation, { applied }: OkCompletion): boolean {
  return ['create', 'update', 'delete'].includes(f) && applied !== false;
}

/** Returns the object versions in a response. The checker reports malformed responses. */
function extractVersions(invocation: Invocation, ok: OkCompletion): readonly ObjectAtRevision[] {
  const { revision = 0, objects } = (ok.value ?? {}) as ListResponse;
  if (isAppliedWrite(invocation, ok)) {
    const { name, value = null } = invocation.value as { name: string; value?: Json };
    return [{ name, mod: revision, value }];
  }
  const versions = invocation.f === 'watch' ? ok.value : objects;
  return Array.isArray(versions) ? (versions.filter(isVersion) as readonly ObjectAtRevision[]) : [];
}

/** A watch also delivers progress notifications. */
function isVersion(message: Json): boolean {
  return Boolean(message) && !Object.hasOwn(Object(message), 'bookmark');
}

export function updateCache(
  cache: ObjectCache,
  versions: readonly ObjectAtRevision[],
): ObjectCache {
  for (const version of versions) {
    if (version.mod > (cache.get(version.name)?.mod ?? 0)) cache.set(version.name, version);
  }
  return cache;
}

class NamespaceOperationSource implements OperationSource {
  readonly #key: string;
  readonly #names: readonly string[];
  readonly #random: SeededRandomGenerator;
  readonly #chooser: ObjectOperationChooser<keyof typeof OPERATION_FRACTIONS>;
  /** The informer of each client: its cache and the revision that it has reached. */
  readonly #informers = new Map<number, { revision: number; readonly cache: ObjectCache }>();
  /** The client of each process that has a pending operation. */
  readonly #clientByProcess = new Map<number, number>();
  /** The newest versions that any client has seen. */
  readonly #newest: ObjectCache = new Map();
  /** The revisions of the first and the last change that any client has seen. */
  #first = Infinity;
  #last = 0;
  /** The compacted revision that the store has named last, and whether a watch has started there. */
  #compaction = { revision: 0, isWatched: true };
  /** Leases that are granted and not revoked, oldest first. */
  #leases: { readonly lease: Json; readonly expires: boolean }[] = [];
  #written = 0;

  constructor(key: string, names: readonly string[], random: SeededRandomGenerator) {
    this.#key = key;
    this.#names = names;
    this.#random = random;
    this.#chooser = new ObjectOperationChooser(OPERATION_FRACTIONS, names, random);
  }

  next({ client, process, pair }: NextOperationRequest): GeneratorDecision {
    this.#clientByProcess.set(process, client);
    const { kind, contested } = this.#chooser.choose(pair);
    const operation =
      contested === undefined
        ? this.#drawOperation(client, kind)
        : this.#drawWriteOperation(this.#newest, contested);
    return invokeInstruction({ ...operation, key: this.#key });
  }

  /** Returns a watch over all known changes, if there are any. */
  watchAllChanges(): readonly Invocation[] {
    const value = { after: this.#first - 1, until: this.#last };
    return this.#last === 0 ? [] : [{ f: 'watch', key: this.#key, value }];
  }

  onCompletion(process: number, invocation: Invocation, completion: Completion): void {
    const { f, key, value } = invocation;
    const client = this.#clientByProcess.get(process);
    if (key !== this.#key || client === undefined) return;
    this.#clientByProcess.delete(process);
    const { oldestRevision = 0 } = completion.type === 'ok' ? {} : completion;
    if (oldestRevision > this.#compaction.revision)
      this.#compaction = { revision: oldestRevision, isWatched: false };
    if (completion.type === 'ok') this.#handleOkResponse(client, invocation, completion);
    // After any other error, the informer resumes from its revision.
    else if (f === 'watch' && completion.missing === 'revision') this.#informers.delete(client);
    else if (completion.missing === 'lease') {
      const named = (value as { readonly lease?: Json } | null)?.lease;
      this.#leases = this.#leases.filter(({ lease }) => lease !== named);
    }
  }

  #handleOkResponse(client: number, invocation: Invocation, ok: OkCompletion): void {
    const { f, value } = invocation;
    const versions = extractVersions(invocation, ok);
    const { revision = 0 } = (ok.value ?? {}) as ListResponse;
    updateCache(this.#newest, versions);
    for (const { mod } of versions) {
      this.#first = Math.min(this.#first, mod);
      this.#last = Math.max(this.#last, mod);
    }
    if (ok.applied === false && versions.length === 0) {
      updateCache(this.#newest, [
        { name: (value as ObjectAtRevision).name, mod: revision, value: null },
      ]);
    }
    if (f === 'grant') this.#leases.push({ lease: ok.value, expires: value !== null });
    if (f === 'list')
      this.#informers.set(client, { revision, cache: updateCache(new Map(), versions) });
    const informer = this.#informers.get(client);
    if (f === 'watch' && informer !== undefined) {
      updateCache(informer.cache, versions);
      informer.revision = versions.at(-1)?.mod ?? informer.revision;
    }
  }

  #drawOperation(client: number, kind: keyof typeof OPERATION_FRACTIONS): Invocation {
    const informer = this.#informers.get(client);
    const mayRewind = !this.#compaction.isWatched || kind === 'rewind';
    const rewound = mayRewind ? this.#rewind() : undefined;
    if (rewound !== undefined) return rewound;
    if (kind === 'list') return { f: 'list', value: null };
    if (kind === 'lease') return this.#drawLeaseOperation();
    if (kind === 'watch') {
      if (informer === undefined) return { f: 'list', value: null };
      // A watch waits for an event, so there must be one.
      const value = { after: informer.revision, until: this.#last };
      if (value.until > value.after) return { f: 'watch', value };
    }
    const isCached =
      informer !== undefined && this.#random.float() < WRITE_VARIANT_PROBABILITIES.cached;
    return this.#drawWriteOperation(isCached ? informer.cache : this.#newest);
  }

  /** A compaction must keep the events of its own revision. */
  #rewind(): Invocation | undefined {
    const from = Math.max(this.#first, this.#compaction.revision);
    // Only an event after the oldest revision shows that an event of that revision is missing.
    if (this.#last <= from) return undefined;
    this.#compaction.isWatched = true;
    return { f: 'watch', value: { after: from - 1, until: this.#last } };
  }

  /** Revokes a lease that would not expire, or grants a new one. */
  #drawLeaseOperation(): Invocation {
    const lasting = this.#leases.find(({ expires }) => !expires);
    if (lasting === undefined)
      return { f: 'grant', value: this.#random.pick([null, null, LEASE_TTL_SECONDS]) };
    this.#leases = this.#leases.filter((one) => one !== lasting);
    return { f: 'revoke', value: lasting.lease };
  }

  #drawWriteOperation(cache: ObjectCache, name = this.#random.pick(this.#names)): Invocation {
    const { mod = 0, value: known = null } = cache.get(name) ?? {};
    if (known !== null && this.#random.float() < WRITE_VARIANT_PROBABILITIES.deleting) {
      return { f: 'delete', value: { name, mod } };
    }
    const lease =
      this.#random.float() < WRITE_VARIANT_PROBABILITIES.leased ? this.#leases.at(-1) : undefined;
    const put = { name, value: ++this.#written, ...lease };
    return known === null ? { f: 'create', value: put } : { f: 'update', value: { ...put, mod } };
  }
}
