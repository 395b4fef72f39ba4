import { MISSING_INDEX, READ_KIND } from './effects.ts';
import type { RegisterVersions } from './versions.ts';

/** The reads that began between `fromNs` (inclusive) and `toNs` after the newest write of their key. */
export interface TimeSinceWriteBin {
  readonly fromNs: number;
  readonly toNs: number;
  readonly reads: number;
  readonly stale: number;
}

/** The bins of one node that contain a read, in ascending order. */
export interface StaleShareCurve {
  /** Null for all nodes together. */
  readonly node: string | null;
  readonly bins: readonly TimeSinceWriteBin[];
}

/** The upper ends of the bins: 10 µs, 20 µs, 50 µs, 100 µs and so on, beyond any safe integer. */
const BIN_ENDS_NS: readonly number[] = Array.from({ length: 13 }, (_, decade) =>
  [1, 2, 5].map((step) => step * 10 ** (decade + 4)),
).flat();

/**
 * Calls `visit` for each measured read with the time from the latest confirmation of a version to
 * the read's invocation. Confirmations also prove staleness (see `findStaleReads`), so every stale
 * read is visited. A read before the first confirmation cannot be stale, and is skipped.
 *
 * @param times - from `eventTimes`
 */
export function forEachReadAfterWrite(
  { table: { events }, of, kind, confirmedAt }: RegisterVersions,
  times: Float64Array,
  visit: (row: number, sinceWriteNs: number) => void,
): void {
  let confirmedNs: number | undefined;
  for (let rank = 0; rank < events.length; rank++) {
    const event = events[rank] as number;
    const row = event >>> 1;
    const version = of[row] as number;
    if (version === MISSING_INDEX) continue;
    if (confirmedAt[version] === rank) confirmedNs = times[rank];
    else if ((event & 1) === 0 && kind[row] === READ_KIND && confirmedNs !== undefined)
      visit(row, (times[rank] as number) - confirmedNs);
  }
}

/** Counts reads and stale reads in logarithmic bins of the time since the write. */
export class TimeSinceWriteHistogram {
  readonly #reads = new Uint32Array(BIN_ENDS_NS.length);
  readonly #stale = new Uint32Array(BIN_ENDS_NS.length);

  record(sinceWriteNs: number, isStale: boolean): void {
    let bin = 0;
    while (bin < BIN_ENDS_NS.length - 1 && sinceWriteNs >= (BIN_ENDS_NS[bin] as number)) bin++;
    this.#reads[bin] = (this.#reads[bin] as number) + 1;
    if (isStale) this.#stale[bin] = (this.#stale[bin] as number) + 1;
  }

  bins(): readonly TimeSinceWriteBin[] {
    return BIN_ENDS_NS.map((toNs, bin) => ({
      fromNs: BIN_ENDS_NS[bin - 1] ?? 0,
      toNs,
      reads: this.#reads[bin] as number,
      stale: this.#stale[bin] as number,
    })).filter(({ reads }) => reads > 0);
  }
}
