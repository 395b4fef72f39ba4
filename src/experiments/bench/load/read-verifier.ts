import type { Json } from '../../../../checker/index.ts';
import type { Client, Invocation } from '../../../contracts/client.ts';
import { isValueOfKey } from './values.ts';

const FOREIGN_VALUE_ERROR = 'a read returned a value that was never written to its key';
const MISSING_VALUE_ERROR = 'a read found no value after an acknowledged write';

/** The reads that returned a foreign value, or none after an acknowledged write. */
export interface WrongReads {
  readonly count: number;
  /** Describes the first of them. */
  readonly example: string;
}

export function sumWrongReads(all: readonly (WrongReads | undefined)[]): WrongReads | undefined {
  const found = all.filter((one) => one !== undefined);
  const [first] = found;
  return first && { ...first, count: found.reduce((sum, { count }) => sum + count, 0) };
}

/** Returns the error message if the result of a successful operation is wrong. */
export type ResultCheck = (result: Json) => string | undefined;

const EXAMPLE_VALUE_LENGTH_MAX = 40;

/** Checks the measured reads in constant time. It does not detect an old value of the right key. */
export class ReadVerifier {
  readonly #valueBytes: number;
  /** The keys whose first write was not acknowledged. A read of any other key must find a value. */
  readonly #unwritten: Set<string>;
  #wrongReads: WrongReads | undefined;

  constructor(valueBytes: number, unwritten: Iterable<string>) {
    this.#valueBytes = valueBytes;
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

  /** Must be called before the operation is sent. Returns undefined if the result does not matter. */
  prepareCheck({ f, key = '' }: Invocation, mayBeStale: boolean): ResultCheck | undefined {
    if (f === 'read') {
      const mustExist = !mayBeStale && !this.#unwritten.has(key);
      return (result) => this.#checkValue(key, result, mustExist);
    }
    if (f === 'txn') return (result) => this.#checkTransaction(result);
    if (f !== 'write' || !this.#unwritten.has(key)) return undefined;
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

  /** The first step of a measured transaction reads a key that the load phase has not written. */
  #checkTransaction(steps: Json): string | undefined {
    const read: Json = Array.isArray(steps) ? steps[0] : null;
    if (!Array.isArray(read)) return undefined;
    return this.#checkValue(String(read[1]), read[2] ?? null, false);
  }

  #checkValue(key: string, value: Json, mustExist: boolean): string | undefined {
    if (value === null ? !mustExist : isValueOfKey(value, key, this.#valueBytes)) return undefined;
    const shown = JSON.stringify(value).slice(0, EXAMPLE_VALUE_LENGTH_MAX);
    const example = `${key} ${value === null ? 'had no value' : `had the foreign value ${shown}`}`;
    this.#wrongReads = sumWrongReads([this.#wrongReads, { count: 1, example }]);
    return value === null ? MISSING_VALUE_ERROR : FOREIGN_VALUE_ERROR;
  }
}
