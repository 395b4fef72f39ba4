import { NEVER } from '../../../checker/index.ts';
import { NONE, READ } from './effects.ts';
import { INITIAL, type Versions } from './versions.ts';

/** A read of a version that had certainly been overwritten before the read began. Rows are those of the table. */
export interface LateRead {
  readonly row: number;
  /** The mutation that overwrote it, or one of those after it. */
  readonly newer: number;
  /** The operation whose completion proves it first: that mutation, or a read that saw what it wrote. */
  readonly proof: number;
  /** From the completion of the proof to the invocation of the read; null without times. */
  readonly lateNs: number | null;
  /** At least so many newer versions were there. */
  readonly versionsBehind: number;
}

/** Limits the work per read. The number of versions that it is behind stays a lower bound. */
const EARLY_SUCCESSORS_MAX = 64;

/**
 * Finds reads that are stale by proof, each with the earliest proof. Assumed of the store is only this:
 *
 * - A mutation takes effect at one instant at most, after its invocation. An acknowledged one does, and before its
 *   completion. A compare-and-set takes effect only in the state that it expects.
 * - A read returns what the state was at some instant before its completion: it may be old, but it was there.
 *
 * Take a version `v` whose value only one operation wrote. It was the state for one stretch of time, which has begun
 * when `v` shows. A mutation that was invoked after that takes effect later, so `v` is over when that mutation's own
 * version shows. `v` is over, too, when a compare-and-set from `v` shows. A read that begins after the first of these
 * moments is stale.
 *
 * A write that overlaps that of `v` proves nothing, though one of the two was overwritten: nobody knows which.
 * So one of two reads that disagree about such writes must be stale, and neither is named.
 *
 * The versions that a read is behind are the mutations that were invoked after `v` had shown, and have shown before
 * the read began: all of them took effect in between. So did the compare-and-set operations that continue from `v`
 * and were invoked earlier, if they have shown.
 *
 * @param overwriters - from `overwritersOf`
 * @param times - from `eventTimes`
 * @returns in the order of invocation
 */
export function findLateReads(
  versions: Versions,
  overwriters: Int32Array,
  times: Float64Array | undefined,
): readonly LateRead[] {
  const { table, count, of, kind, shownAt, shownBy, writer, invokedBefore } = versions;
  const late: LateRead[] = [];
  // The versions that have shown so far, counted by the rows of their writes.
  const shown = new SuffixCounts(table.size);
  let byShowing: Int32Array | undefined;
  let successors: Int32Array | undefined;
  let next = 0;
  for (let row = 0; row < table.size; row++) {
    const version = of[row] as number;
    if (kind[row] !== READ || version === NONE) continue;
    const by = overwriters[version] as number;
    const begin = table.invoke[row] as number;
    if (by === NONE || (shownAt[by] as number) > begin) continue;
    byShowing ??= inOrderOfShowing(versions);
    for (; next < count && (shownAt[byShowing[next] as number] as number) < begin; next++) {
      const write = writer[byShowing[next] as number] as number;
      if (write !== NONE) shown.add(write);
    }
    successors ??= findSuccessors(versions);
    const firstNewer = invokedBefore[version] as number;
    let early = 0;
    for (let at = successors[version] as number; early < EARLY_SUCCESSORS_MAX; early++) {
      if (at === NONE || at === version || (writer[at] as number) >= firstNewer) break;
      if ((shownAt[at] as number) > begin) break;
      at = successors[at] as number;
    }
    const versionsBehind = Math.max(1, early + shown.from(firstNewer));
    const lateNs =
      times === undefined
        ? null
        : (times[begin] as number) - (times[shownAt[by] as number] as number);
    const [newer, proof] = [writer[by] as number, shownBy[by] as number];
    late.push({ row, newer, proof, lateNs, versionsBehind });
  }
  return late;
}

/** Per version: a compare-and-set that replaced it; NONE if none has shown. */
function findSuccessors({ count, from, shownAt }: Versions): Int32Array {
  const successors = new Int32Array(count).fill(NONE);
  for (let version = INITIAL + 1; version < count; version++) {
    const expected = from[version] as number;
    if (expected !== NONE && shownAt[version] !== NEVER) successors[expected] = version;
  }
  return successors;
}

function inOrderOfShowing({ count, shownAt }: Versions): Int32Array {
  const versions = Array.from({ length: count }, (_, version) => version);
  return Int32Array.from(versions.sort((a, b) => (shownAt[a] as number) - (shownAt[b] as number)));
}

/** Per version: of those that are certainly newer, the first that shows; NONE where none does. */
export function overwritersOf({
  table,
  count,
  from,
  of,
  kind,
  shownAt,
  invokedBefore,
}: Versions): Int32Array {
  const earlier = (a: number, b: number): number => {
    if (a === NONE || b === NONE) return a === NONE ? b : a;
    return (shownAt[a] as number) <= (shownAt[b] as number) ? a : b;
  };
  // Per row: of the versions written by it and by later rows, the first that shows.
  const firstSince = new Int32Array(table.size + 1).fill(NONE);
  for (let row = table.size - 1; row >= 0; row--) {
    const version = kind[row] === READ ? NONE : (of[row] as number);
    const isShown = version !== NONE && shownAt[version] !== NEVER;
    const later = firstSince[row + 1] as number;
    firstSince[row] = isShown ? earlier(version, later) : later;
  }
  const overwriters = new Int32Array(count).fill(NONE);
  for (let version = INITIAL; version < count; version++) {
    if (shownAt[version] === NEVER) continue;
    overwriters[version] = firstSince[invokedBefore[version] as number] as number;
  }
  for (let version = INITIAL + 1; version < count; version++) {
    const expected = from[version] as number;
    if (expected === NONE || expected === version || shownAt[version] === NEVER) continue;
    overwriters[expected] = earlier(overwriters[expected] as number, version);
  }
  return overwriters;
}

/** Counts rows, and tells how many there are from one row on (a Fenwick tree). */
class SuffixCounts {
  readonly #sums: Int32Array;

  constructor(size: number) {
    this.#sums = new Int32Array(size + 1);
  }

  add(row: number): void {
    for (let at = this.#sums.length - 1 - row; at < this.#sums.length; at += at & -at) {
      this.#sums[at] = (this.#sums[at] as number) + 1;
    }
  }

  from(row: number): number {
    let sum = 0;
    for (let at = this.#sums.length - 1 - row; at > 0; at -= at & -at) {
      sum += this.#sums[at] as number;
    }
    return sum;
  }
}
