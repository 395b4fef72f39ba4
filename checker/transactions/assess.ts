import { violatesLevel } from './anomaly.ts';
import type { Level } from './levels.ts';
import type { ReportedAnomaly } from './result.ts';

export type UnassessedAnomaly = Omit<ReportedAnomaly, 'isAllowed' | 'isTolerated'>;

/** Marks the anomalies that a level allows or `allow` tolerates, and sorts the violations first. */
export function assessAnomalies(
  anomalies: readonly UnassessedAnomaly[],
  level: Level,
  allow: readonly string[] = [],
): readonly ReportedAnomaly[] {
  const rankOf = ({ isAllowed, isTolerated }: ReportedAnomaly): number =>
    isTolerated === true ? 1 : 2 * Number(isAllowed);
  return anomalies
    .map((anomaly): ReportedAnomaly => {
      if (!violatesLevel({ refutes: anomaly.breaks }, level))
        return { ...anomaly, isAllowed: true };
      return allow.includes(anomaly.toleratedAs ?? anomaly.name)
        ? { ...anomaly, isAllowed: true, isTolerated: true }
        : { ...anomaly, isAllowed: false };
    })
    .toSorted((a, b) => rankOf(a) - rankOf(b));
}
