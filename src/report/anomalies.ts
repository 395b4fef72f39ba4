import { classifyRunViolations } from '../analysis/anomalies/classify.ts';
import { summarizeViolations } from '../analysis/anomalies/excuses.ts';
import { readDocumentedAnomalies, type AnomalyKindTally } from '../results/anomalies.ts';
import type { LoadedRunDirectory } from './record.ts';

export type { AnomalyKindTally };

/** Returns a run's violations by kind, most serious first, from its outcome or its history. */
export async function tallyAnomaliesByKind(
  record: LoadedRunDirectory,
): Promise<readonly AnomalyKindTally[]> {
  const { verdict, outcome, manifest, paths } = record;
  if (outcome?.anomalies !== undefined) return outcome.anomalies;
  const { hasWeakReads, weaknesses } = readDocumentedAnomalies(manifest);
  const { violations, faults } = await classifyRunViolations(paths, verdict, { hasWeakReads });
  const expectations = outcome?.expectations;
  return summarizeViolations(violations, { verdict, faults, weaknesses, expectations });
}

/** Returns the record with the anomalies in its outcome, where the report formats read them. */
export async function addAnomaliesToOutcome(
  record: LoadedRunDirectory,
): Promise<LoadedRunDirectory> {
  const { outcome } = record;
  if (outcome === undefined || outcome.anomalies !== undefined) return record;
  return { ...record, outcome: { ...outcome, anomalies: await tallyAnomaliesByKind(record) } };
}
