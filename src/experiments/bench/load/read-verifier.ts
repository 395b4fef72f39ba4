import type { Json } from '../../../../checker/index.ts';
import type { Client, Invocation } from '../../../contracts/client.ts';
import { findValueBytes, isValueOfKey, type ValueSizes } from './values.ts';

const FOREIGN_VALUE_ERROR = 'a read returned a value that was never written to its key';
const MISSING_VALUE_ERROR = 'a read found no value after an acknowledged write';

/** The reads that returned a foreign value, or none after an acknowledged write. */
export interface WrongReads {
  readonly count: number;
  /** Describes the first of them. */
  readonly example: string;
}

export type ReadCounts = Readonly<Record<'total' | 'empty', number>>;

export function sumWrongReads(all: readonly (WrongReads | undefined)[]): WrongReads | undefined {
  const found = all.filter((one) => one !== undefined);
  const [first] = found;
  return first && { ...first, count: found.reduce((sum, { count }) => sum + count, 0) };
}

/** Returns the error message if the result of a successful operation is wrong. */
export type ResultCheck = (result: Json) => string | undefined;

const EXAMPLE_VALUE_LENGTH_MAX = 40;
const COMMITTED_KEYS_MAX = 100_000;

/** Checks the measured reads in constant time. It does not detect an old value of the right key. */
export class ReadVerifier {
  readonly #sizes: ValueSizes;
  /** The keys whose first write was not acknowledged. A read of any other key must find a value. */
  readonly #unwritten: Set<string>;
  /** The first keys that transactions have written. The load phase does not write these. */
  readonly #committed = new Set<string>();
  #reads = { total: 0, empty: 0 };
  #wrongReads: WrongReads | undefined;

  constructor(sizes: ValueSizes, unwritten: Iterable<string>) {
    this.#sizes = sizes;
    this.#unwritten = new Set(unwritten);
  }

  markUnwritten(key: string): void {
    this.#unwritten.add(key);
  }

  /** Returns the wrong reads since the last call. */
  takeWrongReads(): WrongReads | undefined {
    const found = this.#wrongReads;
    this.#wrongReads = undefined;
    return found;
  }

  /** Counts the reads since the last call, and those that were allowed to find no value and did so. */
  takeReadCounts(): ReadCounts {
    const counts = this.#reads;
    this.#reads = { total: 0, empty: 0 };
    return counts;
  }

  /** Must be called before the operation is sent. Returns undefined if the result does not matter. */
  prepareCheck({ f, key = '', value }: Invocation, mayBeStale: boolean): ResultCheck | undefined {
    if (f === 'read') {
      const mustExist = !mayBeStale && !this.#isUnwritten(key);
      return (result) => {
        this.#reads.total++;
        if (result === null && !mustExist) this.#reads.empty++;
        return this.#checkValue(key, result, mustExist);
      };
    }
    if (f === 'txn') return this.#prepareTransactionCheck(value, mayBeStale);
    if (f !== 'write' || !this.#isUnwritten(key)) return undefined;
    return () => void this.#unwritten.delete(key);
  }

  /** Returns a client for which a wrong read fails. */
  wrapClient(client: Client, mayBeStale: boolean): Client {
    return {
      invoke: async (invocation, deadlineNs) => {
        const check = this.prepareCheck(invocation, mayBeStale);
        const completion = await client.invoke(invocation, deadlineNs);
        const error = completion.type === 'ok' ? check?.(completion.value) : undefined;
        return error === undefined ? completion : { type: 'fail', error };
      },
      [Symbol.asyncDispose]: () => client[Symbol.asyncDispose](),
    };
  }

  /** The set is usually empty, and a lookup would hash every key. */
  #isUnwritten(key: string): boolean {
    return this.#unwritten.size > 0 && this.#unwritten.has(key);
  }

  /** A measured transaction reads one key, and then writes one. */
  #prepareTransactionCheck(steps: Json, mayBeStale: boolean): ResultCheck {
    const [read = '', written = ''] = [0, 1].map((step) => readStepPart(steps, step, 1) as string);
    const mustExist = !mayBeStale && this.#committed.has(read);
    return (result) => {
      if (this.#committed.size < COMMITTED_KEYS_MAX) this.#committed.add(written);
      return this.#checkValue(read, readStepPart(result, 0, 2), mustExist);
    };
  }

  #checkValue(key: string, value: Json, mustExist: boolean): string | undefined {
    const bytes = findValueBytes(key, this.#sizes);
    if (value === null ? !mustExist : isValueOfKey(value, key, bytes)) return undefined;
    const example = `the key ending in ${key} had ${this.#describeValue(value, bytes)}`;
    this.#wrongReads = sumWrongReads([this.#wrongReads, { count: 1, example }]);
    return value === null ? MISSING_VALUE_ERROR : FOREIGN_VALUE_ERROR;
  }

  #describeValue(value: Json, bytes: number): string {
    if (value === null) return 'no value';
    if (typeof value !== 'string')
      return `a value that is no string: ${JSON.stringify(value).slice(0, EXAMPLE_VALUE_LENGTH_MAX)}`;
    return value.length === bytes
      ? 'an altered value, or that of another key'
      : `${value.length} characters instead of ${bytes}`;
  }
}

/** Returns an element of a step of a transaction, such as the key of `["r", "k", null]`. */
function readStepPart(steps: Json, step: number, part: number): Json {
  const found: Json = Array.isArray(steps) ? steps[step] : null;
  return Array.isArray(found) ? (found[part] ?? null) : null;
}
