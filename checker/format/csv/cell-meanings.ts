import { Integers } from '../../history/growing.ts';
import type { Values } from '../../history/values.ts';

/** Marks a cell that only the general reader can interpret. It is larger than any id. */
export const UNKNOWN = 0x7fff_ffff;
const UNASKED = 0x7fff_fffe;

/** Caches the interpretation of each distinct cell text in a column. */
export class CellMeanings {
  readonly #values: Values;
  readonly #ask: (text: string) => number;
  /** Indexed by -2 - id, where id is the string id of the text. */
  readonly #known = new Integers(UNASKED);

  /** @param interpret - returns an id, or UNKNOWN */
  constructor(values: Values, ask: (text: string) => number) {
    this.#values = values;
    this.#ask = ask;
  }

  /** @param end - exclusive; all bytes are ASCII */
  of(bytes: Uint8Array, begin: number, end: number): number {
    const text = this.#values.ascii(bytes, begin, end);
    const known = this.#known.get(-2 - text);
    if (known !== UNASKED) return known;
    const meaning = this.#ask(this.#values.value(text) as string);
    this.#known.set(-2 - text, meaning);
    return meaning;
  }
}
