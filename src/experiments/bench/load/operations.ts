import type { Invocation } from '../../../contracts/client.ts';
import type { SeededRandomGenerator } from '../../../lib/prng.ts';
import { type KeyDistribution, createKeySampler } from './keys.ts';

export interface BenchOperation {
  /** The name on the command line and in tables, such as `read:stale`. */
  readonly name: string;
  readonly type: 'write' | 'read' | 'mixed' | 'cas' | 'txn' | 'ycsb' | 'workload';
  /** The checker's model, as in `ConnectOptions`. */
  readonly model: string;
  readonly readMode: string;
  /** A fraction from 0 to 1. */
  readonly readShare: number;
}

export interface KeySpaceSettings {
  readonly keys: number;
  readonly distribution: KeyDistribution;
  readonly valueBytes: number;
}

export const KEY_COUNT_MAX = 10_000_000;

/** The prefix separates these keys from those of the canary clients. */
export const keyName = (key: number): string => `bench-${key}`;
/** Transactions use separate keys, which all belong to this group. */
const TRANSACTION_KEY_GROUP_NAME = 'bench-txn';

export function createOperationSampler(
  { type, readShare }: BenchOperation,
  { keys, distribution, valueBytes }: KeySpaceSettings,
): (random: SeededRandomGenerator) => Invocation {
  const drawKey = createKeySampler(keys, distribution);
  const values = twoValuesOfSize(valueBytes);
  return (random) => {
    const key = keyName(drawKey(random));
    if (type === 'txn') {
      const other = keyName(drawKey(random));
      const parts = [
        ['r', key, null],
        ['w', other, random.pick(values)],
      ];
      return { f: 'txn', key: TRANSACTION_KEY_GROUP_NAME, value: parts };
    }
    // Each key holds one of two values, so a precomputed CAS succeeds half of the time.
    if (type === 'cas') return { f: 'cas', key, value: random.shuffle(values) };
    if (random.float() < readShare) return { f: 'read', key, value: null };
    return { f: 'write', key, value: random.pick(values) };
  };
}

/** Writes each key once, so that every read finds a value. */
export function* initialKeyWrites({
  keys,
  valueBytes,
}: KeySpaceSettings): Generator<Invocation, void> {
  const [value = ''] = twoValuesOfSize(valueBytes);
  for (let key = 0; key < keys; key++) yield { f: 'write', key: keyName(key), value };
}

export function twoValuesOfSize(bytes: number): readonly string[] {
  return ['a'.repeat(bytes), 'b'.repeat(bytes)];
}
