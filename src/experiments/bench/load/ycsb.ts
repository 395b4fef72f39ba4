import type { Client, Completion, Invocation } from '../../../contracts/client.ts';
import { MILLISECOND } from '../../../lib/duration.ts';
import { drawScrambledZipfian, drawZipfian } from './keys.ts';
import type { OperationStream } from './operations.ts';
import type { ReadVerifier } from './read-verifier.ts';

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

/** The operations of the YCSB workloads. All measurements of a worker share the inserted keys. */
export class YcsbKeySpace {
  readonly #stream: OperationStream;
  readonly #verifier: ReadVerifier;
  readonly #worker: { readonly index: number; readonly count: number };
  /** The position of each key whose insert has not completed, in ascending order. */
  readonly #inserting = new Map<string, number>();
  /** The number of keys that this worker knows: those of the load phase, and then its own. */
  #allocated: number;

  constructor(
    stream: OperationStream,
    verifier: ReadVerifier,
    worker: { readonly index: number; readonly count: number },
  ) {
    this.#stream = stream;
    this.#verifier = verifier;
    this.#worker = worker;
    this.#allocated = stream.data.keys;
  }

  /** Returns invocations that only a client of `wrapClient` can perform. */
  createSampler({ read, readShare, change, readsLatest }: YcsbWorkload): () => Invocation {
    const { data, random, values } = this.#stream;
    const drawPosition = (): number => {
      if (readsLatest === true) {
        const [stored = this.#allocated] = this.#inserting.values();
        return stored - 1 - drawZipfian(random, stored);
      }
      const isUniform = data.distribution === 'uniform';
      return isUniform ? random.integer(0, data.keys - 1) : drawScrambledZipfian(random, data.keys);
    };
    return () => {
      if (random.float() >= readShare) {
        const key = change === 'insert' ? this.#allocateKey() : this.#keyAt(drawPosition());
        return { f: change, key, value: values.nextValue(key) };
      }
      const value = read === 'scan' ? random.integer(1, SCAN_LENGTH_MAX) : null;
      return { f: read, key: this.#keyAt(drawPosition()), value };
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
      if (f === 'insert' && written.type !== 'ok') this.#verifier.markUnwritten(key);
      this.#inserting.delete(key);
      return written;
    };
    return { invoke, [Symbol.asyncDispose]: () => client[Symbol.asyncDispose]() };
  }

  #allocateKey(): string {
    const key = this.#keyAt(this.#allocated);
    this.#inserting.set(key, this.#allocated++);
    return key;
  }

  /** The workers insert keys with interleaved numbers. */
  #keyAt(position: number): string {
    const { keys } = this.#stream.data;
    const { index, count } = this.#worker;
    return this.#stream.keyName(
      position < keys ? position : keys + (position - keys) * count + index,
    );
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
