import { countRequiredOverlaps } from './interpreter/pairs.ts';

/** Counts the operations that overlapped another, and decides whether they prove contention. */
export class OverlapTally {
  /** Whether the load starts operations in pairs. A single overlap is then an accident. */
  readonly hasPairs: boolean;
  #operations = 0;
  #overlaps = 0;

  constructor(hasPairs = false) {
    this.hasPairs = hasPairs;
  }

  record(isOverlapping: boolean): void {
    this.#operations++;
    if (isOverlapping) this.#overlaps++;
  }

  get isEnough(): boolean {
    return this.#overlaps >= this.#countRequired(this.#operations);
  }

  /** Whether the overlaps are enough for a run of any length, so that counting may stop. */
  get isFinal(): boolean {
    return this.#overlaps >= this.#countRequired(Infinity);
  }

  /** Completes the words "saw …" of a failed sanity check. */
  describe(): string {
    return this.#overlaps === 0
      ? 'none'
      : `only ${this.#overlaps} in ${this.#operations} operations`;
  }

  #countRequired(operations: number): number {
    return this.hasPairs ? countRequiredOverlaps(operations) : 1;
  }
}
