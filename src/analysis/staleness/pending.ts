import {
  IGNORED_READ_KIND,
  CAS_MISMATCH_KIND,
  MISSING_INDEX,
  READ_KIND,
  WRITE_KIND,
  type EncodedRegisterOperations,
} from './effects.ts';

/** The list id for unconditional mutations. */
export const BLIND_WRITES_LIST_ID = 0;
/** The list id for read-only operations that accept more than one value. */
export const READ_ONLY_LIST_ID = 1;
/** The list id for indeterminate writes whose values nothing expects: all interchangeable. */
export const UNREAD_WRITES_LIST_ID = 2;

/**
 * The operations that a search has not placed yet. Each is in one doubly linked list, ordered by
 * invocation. Operations must be restored in the reverse order of their removal (dancing links).
 */
export class UnplacedOperationLists {
  readonly #effects: EncodedRegisterOperations;
  /** Entries below `table.size` are rows; the others are the heads of circular lists. */
  readonly #next: Int32Array;
  readonly #previous: Int32Array;
  readonly #isRemoved: Uint8Array;
  /** Per value: the number of pending mutations that write it. */
  readonly #writers: Int32Array;
  /** Per value: the number of unplaced completed operations that must observe it. */
  readonly #finders: Int32Array;

  constructor(effects: EncodedRegisterOperations) {
    const { table, kind, expected, written, valueCount, dependsOnState } = effects;
    this.#effects = effects;
    this.#next = new Int32Array(table.size + 3 + 2 * valueCount);
    for (let entry = 0; entry < this.#next.length; entry++) this.#next[entry] = entry;
    this.#previous = this.#next.slice();
    this.#isRemoved = new Uint8Array(table.size);
    this.#writers = new Int32Array(valueCount);
    this.#finders = new Int32Array(valueCount);
    const isExpected = new Uint8Array(valueCount);
    for (const value of expected) if (value !== MISSING_INDEX) isExpected[value] = 1;
    for (let row = 0; row < table.size; row++) {
      if (kind[row] === IGNORED_READ_KIND) continue;
      const value = expected[row] as number;
      let list = kind[row] === WRITE_KIND ? BLIND_WRITES_LIST_ID : READ_ONLY_LIST_ID;
      if (value !== MISSING_INDEX && kind[row] !== CAS_MISMATCH_KIND) {
        list = kind[row] === READ_KIND ? readListId(value) : casListId(value);
      } else if (!table.isCompleted(row) && !dependsOnState) {
        if (isExpected[written[row] as number] === 0) list = UNREAD_WRITES_LIST_ID;
      }
      this.#next[row] = table.size + list;
      this.#previous[row] = this.#previous[table.size + list] as number;
      this.restore(row);
    }
  }

  /** The first row of a list; NONE if the list is empty or does not exist. */
  firstInList(list: number): number {
    return this.nextInList(this.#effects.table.size + list);
  }

  /** The next row of the same list; NONE at its end. `row` may be the one that was removed last. */
  nextInList(row: number): number {
    const next = this.#next[row] ?? MISSING_INDEX;
    return next < this.#isRemoved.length ? next : MISSING_INDEX;
  }

  isUnplaced(row: number): boolean {
    return this.#isRemoved[row] === 0;
  }

  /** Whether a pending completed operation must find a value that no pending mutation can write. */
  isNeededButUnwritable(value: number): boolean {
    if (value === MISSING_INDEX || this.#effects.dependsOnState) return false;
    return this.#writers[value] === 0 && this.#finders[value] !== 0;
  }

  remove(row: number): void {
    this.#next[this.#previous[row] as number] = this.#next[row] as number;
    this.#previous[this.#next[row] as number] = this.#previous[row] as number;
    this.#isRemoved[row] = 1;
    this.#updatePendingCounts(row, -1);
  }

  restore(row: number): void {
    this.#next[this.#previous[row] as number] = row;
    this.#previous[this.#next[row] as number] = row;
    this.#isRemoved[row] = 0;
    this.#updatePendingCounts(row, 1);
  }

  #updatePendingCounts(row: number, change: number): void {
    const { table, kind, expected, written } = this.#effects;
    const found = expected[row] as number;
    const left = written[row] as number;
    if (left !== MISSING_INDEX) this.#writers[left] = (this.#writers[left] as number) + change;
    if (found !== MISSING_INDEX && kind[row] !== CAS_MISMATCH_KIND && table.isCompleted(row)) {
      this.#finders[found] = (this.#finders[found] as number) + change;
    }
  }
}

/** Returns the list id for the reads that returned a value. */
export function readListId(value: number): number {
  return 3 + 2 * value;
}

/** Returns the list id for the compare-and-set operations that expect a value. */
export function casListId(value: number): number {
  return 4 + 2 * value;
}
