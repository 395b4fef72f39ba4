import { computeVersionSpans, type CasVersionChains } from './chains.ts';
import { MISSING_INDEX, READ_KIND } from './effects.ts';
import { INITIAL_VERSION, type RegisterVersions } from './versions.ts';

/** The end rank of the initial version: before every event, but after the sentinel -1. */
const INITIAL_VERSION_RANK = -0.5;

/**
 * Decides whether a register is 2-atomic: whether some order of its operations respects real time
 * and lets each read return one of the two newest versions. A compare-and-set must find the newest.
 *
 * This is the LBT algorithm (Golab, Hurwitz, Li: On the k-atomicity-verification problem, ICDCS
 * 2013), which builds the order backwards. All reads invoked after the last write ends follow it,
 * so they may return its version and one other, which must be its predecessor. Each write thus
 * forces the previous one until no predecessor is forced, which completes an *epoch*. The remaining
 * history is 2-atomic if the whole is, so a completed epoch is never undone.
 *
 * A write counts as ended as soon as a read of its value has ended.
 */
export function isTwoAtomic(versions: RegisterVersions, chains: CasVersionChains): boolean {
  return new TwoAtomicitySearch(versions, chains.order).hasTwoAtomicOrder();
}

type EpochPlacementResult = 'complete' | 'impossible' | 'too-long';

class TwoAtomicitySearch {
  readonly #versions: RegisterVersions;
  readonly #ends: Float64Array;
  readonly #begins: Float64Array;
  /** The versions that took effect, sorted by the invocation of their writes. */
  readonly #byBegin: Int32Array;
  /** All entries of `#byBegin` from this index on are placed. */
  #beginsLeft: number;
  /** A doubly linked list of the versions outside completed epochs, sorted by end rank. */
  readonly #endsBefore: Int32Array;
  readonly #endsAfter: Int32Array;
  #lastEnd: number;
  /** The rows of the completed reads, in invocation order. */
  readonly #reads: Int32Array;
  readonly #isPlaced: Uint8Array;
  /** Per version: the number of unplaced compare-and-set operations that expect it. */
  readonly #waiting: Uint8Array;
  #readsLeft: number;
  #left: number;

  constructor(versions: RegisterVersions, shown: Int32Array) {
    const { table, count, from, of, kind } = versions;
    const { writeBegins, firstEnds } = computeVersionSpans(versions);
    this.#versions = versions;
    this.#begins = writeBegins;
    this.#begins[INITIAL_VERSION] = MISSING_INDEX;
    this.#ends = firstEnds;
    this.#ends[INITIAL_VERSION] = INITIAL_VERSION_RANK;
    this.#byBegin = shown
      .slice()
      .sort((a, b) => readArrayElement(writeBegins, a) - readArrayElement(writeBegins, b));
    this.#beginsLeft = shown.length;
    const byEnd = shown
      .slice()
      .sort((a, b) => readArrayElement(firstEnds, a) - readArrayElement(firstEnds, b));
    this.#endsBefore = new Int32Array(count).fill(MISSING_INDEX);
    this.#endsAfter = new Int32Array(count).fill(MISSING_INDEX);
    for (let i = 1; i < byEnd.length; i++) {
      this.#endsBefore[readArrayElement(byEnd, i)] = readArrayElement(byEnd, i - 1);
      this.#endsAfter[readArrayElement(byEnd, i - 1)] = readArrayElement(byEnd, i);
    }
    this.#lastEnd = byEnd.at(-1) ?? MISSING_INDEX;
    const rows: number[] = [];
    for (let row = 0; row < table.size; row++) {
      if (kind[row] === READ_KIND && of[row] !== MISSING_INDEX) rows.push(row);
    }
    this.#reads = Int32Array.from(rows);
    this.#readsLeft = rows.length;
    this.#isPlaced = new Uint8Array(count);
    this.#waiting = new Uint8Array(count);
    for (const version of shown) {
      const expected = from[version] as number;
      if (expected !== MISSING_INDEX) this.#waiting[expected] = 1;
    }
    this.#left = shown.length;
  }

