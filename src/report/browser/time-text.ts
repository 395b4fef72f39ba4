import { formatDuration } from '../../lib/duration.ts';

/** Formats a duration without trailing zeros: `10 ms` instead of `10.0 ms`. */
export function tick(ns: number): string {
  return formatDuration(ns).replace(/\.?0+(?= )/, (zeros) => (zeros.startsWith('.') ? '' : zeros));
}
