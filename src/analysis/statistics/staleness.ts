import { encodeIntoCompressedBase64 } from 'hdr-histogram-js';
import { countValuesBelow } from '../../lib/binary-search.ts';
import { emptyHistogram } from './histogram.ts';
import { LatencyHistogram, type LatencySummary } from './latency.ts';

/** Quantiles of the number of versions that stale reads were behind. */
export interface VersionLagQuantiles {
  readonly p50: number;
  readonly p90: number;
  readonly p99: number;
  readonly max: number;
}

/** The staleness of the reads that one node served. */
export interface StalenessRow {
  /** Null in the row for all nodes. */
  readonly node: string | null;
  readonly readMode: string;
  readonly reads: number;
  /** The number of reads whose value had certainly been overwritten before they began. */
  readonly stale: number;
  /**
   * For stale reads, the time from the acknowledgment of the next version to the read's invocation.
   */
  readonly age: LatencySummary;
  /** For stale reads, the distance to the newest version acknowledged before the read began. */
  readonly versions: VersionLagQuantiles;
  /** The full histograms of `age` and `versions`, in compressed HDR format (base64). */
  readonly histograms: { readonly age: string; readonly versions: string };
}

/** A read of a key whose values are increasing version numbers. */
export interface VersionedKeyRead {
  readonly key: string;
  /** The version that was read; 0 if the key was absent. */
  readonly version: number;
  readonly node: string;
  readonly invokedNs: number;
}

/** The acknowledged versions of one key and their times, both ascending. */
interface AcknowledgedVersions {
  readonly versions: number[];
  readonly timesNs: number[];
}

/**
 * Measures read staleness during a run in which each key holds an increasing number, written by one
 * client at a time. A read is provably stale if a higher number was acknowledged before it began.
 * Uses 16 bytes of memory per version.
 */
export class StalenessTracker {
  readonly #keys = new Map<string, AcknowledgedVersions>();
  readonly #nodes = new Map<string, StalenessHistograms>();

  /** Call in acknowledgment order. Ignores a non-increasing version, as after a lost write. */
  recordWrite(key: string, version: number, acknowledgedNs: number): void {
    const its = this.#keys.get(key) ?? { versions: [], timesNs: [] };
    this.#keys.set(key, its);
    if (version <= (its.versions.at(-1) ?? 0)) return;
    its.versions.push(version);
    its.timesNs.push(acknowledgedNs);
  }

  recordRead({ key, version, node, invokedNs }: VersionedKeyRead): void {
    const ages = this.#nodes.get(node) ?? new StalenessHistograms();
    this.#nodes.set(node, ages);
    const { versions = [], timesNs = [] } = this.#keys.get(key) ?? {};
    ages.reads++;
    const newest = versions[countValuesBelow(timesNs, invokedNs) - 1] ?? 0;
    if (newest <= version) return;
    const replacedNs = timesNs[countValuesBelow(versions, version + 1)] ?? invokedNs;
    ages.recordStale(invokedNs - replacedNs, newest - version);
  }

  /** Returns the total row, then one row per node; no rows if nothing was read. */
  rows(readMode: string): readonly StalenessRow[] {
    if (this.#nodes.size === 0) return [];
    const all = new StalenessHistograms();
    for (const ages of this.#nodes.values()) all.merge(ages);
    const each = [...this.#nodes].toSorted(([one], [other]) => (one < other ? -1 : 1));
    return [
      { node: null, readMode, ...all.summary() },
      ...each.map(([node, ages]) => ({ node, readMode, ...ages.summary() })),
    ];
  }
}

/** Histograms of how far stale reads were behind, in time and in versions. */
class StalenessHistograms {
  reads = 0;
  readonly #age = new LatencyHistogram();
  readonly #versions = emptyHistogram();

  recordStale(ageNs: number, versions: number): void {
    this.#age.record(ageNs);
    this.#versions.recordValue(versions);
  }

  merge(other: StalenessHistograms): void {
    this.reads += other.reads;
    this.#age.merge(other.#age);
    this.#versions.add(other.#versions);
  }

  summary(): Omit<StalenessRow, 'node' | 'readMode'> {
    const versions = this.#versions;
    const { totalCount: stale, maxValue } = versions;
    const max = stale === 0 ? 0 : maxValue;
    const quantile = (percent: number): number =>
      stale === 0 ? 0 : Math.min(versions.getValueAtPercentile(percent), maxValue);
    return {
      reads: this.reads,
      stale,
      age: this.#age.summary(),
      versions: { p50: quantile(50), p90: quantile(90), p99: quantile(99), max },
      histograms: { age: this.#age.encode(), versions: encodeIntoCompressedBase64(versions) },
    };
  }
}
