import type { Version } from './history.ts';

interface Growing extends Version {
  readonly values: number[];
}

/** How many versions of a key that contradict each other are compared with a new one. */
const COMPARED_MAX = 8;

/** Versions of lists that were read. One that begins another shares its memory. */
export class VersionStore {
  readonly all: Growing[] = [];
  /** The numbers of the versions of each key. */
  readonly #ofKey: number[][] = [];

  /**
   * @param elements - those that were read stand there from `begin` on
   * @returns the number of a version that begins with them
   */
  place(key: number, elements: readonly number[], begin: number, length: number): number {
    const known = (this.#ofKey[key] ??= []);
    for (let i = 0; i < known.length && i < COMPARED_MAX; i++) {
      const number = known[i] as number;
      const { values } = this.all[number] as Growing;
      const common = Math.min(length, values.length);
      let same = 0;
      while (same < common && values[same] === elements[begin + same]) same++;
      if (same < common) continue;
      for (let at = common; at < length; at++) values.push(elements[begin + at] as number);
      return number;
    }
    known.push(this.all.length);
    return this.add(key, elements.slice(begin, begin + length));
  }

  /** Like `place`, but shares nothing: for the value of a register. */
  add(key: number, values: number[]): number {
    this.all.push({ key, values });
    return this.all.length - 1;
  }
}
