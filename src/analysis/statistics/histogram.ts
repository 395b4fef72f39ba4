// The public types reach `latency.ts`, whose exports therefore must not name the bundled package.
import { build, type Histogram } from 'hdr-histogram-js';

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
