/** More names than this no file is expected to have: with a bit for each of our fields they fit 30 bits. */
const NAMES_MAX = 16;
const OWN_BITS = 14;

/** Names of fields that are none of ours, told apart by their bytes. */
export class OtherNames {
  readonly #names: Uint8Array[] = [];
  /** Fields of ours that they stand for, by their numbers; 0 for none. */
  readonly fields: number[] = [];

  /** @returns the number of the name with these bytes; -1 when there are too many */
  number(bytes: Uint8Array, start: number, end: number): number {
    const length = end - start;
    const { length: known } = this.#names;
    for (let i = 0; i < known; i++) {
      const name = this.#names[i] as Uint8Array;
      if (name.length !== length) continue;
      let at = 0;
      while (at < length && name[at] === bytes[start + at]) at++;
      if (at === length) return i;
    }
    if (known === NAMES_MAX) return -1;
    this.#names.push(new Uint8Array(bytes.subarray(start, end)));
    this.fields.push(0);
    return known;
  }

  name(number: number): string {
    return new TextDecoder().decode(this.#names[number]);
  }
}

/** Beside those of our fields. */
export function bitOf(number: number): number {
  return 1 << (OWN_BITS + number);
}
