import { identifyFailure, listDecidingRuns } from './failures.ts';
import type { LoggedRun } from './log-line.ts';
import { type TrackedFinding, trackFindings } from './tracked-findings.ts';

/** The runs that have shown one finding. */
export interface FailedRunGroup {
  /** A name such as `store: not linearizable (register, stale-read)`. Two findings may share it. */
  readonly name: string;
  readonly tracked: TrackedFinding;
  readonly runs: readonly LoggedRun[];
}

/**
 * Groups the runs by finding. The finding with the most search runs comes first.
 *
 * @param all - the findings of a log that has these runs; by default, those of the runs alone
 */
export function groupRunsByFinding(
  runs: readonly LoggedRun[],
  all: readonly TrackedFinding[] = trackFindings({ runs, replays: [] }),
): readonly FailedRunGroup[] {
  const failures = listDecidingRuns(runs).filter(({ finding }) => finding !== undefined);
  const grouped = Map.groupBy(failures, (run) => {
    const id = identifyFailure(run);
    return all.find((one) => one.failures.has(id));
  });
  const countSearches = (group: FailedRunGroup): number =>
    group.runs.filter(({ purpose }) => purpose === 'search').length;
  return [...grouped]
    .flatMap(([tracked, own]) => (tracked ? [{ name: tracked.finding, tracked, runs: own }] : []))
    .toSorted((a, b) => countSearches(b) - countSearches(a));
}

/** Returns the diagnosis of the first run whose violations fit a pattern, or else of the first run. */
export function chooseDiagnosis(runs: readonly LoggedRun[]): LoggedRun['diagnosis'] {
  const all = runs.flatMap(({ diagnosis }) => diagnosis ?? []);
  return all.find(({ name }) => name !== 'undiagnosed') ?? all[0];
}
