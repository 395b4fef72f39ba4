import {
  decodeFromCompressedBase64,
  encodeIntoCompressedBase64,
  type Histogram,
} from 'hdr-histogram-js';
import { emptyHistogram, LatencyHistogram, type LatencySummary } from './latency.ts';

/** By how many versions stale reads were behind. */
export interface VersionSummary {
  readonly p50: number;
  readonly p90: number;
  readonly p99: number;
  readonly max: number;
}

/** How old what one node answered was. */
export interface StalenessRow {
  /** Null: all nodes together. */
  readonly node: string | null;
  readonly readMode: string;
  readonly reads: number;
  /** Reads of what had certainly been replaced before they began. */
  readonly stale: number;
  /** Of the stale ones: from the acknowledgement of the version after it to the beginning of the read. */
  readonly age: LatencySummary;
  /** Of the same: from what was read to the newest version that had been acknowledged when the read began. */
  readonly versions: VersionSummary;
  /** Both as whole histograms, compressed base64 of the HDR format: for merging runs. */
  readonly histograms: { readonly age: string; readonly versions: string };
}

/** What was read of a key whose versions are counted. */
export interface VersionRead {
  readonly key: string;
  /** 0 where it was absent. */
  readonly version: number;
  readonly node: string;
  readonly invokedNs: number;
}

/** Acknowledged versions of one key, both growing. */
interface Acknowledged {
  readonly versions: number[];
  readonly timesNs: number[];
}

/**
 * Tells of each read how old it was, where every key holds a number that only grows, written by one client at a
 * time. What was acknowledged before a read began had been there: an older number is stale by proof, whatever
 * else was under way. Memory grows with the versions, 16 bytes for each.
 */
export class StalenessWatch {
  readonly #keys = new Map<string, Acknowledged>();
  readonly #nodes = new Map<string, Ages>();

  /** In the order of acknowledgements. A number that does not grow is of a store that lost one: it tells nothing. */
  wrote(key: string, version: number, acknowledgedNs: number): void {
    const its = this.#keys.get(key) ?? { versions: [], timesNs: [] };
    this.#keys.set(key, its);
    if (version <= (its.versions.at(-1) ?? 0)) return;
    its.versions.push(version);
    its.timesNs.push(acknowledgedNs);
  }

  read({ key, version, node, invokedNs }: VersionRead): void {
    const ages = this.#nodes.get(node) ?? new Ages();
    this.#nodes.set(node, ages);
    const { versions = [], timesNs = [] } = this.#keys.get(key) ?? {};
    ages.reads++;
    const newest = versions[countBelow(timesNs, invokedNs) - 1] ?? 0;
    if (newest <= version) return;
    const replacedNs = timesNs[countBelow(versions, version + 1)] ?? invokedNs;
    ages.recordStale(invokedNs - replacedNs, newest - version);
  }

  /** All nodes together first, then each by its name; none where nothing was read. */
  rows(readMode: string): readonly StalenessRow[] {
    return rowsOf(this.#nodes, readMode);
  }
}

/** What one watch would have told that had seen the keys of both. */
export function mergeStaleness(
  a: readonly StalenessRow[],
  b: readonly StalenessRow[],
): readonly StalenessRow[] {
  return Map.groupBy([...a, ...b], ({ readMode }) => readMode)
    .entries()
    .flatMap(([readMode, rows]) => {
      const nodes = new Map<string, Ages>();
      for (const row of rows) {
        if (row.node === null) continue;
        const ages = nodes.get(row.node) ?? new Ages();
        ages.merge(Ages.decode(row));
        nodes.set(row.node, ages);
      }
      return rowsOf(nodes, readMode);
    })
    .toArray();
}

function rowsOf(nodes: ReadonlyMap<string, Ages>, readMode: string): readonly StalenessRow[] {
  if (nodes.size === 0) return [];
  const all = new Ages();
  for (const ages of nodes.values()) all.merge(ages);
  const each = [...nodes].toSorted(([one], [other]) => (one < other ? -1 : 1));
  return [
    { node: null, readMode, ...all.summary() },
    ...each.map(([node, ages]) => ({ node, readMode, ...ages.summary() })),
  ];
}

/** How far behind stale reads were, in time and in versions. */
class Ages {
  reads = 0;
  readonly #age: LatencyHistogram;
  readonly #versions: Histogram;

  constructor(age = new LatencyHistogram(), versions = emptyHistogram()) {
    this.#age = age;
    this.#versions = versions;
  }

  static decode({ histograms, reads }: StalenessRow): Ages {
    const versions = emptyHistogram();
    versions.add(decodeFromCompressedBase64(histograms.versions));
    const ages = new Ages(LatencyHistogram.decode(histograms.age), versions);
    ages.reads = reads;
    return ages;
  }

  recordStale(ageNs: number, versions: number): void {
    this.#age.record(ageNs);
    this.#versions.recordValue(versions);
  }

  merge(other: Ages): void {
    this.reads += other.reads;
    this.#age.merge(other.#age);
    this.#versions.add(other.#versions);
  }

  summary(): Omit<StalenessRow, 'node' | 'readMode'> {
    const versions = this.#versions;
    const { totalCount: stale, maxValue } = versions;
    const quantile = (percent: number): number =>
      stale === 0 ? 0 : Math.min(versions.getValueAtPercentile(percent), maxValue);
    return {
      reads: this.reads,
      stale,
      age: this.#age.summary(),
      versions: {
        p50: quantile(50),
        p90: quantile(90),
        p99: quantile(99),
        max: stale === 0 ? 0 : maxValue,
      },
      histograms: { age: this.#age.encode(), versions: encodeIntoCompressedBase64(versions) },
    };
  }
}

/** How many of them, which grow, are less. */
function countBelow(growing: readonly number[], bound: number): number {
  let [low, high] = [0, growing.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((growing[middle] ?? Infinity) < bound) low = middle + 1;
    else high = middle;
  }
  return low;
}
