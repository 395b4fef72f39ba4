import { NULL_VALUE_ID } from '../history/values.ts';
import { GrowableInt32Array } from './growable-array.ts';
import type { ListVersion, TransactionHistory } from './history.ts';

interface GrowableVersion extends ListVersion {
  readonly values: number[];
}

/** The maximum number of a key's incompatible versions that a new read is compared with. */
const PREFIX_COMPARISONS_MAX = 8;

/** Stores the list versions that were read. A prefix of another version shares its memory. */
export class VersionStore {
  readonly all: GrowableVersion[] = [];
  /** The version numbers of each key. */
  readonly #ofKey: number[][] = [];

  /** Returns the number of a version that starts with the `length` elements from index `begin`. */
  internListVersion(
    key: number,
    elements: readonly number[],
    begin: number,
    length: number,
  ): number {
    const known = (this.#ofKey[key] ??= []);
    for (let i = 0; i < known.length && i < PREFIX_COMPARISONS_MAX; i++) {
      const number = known[i] as number;
      const { values } = this.all[number] as GrowableVersion;
      const common = Math.min(length, values.length);
      let same = 0;
      while (same < common && values[same] === elements[begin + same]) same++;
      if (same < common) continue;
      for (let at = common; at < length; at++) values.push(elements[begin + at] as number);
      return number;
    }
    known.push(this.all.length);
    return this.all.push({ key, values: elements.slice(begin, begin + length) }) - 1;
  }
}

/** Stores the register versions that were read in two columns, without an object for each read. */
export class RegisterVersionStore {
  readonly #keys = new GrowableInt32Array();
  readonly #values = new GrowableInt32Array();
  /** The version that the reads of nil share, by key. */
  readonly #nilOfKey: number[] = [];

  /** Returns the number of the new version. */
  add(key: number, value: number): number {
    this.#keys.push(key);
    this.#values.push(value);
    return this.#values.length - 1;
  }

  internNil(key: number): number {
    return (this.#nilOfKey[key] ??= this.add(key, NULL_VALUE_ID));
  }

  finish(): Pick<TransactionHistory, 'versions' | 'registerValues'> {
    const [keys, registerValues] = [this.#keys.view(), this.#values.view()];
    const at = (number: number): ListVersion => {
      const value = registerValues[number] as number;
      return { key: keys[number] as number, values: value === NULL_VALUE_ID ? [] : [value] };
    };
    const versions = {
      length: keys.length,
      at,
      *[Symbol.iterator]() {
        for (let number = 0; number < keys.length; number++) yield at(number);
      },
    };
    return { versions, registerValues };
  }
}

/** A history as the library returns it. */
export interface HistoryWithVersionArray extends TransactionHistory {
  readonly versions: readonly ListVersion[];
}

/** Gives a history the array of versions that the library promises. It is built on first use. */
export function withVersionArray<T extends TransactionHistory>(
  history: T,
): Omit<T, 'versions'> & Pick<HistoryWithVersionArray, 'versions'> {
  const { versions, ...rest } = history;
  if (Array.isArray(versions)) return { ...rest, versions };
  let all: readonly ListVersion[] | undefined;
  return {
    ...rest,
    get versions() {
      return (all ??= [...versions]);
    },
  };
}
