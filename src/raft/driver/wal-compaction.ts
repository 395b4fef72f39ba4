import { defined } from '../../lib/assert.ts';
import type { LogIndex } from '../core/types.ts';
import type { BatchRetentionInfo } from './wal-records.ts';

/** The metadata that decides when a WAL segment can be removed. */
export interface SegmentRetentionInfo {
  readonly name: string;
  /** The highest index of a live entry in the segment. */
  maxIndex: number;
  /** Whether the segment starts with a head, so that replay can start here. */
  readonly hasHead: boolean;
}

/** The segments of a WAL, oldest first. The last one is being written. */
export class SegmentList {
  readonly #all: SegmentRetentionInfo[] = [];
  /** The segment with the latest record of the log base, if any. */
  #withBase: SegmentRetentionInfo | undefined;

  get all(): readonly SegmentRetentionInfo[] {
    return this.#all;
  }

  get currentSegmentHasHeader(): boolean {
    return this.#all.at(-1)?.hasHead === true;
  }

  /**
   * @param found - the segments that recovery replayed
   * @param current - the segment to continue in; with `hasCopy` it starts with a copy of the last
   *   batch
   */
  static fromRecoveredSegments(
    found: readonly SegmentRetentionInfo[],
    current: string,
    hasCopy: boolean,
  ): SegmentList {
    const segments = new SegmentList();
    for (const segment of found) segments.#all.push({ ...segment });
    if (!hasCopy || segments.#all.at(-1)?.name === current) return segments;
    const copied = defined(
      segments.#all.at(-1),
      'a recovered WAL with batches must have a segment',
    );
    segments.#all.push({ name: current, maxIndex: copied.maxIndex, hasHead: false });
    return segments;
  }

  /** Records a batch that was written to, or replayed from, a segment. */
  recordBatch(name: string, batch: BatchRetentionInfo): void {
    let segment = this.#all.at(-1);
    if (segment?.name !== name) {
      segment = { name, maxIndex: 0, hasHead: batch.hasHead };
      this.#all.push(segment);
    }
    if (batch.isReplaced) for (const one of this.#all) one.maxIndex = 0;
    if (batch.maxIndex > segment.maxIndex) segment.maxIndex = batch.maxIndex;
    if (batch.hasBase) this.#withBase = segment;
  }

  /**
   * Drops and returns the removable segments, oldest first. The remaining segments start with a
   * head and include the latest record of the log base.
   */
  takeRemovableSegments(base: LogIndex): readonly string[] {
    let end = 0;
    for (const [at, segment] of this.#all.entries()) {
      if (segment.hasHead) end = at;
      const isNeeded = segment.maxIndex > base || segment === this.#withBase;
      if (isNeeded || at === this.#all.length - 1) break;
    }
    return this.#all.splice(0, end).map(({ name }) => name);
  }
}
