import type { EarlyEnd } from '../../results/cluster-log.ts';
import { assertNever } from '../../lib/assert.ts';
import { formatTimestamp } from '../../lib/duration.ts';

export function describeEarlyEnd(end: EarlyEnd): string {
  const at = formatTimestamp(end.atNs);
  switch (end.type) {
    case 'violation':
      return `stopped at ${at}, at the first violation (--stop-on-violation)`;
    case 'disk':
      return (
        `stopped at ${at}: ${formatSize(end.usedBytes)} of ${formatSize(end.maxBytes)} ` +
        'written, and the rest is reserved for the results (--max-disk)'
      );
    default:
      return assertNever(end);
  }
}

function formatSize(bytes: number): string {
  return `${(bytes / 1024 ** 2).toFixed(1)} MiB`;
}
