import { ASSUMED_TIME_UNIT_NOTE } from '../../analysis/histories/events.ts';
import type { LoadedOperations } from '../../analysis/judge/load-operations.ts';
import { reviewUncheckedEvidence } from '../../analysis/judge/unchecked/operations.ts';
import type { ThresholdResult } from '../../analysis/statistics/snapshot.ts';
import { parseThreshold } from '../../analysis/thresholds/threshold.ts';
import { usageError } from '../../lib/failure-message.ts';

/** @throws UserError GONG-E633 if a threshold limits a duration that the file has no unit for */
export function requireTimeUnit(
  { modelled }: LoadedOperations,
  thresholds: readonly string[],
): void {
  if (modelled.history.fields?.isTimeUnitAssumed !== true) return;
  const timed = thresholds.find((text) => {
    const result = parseThreshold(text, []);
    if (!result.ok) return false;
    const { metric, limit } = result.threshold;
    // A limit of 0 is the same in every unit.
    return metric.type === 'staleness' && metric.name !== 'versions' && limit !== 0;
  });
  if (timed === undefined) return;
  throw usageError({
    code: 'GONG-E633',
    what: `the times in ${modelled.name} have no unit`,
    why: `--threshold '${timed}' limits a duration, so its result depends on the unit`,
    fix: 'pass --time-unit with ns, us, ms or s',
  });
}

/**
 * Returns the notes on how a measured history was read.
 *
 * @throws UserError GONG-E631 if the thresholds passed without evidence that could break them
 */
export function collectReadingNotes(
  loaded: LoadedOperations,
  thresholds: readonly ThresholdResult[],
): readonly string[] {
  const { remarks, fields, clock } = loaded.modelled.history;
  const isPass = thresholds.length > 0 && thresholds.every(({ kept }) => kept);
  // The reader has its own note for the other units that it assumes.
  const assumesNs = fields?.isTimeUnitAssumed === true && clock?.nsPerUnit === 1;
  return [
    ...remarks,
    ...(assumesNs ? [ASSUMED_TIME_UNIT_NOTE] : []),
    ...reviewUncheckedEvidence(loaded, isPass ? 'pass' : 'measurement'),
  ];
}
