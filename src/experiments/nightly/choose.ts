import type { Combination } from './combinations.ts';
import { isViolationOrCrashExit } from './log.ts';
import type { LoggedRun } from './log-line.ts';

export interface NextRunSelection {
  readonly cell: Combination;
  readonly seed: string;
  readonly why: string;
}

/**
 * Chooses the next run. Seeds that failed last time come first, then new or changed targets, then
 * the least recently run combination with a new seed.
 *
 * @param cells - not empty
 * @param past - the runs of all nightly runs including this one, in order
 * @param fresh - the seed for a run that is not a retry
 */
export function chooseNextRun(
  cells: readonly Combination[],
  past: readonly LoggedRun[],
  now: {
    readonly night: string;
    readonly versionOf: (cell: Combination) => string;
    readonly fresh: string;
    /** Whether the finding of a run has a replay, which takes the place of its seed. */
    readonly hasReplay?: (run: LoggedRun) => boolean;
  },
): NextRunSelection | undefined {
  const searches = past.filter(({ purpose }) => purpose === 'search');
  const known = new Map(cells.map((cell) => [cell.id, cell]));
  const tonight = new Set(
    searches.filter(({ night }) => night === now.night).map(({ finding }) => finding),
  );
  for (const run of listFailingRuns(searches)) {
    const cell = known.get(run.cell);
    // Each finding is retried only once per nightly run.
    const isSeen = run.finding !== undefined && tonight.has(run.finding);
    if (cell === undefined || run.night === now.night || isSeen || now.hasReplay?.(run)) continue;
    return { cell, seed: run.seed, why: 'failed before' };
  }
  const last = new Map(searches.map((run) => [run.cell, run]));
  // The sort is stable, so the suite's order decides among equals.
  const [next] = cells
    .map((cell) => {
      const run = last.get(cell.id);
      const isNew = run === undefined;
      const isChanged = !isNew && run.version !== now.versionOf(cell);
      const why = isNew ? 'never run' : isChanged ? 'target changed' : 'least recently run';
      return { cell, why, rank: isNew || isChanged ? 0 : 1, at: run?.at ?? '' };
    })
    .toSorted((a, b) => a.rank - b.rank || Number(a.at > b.at) - Number(a.at < b.at));
  return next && { cell: next.cell, seed: now.fresh, why: next.why };
}

/** Returns the runs whose latest attempt with the same seed failed, newest first. */
function listFailingRuns(searches: readonly LoggedRun[]): readonly LoggedRun[] {
  const last = new Map(searches.map((run) => [`${run.cell} ${run.seed}`, run]));
  return [...last.values()]
    .filter(
      ({ exit, finding }) => isViolationOrCrashExit(exit) || (exit !== 0 && finding !== undefined),
    )
    .toReversed();
}
