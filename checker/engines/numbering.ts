/** The sentinel for a missing value, row, state or other index that is numbered from 0. */
export const NONE = -1;

/**
 * Maps value ids to the numbers 0, 1, 2 … in insertion order, so that engines can index arrays.
 * Engines look up at least one id per operation, so the map is an array if the ids are dense, as in
 * most histories, and a hash table otherwise.
 */
export class DenseIdMap {
  readonly #isDense: boolean;
  readonly #least: number;
  /** Each id's number plus 1, or 0 if absent. Indexed by id - `#least` if dense, else by slot. */
  readonly #numbers: Int32Array;
  /** The id in each slot of the hash table. The load factor is at most one half. */
  readonly #ids: Int32Array;
  readonly #shift: number;
  #size = 0;

  /** Allocates space for the ids in `columns` other than `except`. No other ids may be added. */
  constructor(columns: readonly ArrayLike<number>[], except: number = NaN) {
    let least = 0x7fff_ffff;
    let greatest = -0x8000_0000;
    let count = 0;
    for (const ids of columns) {
      count += ids.length;
      for (let i = 0; i < ids.length; i++) {
        const id = ids[i] as number;
        if (id < least && id !== except) least = id;
        if (id > greatest && id !== except) greatest = id;
      }
    }
    const span = Math.max(0, greatest - least + 1);
    this.#least = least;
    this.#isDense = span <= 4 * count + 1024;
    const bits = this.#isDense ? 0 : 32 - Math.clz32(2 * count);
    this.#shift = 32 - bits;
    this.#numbers = new Int32Array(this.#isDense ? span : 1 << bits);
    this.#ids = new Int32Array(this.#isDense ? 0 : 1 << bits);
  }

  get size(): number {
    return this.#size;
  }

  /** Returns the number of an id, or NONE if the id was not added. */
  get(id: number): number {
    const at = this.#isDense ? id - this.#least : this.#findHashSlot(id);
    return at >= 0 && at < this.#numbers.length ? (this.#numbers[at] as number) - 1 : NONE;
  }

  /** Returns the number of an id. A new id is first added with the given `number`. */
  getOrAssignNumber(id: number, number: number = this.#size): number {
    const numbers = this.#numbers;
    const at = this.#isDense ? id - this.#least : this.#findHashSlot(id);
    const known = numbers[at] as number;
    if (known !== 0) return known - 1;
    numbers[at] = number + 1;
    if (!this.#isDense) this.#ids[at] = id;
    this.#size++;
    return number;
  }

  /** Returns the hash slot that holds the id, or the free slot where it belongs. */
  #findHashSlot(id: number): number {
    const mask = this.#ids.length - 1;
    let slot = Math.imul(id, 0x9e37_79b1) >>> this.#shift;
    while (this.#numbers[slot] !== 0 && this.#ids[slot] !== id) slot = (slot + 1) & mask;
    return slot;
  }
}
