import type { Client, Completion, Invocation } from '../../../contracts/client.ts';
import { MILLISECOND } from '../../../lib/duration.ts';
import { createKeySampler, drawScrambledZipfian, drawZipfian } from './keys.ts';
import type { OperationMix, OperationStream } from './operations.ts';
import type { ReadVerifier } from './read-verifier.ts';

/** @see Cooper et al. 2010, Benchmarking cloud serving systems with YCSB */
export const YCSB_WORKLOADS: ReadonlyMap<string, OperationMix> = new Map<string, OperationMix>([
  ['ycsb-a', { shares: { read: 0.5, update: 0.5 } }],
  ['ycsb-b', { shares: { read: 0.95, update: 0.05 } }],
  ['ycsb-c', { shares: { read: 1 } }],
  ['ycsb-d', { shares: { read: 0.95, insert: 0.05 }, readsLatest: true }],
  ['ycsb-e', { shares: { scan: 0.95, insert: 0.05 } }],
  ['ycsb-f', { shares: { read: 0.5, 'read-modify-write': 0.5 } }],
]);

const INSERTED_KEYS_KEPT = 32;
const DEFAULT_SCAN_LENGTHS = [1, 100] as const;

/** Draws the operations of mixes as YCSB does. All measurements of a worker share the inserted keys. */
export class YcsbKeySpace {
  readonly #stream: OperationStream;
  readonly #verifier: ReadVerifier;
  readonly #worker: { readonly index: number; readonly count: number };
  /** The position of each key whose insert has not completed, in ascending order. */
  readonly #inserting = new Map<string, number>();
  /** The number of keys that this worker knows: those of the load phase, and then its own. */
  #allocated: number;
  /** The keys of the last acknowledged inserts. */
  readonly insertedKeys: string[] = [];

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
  createSampler({ shares, readsLatest }: OperationMix): () => Invocation {
    const { data, random, values } = this.#stream;
    const { keys, distribution, scanLengths = DEFAULT_SCAN_LENGTHS } = data;
    const drawKey = createKeySampler(keys, distribution);
    const drawPosition = (): number => {
      if (readsLatest === true || distribution === 'latest') {
        const [stored = this.#allocated] = this.#inserting.values();
        return stored - 1 - drawZipfian(random, stored);
      }
      return distribution === 'zipfian' ? drawScrambledZipfian(random, keys) : drawKey(random);
    };
    const [functions, weights] = [Object.keys(shares), Object.values(shares)];
    return () => {
      let left = random.float();
      // After a rounding error, the index is -1, which selects the last function.
      const f = functions.at(weights.findIndex((share) => (left -= share) < 0)) ?? 'read';
      const length = f === 'scan' ? random.integer(scanLengths[0], scanLengths[1]) : null;
      const key = f === 'insert' ? this.#allocateKey() : this.#keyAt(drawPosition());
      return { f, key, value: f === 'read' || f === 'scan' ? length : values.nextValue(key) };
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
      else if (f === 'insert' && this.insertedKeys.push(key) > INSERTED_KEYS_KEPT)
        this.insertedKeys.shift();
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
    : { type: 'fail', error: 'the scan returned no list, or an empty one' };
}
