const HISTOGRAM_RESOLUTION_NS = 1_000;
/** Each power of two has 128 buckets, so a bucket is at most 0.8 % wide. */
const SUB_BUCKET_BITS = 7;
const LINEAR_BUCKET_COUNT = 2 << SUB_BUCKET_BITS;
const LATENCY_MICROSECONDS_MAX = 2 ** 32 - 1;
const BUCKET_COUNT = ((32 - SUB_BUCKET_BITS) << SUB_BUCKET_BITS) + (1 << SUB_BUCKET_BITS);

/** Alternating bucket numbers and counts, sorted by bucket: `[bucket, count, bucket, …]`. */
export type SparseBucketCounts = Uint32Array;

export const EMPTY_BUCKET_COUNTS: SparseBucketCounts = new Uint32Array(0);

/** Returns the bucket of a latency. Latencies above 71 minutes are clamped. */
function bucketOf(latencyNs: number): number {
  const units = Math.min(Math.round(latencyNs / HISTOGRAM_RESOLUTION_NS), LATENCY_MICROSECONDS_MAX);
  if (units < LINEAR_BUCKET_COUNT) return units;
  const shift = 31 - Math.clz32(units) - SUB_BUCKET_BITS;
  return (shift << SUB_BUCKET_BITS) + (units >>> shift);
}

/** Returns the largest latency in a bucket, which is the value that HDR histograms report. */
export function bucketUpperBoundNs(bucket: number): number {
  if (bucket < LINEAR_BUCKET_COUNT) return bucket * HISTOGRAM_RESOLUTION_NS;
  const shift = (bucket >>> SUB_BUCKET_BITS) - 1;
  return ((bucket - (shift << SUB_BUCKET_BITS) + 1) * 2 ** shift - 1) * HISTOGRAM_RESOLUTION_NS;
}

/**
 * A reusable two-digit latency histogram for one short interval, exported as sparse counts.
 * `LatencyHistogram` is more precise but too large to keep one per second.
 */
export class CoarseLatencyHistogram {
  readonly #counts = new Uint32Array(BUCKET_COUNT);
  #lowest = BUCKET_COUNT;
  #highest = -1;

  record(latencyNs: number): void {
    const bucket = bucketOf(latencyNs);
    this.#counts[bucket] = (this.#counts[bucket] ?? 0) + 1;
    if (bucket < this.#lowest) this.#lowest = bucket;
    if (bucket > this.#highest) this.#highest = bucket;
  }

  toSparseCounts(): SparseBucketCounts {
    const found: number[] = [];
    for (let bucket = this.#lowest; bucket <= this.#highest; bucket++) {
      const count = this.#counts[bucket] ?? 0;
      if (count > 0) found.push(bucket, count);
    }
    return Uint32Array.from(found);
  }

  reset(): void {
    if (this.#highest >= 0) this.#counts.fill(0, this.#lowest, this.#highest + 1);
    this.#lowest = BUCKET_COUNT;
    this.#highest = -1;
  }
}

export function mergeCounts(a: SparseBucketCounts, b: SparseBucketCounts): SparseBucketCounts {
  if (a.length === 0) return b;
  if (b.length === 0) return a;
  const merged: number[] = [];
  let [i, j] = [0, 0];
  while (i < a.length || j < b.length) {
    const left = a[i] ?? Infinity;
    const right = b[j] ?? Infinity;
    let count = 0;
    if (left <= right) {
      count += a[i + 1] ?? 0;
      i += 2;
    }
    if (right <= left) {
      count += b[j + 1] ?? 0;
      j += 2;
    }
    merged.push(Math.min(left, right), count);
  }
  return Uint32Array.from(merged);
}

/**
 * Returns a latency quantile in nanoseconds, to two significant digits; 0 if the counts are empty.
 *
 * @param maxNs - the largest recorded latency, which caps the result
 */
export function quantileNs(counts: SparseBucketCounts, fraction: number, maxNs: number): number {
  let total = 0;
  for (let i = 1; i < counts.length; i += 2) total += counts[i] ?? 0;
  const rank = Math.max(1, Math.ceil(fraction * total));
  let seen = 0;
  for (let i = 0; i < counts.length; i += 2) {
    seen += counts[i + 1] ?? 0;
    if (seen >= rank) return Math.min(bucketUpperBoundNs(counts[i] ?? 0), maxNs);
  }
  return 0;
}

/**
 * Encodes counts for JSON in base 36, as in `5k:3,1,2:7`: each bucket's delta from the previous
 * one, then `:count` unless the count is 1. Bucket b < 256 is b µs; above, 128 buckets span a power
 * of two.
 */
export function encodeCounts(counts: SparseBucketCounts): string {
  const parts: string[] = [];
  let before = 0;
  for (let i = 0; i < counts.length; i += 2) {
    const bucket = counts[i] ?? 0;
    const count = counts[i + 1] ?? 0;
    const distance = (bucket - before).toString(36);
    parts.push(count === 1 ? distance : `${distance}:${count.toString(36)}`);
    before = bucket;
  }
  return parts.join(',');
}

export function decodeCounts(text: string): SparseBucketCounts {
  if (text === '') return EMPTY_BUCKET_COUNTS;
  let bucket = 0;
  return Uint32Array.from(
    text.split(',').flatMap((part) => {
      const [distance = '', count = '1'] = part.split(':');
      bucket += Number.parseInt(distance, 36);
      return [bucket, Number.parseInt(count, 36)];
    }),
  );
}
