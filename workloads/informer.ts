import type { Completion, Invocation } from '../src/contracts/client.ts';
import type {
  Generator,
  GeneratorDecision,
  NextOperationRequest,
  Workload,
  WorkloadOptions,
} from '../src/contracts/workload.ts';
import type { SeededRandomGenerator } from '../src/lib/prng.ts';
import { invokeInstruction, SOURCE_DONE_INSTRUCTION } from './generator/base.ts';
import { type InformerEventCounts, WatchedCollection } from './informer-collection.ts';
import { makeIndependentKeyGenerator } from './keys.ts';
import {
  isAppliedWrite,
  NAMESPACE_COUNT_SETTING,
  OBJECT_COUNT_SETTING,
  OPS_PER_NAMESPACE_MAX,
} from './kubernetes.ts';
import { settingValue } from './settings.ts';

const COLLECTION_COUNT_SETTING = {
  ...NAMESPACE_COUNT_SETTING,
  what: 'the number of collections that are active at a time',
};
const COLLECTION_SIZE_SETTING = {
  ...OBJECT_COUNT_SETTING,
  what: 'the maximum number of objects per collection',
};

/**
 * Uses the Kubernetes API as controllers do. Each history key is a collection of ConfigMaps, which
 * clients change with preconditions, list, and follow with informers.
 */
export const informer: Workload = {
  name: 'informer',
  about: 'informers that list and watch ConfigMaps, and writes with preconditions',
  finds: 'lost, repeated or reordered events; early bookmarks; stale or torn lists',
  model: 'kubernetes',
  resource: 'configmaps',
  functions: ['list', 'watch', 'create', 'update', 'delete'],
  mutations: ['create', 'update', 'delete'],
  settings: [COLLECTION_COUNT_SETTING, COLLECTION_SIZE_SETTING],
  requiredEvent: {
    name: 'resumedWatches',
    gate: 'resumed-watch',
    sentence:
      'expected a watch to deliver events after it was resumed on a new connection, saw none: ' +
      'increase --duration, or add faults with --nemesis',
  },
  effects(invocation, ok) {
    const { value = null } = (invocation.value ?? {}) as { value?: number };
    if (isAppliedWrite(invocation, ok)) return value === null ? [] : [{ type: 'wrote', value }];
    type Versions = readonly { readonly value?: number | null }[];
    const { objects, events } = (ok.value ?? {}) as { objects?: Versions; events?: Versions };
    return (objects ?? events ?? []).map((one) => ({ type: 'read', value: one.value ?? null }));
  },
  finalReadsFor: (key) => [{ f: 'list', key, value: null }],
  generator: (options, random) => new InformerGenerator(options, random),
};

class InformerGenerator implements Generator {
  readonly #rotation: Generator;
  /** The collections that may still get operations, oldest first. */
  readonly #collections = new Map<string, WatchedCollection>();
  readonly #counts: InformerEventCounts = {
    resumedWatches: 0,
    bookmarks: 0,
    expiredWatches: 0,
    staleLists: 0,
  };

  constructor(options: WorkloadOptions, random: SeededRandomGenerator) {
    const keys = settingValue(options, COLLECTION_COUNT_SETTING);
    const size = settingValue(options, COLLECTION_SIZE_SETTING);
    const operations = Math.min(options.keyOps, OPS_PER_NAMESPACE_MAX);
    // A collection counts its own operations, so that it knows when to drain its informers.
    this.#rotation = makeIndependentKeyGenerator({ ...options, keyOps: Infinity }, random, {
      keys,
      finalKeys: 2 * keys,
      source: (key) => {
        const counts = this.#counts;
        const collection = new WatchedCollection({ key, size, operations, random, counts });
        this.#collections.set(key, collection);
        return {
          next: (request) =>
            collection.isFull
              ? SOURCE_DONE_INSTRUCTION
              : invokeInstruction(collection.draw(request)),
        };
      },
      finalReadsFor: (key) => this.#collections.get(key)?.finalReads() ?? [],
      finished: (key) => this.#collections.delete(key),
    });
  }

  /** The informers of a full collection come first, so that every delivered event is checked. */
  next(request: NextOperationRequest): GeneratorDecision {
    for (const collection of this.#collections.values()) {
      const watch = collection.isFull ? collection.drawWatch(request) : undefined;
      if (watch !== undefined) return invokeInstruction(watch);
    }
    return this.#rotation.next(request);
  }

  onCompletion(process: number, invocation: Invocation, completion: Completion): void {
    this.#collections.get(invocation.key ?? '')?.onCompletion(process, invocation, completion);
  }

  finalReads(): readonly Invocation[] {
    return this.#rotation.finalReads();
  }

  takeFinishedKeys(): readonly string[] {
    return this.#rotation.takeFinishedKeys();
  }

  countEvents(): InformerEventCounts {
    return { ...this.#counts };
  }
}
