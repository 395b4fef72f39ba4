import type { IsolationLevel, IsolationResult } from '../../../../checker/index.ts';
import {
  assessAnomalies,
  includesIsolation,
  reportedLevels,
  type UnassessedAnomaly,
} from '../../../../checker/startup.ts';
import type { IsolationRequirement } from './verdict.ts';

type Validity = IsolationResult['valid'];

/**
 * Combines the results of epochs into the result of their history.
 *
 * SAFETY: Epochs share no key, so only session and real-time edges connect them. Session edges lead
 * only to later epochs, because no process returns to an earlier one. Real-time order is local
 * (Herlihy and Wing 1990, §3.1): a path that leaves an epoch and returns to it can be replaced by
 * one real-time edge. A level therefore holds if and only if it holds in every epoch.
 */
export function mergeEpochResults(
  results: readonly IsolationResult[],
  { isolation, allow }: IsolationRequirement,
): IsolationResult {
  const sum = (count: 'completed' | 'crashed' | 'failed'): number =>
    results.reduce((total, result) => total + result[count], 0);
  const levels = new Map(
    reportedLevels(isolation).map((level) => [
      level,
      holdsForAll(results.map((result) => result.levels[level] ?? 'unknown')),
    ]),
  );
  const satisfied = [...levels.keys()].filter((level) => levels.get(level) === true);
  const isImplied = (level: IsolationLevel): boolean =>
    satisfied.some((other) => other !== level && includesIsolation(other, level));
  const reasons = results
    .flatMap(({ unknownReasons = {} }) => Object.entries(unknownReasons))
    .filter(([level]) => levels.get(level as IsolationLevel) === 'unknown');
  const valid = holdsForAll(results.map((result) => result.valid));
  const unproven = [...new Set(results.flatMap((result) => result.unproven ?? []))];
  return {
    valid,
    isolation,
    ...(allow && { allow }),
    ...(valid === 'unknown' && unproven.length > 0 && { unproven }),
    levels: Object.fromEntries(levels) as IsolationResult['levels'],
    ...(reasons.length > 0 && { unknownReasons: Object.fromEntries(reasons) }),
    strongest: satisfied.filter((level) => !isImplied(level)),
    anomalies: assessAnomalies(selectExamples(results), isolation, allow),
    completed: sum('completed'),
    crashed: sum('crashed'),
    failed: sum('failed'),
  };
}

function holdsForAll(verdicts: readonly Validity[]): Validity {
  return verdicts.includes(false) ? false : !verdicts.includes('unknown') || 'unknown';
}

/** Anomalies of one kind have the same effect on every verdict. */
export function anomalyKind({ name, breaks, toleratedAs }: UnassessedAnomaly): string {
  return JSON.stringify([name, breaks, toleratedAs]);
}

/** Returns the first example of each kind, with the count of all epochs. */
function selectExamples(results: readonly IsolationResult[]): readonly UnassessedAnomaly[] {
  const examples = new Map<string, UnassessedAnomaly>();
  for (const anomaly of results.flatMap(({ anomalies }) => anomalies)) {
    const first = examples.get(anomalyKind(anomaly));
    const count = first?.count === null ? null : (first?.count ?? 0) + (anomaly.count ?? 0);
    examples.set(anomalyKind(anomaly), first === undefined ? anomaly : { ...first, count });
  }
  return [...examples.values()];
}
