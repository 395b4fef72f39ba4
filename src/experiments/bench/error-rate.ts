import {
  describeMeasurement,
  type LoadMeasurement,
  hasTooManyErrors,
  splitByFunction,
} from '../../analysis/statistics/load-measurement.ts';
import type { SanityCheckFailure } from '../../results/cluster-log.ts';
import { describeCounts, errorRateOf } from '../../analysis/statistics/operation-counts.ts';
import { escapeToOneLine } from '../../lib/one-line.ts';
import { formatPercent, plural } from '../../lib/text.ts';
import { usageError } from '../../lib/failure-message.ts';
import type { BenchResults } from './document.ts';
import { parsePercentage } from '../../plan/flags/flag-values.ts';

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
  { figures, knees }: Pick<BenchResults, 'figures' | 'knees'>,
  { maxErrorRate, isKneeSearch }: { readonly maxErrorRate: number; readonly isKneeSearch: boolean },
): SanityCheckFailure | undefined {
  const hasNoKnee = ({ operation, connections, repetition }: LoadMeasurement): boolean =>
    knees.some(
      (knee) =>
        knee.operation === operation &&
        knee.connections === connections &&
        knee.repetition === repetition &&
        knee.keptPerSecond === null,
    );
  const invalid = figures
    .filter((one) => !isKneeSearch || hasNoKnee(one))
    .flatMap(
      (one) =>
        [one, ...listFailingFunctions(one)].find((part) => hasTooManyErrors(part, maxErrorRate)) ??
        [],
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
      'Fix the errors, lower the load or its --isolation, or raise --max-error-rate',
  };
}

/** A function of a mix that has failed this often, and has never succeeded, does not work. */
const FUNCTION_ERRORS_MIN = 10;

/** The errors of a rare function would vanish in the error rate of its mix. */
function listFailingFunctions(one: LoadMeasurement): readonly LoadMeasurement[] {
  if (one.operation === 'workload') return [];
  return splitByFunction(one).filter(
    ({ succeeded, errors }) => succeeded === 0 && errors >= FUNCTION_ERRORS_MIN,
  );
}

/** A load phase may lose this share of its keys, even if the measurements may have no errors. */
const LOAD_PHASE_ERROR_RATE_TOLERANCE = 0.05;

/** Evaluates the `bench-load-phase` gate: reads of absent keys say nothing about reads of values. */
export function checkLoadPhase(
  { loadPhase }: Pick<BenchResults, 'loadPhase'>,
  maxErrorRate: number,
): SanityCheckFailure | undefined {
  const limit = Math.max(maxErrorRate, LOAD_PHASE_ERROR_RATE_TOLERANCE);
  if (!loadPhase || errorRateOf(loadPhase) <= limit) return undefined;
  return {
    gate: 'bench-load-phase',
    sentence:
      `More than ${formatPercent(limit)} of the initial writes failed: ${describeCounts(loadPhase)}. ` +
      'The measurements therefore used keys without a value. Fix the errors, or raise --max-error-rate',
  };
}

/** Evaluates the `bench-wrong-reads` gate. A store that drops values does less work than it should. */
export function checkReads(
  { wrongReads }: Pick<BenchResults, 'wrongReads'>,
  maxErrorRate: number,
): SanityCheckFailure | undefined {
  if (wrongReads === undefined || maxErrorRate === 1) return undefined;
  return {
    gate: 'bench-wrong-reads',
    sentence:
      `${plural(wrongReads.count, 'read')} returned a foreign value, or no value after an acknowledged write. ` +
      `For example, ${escapeToOneLine(wrongReads.example)}. The store or its client loses or alters values, which are strings ` +
      'of --value-size. For a cache that evicts keys, pass --max-error-rate 100%',
  };
}

/** Evaluates the `bench-read-back` gate. Without a read, a store that discards every write would pass. */
export function checkReadBack(
  { readBackError }: Pick<BenchResults, 'readBackError'>,
  maxErrorRate: number,
): SanityCheckFailure | undefined {
  if (readBackError === undefined || maxErrorRate === 1) return undefined;
  return {
    gate: 'bench-read-back',
    sentence:
      `every read of the written keys failed (${escapeToOneLine(readBackError)}), so no written value was verified. ` +
      'Fix the reads, or pass --max-error-rate 100%',
  };
}
