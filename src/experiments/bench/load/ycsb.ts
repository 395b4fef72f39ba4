import type { Client, Completion, Invocation } from '../../../contracts/client.ts';
import { MILLISECOND } from '../../../lib/duration.ts';
import type { SeededRandomGenerator } from '../../../lib/prng.ts';
import { createKeySampler, drawZipfian } from './keys.ts';
import { type KeySpaceSettings, keyName, twoValuesOfSize } from './operations.ts';

export interface YcsbWorkload {
  readonly read: 'read' | 'scan';
  /** The share of the operations that only read, from 0 to 1. */
  readonly readShare: number;
  readonly change: 'update' | 'insert' | 'read-modify-write';
  /** Whether reads prefer the newest keys, whatever the distribution is. */
  readonly readsLatest?: true;
}

/** @see Cooper et al. 2010, Benchmarking cloud serving systems with YCSB */
export const YCSB_WORKLOADS: ReadonlyMap<string, YcsbWorkload> = new Map<string, YcsbWorkload>([
  ['ycsb-a', { read: 'read', readShare: 0.5, change: 'update' }],
  ['ycsb-b', { read: 'read', readShare: 0.95, change: 'update' }],
  ['ycsb-c', { read: 'read', readShare: 1, change: 'update' }],
  ['ycsb-d', { read: 'read', readShare: 0.95, change: 'insert', readsLatest: true }],
  ['ycsb-e', { read: 'scan', readShare: 0.95, change: 'insert' }],
  ['ycsb-f', { read: 'read', readShare: 0.5, change: 'read-modify-write' }],
]);

const SCAN_LENGTH_MAX = 100;
/** A prime above every key count. Multiplying by it spreads the popular keys over the key space. */
const SCRAMBLING_PRIME = 15_485_863;

/** The operations of the YCSB workloads. All measurements of a benchmark share the inserted keys. */
export class YcsbKeySpace {
  readonly #data: KeySpaceSettings;
  readonly #values: readonly string[];
  /** The number of each key whose insert has not completed, in ascending order. */
  readonly #inserting = new Map<string, number>();
  #allocated: number;

  constructor(data: KeySpaceSettings) {
    this.#data = data;
    this.#values = twoValuesOfSize(data.valueBytes);
    this.#allocated = data.keys;
  }

  /** Returns invocations that only a client of `wrapClient` can perform. */
  createSampler(workload: YcsbWorkload): (random: SeededRandomGenerator) => Invocation {
    const { keys, distribution } = this.#data;
    const drawRank = createKeySampler(keys, distribution);
    const drawKey = (random: SeededRandomGenerator): string => {
      if (workload.readsLatest !== true)
        return keyName((drawRank(random) * SCRAMBLING_PRIME) % keys);
      const [stored = this.#allocated] = this.#inserting.values();
      return keyName(stored - 1 - drawZipfian(random, stored));
    };
    return (random) => {
      const { read, readShare, change } = workload;
      if (random.float() >= readShare) {
        const key = change === 'insert' ? this.#allocateKey() : drawKey(random);
        return { f: change, key, value: random.pick(this.#values) };
      }
      const value = read === 'scan' ? random.integer(1, SCAN_LENGTH_MAX) : null;
      return { f: read, key: drawKey(random), value };
    };
  }

  /** Maps YCSB's operations to the `read`, `write` and `scan` of a target. */
  wrapClient(client: Client): Client {
    const invoke = async (invocation: Invocation, deadlineNs: number): Promise<Completion> => {
      const { f, key = '' } = invocation;
      if (f === 'read') return client.invoke(invocation, deadlineNs);
      if (f === 'scan') return requireScannedValues(await client.invoke(invocation, deadlineNs));
      let leftNs = deadlineNs;
      if (f === 'read-modify-write') {
        const beganMs = performance.now();
        const read = await client.invoke({ f: 'read', key, value: null }, deadlineNs);
        if (read.type !== 'ok') return read;
        leftNs -= (performance.now() - beganMs) * MILLISECOND;
        if (leftNs <= 0) return { type: 'fail', error: 'the read used up the time limit' };
      }
      const written = await client.invoke({ ...invocation, f: 'write' }, leftNs);
      this.#inserting.delete(key);
      return written;
    };
    return { invoke, [Symbol.asyncDispose]: () => client[Symbol.asyncDispose]() };
  }

  #allocateKey(): string {
    const key = keyName(this.#allocated);
    this.#inserting.set(key, this.#allocated++);
    return key;
  }
}

/** A scan starts at a key that exists, so a result without values is an error. */
function requireScannedValues(completion: Completion): Completion {
  if (completion.type !== 'ok') return completion;
  const hasValues = Array.isArray(completion.value) && completion.value.length > 0;
  return hasValues
    ? completion
    : { type: 'fail', error: 'the scan did not return a list of values' };
}
