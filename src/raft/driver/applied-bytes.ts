import type { Entry, LogIndex } from '../core/types.ts';

/** The minimum distance between marks, so that many small entries need few marks. */
const CHECKPOINT_SPACING_BYTES = 64 * 1024;

interface ByteCountCheckpoint {
  readonly index: number;
  /** The total size of the entries up to `index`. */
  readonly bytes: number;
}

/** Tracks the cumulative size of applied entries, for byte-based snapshot and retention limits. */
export class AppliedBytesTracker {
  #marks: ByteCountCheckpoint[] = [];
  #total = 0;

  get total(): number {
    return this.#total;
  }

  countAppliedEntries(entries: readonly Entry[]): void {
    for (const { index, data } of entries) {
      this.#total += data.length;
      const before = this.#marks.at(-1)?.bytes ?? 0;
      if (this.#total - before >= CHECKPOINT_SPACING_BYTES)
        this.#marks.push({ index, bytes: this.#total });
    }
  }

  /** Returns the latest marked index at least `bytes` before `last`, or 0 if there is none. */
  indexAtBytesBefore(last: LogIndex, bytes: number): number {
    const end = this.#marks.findLast(({ index }) => index <= last)?.bytes ?? 0;
    return this.#marks.findLast((mark) => mark.bytes <= end - bytes)?.index ?? 0;
  }

  dropMarksBefore(base: LogIndex): void {
    this.#marks = this.#marks.filter(({ index }) => index >= base);
  }
}