  hasTwoAtomicOrder(): boolean {
    while (this.#left > 0) {
      if (!this.#completeEpoch()) return false;
    }
    return true;
  }

  /**
   * Tries each write that could come last, with iterative deepening, so that a candidate that fails
   * late cannot take much longer than the candidate that succeeds.
   */
  #completeEpoch(): boolean {
    const candidates = this.#findLastWriteCandidates();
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

  /** Returns the versions that no unplaced write must follow. */
  #findLastWriteCandidates(): readonly number[] {
    const found: number[] = [];
    const lastBegin = this.#latestWriteInvocation();
    for (
      let version = this.#lastEnd;
      version !== MISSING_INDEX;
      version = readArrayElement(this.#endsBefore, version)
    ) {
      if (readArrayElement(this.#ends, version) <= lastBegin) break;
      found.push(version);
    }
    return found;
  }

  /** Returns the latest invocation among the unplaced writes. */
  #latestWriteInvocation(): number {
    for (; this.#beginsLeft > 0; this.#beginsLeft--) {
      const version = readArrayElement(this.#byBegin, this.#beginsLeft - 1);
      if (this.#isPlaced[version] === 0) return readArrayElement(this.#begins, version);
    }
    return -Infinity;
  }

  #tryEpoch(last: number, steps: number): EpochPlacementResult {
    const readsLeft = this.#readsLeft;
    const beginsLeft = this.#beginsLeft;
    const placed: number[] = [];
    let next = last;
    let end: EpochPlacementResult = 'too-long';
    while (placed.length < steps) {
      const before = this.#prependVersion(next);
      if (before !== 'impossible') placed.push(next);
      if (before === 'complete' || before === 'impossible') {
        end = before;
        break;
      }
      next = before;
    }
    if (end === 'complete') {
      for (const version of placed) this.#removeCandidate(version);
      return end;
    }
    for (const version of placed) this.#setPlaced(version, false);
    this.#readsLeft = readsLeft;
    this.#beginsLeft = beginsLeft;
    return end;
  }

  /** Prepends a version to the order and returns its forced predecessor, if there is one. */
  #prependVersion(version: number): number | 'complete' | 'impossible' {
    if (
      this.#waiting[version] === 1 ||
      readArrayElement(this.#ends, version) <= this.#latestWriteInvocation()
    ) {
      return 'impossible';
    }
    const { table, of, from } = this.#versions;
    const expected = from[version] as number;
    let before = expected;
    while (this.#readsLeft > 0) {
      const row = readArrayElement(this.#reads, this.#readsLeft - 1);
      if (readArrayElement(table.invoke, row) < readArrayElement(this.#ends, version)) break;
      const seen = of[row] as number;
      this.#readsLeft--;
      if (seen === version || seen === before || this.#isPlaced[seen] === 1) continue;
      if (before !== MISSING_INDEX) return 'impossible';
      before = seen;
    }
    this.#setPlaced(version, true);
    return before === MISSING_INDEX ? 'complete' : before;
  }

  /** Removes a version of a completed epoch from the list of candidates. */
  #removeCandidate(version: number): void {
    const before = readArrayElement(this.#endsBefore, version);
    const after = readArrayElement(this.#endsAfter, version);
    if (before !== MISSING_INDEX) this.#endsAfter[before] = after;
    if (after === MISSING_INDEX) this.#lastEnd = before;
    else this.#endsBefore[after] = before;
  }

  #setPlaced(version: number, isPlaced: boolean): void {
    this.#isPlaced[version] = isPlaced ? 1 : 0;
    this.#left += isPlaced ? -1 : 1;
    const expected = this.#versions.from[version] as number;
    if (expected !== MISSING_INDEX) this.#waiting[expected] = isPlaced ? 0 : 1;
  }
}

function readArrayElement(numbers: Int32Array | Float64Array, index: number): number {
  return numbers[index] as number;
}
