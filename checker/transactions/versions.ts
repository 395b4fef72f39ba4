import type { ListVersion } from './history.ts';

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
    return this.addUnsharedVersion(key, elements.slice(begin, begin + length));
  }

  /** Adds a version without sharing, for the value of a register. */
  addUnsharedVersion(key: number, values: number[]): number {
    this.all.push({ key, values });
    return this.all.length - 1;
  }
}
