import { type LoadMeasurement, hasTooManyErrors } from './load/measurement.ts';
import type { SanityCheckFailure } from '../../results/cluster-log.ts';
import { describeCounts } from '../../analysis/statistics/operation-counts.ts';
import { formatPercent } from '../../lib/text.ts';
import { usageError } from '../../lib/failure-message.ts';
import type { BenchResults } from './document.ts';
import { describeMeasurement } from './text.ts';
import { parsePercentage } from '../run/flag-values.ts';

/** Parses a percentage such as `5%` into a fraction. @throws UserError (`usage`, GONG-E540) */
export function parseMaxErrorRate(text: string): number {
  const share = parsePercentage(text);
  if (share <= 1) return share;
  throw usageError({
    code: 'GONG-E540',
    what: `--max-error-rate ${text} is not a percentage`,
    why: 'the flag takes a number from 0 to 100 with a percent sign',
    fix: 'for example --max-error-rate 1%',
  });
}

/**
 * Evaluates the `bench-error-rate` gate: throughput and latency are meaningless if too many
 * operations failed. A knee search overloads the store on purpose, so it fails the gate only if its
 * first rate has too many errors.
 *
 * @param maxErrorRate - a fraction from 0 to 1
 */
export function checkErrorRate(
  { figures, knees }: BenchResults,
  { maxErrorRate, isKneeSearch }: { readonly maxErrorRate: number; readonly isKneeSearch: boolean },
): SanityCheckFailure | undefined {
  const hasNoKnee = ({ operation, connections }: LoadMeasurement): boolean =>
    knees.some(
      (knee) =>
        knee.operation === operation &&
        knee.connections === connections &&
        knee.keptPerSecond === null,
    );
  const invalid = figures.filter(
    (one) => hasTooManyErrors(one, maxErrorRate) && (!isKneeSearch || hasNoKnee(one)),
  );
  const [worst] = invalid.toSorted((a, b) => b.errorRate - a.errorRate);
  if (worst === undefined) return undefined;
  const stall =
    worst.errorRate > maxErrorRate
      ? ''
      : `; the clients spent ${formatPercent(worst.slowErrorTimeShare ?? 0)} of their time waiting for these errors`;
  return {
    gate: 'bench-error-rate',
    sentence:
      `${invalid.length} of ${figures.length} measurements exceeded --max-error-rate ${formatPercent(maxErrorRate)}. ` +
      `${describeMeasurement(worst)}: ${describeCounts(worst)}${stall}. ` +
      'Throughput and latency cover only the successful operations. ' +
      'Fix the errors, lower the load, or raise --max-error-rate',
  };
}
