import { CAUSES_BY_SYMPTOM, mayStandFor } from '../outcome/recurrence.ts';
import type { LoggedRun } from './log-line.ts';

/** Runs that failed in the same way: one target, workload and kind of anomaly, or one fatal line. */
export interface FailedRunGroup {
  /** A name such as `store: not linearizable (register, stale-read)`. */
  readonly name: string;
  readonly runs: readonly LoggedRun[];
}

/** Returns the searches, the replays that recurred, and each repeat with another finding as a run of that finding. */
export function listDecidingRuns(runs: readonly LoggedRun[]): readonly LoggedRun[] {
  return runs.flatMap(({ otherFinding, ...run }) =>
    run.purpose === 'search' || run.replayed === 'recurred' || otherFinding !== undefined
      ? [
          {
            ...run,
            ...otherFinding,
            ...(otherFinding && run.purpose === 'replay' && { purpose: 'repeat' as const }),
          },
        ]
      : [],
  );
}

/** Groups the runs by finding. The finding with the most search runs comes first. */
export function groupRunsByFinding(runs: readonly LoggedRun[]): readonly FailedRunGroup[] {
  const searches = listDecidingRuns(runs);
  const grouped = Map.groupBy(
    searches,
    (run) => (findRunWithCausingAnomaly(run, searches) ?? run).finding,
  );
  const countSearches = (group: FailedRunGroup): number =>
    group.runs.filter(({ purpose }) => purpose === 'search').length;
  return [...grouped]
    .flatMap(([name, own]) => (name === undefined ? [] : [{ name, runs: own }]))
    .toSorted((a, b) => countSearches(b) - countSearches(a));
}

function findRunWithCausingAnomaly(
  run: LoggedRun,
  searches: readonly LoggedRun[],
): LoggedRun | undefined {
  const causes = run.anomaly === undefined ? [] : (CAUSES_BY_SYMPTOM[run.anomaly] ?? []);
  return causes
    .filter((cause) => run.kind === undefined || mayStandFor(run.kind, cause))
    .map((cause) => searches.find(({ cell, anomaly }) => cell === run.cell && anomaly === cause))
    .find((found) => found !== undefined);
}

/** Returns the diagnosis of the first run whose violations fit a pattern, or else of the first run. */
export function chooseDiagnosis(runs: readonly LoggedRun[]): LoggedRun['diagnosis'] {
  const all = runs.flatMap(({ diagnosis }) => diagnosis ?? []);
  return all.find(({ name }) => name !== 'undiagnosed') ?? all[0];
}
