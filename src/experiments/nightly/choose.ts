import type { Combination } from './combinations.ts';
import type { LoggedRun } from './log.ts';

export interface RunChoice {
  readonly cell: Combination;
  readonly seed: string;
  readonly why: string;
}

/** The exit codes that indicate a bug in the store: a violation or a node crash. */
const FINDING_EXIT_CODES: ReadonlySet<number | null> = new Set([1, 6]);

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
  },
): RunChoice | undefined {
  const searches = past.filter(({ purpose }) => purpose === 'search');
  const known = new Map(cells.map((cell) => [cell.id, cell]));
  const tonight = new Set(
    searches.filter(({ night }) => night === now.night).map(({ finding }) => finding),
  );
  for (const run of listFailingRuns(searches)) {
    const cell = known.get(run.cell);
    // Each finding is retried only once per nightly run.
    const isSeen = run.finding !== undefined && tonight.has(run.finding);
    if (cell === undefined || run.night === now.night || isSeen) continue;
    return { cell, seed: run.seed, why: 'failed before' };
  }
  const last = new Map(searches.map((run) => [run.cell, run]));
  const [next] = cells
    .map((cell, position) => {
      const run = last.get(cell.id);
      const isNew = run === undefined;
      const isChanged = !isNew && run.version !== now.versionOf(cell);
      const why = isNew ? 'never run' : isChanged ? 'target changed' : 'least recently run';
      return { cell, why, place: position, rank: isNew || isChanged ? 0 : 1, at: run?.at ?? '' };
    })
    .toSorted((a, b) => a.rank - b.rank || compareStrings(a.at, b.at) || a.place - b.place);
  return next && { cell: next.cell, seed: now.fresh, why: next.why };
}

/** Returns the runs whose latest attempt with the same seed failed, newest first. */
function listFailingRuns(searches: readonly LoggedRun[]): readonly LoggedRun[] {
  const last = new Map(searches.map((run) => [`${run.cell} ${run.seed}`, run]));
  return [...last.values()]
    .filter(
      ({ exit, finding }) => FINDING_EXIT_CODES.has(exit) || (exit !== 0 && finding !== undefined),
    )
    .toReversed();
}

function compareStrings(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
