import { Integers } from '../../history/growing.ts';
import type { Values } from '../../history/values.ts';

/** What a meaning is called that only the general reader can tell. No id is as great. */
export const UNKNOWN = 0x7fff_ffff;
const UNASKED = 0x7fff_fffe;

/** What the cells of a column mean, asked once for each text. */
export class CellMeanings {
  readonly #values: Values;
  readonly #ask: (text: string) => number;
  /** By the id of the text, as -2 - id. */
  readonly #known = new Integers(UNASKED);

  /** @param ask - gives an id, or UNKNOWN */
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
