import { spansOf, type Chains } from './chains.ts';
import { NONE, READ } from './effects.ts';
import { INITIAL, type Versions } from './versions.ts';

/** The initial version ends before everything; but after nothing, which begins at -1. */
const BEFORE_ALL = -0.5;

/**
 * Decides whether a register is 2-atomic: whether there is one order of its operations, in agreement with real time,
 * in which each read returns one of the two newest versions. A compare-and-set must find the newest.
 *
 * This is the algorithm LBT of Golab, Hurwitz and Li (On the k-atomicity-verification problem, ICDCS 2013). It builds
 * the order from its end. Whichever write comes last, all reads that begin after its end follow it, so they may return
 * its version and one other, which must then be the one before. So one write leads to the next, until nothing says
 * which comes before: an *epoch* is complete. What is left has fewer versions to choose from, and is 2-atomic if the
 * whole is: no epoch that was completed has to be taken back.
 *
 * A write counts as ended when a read of it has ended: it was there by then.
 */
export function isTwoAtomic(versions: Versions, chains: Chains): boolean {
  return new Epochs(versions, chains.order).canPlaceAll();
}

type EpochEnd = 'complete' | 'impossible' | 'too-long';

class Epochs {
  readonly #versions: Versions;
  readonly #ends: Float64Array;
  readonly #begins: Float64Array;
  /** Versions that took effect, by the beginning of their writes. */
  readonly #byBegin: Int32Array;
  /** All in #byBegin from here on are placed. */
  #beginsLeft: number;
  /** Versions outside of complete epochs by their ends, the last first: each leads to the next one, and back. */
  readonly #endsBefore: Int32Array;
  readonly #endsAfter: Int32Array;
  #lastEnd: number;
  /** Completed reads by their beginning, as rows. */
  readonly #reads: Int32Array;
  readonly #isPlaced: Uint8Array;
  /** Per version: how many compare-and-set that expect it are not placed. */
  readonly #waiting: Uint8Array;
  #readsLeft: number;
  #left: number;

  constructor(versions: Versions, shown: Int32Array) {
    const { table, count, from, of, kind } = versions;
    const { writeBegins, firstEnds } = spansOf(versions);
    this.#versions = versions;
    this.#begins = writeBegins;
    this.#begins[INITIAL] = NONE;
    this.#ends = firstEnds;
    this.#ends[INITIAL] = BEFORE_ALL;
    this.#byBegin = shown.slice().sort((a, b) => at(writeBegins, a) - at(writeBegins, b));
    this.#beginsLeft = shown.length;
    const byEnd = shown.slice().sort((a, b) => at(firstEnds, a) - at(firstEnds, b));
    this.#endsBefore = new Int32Array(count).fill(NONE);
    this.#endsAfter = new Int32Array(count).fill(NONE);
    for (let i = 1; i < byEnd.length; i++) {
      this.#endsBefore[at(byEnd, i)] = at(byEnd, i - 1);
      this.#endsAfter[at(byEnd, i - 1)] = at(byEnd, i);
    }
    this.#lastEnd = byEnd.at(-1) ?? NONE;
    const rows: number[] = [];
    for (let row = 0; row < table.size; row++) {
      if (kind[row] === READ && of[row] !== NONE) rows.push(row);
    }
    this.#reads = Int32Array.from(rows);
    this.#readsLeft = rows.length;
    this.#isPlaced = new Uint8Array(count);
    this.#waiting = new Uint8Array(count);
    for (const version of shown) {
      const expected = from[version] as number;
      if (expected !== NONE) this.#waiting[expected] = 1;
    }
    this.#left = shown.length;
  }

  canPlaceAll(): boolean {
    while (this.#left > 0) {
      if (!this.#completeEpoch()) return false;
    }
    return true;
  }

  /**
   * Tries each write that may come last. All get the same number of steps, and then more, so that none which leads
   * far and then fails takes much longer than the one that succeeds.
   */
  #completeEpoch(): boolean {
    const candidates = this.#candidates();
    for (let steps = 8; ; steps *= 4) {
      let isOpen = false;
      for (const candidate of candidates) {
        const end = this.#tryEpoch(candidate, steps);
        if (end === 'complete') return true;
        isOpen ||= end === 'too-long';
      }
      if (!isOpen) return false;
    }
  }

  /** Versions that no remaining write must follow. */
  #candidates(): readonly number[] {
    const found: number[] = [];
    const lastBegin = this.#lastBegin();
    for (let version = this.#lastEnd; version !== NONE; version = at(this.#endsBefore, version)) {
      if (at(this.#ends, version) <= lastBegin) break;
      found.push(version);
    }
    return found;
  }

  /** When the last of the writes began that are not placed. */
  #lastBegin(): number {
    for (; this.#beginsLeft > 0; this.#beginsLeft--) {
      const version = at(this.#byBegin, this.#beginsLeft - 1);
      if (this.#isPlaced[version] === 0) return at(this.#begins, version);
    }
    return -Infinity;
  }

  #tryEpoch(last: number, steps: number): EpochEnd {
    const readsLeft = this.#readsLeft;
    const beginsLeft = this.#beginsLeft;
    const placed: number[] = [];
    let next = last;
    let end: EpochEnd = 'too-long';
    while (placed.length < steps) {
      const before = this.#place(next);
      if (before !== 'impossible') placed.push(next);
      if (before === 'complete' || before === 'impossible') {
        end = before;
        break;
      }
      next = before;
    }
    if (end === 'complete') {
      for (const version of placed) this.#forget(version);
      return end;
    }
    for (const version of placed) this.#setPlaced(version, false);
    this.#readsLeft = readsLeft;
    this.#beginsLeft = beginsLeft;
    return end;
  }

  /** Places a version before all that are placed. @returns the one that must come before it, if any must */
  #place(version: number): number | 'complete' | 'impossible' {
    if (this.#waiting[version] === 1 || at(this.#ends, version) <= this.#lastBegin()) {
      return 'impossible';
    }
    const { table, of, from } = this.#versions;
    const expected = from[version] as number;
    let before = expected;
    while (this.#readsLeft > 0) {
      const row = at(this.#reads, this.#readsLeft - 1);
      if (at(table.invoke, row) < at(this.#ends, version)) break;
      const seen = of[row] as number;
      this.#readsLeft--;
      if (seen === version || seen === before || this.#isPlaced[seen] === 1) continue;
      if (before !== NONE) return 'impossible';
      before = seen;
    }
    this.#setPlaced(version, true);
    return before === NONE ? 'complete' : before;
  }

  /** Takes a version of a complete epoch from those that may come last. */
  #forget(version: number): void {
    const before = at(this.#endsBefore, version);
    const after = at(this.#endsAfter, version);
    if (before !== NONE) this.#endsAfter[before] = after;
    if (after === NONE) this.#lastEnd = before;
    else this.#endsBefore[after] = before;
  }

  #setPlaced(version: number, isPlaced: boolean): void {
    this.#isPlaced[version] = isPlaced ? 1 : 0;
    this.#left += isPlaced ? -1 : 1;
    const expected = this.#versions.from[version] as number;
    if (expected !== NONE) this.#waiting[expected] = isPlaced ? 0 : 1;
  }
}

function at(numbers: Int32Array | Float64Array, index: number): number {
  return numbers[index] as number;
}
