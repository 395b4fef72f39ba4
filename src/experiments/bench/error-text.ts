import {
  describeCounts,
  type OperationCounts,
} from '../../analysis/statistics/operation-counts.ts';
import type { Figures } from './load/figures.ts';
import { SLOW_ERROR_NS } from './load/ledger.ts';
import { formatDuration } from '../../lib/duration.ts';

/** Formats a measurement's label, as in `write, connections 64, 200/s`. */
export function describeMeasurement({ operation, connections, askedPerSecond }: Figures): string {
  const rate = askedPerSecond === null ? '' : `, ${askedPerSecond}/s`;
  return `${operation}, connections ${connections}${rate}`;
}

/** One line for each kind of error, below a heading. No lines if all operations succeeded. */
export function describeErrors(subject: string, counts: OperationCounts): readonly string[] {
  if (counts.errorKinds.length === 0) return [];
  return [
    `errors   ${subject}: ${describeCounts(counts)}`,
    ...counts.errorKinds.map(({ outcome, kind, count, maxNs }) => {
      const wait = maxNs < SLOW_ERROR_NS ? '' : ` after up to ${formatDuration(maxNs)}`;
      return `         ${count} ${outcome}${wait}: ${kind}`;
    }),
  ];
}

/** The longest wait for an error, if it shows a stall that no successful operation shows. */
export function findHiddenStallNs({ errorKinds, latency }: Figures): number | undefined {
  const longestNs = Math.max(0, ...errorKinds.map(({ maxNs }) => maxNs));
  return longestNs >= SLOW_ERROR_NS && longestNs > latency.maxNs ? longestNs : undefined;
}
