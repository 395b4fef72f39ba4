import { errorRateOf, type OperationCounts } from '../../bench/load/counts.ts';
import type { Figures } from '../../bench/load/figures.ts';
import { SLOW_ERROR_NS } from '../../bench/load/ledger.ts';
import { formatDuration } from '../../lib/duration.ts';

/** Three significant digits, so that a few errors are never shown as 0 %. */
export function formatPercent(share: number): string {
  return `${Number((100 * share).toPrecision(3))} %`;
}

/** `write, connections 64, 200/s`. */
export function describeMeasurement({ operation, connections, askedPerSecond }: Figures): string {
  const rate = askedPerSecond === null ? '' : `, ${askedPerSecond}/s`;
  return `${operation}, connections ${connections}${rate}`;
}

/** `400 started, 390 succeeded, 8 failed, 2 unanswered (error rate 2.5 %)`. */
export function describeCounts(counts: OperationCounts): string {
  const { started, succeeded, failed, unanswered } = counts;
  const rate = formatPercent(errorRateOf(counts));
  return `${started} started, ${succeeded} succeeded, ${failed} failed, ${unanswered} unanswered (error rate ${rate})`;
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
