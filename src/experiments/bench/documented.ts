import { formatStalenessSummary } from '../../report/text/stale-reads.ts';
import type { BenchJson } from './document.ts';

/** Returns sentences on the documented anomalies, which are the price of the measured performance. */
export function describeDocumentedResults({
  excused = [],
  staleReads,
}: BenchJson): readonly string[] {
  const counts = excused
    .flatMap(({ anomalies }) => anomalies)
    .map(({ count, kind }) => `${count} × ${kind}`);
  return [
    ...(staleReads ? [`Staleness: ${formatStalenessSummary(staleReads).headline}.`] : []),
    ...(counts.length > 0 ? [`Excused: ${counts.join(', ')}.`] : []),
  ];
}
