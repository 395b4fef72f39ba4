// The public types reach `latency.ts`, whose exports therefore must not name the bundled package.
import { build, type Histogram, JsHistogram } from 'hdr-histogram-js';

const SIGNIFICANT_DIGITS = 3;

/** Creates an HDR histogram of integers with three significant digits. */
export function emptyHistogram(): Histogram {
  return build({
    autoResize: true,
    lowestDiscernibleValue: 1,
    highestTrackableValue: 10_000_000,
    numberOfSignificantValueDigits: SIGNIFICANT_DIGITS,
    useWebAssembly: false,
  });
}

/** Equals `histogram.mean`, which takes milliseconds because it computes the value of each empty bucket. */
export function computeMean(histogram: Histogram): number {
  if (!(histogram instanceof JsHistogram) || histogram.totalCount === 0) return histogram.mean;
  let sum = 0;
  for (let i = 0; i < histogram.countsArrayLength; i++) {
    const count = histogram.getCountAtIndex(i);
    if (count > 0) sum += count * histogram.medianEquivalentValue(histogram.valueFromIndex(i));
  }
  return sum / histogram.totalCount;
}
