import type { Invocation } from '../../../contracts/client.ts';
import { makeRandom, type SeededRandomGenerator } from '../../../lib/prng.ts';
import { type KeyDistribution, createKeySampler, hashKeyNumber } from './keys.ts';
import type { OwnLoad } from './own-kinds.ts';
import { deriveValuePair, type IntegerRange, ValueGenerator, type ValueSizes } from './values.ts';

/** Increases with every change of the keys or values that makes earlier results incomparable. */
export const LOAD_VERSION = 2;

/** `write` is another name for `update`. */
export const MIX_FUNCTIONS = [
  'read',
  'update',
  'write',
  'insert',
  'scan',
  'read-modify-write',
] as const;
export type MixFunction = (typeof MIX_FUNCTIONS)[number];

export interface OperationMix {
  /** The shares are positive, and add up to 1. */
  readonly shares: Readonly<Partial<Record<MixFunction, number>>>;
  /** Whether reads prefer the newest keys, whatever the distribution is. */
  readonly readsLatest?: true;
}

export interface BenchOperation {
  /** The name on the command line and in tables, such as `read:stale`. */
  readonly name: string;
  readonly type: 'write' | 'read' | 'mixed' | 'cas' | 'txn' | 'ycsb' | 'workload' | 'own';
  /** The checker's model, as in `ConnectOptions`. */
  readonly model: string;
  readonly readMode: string;
  /** A fraction from 0 to 1. */
  readonly readShare: number;
  /** Present for the type `ycsb`, which is any mix of YCSB's functions. */
  readonly mix?: OperationMix | undefined;
  /** Present for the type `own`. */
  readonly own?: OwnLoad | undefined;
}

export interface KeySpaceSettings extends ValueSizes {
  readonly keys: number;
  readonly distribution: KeyDistribution;
  /** Only a YCSB file sets these two. */
  readonly scanLengths?: IntegerRange;
  readonly insertOrder?: 'ordered';
}

/** Returns the functions of an operation that have figures of their own. */
export function listMeasuredFunctions({ type, mix, own }: BenchOperation): readonly string[] {
  if (own !== undefined) return own.entries.map(({ name }) => name);
  return type === 'mixed' ? ['read', 'write'] : Object.keys(mix?.shares ?? {});
}

export const KEY_COUNT_MAX = 10_000_000;

/** Transactions use separate keys, which all belong to this group. */
const TRANSACTION_KEY_GROUP_NAME = 'bench-txn';

/** A compare-and-set must know the possible values, so other operations must not write its keys. */
const casKeyName = (key: number): string => `bench-cas-${key}`;

/**
 * A seeded stream of keys and values. All samplers continue this stream, because a store could serve
 * a repeated one from its cache.
 */
export class OperationStream {
  readonly data: KeySpaceSettings;
  readonly random: SeededRandomGenerator;
  readonly values: ValueGenerator;
  readonly #types: ReadonlySet<BenchOperation['type']>;
  readonly #hasHashedKeys: boolean;
  readonly #hasReads: boolean;

  /** @param operations - all operations of the benchmark, which share the keys */
  constructor(data: KeySpaceSettings, operations: readonly BenchOperation[], seed: string) {
    this.data = data;
    this.random = makeRandom(seed);
    this.values = new ValueGenerator(data, seed);
    this.#types = new Set(operations.map(({ type }) => type));
    // YCSB inserts its records in hashed order.
    this.#hasHashedKeys = this.#types.has('ycsb') && data.insertOrder !== 'ordered';
    this.#hasReads = operations.some(
      (one) => one.type === 'read' || listMeasuredFunctions(one).some((f) => f.startsWith('read')),
    );
  }

  /** The prefix separates these keys from those of the canary clients. */
  keyName(key: number): string {
    return `bench-${this.#hasHashedKeys ? hashKeyNumber(key) : key}`;
  }

  createSampler({ type, readShare }: BenchOperation): () => Invocation {
    const { data, random, values } = this;
    const drawKey = createKeySampler(data.keys, data.distribution);
    return () => {
      if (type === 'cas') {
        const key = casKeyName(drawKey(random));
        // The key holds one of the two values, so half of the operations apply in any order.
        return { f: 'cas', key, value: random.shuffle(deriveValuePair(key, data)) };
      }
      const key = this.keyName(drawKey(random));
      if (type === 'txn') {
        const other = this.keyName(drawKey(random));
        const parts = [
          ['r', key, null],
          ['w', other, values.nextValue(other)],
        ];
        return { f: 'txn', key: TRANSACTION_KEY_GROUP_NAME, value: parts };
      }
      if (random.float() < readShare) return { f: 'read', key, value: null };
      return { f: 'write', key, value: values.nextValue(key) };
    };
  }

  /** The number of writes of the load phase. Transactions and workloads write their own keys. */
  countInitialWrites(): number {
    return this.data.keys * (Number(this.#hasRecords()) + Number(this.#types.has('cas')));
  }

  /** Writes each key once, so that every read finds a value. */
  *initialWrites(): Generator<Invocation, void> {
    const { keys } = this.data;
    const records = this.#hasRecords() ? keys : 0;
    for (let i = 0; i < records; i++) {
      const key = this.keyName(i);
      yield { f: 'write', key, value: this.values.nextValue(key) };
    }
    for (let i = 0; i < (this.#types.has('cas') ? keys : 0); i++) {
      const key = casKeyName(i);
      yield { f: 'write', key, value: deriveValuePair(key, this.data)[0] };
    }
  }

  /** Returns evenly spaced keys of each group that the load phase writes and no operation reads. */
  sampleUnreadKeys(countMax: number): readonly string[] {
    const { keys } = this.data;
    const count = Math.min(countMax, keys);
    const numbers = Array.from({ length: count }, (_, i) => Math.floor((i * keys) / count));
    return [
      ...(this.#hasRecords() && !this.#hasReads ? numbers.map((key) => this.keyName(key)) : []),
      ...(this.#types.has('cas') ? numbers.map(casKeyName) : []),
    ];
  }

  #hasRecords(): boolean {
    return !this.#types.isDisjointFrom(new Set(['write', 'read', 'mixed', 'ycsb']));
  }
}
