import { formatDuration } from '../../lib/duration.ts';

/** For an axis: `10 ms`, not `10.0 ms`. */
export function tick(ns: number): string {
  return formatDuration(ns).replace(/\.?0+(?= )/, (zeros) => (zeros.startsWith('.') ? '' : zeros));
}
