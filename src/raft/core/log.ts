import { assert, defined } from '../../lib/assert.ts';
import {
  type Entry,
  type LogIndex,
  type LogPosition,
  logIndex,
  toTerm,
  type Term,
} from './types.ts';

/** The base of a log that was never compacted. */
export const LOG_START: LogPosition = { index: logIndex(0), term: toTerm(0) };

/** The in-memory Raft log. It starts after `base`; earlier entries are in a snapshot. */
export class RaftLog {
  #base: LogPosition;
  #entries: Entry[] = [];

  /** @param entries - consecutive entries that start directly after `base` */
  constructor(base: LogPosition, entries: readonly Entry[]) {
    this.#base = base;
    this.append(entries);
  }

  /** The position just before the first entry. */
  get base(): LogPosition {
    return this.#base;
  }

  get firstIndex(): LogIndex {
    return logIndex(this.base.index + 1);
  }

  get lastIndex(): LogIndex {
    return logIndex(this.base.index + this.#entries.length);
  }

  get last(): LogPosition {
    const entry = this.#entries.at(-1);
    return entry === undefined ? this.base : { index: entry.index, term: entry.term };
  }

  /** Returns undefined if the index was compacted or is beyond the end of the log. */
  termAt(index: LogIndex): Term | undefined {
    if (index === this.base.index) return this.base.term;
    return this.#entries[index - this.base.index - 1]?.term;
  }

  /** Returns up to `countMax` entries from `from` on. The first one may exceed `bytesMax`. */
  slice(from: LogIndex, countMax: number, bytesMax: number = Infinity): readonly Entry[] {
    const start = from - this.base.index - 1;
    assert(start >= 0, () => `entry ${from} has been compacted`);
    const end = Math.min(start + countMax, this.#entries.length);
    let bytes = 0;
    for (let i = start; i < end; i++) {
      bytes += defined(this.#entries[i], 'the index must be within the log').data.length;
      if (bytes > bytesMax && i > start) return this.#entries.slice(start, i);
    }
    return this.#entries.slice(start, end);
  }

  append(entries: readonly Entry[]): void {
    let before: LogPosition = this.#entries.at(-1) ?? this.base;
    for (const entry of entries) {
      const isNext = entry.index === before.index + 1;
      assert(isNext, () => `entry ${entry.index} leaves a gap in the log`);
      assert(entry.term >= before.term, 'terms in the log must not decrease');
      this.#entries.push(entry);
      before = entry;
    }
  }

  /** Removes the entry at `from` and all later entries. */
  truncate(from: LogIndex): void {
    assert(from > this.base.index, 'compacted entries cannot be truncated');
    this.#entries.length = Math.max(0, Math.min(this.#entries.length, from - this.base.index - 1));
  }

  /** Removes the entries up to and including `index`, which a snapshot must cover (§7). */
  compact(index: LogIndex): void {
    if (index <= this.base.index) return;
    const at = defined(this.termAt(index), () => `entry ${index} is not in the log`);
    this.#entries = this.#entries.slice(index - this.base.index);
    this.#base = { index, term: at };
  }

  /** Discards all entries because a newer snapshot replaces them (§7). */
  reset(base: LogPosition): void {
    this.#entries = [];
    this.#base = base;
  }

  /**
   * Returns the last position at or before `at.index` whose term is at most `at.term`. Later
   * entries cannot match a log that contains `at`, so conflicts are skipped a term at a time
   * (§5.3).
   */
  lastPossibleMatch(at: LogPosition): LogPosition {
    let index = Math.min(at.index, this.lastIndex);
    for (; index > this.base.index; index--) {
      const found = this.termAt(logIndex(index));
      if (found !== undefined && found <= at.term) return { index: logIndex(index), term: found };
    }
    return this.base;
  }
}
