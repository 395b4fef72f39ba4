import { decodeFromCompressedBase64, encodeIntoCompressedBase64 } from 'hdr-histogram-js';
import { computeMean, emptyHistogram } from './histogram.ts';

/** The histogram's resolution is one microsecond; a loopback round trip takes tens of them. */
const HISTOGRAM_RESOLUTION_NS = 1_000;

/** Latency statistics to three significant digits. All are zero if `count` is 0. */
export interface LatencySummary {
  readonly count: number;
  readonly minNs: number;
  readonly meanNs: number;
  readonly p50Ns: number;
  readonly p90Ns: number;
  readonly p95Ns: number;
  readonly p99Ns: number;
  readonly p999Ns: number;
  readonly maxNs: number;
}

/** A quantile of a distribution. `fraction` is 0.99 for p99. */
export interface SpectrumPoint {
  readonly fraction: number;
  readonly latencyNs: number;
}

/** A spectrum has this many points for each halving of the distance to 100 %. */
const SPECTRUM_POINTS_PER_HALVING = 5;

/**
 * An HDR histogram of latencies: constant memory, three significant digits, microsecond resolution.
 * Histograms of several runs can be merged exactly, whereas quantiles cannot be averaged.
 */
export class LatencyHistogram {
  readonly #histogram = emptyHistogram();

  static decode(text: string): LatencyHistogram {
    const decoded = new LatencyHistogram();
    decoded.#histogram.add(decodeFromCompressedBase64(text));
    return decoded;
  }

  get count(): number {
    return this.#histogram.totalCount;
  }

  /** @param latencyNs - must not be negative; may be 0 in an open loop */
  record(latencyNs: number): void {
    this.#histogram.recordValue(Math.round(latencyNs / HISTOGRAM_RESOLUTION_NS));
  }

  recordMany(latencyNs: number, count: number): void {
    this.#histogram.recordValueWithCount(Math.round(latencyNs / HISTOGRAM_RESOLUTION_NS), count);
  }

  merge(other: LatencyHistogram): void {
    this.#histogram.add(other.#histogram);
  }

  /** `fraction` is 0.99 for p99. Returns 0 if the histogram is empty. */
  quantileNs(fraction: number): number {
    if (this.count === 0) return 0;
    // The library returns a bucket's upper bound, which may exceed every recorded value.
    const value = this.#histogram.getValueAtPercentile(fraction * 100);
    return Math.min(value, this.#histogram.maxValue) * HISTOGRAM_RESOLUTION_NS;
  }

  summary(): LatencySummary {
    const { totalCount, minNonZeroValue, maxValue } = this.#histogram;
    const hasZero = totalCount > 0 && this.#histogram.getValueAtPercentile(0) === 0;
    const min = totalCount === 0 || hasZero ? 0 : minNonZeroValue;
    return {
      count: totalCount,
      minNs: min * HISTOGRAM_RESOLUTION_NS,
      meanNs: Math.round(computeMean(this.#histogram) * HISTOGRAM_RESOLUTION_NS),
      p50Ns: this.quantileNs(0.5),
      p90Ns: this.quantileNs(0.9),
      p95Ns: this.quantileNs(0.95),
      p99Ns: this.quantileNs(0.99),
      p999Ns: this.quantileNs(0.999),
      maxNs: totalCount === 0 ? 0 : maxValue * HISTOGRAM_RESOLUTION_NS,
    };
  }

  /** Returns the quantiles from the minimum to the maximum, with finer steps in the tail. */
  spectrum(): readonly SpectrumPoint[] {
    if (this.count === 0) return [];
    const length = Math.floor(SPECTRUM_POINTS_PER_HALVING * Math.log2(this.count)) + 1;
    const fractions = Array.from({ length }, (_, i) => 1 - 2 ** (-i / SPECTRUM_POINTS_PER_HALVING));
    return [...fractions, 1].map((fraction) => ({
      fraction,
      latencyNs: this.quantileNs(fraction),
    }));
  }

  /** Formats the spectrum in milliseconds as an `.hgrm` file, which HdrHistogram's plotter reads. */
  formatHgrm(): string {
    const unitsPerMillisecond = 1e6 / HISTOGRAM_RESOLUTION_NS;
    return this.#histogram.outputPercentileDistribution(
      SPECTRUM_POINTS_PER_HALVING,
      unitsPerMillisecond,
    );
  }

  /** Encodes the histogram, in microseconds, as compressed base64 that HDR tools can read. */
  encode(): string {
    return encodeIntoCompressedBase64(this.#histogram);
  }

  reset(): void {
    this.#histogram.reset();
  }
}
