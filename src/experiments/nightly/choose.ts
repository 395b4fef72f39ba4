import type { Cell } from './cells.ts';
import type { PastRun } from './night-log.ts';

export interface Choice {
  readonly cell: Cell;
  readonly seed: string;
  /** The reason for this choice, for the progress output. */
  readonly why: string;
}

/** The exit codes that indicate a bug in the store: a violation or a node crash. */
const IS_FINDING: ReadonlySet<number | null> = new Set([1, 6]);

/**
 * Chooses the next run. Seeds that failed last time come first, then new or changed targets, then
 * the least recently run combination with a new seed.
 *
 * @param cells - not empty
 * @param past - the runs of all nightly runs including this one, in order
 * @param fresh - the seed for a run that is not a retry
 */
export function chooseRun(
  cells: readonly Cell[],
  past: readonly PastRun[],
  now: {
    readonly night: string;
    readonly versionOf: (cell: Cell) => string;
    readonly fresh: string;
  },
): Choice | undefined {
  const searches = past.filter(({ purpose }) => purpose === 'search');
  const known = new Map(cells.map((cell) => [cell.id, cell]));
  const tonight = new Set(
    searches.filter(({ night }) => night === now.night).map(({ finding }) => finding),
  );
  for (const run of failing(searches)) {
    const cell = known.get(run.cell);
    // Each finding is retried only once per nightly run.
    const isSeen = run.finding !== undefined && tonight.has(run.finding);
    if (cell === undefined || run.night === now.night || isSeen) continue;
    return { cell, seed: run.seed, why: 'failed before' };
  }
  const last = new Map(searches.map((run) => [run.cell, run]));
  const [next] = cells
    .map((cell, place) => {
      const run = last.get(cell.id);
      const isNew = run === undefined;
      const isChanged = !isNew && run.version !== now.versionOf(cell);
      const why = isNew ? 'never run' : isChanged ? 'target changed' : 'least recently run';
      return { cell, why, place, rank: isNew || isChanged ? 0 : 1, at: run?.at ?? '' };
    })
    .toSorted((a, b) => a.rank - b.rank || compare(a.at, b.at) || a.place - b.place);
  return next && { cell: next.cell, seed: now.fresh, why: next.why };
}

/** Returns the runs whose latest attempt with the same seed failed, newest first. */
function failing(searches: readonly PastRun[]): readonly PastRun[] {
  const last = new Map(searches.map((run) => [`${run.cell} ${run.seed}`, run]));
  return [...last.values()]
    .filter(({ exit, finding }) => IS_FINDING.has(exit) || (exit !== 0 && finding !== undefined))
    .toReversed();
}

function compare(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
