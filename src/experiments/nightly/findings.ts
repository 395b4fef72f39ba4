import type { AnomalyKind } from '../../contracts/anomaly.ts';
import type { LoggedRun } from './log.ts';

/** Runs that failed in the same way: one target, workload and kind of anomaly, or one fatal line. */
export interface FailedRunGroup {
  /** A name such as `store: not linearizable (register, stale-read)`. */
  readonly name: string;
  readonly runs: readonly LoggedRun[];
}

/** Groups the search runs by finding. The finding with the most runs comes first. */
export function groupRunsByFinding(runs: readonly LoggedRun[]): readonly FailedRunGroup[] {
  const searches = runs.filter(({ purpose }) => purpose === 'search');
  const grouped = Map.groupBy(
    searches,
    (run) => (findRunWithCausingAnomaly(run, searches) ?? run).finding,
  );
  return [...grouped]
    .flatMap(([name, own]) => (name === undefined ? [] : [{ name, runs: own }]))
    .toSorted((a, b) => b.runs.length - a.runs.length);
}

/** The possible causes of each symptom. One defect can appear as either in different runs. */
const CAUSES_BY_ANOMALY: Partial<Record<AnomalyKind, readonly AnomalyKind[]>> = {
  'lost-update': ['lost-write'],
  'stale-or-lost': ['lost-write', 'lost-update', 'stale-read'],
};

function findRunWithCausingAnomaly(
  run: LoggedRun,
  searches: readonly LoggedRun[],
): LoggedRun | undefined {
  const causes = run.anomaly === undefined ? [] : (CAUSES_BY_ANOMALY[run.anomaly] ?? []);
  return causes
    .map((cause) => searches.find(({ cell, anomaly }) => cell === run.cell && anomaly === cause))
    .find((found) => found !== undefined);
}
