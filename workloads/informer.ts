import type { Completion, Invocation } from '../src/contracts/client.ts';
import type {
  Generator,
  GeneratorDecision,
  NextOperationRequest,
  Workload,
  WorkloadGate,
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

const RESUMED_WATCH_GATE: WorkloadGate = {
  gate: 'resumed-watch',
  describeFailure: ({ resumedWatches }) =>
    resumedWatches === 0
      ? 'expected a watch to deliver events after it was resumed on a new connection, saw none: ' +
        'add faults with --nemesis, increase --duration, or reduce --rate'
      : undefined,
};

/** Some watches stall or expire for seconds after a fault, while the watch caches are rebuilt. */
const TOLERATED_WATCHES = { count: 5, stalledShare: 0.1 };

/** A watch may lag, so a server whose watches deliver nothing violates no guarantee. */
const WATCH_PROGRESS_GATE: WorkloadGate = {
  gate: 'watch-progress',
  describeFailure({ currentWatches = 0, stalledWatches = 0, expiredWatches = 0 }) {
    const { count, stalledShare } = TOLERATED_WATCHES;
    const isStalled = stalledWatches > count + stalledShare * currentWatches;
    if (!isStalled && expiredWatches <= count + currentWatches) return undefined;
    return (
      `expected most watches to deliver the acknowledged changes, but only ${currentWatches} did, while ` +
      `${stalledWatches} stalled without a fault and ${expiredWatches} expired: check the logs of the API ` +
      'servers, or increase --operation-timeout'
    );
  },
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
  gates: [RESUMED_WATCH_GATE, WATCH_PROGRESS_GATE],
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
    currentWatches: 0,
    resumedWatches: 0,
    stalledWatches: 0,
    expiredWatches: 0,
    bookmarks: 0,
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

  /** The informers of a full collection come first, so that they all process its last events. */
  next(request: NextOperationRequest): GeneratorDecision {
    if (request.pair?.isRace === true) return this.#rotation.next(request);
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
